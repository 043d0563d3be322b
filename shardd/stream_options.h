// Keeps the shard's copy of the cluster parameter changeStreamOptions, which decides when pre-images expire.
//
// The copy is a document of the shard's own config.clusterParameters, so secondaries and later primaries have it, even
// while the config servers are down. A router asks each shard to refresh it after a change, and the config server does so
// in addShard. The primary also refreshes it regularly, because it can miss those requests.
#ifndef SHARDLET_SHARDD_STREAM_OPTIONS_H
#define SHARDLET_SHARDD_STREAM_OPTIONS_H

#include "shardd/shard.h"

// The command _shardsvrRefreshStreamOptions. May yield.
[[nodiscard]] bool stream_options_refresh_run(struct request *r, bson_t *reply, struct error *err);
// The primary's background job. `shard` is the struct shard.
void stream_options_keep(struct operation *op, void *shard);

#endif
