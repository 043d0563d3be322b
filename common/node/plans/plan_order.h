// Sorts that an index answers: as it is, or by merging parts of it. {a: {$in: [1, 2]}} sorted by b is two parts of an
// index {a: 1, b: 1}, each in the order of b.
#ifndef SHARDLET_NODE_PLAN_ORDER_H
#define SHARDLET_NODE_PLAN_ORDER_H

#include "common/node/plans/plan.h"

// Whether the index gives the sort, if its first `split` fields are fixed to one value each.
bool plan_gives_sort(const struct plan *p, size_t split, const bson_t *sort, bool *backward);
// Gives it a branch for each combination of the points of these fields.
void plan_split(struct arena *a, struct plan *p, size_t split);
// Of a plain index that gives the sort: bytes that are in the sort's order, whichever index the key is of.
void plan_sort_key(const struct plan *p, const bson_t *sort, struct key key, struct buf *out);

#endif
