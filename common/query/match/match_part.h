// The conditions of a filter that an index can judge without the document.
#ifndef SHARDLET_QUERY_MATCH_PART_H
#define SHARDLET_QUERY_MATCH_PART_H

#include "common/query/match/bounds.h"

struct match_part {
  const struct match *match; // NULL: there are none
  uint32_t fields;           // that they speak of
  bool whole;                // the filter has no others
};

// Those that look at nothing but the values of `fields`: bit i is field i of `b`.
struct match_part match_part_of(struct arena *a, const struct match *m, const struct index_bounds *b, uint32_t fields);
// Returns the required conditions on paths inside a top-level field, or NULL if there are none. They have the same result
// for all values of the field that have the same index key, such as {a: 1} and {a: 1.0}.
const struct match *match_part_inside(struct arena *a, const struct match *m, const char *field);
// false: an index that begins with this path gets no bounds from the filter. Cheaper than making them.
bool match_may_bound(const struct match *m, const char *path);
// Whether the filter has {path: {$exists: true}} among what it demands.
bool match_demands_field(const struct match *m, const char *path);
// Returns whether the filter requires a condition for which MongoDB scans an index on the path even without bounds, such
// as $exists: true.
bool match_admits_whole_index(const struct match *m, const char *path);

// Planning cannot yield, so its processor time is limited. Once the time is up, the planner skips all work that is not
// needed for a correct result. The time is never up for a filter whose planning has not begun.
void match_begin_planning(const struct match *m);
bool match_planning_is_late(const struct match *m);

#endif
