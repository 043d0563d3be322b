// Recognizes the connections that carry replication. They have no handshake, so no driver name identifies them.
#ifndef SHARDLET_NET_DAEMON_STREAM_H
#define SHARDLET_NET_DAEMON_STREAM_H

#include "common/net/server/server.h"

// Returns true if the connection began with a member's login or an internal command, and has sent no handshake. Any
// client can do that, so the result must grant no access. `c` may be NULL. Does not yield.
bool connection_is_daemon_stream(const struct connection *c);

#endif
