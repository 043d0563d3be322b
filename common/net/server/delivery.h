// Tells whether a reply can still reach its client. No function yields.
#ifndef SHARDLET_NET_SERVER_DELIVERY_H
#define SHARDLET_NET_SERVER_DELIVERY_H

#include "common/net/server/server.h"

// Returns true if the client has closed the connection instead of waiting for the reply to the running request. It makes
// a system call, because a request that never yields finishes before the event loop reads the end of the connection.
bool delivery_is_abandoned(const struct connection *c);

// The end of a connection whose client was waiting for the reply to the running request.
struct departure {
  int64_t at_us; // in clock_mono_us() time, or 0 if the client still waits
  bool by_server;
};

// Makes system calls, because only the kernel knows when a client has left a process that was paused.
struct departure delivery_departure(const struct connection *c);

// Returns true if the connection gets no further replies (client_cuts_withhold()).
bool delivery_is_withheld(const struct connection *c);

// Identifies a reply. A zeroed value identifies none.
struct delivery {
  uint64_t connection;
  int32_t message;
};

// Returns the identity of the reply to the connection's running request.
struct delivery delivery_of(const struct connection *c);
// Returns true if the reply may still be in transit. That ends when its connection closes or completes another request.
bool delivery_is_pending(const struct server *s, struct delivery d);

// Calls `fn` with the id of each connection that ends. NULL removes it.
void delivery_observe_ends(void (*fn)(uint64_t connection));
void delivery_note_end(const struct connection *c); // Only the server calls this.

#endif
