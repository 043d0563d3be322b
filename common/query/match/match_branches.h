// Splits a filter at an $or, so that the planner can use an index for each branch. The results share the filter's
// nodes, so they live only as long as both the arena and the filter.
#ifndef SHARDLET_QUERY_MATCH_BRANCHES_H
#define SHARDLET_QUERY_MATCH_BRANCHES_H

#include "common/query/match/match.h"

struct match_branch {
  struct match *whole; // the filter, with the $or replaced by this branch
  struct match *bare;  // the branch without the conditions beside the outermost $or; NULL if nothing was split yet
};

// Splits `from` at one of the $or operators that all its matches satisfy, and `which` counts those from 0. If `from` is
// already a branch, only the operators inside it count. A document that matches `from` matches one of the results.
// Returns the number of branches, which is 0 if there is no such $or. Sets *out only if that number is at most `most`.
size_t match_split(struct arena *a, struct match_branch from, size_t which, size_t most, struct match_branch **out);
// Returns the required conditions that only compare values and therefore cannot fail, or NULL if there are none.
const struct match *match_comparisons(struct arena *a, const struct match *m);

#endif
