// Lets a daemon run the fault commands. The functions may yield.
#ifndef SHARDLET_CONTROL_DAEMON_CONTROLLER_H
#define SHARDLET_CONTROL_DAEMON_CONTROLLER_H

#include "common/tools/control/controller.h"
#include "common/tools/control/discovery.h"
#include "common/service/requests/command.h"

// Discovers the cluster, and runs a request on it.
[[nodiscard]] bool daemon_controller_run(struct operation *op, const struct discovery_seeds *seeds, const char *name,
                                         fault_request *run, const bson_t *request, bson_t *reply, struct error *err);
// Runs a valid shardletFault (fault_command.h) in a cluster that has no launcher.
[[nodiscard]] bool daemon_controller_command(struct request *r, const struct discovery_seeds *seeds,
                                             const bson_t *request, bson_t *reply, struct error *err);

#endif
