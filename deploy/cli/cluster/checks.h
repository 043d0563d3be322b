// The conditions that commands check before they change a cluster. Each function fails with a message for the user.
#ifndef SHARDLET_LAUNCHER_CHECKS_H
#define SHARDLET_LAUNCHER_CHECKS_H

#include "deploy/cli/cluster/fleet.h"

// Contacts all daemons, updates `removed` of the members and shards, and returns a roster for the checks. May yield.
const struct roster *check_look(struct operation *op, struct fleet *f);
// Checks that the set can elect a primary. The error names the unavailable voters. Does not yield.
[[nodiscard]] bool check_electable(const struct roster *r, const struct set *set, struct error *err);
// Contacts the set's members, and then works like check_electable(). May yield.
[[nodiscard]] bool check_set_now(struct operation *op, struct set *set, struct error *err);
// Checks that the config servers and all current shards can accept writes. If `acknowledged` is true, they must also be
// able to satisfy the cluster's default write concern. Succeeds if fleet_is_restarting(). May yield.
[[nodiscard]] bool check_cluster_now(struct operation *op, struct fleet *f, bool acknowledged, struct error *err);
// Checks that no external member of any set is configured with one of the `n` ports from `first` on. Does not yield.
[[nodiscard]] bool check_ports_unlisted(const struct fleet *f, int first, int n, struct error *err);

#endif
