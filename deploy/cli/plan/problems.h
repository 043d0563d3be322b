// Finds the problems of a candidate key and words them.
//
// The manual's table gives the main thresholds. These rules complete it:
// - A key is monotonic if it correlates with the order of insertion by 0.7, as in analyzeShardKey, or if 80% of the
//   newest documents set a new extreme.
// - `hot-shard` first subtracts up to two chunks from the largest share, because the balancer leaves small differences
//   under any key. With 12.8 GB on four shards and 128 MB chunks, it therefore starts at 25 + 20 + 2 = 47% of the data.
//   It needs 20 queries to judge the queries, and 100 documents to judge the data and the inserts.
// - `shard-key-update` rules a key out if the changes exceed 10% of the operations, or half of the key's queries. The
//   first bound is 2% if the changes exceed half of the inserts.
#ifndef SHARDLET_LAUNCHER_PLAN_PROBLEMS_H
#define SHARDLET_LAUNCHER_PLAN_PROBLEMS_H

#include "deploy/cli/plan/key_values.h"

struct judgement {
  struct arena *arena; // for the explanations
  const struct study *study;
  const struct proposal *proposal;
  const struct key_values *values; // NULL if there are no documents
  struct candidate *candidate;
  double penalty; // is added to the candidate's cost
};

// Finds the problems that obstacles.c does not find. The candidate's figures and layouts must be complete.
void judge_distribution(struct judgement *j);
// Marks a key that may be monotonic although the order of the file hides it. All fields must have their traits.
void judge_order(const struct study *s, struct candidate *c);

#endif
