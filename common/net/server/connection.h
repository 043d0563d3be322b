// A client's connection, as the files of this directory see it. Internal to common/net.
#ifndef SHARDLET_NET_CONNECTION_H
#define SHARDLET_NET_CONNECTION_H

#include "common/net/server/buffers.h"
#include "common/net/server/frame.h"
#include "common/net/server/server.h"

enum { READ_BYTES = 64 * 1024 };

struct server {
  struct loop *loop;
  struct server_options options;
  server_handler handler;
  void *ctx;
  struct listener *listeners;
  size_t n_listeners;
  int port;
  void (*on_balanced_close)(void *ctx, uint64_t connection); // balanced.h
  struct connection *connections;
  size_t n_connections, n_from_applications, n_created;
  size_t n_abandoned; // the connections with `abandoned`
  // The number and size of the requests that continue without their clients (disconnects.h).
  size_t n_departed, departed_bytes;
  bool (*outlives_client)(void *ctx, const bson_t *command); // NULL if no command does
  void *survivors_ctx;
  bool closing;
  int32_t closing_code; // the error code with which the running requests were killed
  struct event changed; // signalled when a connection has ended
  struct server_traffic traffic;
  struct buffers buffers;
  // receives the HTTP connections; NULL if the port serves only the wire protocol.
  void (*on_http)(void *ctx, int socket);
  void *http_ctx;
  struct buf out;              // where replies are put together
  uint8_t scratch[READ_BYTES]; // the read buffer, which is used only from one on_alloc() to the following on_read()
};

struct connection {
  uv_tcp_t tcp;
  struct server *server;
  struct connection *next, *prev;
  uint64_t id;
  char name[24], remote[64];
  bson_t *client;
  bool announced, from_application, control; // set at the first request
  uint8_t uuid[16];                          // identifies a counted connection in the log
  bool counted;                              // it is included in the server's n_from_applications

  struct frame frame;      // the message that is being received
  struct error *rejection; // the reply to that message if it is being discarded, and otherwise NULL
  struct buf early;        // unparsed bytes that arrived while a request was running
  struct buf request;      // the message that is being answered
  struct operation *op;    // the operation that runs the request; NULL = idle
  bool expects_reply;      // the running request has been parsed, and its sender waits for a reply
  bool abandoned;          // a disconnect has killed the running request
  size_t departed_bytes;   // the size of the running request if it continues after a disconnect, and otherwise 0
  int32_t last_id;         // requestID of our last message

  struct claim large;  // the claim for the message that is being received or answered, if it is large
  struct claim output; // the claim for the unsent output
  size_t queued;       // the total number of bytes that have been queued for the socket

  bool reading;
  bool direct;  // the current read goes directly into the frame
  bool began;   // bytes have been read, so the connection uses the wire protocol and not HTTP
  bool gone;    // the other side closed, or the socket failed
  bool ending;  // close once the output has been sent
  bool closing; // the socket is being closed
  bool closed;
  int64_t gone_us; // the clock_mono_us() time at which `gone` was set, if a request was running

  enum compressor compressor;
  char *advertised_host; // advertised.h; NULL until it is needed

  char *application;    // the appName, or "" if there is none; NULL if client cuts do not apply (client_cuts.h)
  bool silenced;        // a silent cut is in effect
  bool has_backlog;     // a silent cut has delayed its current requests, so a disconnect does not cancel them
  struct event resumed; // the silence or the connection has ended
  bool postpones_cuts;  // last_reply.h
  bool is_withheld;     // client_cuts_withhold()
  void (*after_reply)(int argument);
  int after_reply_argument;

  bool balanced;       // it came through the port for a load balancer
  bool may_be_proxied; // a PROXY header may still arrive
  struct buf opening;  // the first bytes, until that is known

  bool greeted;            // its first bytes have shown whether it uses TLS
  struct tls_session *tls; // NULL if it does not use TLS
  bool trusted;
  struct login *login;
  void (*free_login)(struct login *login);

  bool upgraded;
  void (*on_data)(void *ctx, const uint8_t *data, size_t len);
  void (*on_close)(void *ctx);
  void *upgrade_ctx;
};

extern const struct buffer_hooks connection_buffer_hooks;

// Returns the number of connections to which --maxConns applies.
size_t connections_counted(const struct server *s);
// Returns true, and logs the rejection, if the connection that was counted last exceeds --maxConns.
bool connections_exceed_limit(const struct server *s);

// Takes over an accepted socket; the server knows it until it is freed.
struct connection *connection_new(struct server *s);
void connection_note_remote(struct connection *c); // Stores the client's address in c->remote.
void connection_begin(struct connection *c);       // after uv_accept()
// Closes the connection as soon as it is idle and its output has been sent.
void connection_finish(struct connection *c);
// Silences, closes or resumes the connection, as the current client cuts require.
void connection_apply_client_cuts(struct connection *c);

#endif
