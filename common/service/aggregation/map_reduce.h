// The mapReduce command, which both routers and members translate into an aggregate command.
#ifndef SHARDLET_SERVICE_MAP_REDUCE_H
#define SHARDLET_SERVICE_MAP_REDUCE_H

#include "common/service/requests/command.h"

// Rewrites an explain of a mapReduce into an explain of that aggregate. Leaves other requests unchanged.
[[nodiscard]] bool map_reduce_explained(struct dispatcher *d, struct request *r, struct error *err);

[[nodiscard]] bool map_reduce_run(struct dispatcher *d, struct request *r, bson_t *reply, struct error *err);

#endif
