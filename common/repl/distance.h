// The distances between the members of a set, which a user injects with `shardlet delay` (common/net/remote/links.h).
//
// Between nearby members, shardlet can afford round trips that MongoDB does not make. Between distant ones, they would teach
// wrong costs, so the functions here let a primary omit them. A measured distance does not count, because a busy machine
// would then change the guarantees. No function yields.
#ifndef SHARDLET_REPL_DISTANCE_H
#define SHARDLET_REPL_DISTANCE_H

#include "common/repl/repl.h"

// Returns the round trip in which a majority of the voters can answer this member, or 0 if no delay affects it.
int64_t distance_to_majority_ms(const struct repl *r);

// Returns true if the member at `host` is distant, and if this member applies each entry as soon as it learns of the commit.
bool distance_applies_promptly(const struct repl *r, const char *host);
// Returns true if the member has stored the entry at `index`, and has reported distance_applies_promptly(). It then counts
// for w: "majority" and for an index build's commit quorum, as on MongoDB 8.0, because its report of the applied entry would need a second round trip.
bool distance_will_apply(const struct repl *r, uint64_t id, uint64_t index);

// A primary with a distant majority holds a *lease* while a roll call is so recent that the voters still reject candidates.
// A voter forgets that if it restarts, so the lease proves nothing, and no protocol may rely on it. It serves only for
// clients' requests that MongoDB answers without any confirmation, and for lookups in the catalog that tolerate stale data.
bool distance_has_lease(const struct repl *r);
// Begins a roll call if this member needs a lease. Call it several times a second.
void distance_renew_lease(struct repl *r);
// Ends the lease. Call it when a member's connection closes.
void distance_end_lease(struct repl *r);

#endif
