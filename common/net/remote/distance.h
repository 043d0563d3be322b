// Adapts short time limits to the delays that a user has injected between daemons (links.h).
#ifndef SHARDLET_NET_REMOTE_DISTANCE_H
#define SHARDLET_NET_REMOTE_DISTANCE_H

#include "common/net/remote/links.h"

enum {
  CONNECTION_TRIPS = 6, // a new connection needs these for TCP, TLS, the handshake and the login
  REPLY_TRIPS = 2,      // a command needs one to reach a member, and one for that member's majority
  CALL_TRIPS = CONNECTION_TRIPS + REPLY_TRIPS,
};

// Returns the round trip for which the limits allow. A longer delay should look like a failure, as it does on MongoDB.
static inline int64_t tolerated_delay_ms(int64_t delay_ms) {
  enum { MOST_MS = 1000 };
  return delay_ms < MOST_MS ? delay_ms : MOST_MS;
}

// Returns a limit of `ms` for a wait that can include this many round trips between any daemons. Without a delay, it is `ms`.
// Do not extend a limit that MongoDB has too, because it must expire here as well.
static inline int64_t with_round_trips(int64_t ms, int round_trips) {
  return ms + round_trips * tolerated_delay_ms(link_longest_delay_ms());
}

#endif
