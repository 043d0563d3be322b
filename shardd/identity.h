// The shard identity, which names this shard and its cluster. It is the document shardIdentity in admin.system.version.
#ifndef SHARDLET_SHARDD_IDENTITY_H
#define SHARDLET_SHARDD_IDENTITY_H

#include "shardd/shard.h"

#define IDENTITY_NS "admin.system.version"
#define IDENTITY_ID "shardIdentity"

// Reads the stored identity, if there is one, and adopts it. Does nothing if this member has already adopted it.
void identity_load(struct shard *sh);
// Handles a document that a log entry has stored in admin.system.version.
void identity_applied(struct shard *sh, const bson_t *doc);
// Runs on a primary. Updates the identity's configsvrConnectionString when the config servers' members change, and this
// shard's document in config.shards when its own members change.
void identity_keep(struct operation *op, void *arg);

// Stores the identity for _addShard. Fails with IllegalOperation if this shard already belongs to another cluster or
// has another name.
[[nodiscard]] bool identity_give(struct operation *op, struct shard *sh, const bson_t *identity, struct error *err);

#endif
