// The --initiate option, with which a new replica set forms by itself, in whatever order its members start.
//
// Every member is given the same list. The first member in the list initiates the set once all members reply, and the
// others wait for it. Each member logs which members it is waiting for. A member that already belongs to a set does
// nothing, because the list applies only to the first start.
#ifndef SHARDLET_NODE_INITIATION_H
#define SHARDLET_NODE_INITIATION_H

#include "common/node/node.h"

struct initiation;

// Starts the initiation in the background. Call it after the node has opened its data and its port. `hosts` has
// "host:port" strings, which must live as long as the node.
struct initiation *initiation_start(struct node *n, const char *const *hosts, size_t n_hosts);
// Adds the list to the reply of _isSelf, so that members can detect different lists. `i` is NULL without --initiate.
void initiation_describe(const struct initiation *i, bson_t *reply);
// Waits until the set is initiated in any way. Returns false if the operation is killed. May yield.
bool initiation_await(struct operation *op, struct node *n);

#endif
