// Accepts connections, cuts messages out of them, gives each to a handler in a fiber of its own, writes replies.
#ifndef SHARDLET_NET_SERVER_H
#define SHARDLET_NET_SERVER_H

#include "common/net/loop/operation.h"
#include "proto/message.h"

struct server;
struct connection;

struct server_options {
  const char *const *bind_ips;
  size_t n_bind_ips; // numeric addresses or names
  int port;
  size_t max_connections;
  const char *what; // "mongos" ..., for the log
};

// handler: appends the reply to *reply (empty = send none). Runs in a fiber; a connection's requests run one after
// another.
typedef void (*server_handler)(void *ctx, struct operation *op, struct connection *c, const struct message *m,
                               bson_t *reply);

// Listens. err: the address, why, and what to do ("port 27017 is taken: choose another with --port").
struct server *server_listen(struct loop *l, const struct server_options *o, server_handler handler, void *ctx,
                             struct error *err);
// A connection whose first four bytes are those of an HTTP request is given away: fn gets the socket, which is its own
// from then on, with nothing read of it, and must not wait. Without this call such bytes are a bad message.
void server_on_http(struct server *s, void (*fn)(void *ctx, int socket), void *ctx);
int server_port(const struct server *s); // the real one when 0 was asked for
void server_stop_accepting(struct server *s);
// Ends: running operations get `code`, connections are closed when their reply is out, at most after grace_ms.
void server_close(struct operation *op, struct server *s, int32_t code, int64_t grace_ms);
struct server_traffic {
  int64_t bytes_in, bytes_out, requests;
};
struct server_traffic server_traffic(const struct server *s); // since the start
size_t server_connections(const struct server *s, size_t *total_created);
size_t server_connections_left(const struct server *s); // until maxConns

bool server_has_connection(const struct server *s, uint64_t id);

uint64_t connection_id(const struct connection *c);
const char *connection_remote(const struct connection *c); // "127.0.0.1:53122"
bool connection_alive(const struct connection *c);
void connection_set_compressor(struct connection *c, enum compressor comp); // after the handshake's reply
// What the client has said of itself in its first hello (profiling/client.h). Copied; NULL before that.
void connection_set_client(struct connection *c, const bson_t *client);
const bson_t *connection_client(const struct connection *c);
// What access control knows of it: NULL at first; freed with the connection.
struct login *connection_login(const struct connection *c);
void connection_set_login(struct connection *c, struct login *login, void (*free_login)(struct login *login));
void connection_trust(struct connection *c); // somebody has logged in: under access control, large messages need that
// Of the client's certificate (RFC 2253); NULL: it has shown none that is valid.
const char *connection_subject(const struct connection *c, struct arena *a);
// false: it has ended.
bool connection_addresses(const struct connection *c, struct sockaddr_storage *client, struct sockaddr_storage *server);
// Takes the socket over behind this request's reply: it becomes a raw byte stream (raft's transport). on_data gets what
// arrives, also what was read already; on_close exactly once, when the connection has ended for whatever reason (also
// connection_close(), but not inside that call), after which *c is gone. Both run in the loop and must not wait.
// Nothing more is parsed or sent.
void connection_upgrade(struct connection *c, void (*on_data)(void *ctx, const uint8_t *data, size_t len),
                        void (*on_close)(void *ctx), void *ctx);
void connection_close(struct connection *c); // an ordinary one: behind the running request's reply
// Sends a further message on an ordinary connection (exhaust replies), not compressed. Returns its requestID.
int32_t connection_send(struct connection *c, int32_t response_to, uint32_t flags, const bson_t *body);
// Sends a notice before the running request's reply (trace_notices.h). Drops it if it would have to wait. Does not yield.
void connection_send_notice(struct connection *c, int32_t response_to, const bson_t *notice);
bool connection_has_backlog(const struct connection *c); // Returns true if an injected cut has held back its request.
// Returns how long ago the kernel received the connection's last bytes, or 0 if that is unknown.
int64_t connection_silent_ms(const struct connection *c);
bool connection_is_from_application(const struct connection *c); // Returns false for a daemon and for most tools.

#endif
