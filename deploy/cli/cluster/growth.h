// Adds members to the replica sets of an existing cluster, for `up --members N`.
//
// More members shift the ports of all shards, so a growth is part of a change of ports (port_change.h). The existing
// members move first. The new members then join one at a time, through ordinary reconfigurations.
#ifndef SHARDLET_LAUNCHER_GROWTH_H
#define SHARDLET_LAUNCHER_GROWTH_H

#include "deploy/cli/cluster/fleet.h"

// Checks that the set's last known configuration has room for the votes of the new members. Does not yield.
[[nodiscard]] bool growth_check_voters(const struct set *set, struct error *err);
// Adds the set's missing members, and waits until they have copied the data and can vote. The launcher's members must be
// running at their new addresses. May yield.
[[nodiscard]] bool growth_add_members(struct operation *op, struct set *set, struct error *err);

#endif
