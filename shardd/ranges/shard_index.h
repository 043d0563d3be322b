// Finds and scans the index that supports a shard key. Splitting, cloning and counting all read documents in shard key
// order.
#ifndef SHARDLET_SHARDD_SHARD_INDEX_H
#define SHARDLET_SHARDD_SHARD_INDEX_H

#include "common/sharding/shard_key.h"
#include "common/store/reads/scan.h"

// Returns a ready index that has the shard key as a prefix and is not sparse, partial or multikey, or NULL if there is
// none. It prefers an index with exactly the shard key's fields. If `why` is not NULL, it receives a line for each
// index that has the prefix but is unsuitable.
const struct index *shard_index_find(const struct collection *c, const struct shard_key *k, struct buf *why);

// Returns the keys of the range [min, max) in such an index.
struct key_range shard_index_range(struct arena *a, const bson_t *min, const bson_t *max);

// Counts the documents in the range, up to `most`. Returns -1 on failure. May yield.
[[nodiscard]] int64_t shard_index_count(struct operation *op, struct collection *c, const struct index *i,
                                        const struct key_range *range, int64_t most, struct error *err);

#endif
