// Completes the start of a cluster in the background, after the user has repaired its replica sets.
#ifndef SHARDLET_LAUNCHER_RECOVERY_H
#define SHARDLET_LAUNCHER_RECOVERY_H

#include "deploy/cli/cluster/fleet.h"

// Starts an operation that finishes a pending change of ports and starts the waiting routers. It ends at once if
// nothing is left to do.
void recovery_start(struct fleet *f);

#endif
