// Finds the collections that only their database's primary shard knows, because config.collections has no row for them.
#ifndef SHARDLET_CONFIGSVR_UNTRACKED_COLLECTIONS_H
#define SHARDLET_CONFIGSVR_UNTRACKED_COLLECTIONS_H

#include "configsvr/config_server.h"

// Calls fn with the namespace of each such collection of `db`, except views, time series and system collections. The
// namespace lives in the operation's arena. Fails if `shard` does not reply within two seconds. May yield.
[[nodiscard]] bool untracked_collections_each(struct operation *op, struct config_server *cs, const char *shard,
                                              const char *db, void (*fn)(void *ctx, const char *ns), void *ctx,
                                              struct error *err);

#endif
