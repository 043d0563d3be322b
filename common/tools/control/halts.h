// The commands `kill --for`, `pause --for` and `restart` in a cluster without a launcher (self_halt.h).
#ifndef SHARDLET_CONTROL_HALTS_H
#define SHARDLET_CONTROL_HALTS_H

#include "common/tools/control/controller.h"

// Returns true if the daemons can run this process command themselves, because it ends by itself. Does not yield.
bool halt_is_temporary(const char *name, const bson_t *request);
// Runs such a command for the controller's client. If this daemon is a target, it stops after its reply. A restart then
// has the field `restarting`, because it cannot wait for its own return.
[[nodiscard]] fault_request request_halt;

#endif
