// Commands to other shards and to the config server.
#ifndef SHARDLET_SHARDD_PEER_H
#define SHARDLET_SHARDD_PEER_H

#include "shardd/shard.h"

enum { PEER_TIMEOUT_MS = 30000 }; // the default timeout of a call

// Runs a command in the database `db` on a shard's primary. If `idempotent` is true, the command is retried after
// network and not-primary errors. *reply is allocated in op's arena, and `reply` may be NULL. On failure, err holds the
// shard's error or the reason why no reply arrived.
[[nodiscard]] bool peer_call(struct operation *op, struct shard *sh, const char *shard, const char *db,
                             const bson_t *body, int64_t timeout_ms, bool idempotent, const bson_t **reply,
                             struct error *err);
// Returns true if a call has failed only because the shard has no primary or has lost it. Does not yield.
bool peer_is_unavailable(const struct error *err);

// Runs a command in admin on the config servers' primary. These commands are idempotent, so they are retried as in
// peer_call().
[[nodiscard]] bool config_call(struct operation *op, struct shard *sh, const bson_t *body, const bson_t **reply,
                               struct error *err);

#endif
