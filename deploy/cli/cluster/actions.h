// Runs the control requests that act on the daemons of a running cluster (control.h).
#ifndef SHARDLET_LAUNCHER_ACTIONS_H
#define SHARDLET_LAUNCHER_ACTIONS_H

#include "deploy/cli/cluster/fleet.h"

// Runs a request and appends the fields of the reply, except "ok", to *answer.
[[nodiscard]] bool action_run(struct operation *op, struct fleet *f, const bson_t *request, bson_t *answer,
                              struct error *err);

#endif
