// How a router learns that majority writes can wait on a shard without realisticFailures.
#ifndef SHARDLET_NET_REMOTE_DELAYED_VOTERS_H
#define SHARDLET_NET_REMOTE_DELAYED_VOTERS_H

#include <stdbool.h>

// The field of hello that is present if the set has a delayed voter. The lists of hosts omit delayed members.
#define DELAYED_VOTER_FIELD "hasDelayedVoter"

// A monitor of this process has received that field. The flag is never cleared, because it only makes the router send the
// default write concern, which a set without a delay satisfies at once.
extern bool delayed_voter_seen;

// Returns true if a commit may not satisfy w: "majority" yet, even on a shard without an arbiter.
bool majority_may_trail(void);

#endif
