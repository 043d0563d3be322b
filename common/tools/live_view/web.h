// The live view's HTTP server: the embedded page, the stream of a journal's events, and the page's requests for actions.
// It runs in its owner's event loop. No hook may yield, and no function except web_serve_requests().
#ifndef SHARDLET_LIVE_VIEW_WEB_H
#define SHARDLET_LIVE_VIEW_WEB_H

#include <sys/socket.h>

#include "common/net/loop/operation.h"
#include "common/tools/live_view/journal.h"

struct web;
struct observer;

enum { WEB_REQUESTS_POLL_MS = 50 };

struct web_owner {
  struct loop *loop;
  struct journal *journal;
  const char *home;   // the path of the file that "/" stands for
  bool forwarded;     // connections need not use loopback addresses
  const char *remote; // the reply to a connection that is rejected because of its addresses
  void *ctx;
  // Returns the reason why nobody may use the page at the moment, or NULL.
  const char *(*closure)(void *ctx);
  // Appends the owner's fields to the event `hello` of a page that connects.
  void (*page_opens)(void *ctx, bson_t *hello);
  void (*page_closes)(void *ctx);
  // Runs for each file that is served. A browser that changes pages has no stream until it has loaded all files.
  void (*page_loads)(void *ctx);
  // Runs for each GET /requests. The owner must then call web_serve_requests() regularly for some seconds.
  void (*wants_requests)(void *ctx);
  // Starts an action, whose result becomes events.
  bool (*act)(void *ctx, const bson_t *order, struct error *err);
};

// Copies *owner, but not its strings.
struct web *web_new(const struct web_owner *owner);
// Closes all connections without calling a hook. The memory is freed in the next turns of the loop.
void web_free(struct web *w);
// Serves a connected socket, and takes ownership of it.
void web_accept(void *web, int socket);
// Returns true if a connection between these addresses may use the live view without a login.
bool web_admits(const struct web *w, const struct sockaddr_storage *client, const struct sockaddr_storage *server);
// Answers the waiting GET /requests with the list of request_list.h, if the observer's picture is complete. If `o` is NULL,
// they get the status 503. The web server must outlive the call. May yield.
void web_serve_requests(struct operation *op, struct web *w, const struct observer *o);
// Sends the journal's new events to the pages soon. It is cheap.
void web_news(struct web *w);
// Adds an event to the journal, and calls web_news(). `type` must be a string literal.
void web_publish(struct web *w, const char *type, const bson_t *fields);

#endif
