// The query planner, which ranks indexes by fixed rules. In order, it prefers:
//
//   1. the hinted index
//   2. a unique index whose fields all have equality conditions (_id first)
//   3. the index with the most leading fields that are restricted to points
//   4. the index with the most constrained fields
//   5. an index that covers the query
//   6. an index that provides the sort
//   7. the index with fewer fields
//
// An index without a constraint is used only for its order, or under notablescan. An $or can use an index for each
// branch (or_plan.h). If no index applies, the plan is a collection scan.
//
// The rules use no statistics. Unless the best plan reads only documents that it returns, the next plans become its
// rivals in a trial (trial.h). Every plan gives correct results, because the filter tests the conditions that the
// bounds do not.
#ifndef SHARDLET_NODE_PLANNER_H
#define SHARDLET_NODE_PLANNER_H

#include "common/node/plans/plan.h"

// Chooses a plan, which lives in `a`. `x` is NULL for the member's internal reads, which get no rival plans. Fails with
// BadValue if the hint names no index. Fails with NoQueryExecutionPlans, 51174 or 51175 if the query's min and max do
// not fit the index, and with NoQueryExecutionPlans if $near has no geospatial index.
[[nodiscard]] bool plan_choose(struct arena *a, const struct collection *c, const struct query *q,
                               const struct access *x, struct plan *out, struct error *err);

#endif
