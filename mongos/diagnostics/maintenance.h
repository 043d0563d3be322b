// What an operator does to the whole cluster: fsync and its lock, lockInfo, checkMetadataConsistency, cluster
// parameters.
#ifndef SHARDLET_MONGOS_DIAGNOSTICS_MAINTENANCE_H
#define SHARDLET_MONGOS_DIAGNOSTICS_MAINTENANCE_H

#include "mongos/router.h"

extern const struct command router_maintenance_commands[];

void cluster_parameters_load(struct operation *op, struct router *rt); // on a failure they stay as they were

#endif
