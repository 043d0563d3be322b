// Follows the changes that users make with rs.add(), rs.remove(), addShard and removeShard.
//
// The file SHARD.removed in the data directory keeps `up` from starting a removed shard. It is only a hint, which the
// launcher corrects from the config servers.
#ifndef SHARDLET_LAUNCHER_MEMBERSHIP_H
#define SHARDLET_LAUNCHER_MEMBERSHIP_H

#include "common/tools/control/probe.h"
#include "deploy/cli/cluster/fleet.h"

// Updates the set's configuration, its pending votes and the member's configured host from a probe. Does not yield.
void membership_follow_set(struct member *m, const struct probe_result *p);
// Updates the roles of the launcher's members and the list of external members from a configuration. Does not yield.
void membership_adopt(struct set *set, const bson_t *config);
// Notes the pending votes in a result of replSetGetStatus, unless all votes are known to count. Does not yield.
void membership_read_votes(struct set *set, const bson_t *status);
// Returns the number of configured voters.
int membership_voters(const struct set *set);
// Returns the larger of --failoverTime and the set's configured election timeout.
int64_t membership_failover_ms(const struct set *set);
// Returns the launcher's member that a host of the configuration names, or NULL.
struct member *membership_find(const struct set *set, const char *host);
// Returns the set's connection string. It includes external members, and omits arbiters and hidden members.
const char *membership_address(struct arena *a, const struct set *set);

// Sets set->removed for all shards from the files.
void membership_load_shards(struct fleet *f);
// Sets set->removed and updates the shard's file.
void membership_mark_shard(struct set *set, bool removed);
// Marks the shards as the last known primary of the config servers lists them. Returns false if it does not reply
// within a second. May yield.
bool membership_follow_shards(struct operation *op, struct fleet *f);

#endif
