// Sends requests to the launcher that started this daemon (deploy/cli/cluster/control.h).
#ifndef SHARDLET_CONTROL_LAUNCHER_CLIENT_H
#define SHARDLET_CONTROL_LAUNCHER_CLIENT_H

#include "common/net/loop/operation.h"

bool launcher_there(void);
// Sends one line of JSON, and waits. Returns the reply in op's arena, or NULL if the launcher does not respond.
const bson_t *launcher_ask(struct operation *op, const char *order, int64_t timeout_ms);

#endif
