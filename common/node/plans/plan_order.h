// Decides whether an index provides a sort, either directly or by merging parts of it. For example, {a: {$in: [1, 2]}}
// sorted by b reads two parts of the index {a: 1, b: 1}, each of which is ordered by b.
#ifndef SHARDLET_NODE_PLAN_ORDER_H
#define SHARDLET_NODE_PLAN_ORDER_H

#include "common/node/plans/plan.h"

// Returns true if the index gives the sort when its first `split` fields are fixed to one value each.
bool plan_gives_sort(const struct plan *p, size_t split, const bson_t *sort, bool *backward);
// Gives the plan a branch for each combination of the points of its first `split` fields.
void plan_split(struct arena *a, struct plan *p, size_t split);
// Converts a key of a plain index that gives the sort into bytes that compare in sort order, even across indexes.
void plan_sort_key(const struct plan *p, const bson_t *sort, struct key key, struct buf *out);

#endif
