// The plans that were tried (trial.h), as explain shows them. t NULL: there was only one, and the lists are empty.
#ifndef SHARDLET_NODE_EXPLAIN_TRIAL_H
#define SHARDLET_NODE_EXPLAIN_TRIAL_H

#include "common/node/plans/explain_plan.h"

// rejectedPlans
void explain_rejected(struct arena *a, const struct trial *t, const struct tree_shape *shape, bson_t *out);
// allPlansExecution: what each had read when the trial ended, the winner first.
void explain_tried(struct arena *a, const struct trial *t, const struct tree_shape *shape, bson_t *out);

#endif
