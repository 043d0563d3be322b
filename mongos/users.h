// A cluster's users and roles are on its config servers: the router passes commands on, and asks there who may do what.
#ifndef SHARDLET_MONGOS_USERS_H
#define SHARDLET_MONGOS_USERS_H

#include "common/auth/auth.h"
#include "mongos/router.h"

struct auth *router_auth_new(struct router *rt); // before its parameters are read

extern const struct command router_user_commands[];

#endif
