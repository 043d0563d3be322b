// Binds $$NOW, $$CLUSTER_TIME and $$USER_ROLES. If a command mentions one of them, the daemon adds it to the command's
// `let`, so that it is passed on like any other variable. This also applies to a read of a view, once the view is
// resolved.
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
[[nodiscard]] bool system_variables_bind(struct request *r, const struct cluster_clock *clock, struct error *err);

#endif
