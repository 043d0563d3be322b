// Gives $where the stored functions that this member has.
#ifndef SHARDLET_NODE_WHERE_H
#define SHARDLET_NODE_WHERE_H

#include "common/node/node.h"

// Registers the node with the processes that run its scripts. The node must outlive all commands. Does not yield.
void where_use_stored_functions(struct node *n);

#endif
