// Settings of a whole cluster or replica set. Those that were set are documents of config.clusterParameters, which a
// router and a member read and write alike, by commands of their own.
#ifndef SHARDLET_SERVICE_CLUSTER_PARAMETERS_H
#define SHARDLET_SERVICE_CLUSTER_PARAMETERS_H

#include "common/service/requests/command.h"

#define CLUSTER_PARAMETERS "clusterParameters"
#define DEFAULT_MAX_TIME "defaultMaxTimeMS"

// getClusterParameter and setClusterParameter. time: the cluster's, now.
bool cluster_parameters_get(struct dispatcher *d, struct request *r, bson_t *reply, struct error *err);
bool cluster_parameter_set(struct dispatcher *d, struct request *r, uint64_t time, struct error *err);

int64_t default_max_time_of(const bson_t *stored); // milliseconds, 0 = none; stored NULL: it was never set
// Limits a client's read that has no maxTimeMS, unless the client may bypass the default. May yield.
void default_max_time_apply(int64_t ms, struct request *r);

#endif
