// The table through which the router calls its tools.
#ifndef SHARDLET_MONGOS_TOOLS_HOOKS_H
#define SHARDLET_MONGOS_TOOLS_HOOKS_H

#include "mongos/router_hooks.h"

extern const struct router_hooks tool_hooks;

#endif
