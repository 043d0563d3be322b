#include "mongos/tools/chunks/routers.h"

#include <stdlib.h>
#include <string.h>

#include "common/bson/doc_array.h"
#include "common/service/faults/daemon_names.h"
#include "common/tools/control/launcher_client.h"

enum { REPLY_MS = 5000 };

// Returns NULL if the launcher has not started this router.
static const char *launcher_name(struct arena *a, const bson_t *status, const struct roster_daemon *d) {
  const char *port = strrchr(d->id, ':');
  bson_t row;
  if (!port || !is_loopback_host(router_address(a, d->id))) return NULL;
  for (struct array_reader r = array_at(status, "members"); array_next_doc(&r, &row);) {
    const char *own = strrchr(doc_str(&row, "host", ""), ':');
    if (own && !strcmp(own, port) && !strcmp(doc_str(&row, "set", ""), ROUTER_SET)) return doc_str(&row, "name", NULL);
  }
  return NULL;
}

static int compare_names(const void *left, const void *right) {
  return strverscmp((*(struct roster_daemon *const *)left)->name, (*(struct roster_daemon *const *)right)->name);
}

struct daemon_list routers_select(struct operation *op, const struct roster *roster) {
  const bson_t *status = launcher_there() ? launcher_ask(op, "{\"do\":\"status\"}", REPLY_MS) : NULL;
  struct daemon_list routers = {0};
  for (size_t i = 0; i < roster->all.n; i++) {
    struct roster_daemon *d = roster->all.items[i];
    const char *name = status && d->is_router ? launcher_name(op->arena, status, d) : NULL;
    if (name) d->name = name;
    // A paused router cannot update its row in config.mongos, so it looks retired after a minute.
    if (d->is_router && (name || d->silent || !d->retired)) daemon_list_add(op->arena, &routers, d);
  }
  if (routers.n) qsort(routers.items, routers.n, sizeof *routers.items, compare_names);
  return routers;
}

struct comparison {
  const struct daemon_list *routers;
  const struct routing *truth;
  struct verdict {
    const char *state;
    bool has_version;
    struct chunk_version version;
  } *verdicts;
};

static const char *table_state(const struct routing *truth, const bson_t *reply, const struct verdict *v) {
  if (!doc_bool(reply, "cached", false)) return "none";
  if (doc_bool(reply, "awaitsRefresh", false)) return "invalidated";
  if (!truth->tracked || !v->has_version) return truth->tracked == v->has_version ? "current" : "stale";
  struct chunk_version wanted = chunk_map_version(truth->chunks);
  // The router can have refreshed its table after `truth` was read.
  if (chunk_version_compare(&v->version, &wanted) >= 0) return "current";
  return chunk_version_compatible(&v->version, &wanted) ? "compatible" : "stale";
}

static void compare_router(struct operation *op, size_t i, void *ctx) {
  const struct comparison *c = ctx;
  const struct roster_daemon *d = c->routers->items[i];
  struct verdict *v = &c->verdicts[i];
  bson_t *body = arena_bson(op->arena), version;
  const bson_t *reply;
  struct error ignored;
  BCON_APPEND(body, "_shardletRouterState", BCON_INT32(1), "ns", BCON_UTF8(c->truth->ns), "after",
              BCON_INT64(INT64_MAX));
  v->state = "unknown";
  if (!d->responds || !daemon_call(op, d, body, REPLY_MS, &reply, &ignored)) return;
  v->has_version = doc_doc(reply, "version", &version) && chunk_version_parse(&version, &v->version, NULL);
  v->state = table_state(c->truth, reply, v);
}

void routers_append(struct operation *op, const struct daemon_list *routers, const struct routing *truth, bson_t *out) {
  struct comparison c = {routers, truth, arena_zalloc(op->arena, (routers->n + 1) * sizeof *c.verdicts)};
  if (routers->n) op_parallel(op, routers->n, compare_router, &c);
  struct bson_array rows = BSON_ARRAY_BEGIN(out, "routers");
  for (size_t i = 0; i < routers->n; i++) {
    const struct verdict *v = &c.verdicts[i];
    bson_t *row = ARENA_BCON(op->arena, "name", BCON_UTF8(routers->items[i]->name), "table", BCON_UTF8(v->state));
    if (v->has_version)
      BSON_APPEND_UTF8(row, "version", arena_printf(op->arena, "%u|%u", v->version.major, v->version.minor));
    bson_array_add(&rows, row);
  }
  bson_array_end(out, &rows);
}
