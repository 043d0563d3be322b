// $$NOW, $$CLUSTER_TIME and $$USER_ROLES. A daemon writes them into the `let` of a command that mentions them, with which they
// go wherever variables do. A read of a view is such a command, once the view is resolved.
//
// The daemon also replaces the expressions of `let` by their values, so that all shards and all statements of the
// command see the same values.
//
// The times come from the daemon that received the client's command. Each daemon sets the roles itself and ignores
// roles in `let`, because views use the roles to hide documents.
#ifndef SHARDLET_SERVICE_SYSTEM_VARIABLES_H
#define SHARDLET_SERVICE_SYSTEM_VARIABLES_H

#include "common/net/cluster_time.h"
#include "common/service/requests/command.h"

// May replace r->body, and yields while it evaluates `let`.
bool system_variables_bind(struct request *r, const struct cluster_clock *clock, struct error *err);

#endif
