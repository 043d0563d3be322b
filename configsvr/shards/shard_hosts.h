// Keeps the hosts in config.shards equal to each shard's current members, because a starting router has no other way to
// find them.
#ifndef SHARDLET_CONFIGSVR_SHARD_HOSTS_H
#define SHARDLET_CONFIGSVR_SHARD_HOSTS_H

#include "configsvr/config_server.h"

// Runs periodically on the primary. A failure is only logged.
void shard_hosts_update(struct operation *op, struct config_server *cs);

#endif
