// Decides on the verdict of a collection. The cost orders the keys, but fixed rules decide whether one is good enough.
//
// A key that concentrates the inserts on one shard is never recommended, but it can be one side of a choice. It must
// then not have the problem `broadcasts`, and its share of broadcasts must be 25 percentage points below the best other
// key's. Its busiest shard may have at most 5 points more of the work.
//
// Two keys that spread the inserts are a choice if they serve different queries about equally well:
// - Their shares of broadcasts differ by at most 15 points, and one key avoids the broadcast of 40% of the queries.
// - At least a quarter of the queries restrict one key but not the other.
// - The second key's busiest shard has at most 10 points more of the work.
//
// If --shards has several numbers, these rules use the average work.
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
