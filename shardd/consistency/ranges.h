// Whether a collection's chunks cover its shard key once, and its zones fit it: from the config server's documents
// themselves, which may be too damaged to make a routing table of.
#ifndef SHARDLET_SHARDD_CONSISTENCY_RANGES_H
#define SHARDLET_SHARDD_CONSISTENCY_RANGES_H

#include "shardd/consistency/findings.h"
#include "shardd/shard.h"

// row: of config.collections. owners: gets the names of the shards that have a chunk.
bool ranges_check(struct operation *op, struct shard *sh, const bson_t *row, struct map *owners,
                  struct bson_array *findings, struct error *err);

#endif
