// Orders the candidates and the collections, and gives the advice.
//
// Among keys of similar cost, the order prefers fewer problems, better targeting, an indexed field, a field that other
// collections share, and fewer fields. A hashed key wins a tie if only it has an index, or if only the file gives the
// order of insertion.
#ifndef SHARDLET_LAUNCHER_PLAN_RANKING_H
#define SHARDLET_LAUNCHER_PLAN_RANKING_H

#include "deploy/cli/plan/plan.h"

// If the ranged and the hashed key of one field are about equally good, gives the lower of their two costs to the
// preferred one.
void break_tie(const struct plan_settings *settings, const struct collection_plan *c, struct candidate *ranged,
               struct candidate *hashed);
void sort_candidates(struct collection_plan *c); // by cost, with the rejected keys last
// Favours the fields that several collections share, and sets the verdict and the reason of each collection.
void plan_rank(struct plan *p);

#endif
