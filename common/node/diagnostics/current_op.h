// What runs now: for currentOp and $currentOp.
#ifndef SHARDLET_NODE_CURRENT_OP_H
#define SHARDLET_NODE_CURRENT_OP_H

#include "common/node/node.h"

struct current_ops_wanted {
  bool internal; // the node's own jobs
  bool idle_cursors, idle_sessions;
};

// Appends a document to the empty array for each operation, and what else is wanted. Yields among the idle cursors.
bool current_ops(struct request *r, const struct current_ops_wanted *w, bson_t *array, struct error *err);

#endif
