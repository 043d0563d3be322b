// The command `restart`.
#ifndef SHARDLET_CLUSTER_MAINTENANCE_H
#define SHARDLET_CLUSTER_MAINTENANCE_H

#include "deploy/cli/cluster/fleet.h"

// Runs the control request, and appends the fields of the reply.
[[nodiscard]] bool maintenance_restart(struct operation *op, struct fleet *f, const bson_t *request, bson_t *reply,
                                       struct error *err);
// Replies with the `warnings` that maintenance_restart() would give, and restarts nothing. May yield.
[[nodiscard]] bool maintenance_check_restart(struct operation *op, struct fleet *f, const bson_t *request,
                                             bson_t *reply, struct error *err);

#endif
