// The commands for a member's users and roles, and the lookups that its access control needs.
#ifndef SHARDLET_NODE_USERS_H
#define SHARDLET_NODE_USERS_H

#include "common/auth/auth.h"
#include "common/node/node.h"

struct auth *node_auth_new(struct node *n); // Call it before the node's parameters are read.

extern const struct command node_user_commands[];

#define MANAGEMENT_COMMAND(name, flags, run, help)                                                                     \
  [[nodiscard]] bool(run)(struct request * r, bson_t * reply, struct error * err);
#include "common/auth/management_commands.def"
#undef MANAGEMENT_COMMAND

#endif
