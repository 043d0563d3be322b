// The command mapReduce, which routers and members alike run as an aggregate of their own.
#ifndef SHARDLET_SERVICE_MAP_REDUCE_H
#define SHARDLET_SERVICE_MAP_REDUCE_H

#include "common/service/requests/command.h"

// An explain of a mapReduce becomes one of that aggregate; others stay as they are.
bool map_reduce_explained(struct dispatcher *d, struct request *r, struct error *err);

bool map_reduce_run(struct dispatcher *d, struct request *r, bson_t *reply, struct error *err);

#endif
