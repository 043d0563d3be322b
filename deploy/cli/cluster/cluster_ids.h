// Finds the launcher's replica sets that have lost their data or belong to another cluster.
#ifndef SHARDLET_LAUNCHER_CLUSTER_IDS_H
#define SHARDLET_LAUNCHER_CLUSTER_IDS_H

#include "deploy/cli/cluster/fleet.h"

// Returns a sentence that explains why the set does not belong to the cluster, or NULL if it does. Uses the replies to the
// last fleet_look(). Does not yield.
const char *set_mismatch_text(struct arena *a, struct set *set);
// Does the same for one member, but without the final period.
const char *member_mismatch_text(struct arena *a, const struct member *m);

#endif
