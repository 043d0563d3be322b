// Lists the running operations for currentOp and $currentOp.
#ifndef SHARDLET_NODE_CURRENT_OP_H
#define SHARDLET_NODE_CURRENT_OP_H

#include "common/node/node.h"

struct current_ops_wanted {
  bool internal; // the node's own jobs
  bool idle_cursors, idle_sessions;
};

// Fills the empty array with a document for each operation, and with the other rows that `w` selects. May yield while
// it lists the idle cursors.
[[nodiscard]] bool current_ops(struct request *r, const struct current_ops_wanted *w, bson_t *array, struct error *err);

#endif
