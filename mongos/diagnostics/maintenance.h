// The administrative commands for the whole cluster: fsync and its lock, lockInfo, checkMetadataConsistency, and
// cluster parameters.
#ifndef SHARDLET_MONGOS_DIAGNOSTICS_MAINTENANCE_H
#define SHARDLET_MONGOS_DIAGNOSTICS_MAINTENANCE_H

#include "mongos/router.h"

extern const struct command router_maintenance_commands[];

void cluster_parameters_load(struct operation *op, struct router *rt); // Keeps the old values on failure.

#endif
