// Reports the state that a replica set's monitor has observed.
#ifndef SHARDLET_NET_REPLICA_SET_STATUS_H
#define SHARDLET_NET_REPLICA_SET_STATUS_H

#include "common/net/remote/replica_set.h"

// Appends {<set name>: {hosts: [{addr, ok, ismaster, hidden, secondary, pingTimeMillis}]}}. Does not yield.
void replica_set_append_status(const struct replica_set *s, bson_t *out);
// Returns the hosts that the monitor considers secondaries. The array ends with NULL, and `a` owns it and its strings.
const char **replica_set_secondaries(const struct replica_set *s, struct arena *a);
// Returns true after replica_set_allow_fallback().
bool replica_set_allows_fallback(const struct replica_set *s);
// Returns the loop time at which the monitor has last seen a member change its state.
int64_t replica_set_changed_ms(const struct replica_set *s);
// Returns true if the monitor has asked all members, and none of them is primary.
bool replica_set_lacks_primary(const struct replica_set *s);
// Returns true if the last hello to a member has timed out.
bool replica_set_has_frozen_member(const struct replica_set *s);
// Returns true if a member replies but serves no data. A member is in that state from a crash until it finds a primary.
bool replica_set_has_recovering_member(const struct replica_set *s);
// Returns true if a primary or a secondary has replied at or after this loop time.
bool replica_set_serves_since(const struct replica_set *s, int64_t since_ms);
// Asks all members, and waits until replica_set_serves_since() holds or `limit_ms` has passed. Fails only if the
// operation ends. The caller must keep the set watched. This is the only function here that yields.
[[nodiscard]] bool replica_set_await_serving(struct operation *op, struct replica_set *s, int64_t since_ms,
                                             int64_t limit_ms, struct error *err);

#endif
