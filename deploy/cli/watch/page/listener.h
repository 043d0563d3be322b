// A listening TCP socket in an event loop. No function yields.
#ifndef SHARDLET_CLI_PAGE_LISTENER_H
#define SHARDLET_CLI_PAGE_LISTENER_H

#include "common/net/loop/operation.h"

struct listener;

struct listener_settings {
  struct loop *loop;
  int port;        // 0 selects a free port
  bool everywhere; // it listens on all IPv4 addresses, and not only on 127.0.0.1
  void *ctx;
  // Takes ownership of a new connection.
  void (*on_accept)(void *ctx, int socket);
  // If it is not NULL, the port is only borrowed (common/net/server/borrowed_port.h). The hook runs when another
  // process needs the port, and it must close the listener.
  void (*on_reclaim)(void *ctx);
};

// Returns NULL after an error, which is a sentence for the user.
[[nodiscard]] struct listener *listener_open(const struct listener_settings *settings, struct error *err);
int listener_port(const struct listener *l);
// Releases the port at once. The memory is freed in the next turn of the loop. `l` may be NULL.
void listener_close(struct listener *l);

#endif
