// Commands for all other routers of the cluster.
#include <string.h>

#include "common/base/clock.h"
#include "common/bson/doc.h"
#include "mongos/tools/testing/internal.h"

enum {
  ALIVE_MS = 60 * 1000, // a router writes its row in config.mongos every ten seconds
  TIMEOUT_MS = 5000,
  MAX_ROUTERS = 256,
};

struct round {
  struct router *rt;
  struct arena *arena;
  const bson_t *body;
  struct peer_reply *replies;
};

// A router is named after its machine, but by default it listens only on loopback.
static const char *address_of(struct arena *a, const struct router *rt, const char *name) {
  const char *port = strrchr(name, ':');
  bool same_machine = port != NULL && strncmp(name, rt->host_port, (size_t)(port - name) + 1) == 0;
  return same_machine ? arena_printf(a, "127.0.0.1%s", port) : name;
}

static void call_router(struct operation *op, size_t i, void *ctx) {
  const struct round *x = ctx;
  struct peer_reply *out = &x->replies[i];
  struct remote_command command = {.db = "admin", .body = x->body, .timeout_ms = TIMEOUT_MS};
  const char *address = address_of(op->arena, x->rt, out->name);
  const bson_t *reply;
  struct error err;
  bool ok = remote_call(op, x->rt->remotes, address, &command, &reply, &err);
  if (!ok && err.code == ERR_HostUnreachable && address != out->name)
    ok = remote_call(op, x->rt->remotes, out->name, &command, &reply, &err);
  if (ok) out->reply = doc_copy(x->arena, reply);
}

bool other_routers_call(struct operation *op, struct router *rt, const bson_t *body, struct peer_reply **replies,
                        size_t *n, struct error *err) {
  const bson_t **rows;
  bson_t *filter = ARENA_BCON(op->arena, "_id", "{", "$ne", BCON_UTF8(rt->host_port), "}", "ping", "{", "$gt",
                              BCON_DATE_TIME(clock_wall_ms() - ALIVE_MS), "}");
  if (!catalog_find(op, rt->config, "mongos", filter, NULL, MAX_ROUTERS, &rows, n, err)) return false;
  *replies = arena_zalloc(op->arena, *n * sizeof **replies);
  for (size_t i = 0; i < *n; i++) (*replies)[i].name = doc_str(rows[i], "_id", "");
  if (*n > 0) op_parallel(op, *n, call_router, &(struct round){rt, op->arena, body, *replies});
  return true;
}
