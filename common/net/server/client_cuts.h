// The cuts between this process and its applications. Other daemons and the program shardlet are not affected.
//
// A silent cut imitates a network that drops packets. Requests are not executed and replies are not sent until the
// repair. A request that has arrived by then runs even if its client has closed the connection. A closing cut ends the
// connections at once, and it ends new ones at their first request. connection.c implements both.
//
// Only the server's thread may call these functions, and only the last one yields.
#ifndef SHARDLET_NET_CLIENT_CUTS_H
#define SHARDLET_NET_CLIENT_CUTS_H

#include "common/base/error.h"

enum { MAX_APPLICATION_BYTES = 128 }; // the limit of MongoDB's handshake

enum client_cut_mode { CLIENTS_CONNECTED, CLIENTS_SILENCED, CLIENTS_CLOSED };

struct client_cut {
  char application[MAX_APPLICATION_BYTES + 1]; // empty for all clients
  enum client_cut_mode mode;
};

// Sets, replaces or removes the cut of an application, or the cut of all clients if the name is empty. The name must fit
// the limit. Fails with BadValue if there are too many cuts.
[[nodiscard]] bool client_cuts_set(const char *application, enum client_cut_mode mode, struct error *err);
// Returns the cuts. If a cut is removed, the last one takes its place in this array.
const struct client_cut *client_cuts_list(size_t *n);
// Returns the mode that applies to an application. Its own cut takes precedence over the cut of all clients.
enum client_cut_mode client_cuts_mode(const char *application);
// Withholds the replies on the open connections of an application, or of all applications if the name is empty. The requests still
// run. Call it shortly before a fault closes those connections. It lasts until the next client_cuts_set(), and a connection whose
// reply has waited for two seconds is closed.
void client_cuts_withhold(const char *application);
// Returns true while client_cuts_withhold() is calling the observer, if it applies to the application.
bool client_cuts_withholds(const char *application);
// Sets the function that is called after each change. NULL removes it.
void client_cuts_observe(void (*on_change)(void *ctx), void *ctx);

struct connection;
// Makes the connection's running request wait until it can send its reply at once. That is after the repair of a silent cut,
// and together with the other replies that are ready (fiber_join_writers()).
void connection_await_turn(struct connection *c);

#endif
