// Extracts the conditions of a filter that can be evaluated on an index key, without fetching the document.
#ifndef SHARDLET_QUERY_MATCH_PART_H
#define SHARDLET_QUERY_MATCH_PART_H

#include "common/query/match/bounds.h"

struct match_part {
  const struct match *match; // NULL: there are none
  uint32_t fields;           // a bit for each field that these conditions use
  bool whole;                // the filter has no other conditions
};

// Returns the conditions that need only the values of `fields`, in which bit i stands for field i of `b`.
struct match_part match_part_of(struct arena *a, const struct match *m, const struct index_bounds *b, uint32_t fields);
// Returns the required conditions on paths inside a top-level field, or NULL if there are none. They have the same result
// for all values of the field that have the same index key, such as {a: 1} and {a: 1.0}.
const struct match *match_part_inside(struct arena *a, const struct match *m, const char *field);
// Returns false if the filter gives no bounds to an index that begins with this path. This is cheaper than building
// them.
bool match_may_bound(const struct match *m, const char *path);
// Returns true if the filter requires {path: {$exists: true}}.
bool match_demands_field(const struct match *m, const char *path);
// Returns whether the filter requires a condition for which MongoDB scans an index on the path even without bounds, such
// as $exists: true.
bool match_admits_whole_index(const struct match *m, const char *path);

// Planning cannot yield, so its processor time is limited. Once the time is up, the planner skips all work that is not
// needed for a correct result. The time is never up for a filter whose planning has not begun.
void match_begin_planning(const struct match *m);
bool match_planning_is_late(const struct match *m);

#endif
