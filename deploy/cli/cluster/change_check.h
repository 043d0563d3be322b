// Checks a change of an existing cluster's ports or size before anything in its directory is changed.
#ifndef SHARDLET_LAUNCHER_CHANGE_CHECK_H
#define SHARDLET_LAUNCHER_CHANGE_CHECK_H

#include "deploy/cli/cluster/fleet.h"

// Starts the existing members in isolation, reads their configurations, and stops them again. Fails if the change from
// f->settings.former could not finish. May yield.
[[nodiscard]] bool change_check(struct operation *op, struct fleet *f, struct error *err);

#endif
