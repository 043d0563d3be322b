// The command shardletFault, which every daemon has. deploy/docs/reference/json.md describes its fields.
#ifndef SHARDLET_CONTROL_FAULT_COMMAND_H
#define SHARDLET_CONTROL_FAULT_COMMAND_H

#include "common/tools/control/discovery.h"
#include "common/service/requests/command.h"

// Describes the cluster of this daemon, in the request's arena. May yield.
typedef bool seed_finder(struct request *r, struct discovery_seeds *seeds, struct error *err);

// Forwards the command to the launcher. If there is none, this daemon becomes the controller. May yield.
[[nodiscard]] bool fault_command_run(struct request *r, seed_finder *find_seeds, bson_t *reply, struct error *err);
// Returns true if the fault with this name can stop or start a process of this cluster. Does not yield.
bool fault_controls_process(const char *name);

#endif
