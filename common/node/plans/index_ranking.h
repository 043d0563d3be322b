// Ranks a collection's indexes for a filter, or for one branch of its $or, by the rules in planner.h. No function here
// yields.
#ifndef SHARDLET_NODE_INDEX_RANKING_H
#define SHARDLET_NODE_INDEX_RANKING_H

#include "common/node/plans/candidate.h"

// The best candidates, the best one first.
struct ranking {
  struct candidate list[1 + PLAN_MAX_RIVALS];
  size_t n;
};

// Returns another index with the same key pattern, which differs in an option, or NULL.
const struct index *index_beside(const struct collection *c, const struct index *index);
// Finds the index that the query's hint names. Fails if there is none, or if a key pattern fits several.
[[nodiscard]] bool hinted_index(struct arena *a, const struct collection *c, const struct query *q,
                                const struct index **out, struct error *err);

// Adds the candidates of one index to the ranking. Only one of several conditions on an array, such as those of $all,
// can bound the scan. If `tries` is set, each condition gives a candidate, because any of them may be the narrowest.
void rank_index(const struct planning *g, const struct index *index, bool hinted, bool tries, struct ranking *r);
// Replaces the ranking with the candidates of all indexes.
void rank_indexes(const struct planning *g, bool tries, struct ranking *r);

// Returns true if no other plan can be much better, because this one reads at most one document, or only documents that
// it returns. `sorted` means that the rows are needed in the order of the query's sort.
bool candidate_is_clear(const struct candidate *c, bool sorted);
// Completes a candidate's plan. It then lives in `a`, and no longer borrows from the index.
void plan_use(struct arena *a, const struct candidate *from, struct plan *out);

#endif
