// Serves the replica set view for a set without a router. `shardlet watch --page` and the launcher run it in their own
// event loops. It observes the set only while a page is open. Only page_server_close() may yield.
#ifndef SHARDLET_CLI_PAGE_SERVER_H
#define SHARDLET_CLI_PAGE_SERVER_H

#include "deploy/cli/uri.h"

struct page_server;

// The URI and the strings must outlive the server.
struct page_settings {
  struct loop *loop;
  const struct uri *uri; // If it has a user or uses TLS, the page is closed.
  const char *set;       // the name of the replica set
  bool has_launcher;
  // The data directory of that launcher, or NULL if only the members can pass on its records and run its commands.
  const char *launcher_folder;
  bool forwarded; // connections need not use loopback addresses
};

struct page_server *page_server_new(const struct page_settings *settings);
// Returns the reason why the server rejects every request, or NULL.
const char *page_server_closure(const struct page_server *p);
// Serves a connected socket, and takes ownership of it.
void page_server_accept(struct page_server *p, int socket);
// Closes all connections, waits for the server's operations, and frees it.
void page_server_close(struct operation *op, struct page_server *p);

#endif
