// Chooses a plan.
//
// Rules, in this order: the hint; a unique index all of whose fields are fixed (_id first); the index with most leading
// fields fixed to points; then most constrained fields; then one whose keys say all; then one that gives the sort; then
// the one with fewer fields. An index that nothing constrains is used only for its order. An $or may have an index for
// each alternative. Otherwise all documents are scanned.
//
// The rules know nothing of the data. Unless their choice reads nothing but what it gives, the next ones are its
// rivals. A plan is never wrong: whatever the bounds leave open is decided by the filter.
#ifndef SHARDLET_NODE_PLANNER_H
#define SHARDLET_NODE_PLANNER_H

#include "common/node/plans/plan.h"

// Everything in *out lives in `a`. x NULL: a read of the member's own, which has no rivals.
// err BadValue for a hint that names no index; NoQueryExecutionPlans, Location51174, 51175: the query's min
// and max do not go with it; NoQueryExecutionPlans also for $near without a geo index.
bool plan_choose(struct arena *a, const struct collection *c, const struct query *q, const struct access *x,
                 struct plan *out, struct error *err);

// Another index with the same key, set apart by an option; NULL = none.
const struct index *index_beside(const struct collection *c, const struct index *index);

#endif
