// Decides the fate of a request whose sender has closed the connection.
//
// A disconnect normally kills the request. With realisticFailures, an application's write continues, as on MongoDB. Rule
// F1 allows that, because the client has no reply. A daemon's request is always killed, because a router closes the
// connection before it replies to its own client.
//
// A server keeps at most MAX_DEPARTED_REQUESTS such writes. Together they may use half of --maxConns, and the bytes of
// one message of the maximum size. If a further client disconnects, its write is killed.
#ifndef SHARDLET_NET_DISCONNECTS_H
#define SHARDLET_NET_DISCONNECTS_H

#include "common/net/server/server.h"

enum { MAX_DEPARTED_REQUESTS = 1000 };

// Sets the function that selects the commands that outlive their clients with realisticFailures. It must not yield.
void server_select_survivors(struct server *s, bool (*outlives_client)(void *ctx, const bson_t *command), void *ctx);

// Kills the requests that have outlived their clients, and waits for their end. Fails if that wait is interrupted.
[[nodiscard]] bool server_end_survivors(struct operation *op, struct server *s, struct error *err);

// Orders a request after the disconnects that have arrived before it. A process that was paused or busy finds requests
// and disconnects in its sockets together, and the event loop reports them in any order. It could otherwise run a request
// whose sender has given up after that sender's next request.
//
// Handles a disconnect of this connection, and lets the other requests that a disconnect has killed run first. Call it in
// the request's fiber. May yield.
void connection_notice_disconnects(struct connection *c);

// Closes the socket at once and kills the running request. The connection is freed when both have ended.
void connection_abort(struct connection *c, int32_t code);

#endif
