// Orders a request after the disconnects that have arrived before it.
//
// A process that was paused or busy finds requests and disconnects in its sockets together, and the event loop reports
// them in any order. It could otherwise run a request whose sender has given up after that sender's next request.
#ifndef SHARDLET_NET_DISCONNECTS_H
#define SHARDLET_NET_DISCONNECTS_H

#include "common/net/server/server.h"

// Kills the connection's running request if it expects a reply and its sender has closed the connection. Lets the other
// requests that a disconnect has killed run first. Call it in the request's fiber. May yield.
void connection_notice_disconnects(struct connection *c);

#endif
