// The root user that the container image asks for, through SHARDLET_ROOT_USERNAME and SHARDLET_ROOT_PASSWORD.
//
// A member cannot store a user before its replica set is initiated, but the client that initiates the set must be able
// to authenticate. The user therefore exists in memory until the member has a stored user. A primary that has no stored
// user stores this one.
#ifndef SHARDLET_NODE_USERS_INITIAL_ROOT_H
#define SHARDLET_NODE_USERS_INITIAL_ROOT_H

#include "common/node/node.h"

// Reads the two variables and removes them from the environment. Does nothing more if they are not set or if a user is
// stored. Call it after node_start() and before any yield. Fails with BadValue if the name or the password is invalid.
[[nodiscard]] bool initial_root_start(struct node *n, struct error *err);

// Returns the user's document, which lives as long as the node, or NULL if the user is not pending. Does not yield.
const bson_t *initial_root_pending(struct node *n);

#endif
