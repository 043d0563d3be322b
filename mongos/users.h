// The config servers store a cluster's users and roles. The router forwards the management commands to them, and reads
// each user's privileges from them.
#ifndef SHARDLET_MONGOS_USERS_H
#define SHARDLET_MONGOS_USERS_H

#include "common/auth/auth.h"
#include "mongos/router.h"

struct auth *router_auth_new(struct router *rt); // Call it before the parameters are read.

extern const struct command router_user_commands[];

#endif
