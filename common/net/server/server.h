// Accepts connections, splits their input into messages, runs a handler for each message in its own fiber, and writes
// the replies.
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

// Starts to listen. An error names the address, the reason and the remedy, as in "port 27017 is taken: choose another
// with --port".
[[nodiscard]] struct server *server_listen(struct loop *l, const struct server_options *o, server_handler handler,
                                           void *ctx, struct error *err);
// Hands a connection to fn if its first four bytes are those of an HTTP request. fn then owns the socket, from which
// nothing has been read, and it must not yield. Without this call, such bytes are a bad message.
void server_on_http(struct server *s, void (*fn)(void *ctx, int socket), void *ctx);
int server_port(const struct server *s); // Returns the port that was bound, even if port 0 was requested.
void server_stop_accepting(struct server *s);
// Shuts the server down. Kills the running operations with `code`, and closes each connection when its reply has been
// sent, or after `grace_ms` at the latest.
void server_close(struct operation *op, struct server *s, int32_t code, int64_t grace_ms);
struct server_traffic {
  int64_t bytes_in, bytes_out, requests;
};
struct server_traffic server_traffic(const struct server *s); // since the start
size_t server_connections(const struct server *s, size_t *total_created);
size_t server_connections_left(const struct server *s); // Returns how many more connections maxConns allows.

bool server_has_connection(const struct server *s, uint64_t id);

uint64_t connection_id(const struct connection *c);
const char *connection_remote(const struct connection *c); // "127.0.0.1:53122"
bool connection_alive(const struct connection *c);
void connection_set_compressor(struct connection *c, enum compressor comp); // Call it after the handshake's reply.
// The client metadata from the first hello (profiling/client.h). The setter copies it, and it is NULL until then.
void connection_set_client(struct connection *c, const bson_t *client);
const bson_t *connection_client(const struct connection *c);
// The connection's state in access control. It is NULL at first, and it is freed with the connection.
struct login *connection_login(const struct connection *c);
void connection_set_login(struct connection *c, struct login *login, void (*free_login)(struct login *login));
// Marks the connection as authenticated, which large messages require under access control.
void connection_trust(struct connection *c);
// Returns the subject of the client's certificate (RFC 2253), or NULL if it has presented no valid one.
const char *connection_subject(const struct connection *c, struct arena *a);
// Returns false if the connection has ended.
bool connection_addresses(const struct connection *c, struct sockaddr_storage *client, struct sockaddr_storage *server);
// Turns the connection into a raw byte stream after this request's reply, for Raft's transport. The server then parses
// and sends nothing more. on_data() receives all further bytes, including those that were already read.
// on_close() runs exactly once when the connection has ended for any reason, and *c is freed afterwards. After
// connection_close() it runs later, and not inside that call. Both callbacks run in the loop and must not yield.
void connection_upgrade(struct connection *c, void (*on_data)(void *ctx, const uint8_t *data, size_t len),
                        void (*on_close)(void *ctx), void *ctx);
// Closes the connection. An ordinary one first sends the running request's reply.
void connection_close(struct connection *c);
// Sends a further message on an ordinary connection (exhaust replies), not compressed. Returns its requestID.
int32_t connection_send(struct connection *c, int32_t response_to, uint32_t flags, const bson_t *body);
// Sends a notice before the running request's reply (trace_notices.h). Drops it if it would have to wait. Does not yield.
void connection_send_notice(struct connection *c, int32_t response_to, const bson_t *notice);
bool connection_has_backlog(const struct connection *c); // Returns true if an injected cut has held back its request.
// Returns how long ago the kernel received the connection's last bytes, or 0 if that is unknown.
int64_t connection_silent_ms(const struct connection *c);
bool connection_is_from_application(const struct connection *c); // Returns false for a daemon and for most tools.

#endif
