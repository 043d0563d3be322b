// The router's commands for faults: shardletFault, shardletDelay, shardletLag, shardletHold and shardletRelease.
// deploy/docs/reference/json.md describes their fields. The router keeps no state for them, so any router can end a
// fault that another one started.
#ifndef SHARDLET_MONGOS_CHAOS_FAULT_COMMANDS_H
#define SHARDLET_MONGOS_CHAOS_FAULT_COMMANDS_H

#include "common/tools/control/discovery.h"
#include "mongos/router.h"

extern const struct command router_fault_commands[];

// Returns the router's knowledge of its cluster, for discover_cluster(). The result is in op's arena. May yield briefly.
struct discovery_seeds router_discovery_seeds(struct operation *op, struct router *rt, bool with_routers);

#endif
