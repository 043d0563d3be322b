// Computes where a collection's sampled queries would go under another shard key. It uses the router's own targeting
// code.
#ifndef SHARDLET_MONGOS_ANALYSIS_DISTRIBUTION_H
#define SHARDLET_MONGOS_ANALYSIS_DISTRIBUTION_H

#include "common/sharding/chunk_map.h"
#include "mongos/analysis/subject.h"

// Appends readDistribution and writeDistribution. `ranges` is the result of key_sample_ranges().
[[nodiscard]] bool distribution_append(struct request *r, const struct subject *c, const struct chunk_map *ranges,
                                       bson_t *reply, struct error *err);

#endif
