// The random numbers of $rand and $sampleRate in the filter of a query.
//
// A query can test a document several times: in each branch of an $or, in the trial of a plan, after a yield, for the
// positional operator, and in both phases of a write without the shard key. All these tests must agree. If a filter's
// variables contain a seed, its random numbers therefore depend only on that seed and on the bytes of the document.
// The filters of later pipeline stages have no seed, because equal documents are common there.
#ifndef SHARDLET_QUERY_RANDOM_SEED_H
#define SHARDLET_QUERY_RANDOM_SEED_H

#include <bson/bson.h>

#include "common/base/arena.h"

// The seed is a variable, because a router can then pass it in `let` to shards of any version.
#define RANDOM_SEED_VARIABLE "shardletRandomSeed"

// Returns a copy of the variables with a new seed. Returns `let` itself, which may be NULL, if it has a seed or if the
// filter draws no random numbers.
const bson_t *random_seed_add(struct arena *a, const bson_t *filter, const bson_t *let);

#endif
