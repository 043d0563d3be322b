// The command applyOps, with which mongorestore replays an oplog. The operations run in order, and not atomically. They
// can be applied to data that already contains their effects.
#ifndef SHARDLET_NODE_APPLY_OPS_H
#define SHARDLET_NODE_APPLY_OPS_H

#include "common/node/node.h"

[[nodiscard]] bool apply_ops_run(struct request *r, bson_t *reply, struct error *err);

#endif
