// The router's commands for faults on request: shardletDelay, shardletLag, shardletHold and shardletRelease.
// deploy/docs/faults.md describes their fields. The router keeps no state for them, so any router can end a fault that
// another one started.
#ifndef SHARDLET_MONGOS_CHAOS_FAULT_COMMANDS_H
#define SHARDLET_MONGOS_CHAOS_FAULT_COMMANDS_H

#include "mongos/router.h"

extern const struct command router_fault_commands[];

#endif
