// The clean shutdown of a member with realisticFailures. As on MongoDB, a primary first gives up its role, and a secondary
// spends the rest of the period in quiesce mode (common/service/quiesce_mode.h). An arbiter and the only member of a set
// exit at once.
#ifndef SHARDLET_NODE_MEMBER_QUIESCE_H
#define SHARDLET_NODE_MEMBER_QUIESCE_H

#include "common/node/node.h"

void member_quiesce_init(struct node *n); // Call it before the parameters are read.
// Implements daemon.quiesce. Returns at once without realisticFailures.
void member_quiesce(struct operation *op, struct node *n);

#endif
