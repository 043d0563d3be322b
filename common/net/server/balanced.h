// A second port of a server, for connections that come through a TCP load balancer.
//
// Such a connection may begin with a header of the PROXY protocol, version 1 or 2, which is skipped. Anyone who reaches
// the port can write that header, and the socket's peer is the balancer, so the client's address counts as unknown.
#ifndef SHARDLET_NET_BALANCED_H
#define SHARDLET_NET_BALANCED_H

#include "common/net/server/server.h"

// Listens on `port` at the server's addresses. on_close runs in the loop with the server's context when such a connection
// and its last request have ended, unless the server is closing. It must not wait.
[[nodiscard]] bool server_listen_balanced(struct server *s, int port, void (*on_close)(void *ctx, uint64_t connection),
                                          struct error *err);
bool connection_is_balanced(const struct connection *c);

// Returns false if more bytes are needed. Otherwise sets *header to the length of the PROXY header at the beginning of
// `data`, or to 0 if there is none.
bool proxy_header_find(const uint8_t *data, size_t len, size_t *header);

#endif
