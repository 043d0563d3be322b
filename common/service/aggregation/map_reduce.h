// The mapReduce command, which both routers and members translate into an aggregate command.
#ifndef SHARDLET_SERVICE_MAP_REDUCE_H
#define SHARDLET_SERVICE_MAP_REDUCE_H

#include "common/service/requests/command.h"

enum { MAP_REDUCE_TARGET_KEY = 31313 }; // the code with which a router rejects a target that is not sharded by _id

// Rewrites an explain of a mapReduce into an explain of that aggregate. Leaves other requests unchanged.
[[nodiscard]] bool map_reduce_explained(struct dispatcher *d, struct request *r, struct error *err);

[[nodiscard]] bool map_reduce_run(struct dispatcher *d, struct request *r, bson_t *reply, struct error *err);

#endif
