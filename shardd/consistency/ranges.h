// Checks that a collection's chunks cover all keys exactly once, and that its zones match its shard key. The check
// reads the config server's documents directly, because they may be too damaged to form a routing table.
#ifndef SHARDLET_SHARDD_CONSISTENCY_RANGES_H
#define SHARDLET_SHARDD_CONSISTENCY_RANGES_H

#include "shardd/consistency/findings.h"
#include "shardd/shard.h"

// Checks the collection whose config.collections document is `row`. Adds the name of each shard with a chunk to
// `owners`.
[[nodiscard]] bool ranges_check(struct operation *op, struct shard *sh, const bson_t *row, struct map *owners,
                                struct bson_array *findings, struct error *err);

#endif
