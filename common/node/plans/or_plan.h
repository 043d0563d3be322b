// Plans an $or with an index scan for each branch.
//
// A branch is planned together with the conditions beside the $or. Unless its best index is evident, the other usable
// indexes become the branch's rivals, and a trial chooses among them (trial.h).
//
// A filter can have several such plans, which compete in a trial too. The scans can be merged in sort order or read in
// sequence, a nested $or can be split or left whole, and each $or of a conjunction gives its own plans.
#ifndef SHARDLET_NODE_OR_PLAN_H
#define SHARDLET_NODE_OR_PLAN_H

#include "common/node/plans/candidate.h"

enum { OR_MAX_PLANS = 12 };

// Builds the plans, with the most promising first, and returns their number. An $or has no plan if one of its branches
// has no index. Without `tries`, there is at most one plan, and its branches have no rivals. Does not yield.
size_t or_plans(const struct planning *g, bool tries, struct plan *out);

#endif
