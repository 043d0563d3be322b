// The region of one of the launcher's daemons. No function yields.
#ifndef SHARDLET_LAUNCHER_MEMBER_REGION_H
#define SHARDLET_LAUNCHER_MEMBER_REGION_H

#include "deploy/cli/cluster/fleet.h"

// Returns the daemon's place in its replica set or among the routers, counted from 0.
size_t member_position(const struct member *m);
// Returns the region that --regions deals to one of the launcher's daemons, or NULL.
const char *member_dealt_region(struct arena *a, const struct member *m);
// Returns the daemon's region as the last known configuration has it, or NULL.
const char *member_region(struct arena *a, const struct member *m);

#endif
