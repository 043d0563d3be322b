// Shows the plans of a trial (trial.h) in explain. If `t` is NULL, there was only one plan, and the lists are empty.
#ifndef SHARDLET_NODE_EXPLAIN_TRIAL_H
#define SHARDLET_NODE_EXPLAIN_TRIAL_H

#include "common/node/plans/explain_plan.h"

// Appends rejectedPlans.
void explain_rejected(struct arena *a, const struct trial *t, const struct tree_shape *shape, bson_t *out);
// Appends allPlansExecution, which shows what each plan had read when the trial ended. The winner comes first.
void explain_tried(struct arena *a, const struct trial *t, const struct tree_shape *shape, bson_t *out);

#endif
