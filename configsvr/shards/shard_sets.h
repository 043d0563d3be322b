// The config server's connections to the shards' replica sets. It finds their hosts in its own config.shards.
#ifndef SHARDLET_CONFIGSVR_SHARD_SETS_H
#define SHARDLET_CONFIGSVR_SHARD_SETS_H

#include "common/net/remote/replica_set.h"
#include "configsvr/config_server.h"

void shard_sets_init(struct config_server *cs);
void shard_sets_free(struct config_server *cs);
// Returns the shard's replica set. Fails with NULL and ShardNotFound if there is no such shard.
[[nodiscard]] struct replica_set *shard_set(struct operation *op, struct config_server *cs, const char *shard,
                                            struct error *err);
// Runs a command on the shard's primary. If `idempotent` is true, the command may be sent again after a failure that
// leaves its outcome unknown.
[[nodiscard]] bool shard_call(struct operation *op, struct config_server *cs, const char *shard, const char *db,
                              const bson_t *body, bool idempotent, const bson_t **reply, struct error *err);
// Like shard_call() for an idempotent command, but with a timeout.
[[nodiscard]] bool shard_call_for(struct operation *op, struct config_server *cs, const char *shard, const char *db,
                                  const bson_t *body, int64_t timeout_ms, const bson_t **reply, struct error *err);

#endif
