// Decides on the verdict of a collection. The cost orders the keys, but fixed rules decide whether one is good enough.
#ifndef SHARDLET_CLI_PLAN_VERDICT_H
#define SHARDLET_CLI_PLAN_VERDICT_H

#include "deploy/cli/plan/plan.h"

struct finalists {               // each may be NULL
  const struct candidate *best;  // the best key that does no harm, apart from broadcasts
  const struct candidate *rival; // a key that is better than `best` in one respect and worse in another
};

// The candidates must be sorted.
struct finalists find_finalists(const struct plan_settings *settings, const struct collection_plan *c);
// Returns whether a key could be recommended after its `change`.
bool is_worth_a_change(const struct collection_plan *c, const struct candidate *x);
bool has_enough_operations(const struct collection_plan *c);
// Sets the verdict and its keys, which move to the front of the sorted candidates.
void decide_verdict(const struct plan *p, struct collection_plan *c, bool has_dump);

#endif
