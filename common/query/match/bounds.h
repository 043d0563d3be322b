// Computes the part of an index, or of a shard key's space, that must be read to answer a filter.
//
// bounds_build() looks at the filter as if the key pattern were the only index. The result is a list of closed-open
// ranges in the key encoding, in index order and not overlapping, that together contain every matching document's key.
#ifndef SHARDLET_QUERY_BOUNDS_H
#define SHARDLET_QUERY_BOUNDS_H

#include <bson/bson.h>

#include "common/base/arena.h"
#include "common/bson/key.h"
#include "common/query/match/match.h"

struct interval { // an interval of one field, in ascending order of values
  bson_value_t low, high;
  bool low_inclusive, high_inclusive;
};

struct field_bounds {
  const char *path;
  int direction; // 1 or -1; 0 for a hashed field, whose intervals are single hashes
  struct interval *intervals;
  size_t n;   // 0: nothing can match
  bool exact; // the intervals express all conditions on this field, so it needs no residual filter
};

struct index_bounds {
  struct field_bounds *fields;
  size_t n_fields;
  size_t n_constrained; // the number of leading fields whose intervals are narrower than [MinKey, MaxKey]
  bool all_points;      // every field is fixed to one value (a point lookup)
  bool covers_filter; // no residual filter is needed when the index is not multikey and bounds_ranges() joined nothing
  bool exact;         // a document matches if it has a key with each field in its intervals (bounds_checker.h)
  size_t conflicts;   // conditions that were not intersected with an earlier one, because of arrays
};

// Builds the bounds of a filter. `multikey` means that the index has keys for array elements, so the bounds of
// different conditions on one path must not be intersected. Returns false if the first field is unbounded, which would
// need a full index scan. *out is filled in either case, and it points into the match.
bool bounds_build(struct arena *a, const struct match *m, const bson_t *pattern, bool multikey,
                  struct index_bounds *out);
// Works like bounds_build() for an index with the collation `c`, which is NULL for the simple one. The intervals hold
// the values that collation_value() returns. If the match has another collation, its conditions on strings give no
// bounds.
bool bounds_build_by(struct arena *a, const struct match *m, const struct collation *c, const bson_t *pattern,
                     bool multikey, struct index_bounds *out);

// Describes an index for bounds_build_for(), which needs to know where its arrays are. The index's paths must not name
// array positions. As in MongoDB, conditions on one field are intersected and those on two fields are combined, unless
// different elements of an array could satisfy them. That is possible if their common path has an array, and no
// $elemMatch on that array encloses both conditions.
struct bounds_index {
  const bson_t *pattern;
  const struct collation *collation;
  const uint8_t *arrays; // the components that may be arrays, as in struct key_traits
  size_t choice;         // selects one of the conflicting conditions, from 1 to conflicts + 1; 0 selects the narrowest
};
bool bounds_build_for(struct arena *a, const struct match *m, const struct bounds_index *index,
                      struct index_bounds *out);

// A range of encoded keys for a scan, in the pattern's directions. In the ranges of bounds_ranges(), the leading point
// fields are fixed, and the next field gives one range for each of its intervals. Later fields contribute only their
// overall range, so the filter must still be applied. Neighbouring ranges are joined if there are more than `limit`, or
// if they would repeat long values too often. If there is no range, nothing can match.
struct key_range {
  struct key low, high; // `high` is exclusive, and an empty `high` means the end of the index
};
size_t bounds_ranges(struct arena *a, const struct index_bounds *b, const bson_t *pattern, size_t limit,
                     struct key_range **out);
// Returns whether bounds_ranges() joins ranges. They then contain keys that are outside the intervals.
bool bounds_join_ranges(const struct index_bounds *b, size_t limit);
// Returns true if the ranges, unless they are joined, contain only keys whose fields all lie in their intervals.
bool bounds_fit_ranges(const struct index_bounds *b);
// Returns the number of ranges before any are joined.
size_t bounds_range_count(const struct index_bounds *b);

// Appends the bounds for explain, such as {a: ["[1, 1]"], b: ["(5, MaxKey]"]}.
void bounds_describe(const struct index_bounds *b, bson_t *out);

#endif
