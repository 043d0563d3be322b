// Reads the live view's journal from one router at a time, and keeps a picture of the cluster up to date. It uses
// control connections, so it can also read from a router that `shardlet cut` has cut off. A replica set without
// a router is observed directly (plain_set.h). The feed then has no `host`, and it is always connected.
//
// Outside a container, a router gives names such as sh1-2 to the members on its own machine, and it calls the others by
// their addresses. The picture keeps the first router's names when the feed changes routers. If all config servers are
// down, it can lack the routers that neither a launcher nor the compose file has started.
#ifndef SHARDLET_CLI_WATCH_FEED_H
#define SHARDLET_CLI_WATCH_FEED_H

#include "deploy/cli/command_line.h"
#include "deploy/cli/watch/plain_set.h"

enum { FEED_POLL_MS = 200, FEED_REPLY_MS = 2500 };

// All strings live as long as the arena.
struct feed {
  struct arena *arena;
  struct uri uri;
  struct remotes *remotes;
  struct evidence *evidence;
  const char *host, *router;         // the address and the id of the router that is in use, or was in use last
  struct plain_set *plain;           // NULL if a router observes
  bool accepts_plain, accepts_shard; // the URI may name such a replica set instead of routers
  bool reads_launcher;               // the owner adds the launcher's records to the evidence itself
  bool connected;
  int64_t started, next; // the position in that router's journal
  int64_t since_ms;      // the first router's wall time at the first contact
  struct {
    size_t handicap, candidates;
    int64_t next_ms;
  } search;     // the last call of feed_improve()
  bool hurries; // feed_improve() waits only briefly for a silent router, and leaves repeated searches to other calls
  // Receives every event, and may be NULL. Must not yield. After a change of routers, an incident can arrive again.
  void (*on_event)(void *ctx, const bson_t *event);
  void *ctx;
};

// Sets `uri` to the cluster that a command line selects. Does not yield.
[[nodiscard]] bool feed_locate(struct feed *f, const struct command_line *line, struct error *err);
// Prepares a feed for an existing loop, whose owner closes the control connections. The caller sets `arena` and `uri`.
void feed_init(struct feed *f, struct loop *l);
// Runs body(op, f->ctx) in a new event loop, and returns when all operations have ended. The caller sets `arena`, `uri`,
// `ctx` and optionally `on_event`.
void feed_run(struct feed *f, void (*body)(struct operation *op, void *ctx));
// Connects to a router, and prefers another one than the last. Tries the hosts of the URI and the routers of the
// picture. The error is a sentence for the user.
[[nodiscard]] bool feed_connect(struct operation *op, struct feed *f, struct error *err);
// Returns the address at which this process may reach another router. Does not yield.
const char *feed_address(const struct feed *f, const struct daemon_state *router);
// Fetches the new events. A failure clears `connected`.
[[nodiscard]] bool feed_poll(struct operation *op, struct feed *f, struct error *err);
// Polls until the picture is complete.
[[nodiscard]] bool feed_complete(struct operation *op, struct feed *f, struct error *err);
// Connects to a router or a replica set, and polls until the picture is complete.
[[nodiscard]] bool feed_open(struct operation *op, struct feed *f, struct error *err);
// Changes to a router that reaches more of the cluster than the current one, and returns true if there is one. The
// picture must be complete. A search without a result is repeated only after a while, or if the faults have changed.
bool feed_improve(struct operation *op, struct feed *f);
// Changes to a router of the URI that sees more primaries than the current one, and returns true if there is one. The
// picture must be complete, and it must come from a router.
bool feed_find_primaries(struct operation *op, struct feed *f);

#endif
