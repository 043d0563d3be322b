// Builds the documents of config.changelog and config.actionlog. catalog_log_change() sends them over the network, and
// the config server adds its own to the log entry of the change that they describe.
#ifndef SHARDLET_SHARDING_CHANGELOG_H
#define SHARDLET_SHARDING_CHANGELOG_H

#include "common/base/arena.h"

// Returns one document. `server` is this process's host:port. `shard` is the name of the logging shard, or "config" on
// the config server. `ns` is NULL or "" for an event of the whole cluster.
const bson_t *changelog_row(struct arena *a, const char *server, const char *shard, const char *what, const char *ns,
                            const bson_t *details);
// Returns true if the event belongs in config.actionlog.
bool changelog_is_action(const char *what);

#endif
