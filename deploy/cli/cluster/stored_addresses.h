// Corrects the addresses that the replica sets store of each other, after their members have moved (port_change.h).
//
// Each function succeeds without a primary if the stored addresses are correct already. Each one may yield.
#ifndef SHARDLET_LAUNCHER_STORED_ADDRESSES_H
#define SHARDLET_LAUNCHER_STORED_ADDRESSES_H

#include "deploy/cli/cluster/fleet.h"

// Stores the config servers' address in the shard's identity, and waits until the launcher's members have applied it.
[[nodiscard]] bool stored_update_identity(struct operation *op, struct set *shard, struct error *err);
// Stores the shard's address in config.shards.
[[nodiscard]] bool stored_update_shard(struct operation *op, struct set *shard, struct error *err);

#endif
