// Statistics of collections: collStats, $collStats, dbStats.
#ifndef SHARDLET_NODE_STATS_H
#define SHARDLET_NODE_STATS_H

#include "common/node/node.h"

// Appends size, count, avgObjSize (optional), numOrphanDocs, storageSize, freeStorageSize, capped, nindexes, indexSizes
// and related fields. Sizes are divided by `scale`. `c` is NULL if the collection does not exist.
void storage_stats_append(struct node *n, const struct collection *c, int64_t scale, bson_t *out);
[[nodiscard]] bool stats_scale(const bson_t *doc, int64_t *scale,
                               struct error *err); // the field `scale`, 1 when absent

#endif
