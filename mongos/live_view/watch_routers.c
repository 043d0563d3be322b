// Which version of the map the other routers have. A version says it all: the page knows what the map was then.
#include <string.h>

#include "common/base/clock.h"
#include "common/bson/doc.h"
#include "mongos/live_view/internal.h"
#include "mongos/live_view/json.h"

enum {
  ROUND_MS = 1000,
  ASK_MS = 2000,
  ALIVE_MS = 60 * 1000, // a router writes its row in config.mongos every ten seconds
  MOST_ROUTERS = 16,
};

struct poll {
  struct view *view;
  const struct routing *truth;
  struct other {
    const char *name;
    bool answers;
    uint64_t version; // 0: it has no map of this collection
  } others[MOST_ROUTERS];
};

// A router's name is that of its machine, but by default it listens on loopback only.
static const char *address_of(struct arena *a, const struct router *rt, const char *name) {
  const char *port = strrchr(name, ':');
  bool here = port && !strncmp(name, rt->host_port, (size_t)(port - name) + 1);
  return here ? arena_printf(a, "127.0.0.1%s", port) : name;
}

static void ask(struct operation *op, size_t i, void *ctx) {
  struct poll *p = ctx;
  struct router *rt = p->view->rt;
  struct other *o = &p->others[i];
  struct error err;
  const bson_t *reply = NULL;
  uint64_t generation;
  bson_t *body = arena_bson(op->arena);
  BSON_APPEND_UTF8(body, "getShardVersion", p->truth->ns);
  BSON_APPEND_BOOL(body, "cachedOnly", true); // looking must not change what is looked at
  struct remote_command cmd = {.db = "admin", .body = body, .timeout_ms = ASK_MS};
  bool ok = remote_call(op, rt->remotes, address_of(op->arena, rt, o->name), &cmd, &reply, &err);
  o->answers = ok || err.code == ERR_NamespaceNotFound;
  if (ok && doc_timestamp(reply, "versionTimestamp", &generation) && generation == p->truth->collection.timestamp)
    (void)doc_timestamp(reply, "version", &o->version);
}

static bool find_others(struct operation *op, struct poll *p, size_t *n) {
  const struct router *rt = p->view->rt;
  const bson_t **rows;
  struct error err;
  bson_t *filter = arena_bson(op->arena);
  BCON_APPEND(filter, "_id", "{", "$ne", BCON_UTF8(rt->host_port), "}", "ping", "{", "$gt",
              BCON_DATE_TIME(clock_wall_ms() - ALIVE_MS), "}");
  if (!catalog_find(op, rt->config, "mongos", filter, NULL, MOST_ROUTERS, &rows, n, &err)) return false;
  for (size_t i = 0; i < *n; i++) p->others[i].name = doc_str(rows[i], "_id", "");
  return true;
}

// The event's fields; nothing when the config servers do not answer.
static void look(struct operation *op, struct view *v, const struct routing *truth, struct buf *to) {
  struct poll p = {.view = v, .truth = truth};
  size_t n, told = 0;
  view_deadline(op, (int64_t)2 * ASK_MS);
  if (!find_others(op, &p, &n)) return;
  if (n) op_parallel(op, n, ask, &p);
  buf_printf(to, ",\"ns\":");
  json_text(to, truth->ns);
  buf_printf(to, ",\"routers\":[");
  for (const struct other *o = p.others; o < p.others + n; o++) {
    if (!o->answers) continue;
    buf_printf(to, "%s[", told++ ? "," : "");
    json_text(to, o->name);
    buf_printf(to, ",%u,%u]", (uint32_t)(o->version >> 32), (uint32_t)o->version);
  }
  buf_printf(to, "]");
}

void watch_routers(struct operation *op, struct view *v) {
  do {
    struct routing *r = v->chosen[0] ? map_watch_truth(v, v->chosen[0]) : NULL;
    if (!r || !r->tracked) continue;
    struct buf text __attribute__((cleanup(buf_cleanup))) = {0};
    look(op, v, routing_ref(r), &text);
    routing_unref(r);
    if (!text.len) continue;
    buf_add(journal_event(v->journal, "routers"), text.data, text.len);
    journal_end(v->journal);
    web_news(v->web);
  } while (view_pause(op, v, ROUND_MS));
}
