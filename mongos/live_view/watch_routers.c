// Watches the routers: whether they respond, the version of their routing table, and the rejections that they receive.
// The version suffices, because the page remembers the earlier routing tables.
#include <stdlib.h>
#include <string.h>

#include "common/base/clock.h"
#include "common/bson/doc.h"
#include "common/service/faults/daemon_names.h"
#include "mongos/live_view/internal.h"
#include "mongos/live_view/json.h"
#include "mongos/routing/stale_log.h"

enum {
  ROUND_MS = 500,
  LIST_MS = 1000,
  ALIVE_MS = 60 * 1000, // a router writes its row in config.mongos every ten seconds
  MAX_ROUTERS = 64,
};

struct peer {
  char *name;       // as in config.mongos
  const char *role; // "router", "stopping", or a failure of view_probe()
  struct chunk_version version;
  bool invalidated;
  int64_t last_rejection; // the id of the last one that was reported
};

// A router stays in the list while the live view is open, so that a long failure remains visible.
struct peers {
  struct view *view;
  const char *ns; // the selected collection, or ""
  struct peer all[MAX_ROUTERS];
  size_t n;
};

static void add_identity(struct buf *to, struct arena *a, const char *name) {
  buf_printf(to, "\"router\":");
  json_text(to, name);
  buf_printf(to, ",\"name\":");
  json_text(to, short_host(a, name));
  buf_printf(to, ",\"host\":");
  json_text(to, router_address(a, name));
}

static void tell_rejections(struct view *v, struct arena *a, const char *router, const bson_t *records, int64_t *last) {
  bson_iter_t it;
  bson_t record;
  if (!bson_iter_init(&it, records)) return;
  while (bson_iter_next(&it)) {
    iter_doc(&record, &it);
    *last = doc_i64(&record, "id", 0);
    struct buf *to = journal_event(v->journal, "stale");
    buf_printf(to, ",\"time\":%lld,", (long long)doc_i64(&record, "time", 0));
    add_identity(to, a, router);
    buf_printf(to, ",\"details\":");
    json_doc(to, &record);
    journal_end(v->journal);
    web_news(v->web);
  }
}

void watch_own_rejections(struct operation *op, struct view *v) {
  int64_t last = 0;
  while (view_pause(op, v, VIEW_TICK_MS)) {
    bson_t *records = arena_bson(op->arena);
    stale_log_append(v->rt->stale_log, last, records);
    tell_rejections(v, op->arena, v->rt->host_port, records, &last);
  }
}

static void probe_peer(struct operation *op, size_t i, void *ctx) {
  struct peers *peers = ctx;
  struct view *v = peers->view;
  struct peer *p = &peers->all[i];
  bson_t *body = arena_bson(op->arena), doc;
  BCON_APPEND(body, "_shardletRouterState", BCON_INT32(1), "ns", BCON_UTF8(peers->ns), "after",
              BCON_INT64(p->last_rejection));
  const char *address = router_address(op->arena, p->name);
  const bson_t *reply = view_probe(op, v, address, body, &p->role);
  if (!reply && address != p->name && !launcher_there() && !strcmp(p->role, "unreachable"))
    reply = view_probe(op, v, p->name, body, &p->role);
  if (!reply) return; // a paused router keeps its routing table, so the last version remains valid
  p->role = doc_i64(reply, "code", 0) == ERR_ShutdownInProgress ? "stopping" : "router";
  p->invalidated = doc_bool(reply, "invalidated", false);
  if (!doc_doc(reply, "version", &doc) || !chunk_version_parse(&doc, &p->version, NULL))
    p->version = chunk_version_unsharded();
  if (doc_doc(reply, "rejections", &doc)) tell_rejections(v, op->arena, p->name, &doc, &p->last_rejection);
}

static void add_peer(struct peers *peers, const char *name) {
  for (size_t i = 0; i < peers->n; i++)
    if (!strcmp(peers->all[i].name, name)) return;
  if (peers->n < MAX_ROUTERS) peers->all[peers->n++] = (struct peer){.name = bson_strdup(name)};
}

static void find_peers(struct operation *op, struct peers *peers) {
  const struct router *rt = peers->view->rt;
  const bson_t **rows;
  size_t n;
  struct error err;
  bson_t *filter = arena_bson(op->arena);
  BCON_APPEND(filter, "_id", "{", "$ne", BCON_UTF8(rt->host_port), "}", "ping", "{", "$gt",
              BCON_DATE_TIME(clock_wall_ms() - ALIVE_MS), "}");
  view_deadline(op, LIST_MS);
  if (catalog_find(op, rt->config, "mongos", filter, NULL, MAX_ROUTERS, &rows, &n, &err))
    for (size_t i = 0; i < n; i++) add_peer(peers, doc_str(rows[i], "_id", ""));
  op->deadline_ms = OPERATION_NO_DEADLINE;
}

static void tell_states(struct arena *a, const struct peers *peers, struct last_event *last) {
  __attribute__((cleanup(buf_cleanup))) struct buf text = {0};
  const struct router *rt = peers->view->rt;
  buf_printf(&text, ",\"routers\":[{");
  add_identity(&text, a, rt->host_port);
  buf_printf(&text, ",\"role\":\"router\"}");
  for (const struct peer *p = peers->all; p < peers->all + peers->n; p++) {
    buf_printf(&text, ",{");
    add_identity(&text, a, p->name);
    buf_printf(&text, ",\"role\":\"%s\"}", p->role);
  }
  buf_printf(&text, "]");
  view_tell_state(peers->view, "router_states", &text, last);
}

// Reports [name, major, minor, invalidated] for each router. The version is 0|0 if it has no table of this collection.
static void tell_versions(const struct peers *peers) {
  struct view *v = peers->view;
  const struct routing *truth = map_watch_truth(v, peers->ns);
  if (!truth || !truth->tracked) return;
  struct buf *to = journal_event(v->journal, "routers");
  size_t told = 0;
  buf_printf(to, ",\"ns\":");
  json_text(to, truth->ns);
  buf_printf(to, ",\"routers\":[");
  for (const struct peer *p = peers->all; p < peers->all + peers->n; p++) {
    if (!strcmp(p->role, "unreachable")) continue;
    struct chunk_version version = {0};
    if (p->version.timestamp == truth->collection.timestamp) version = p->version;
    buf_printf(to, "%s[", told++ ? "," : "");
    json_text(to, p->name);
    buf_printf(to, ",%u,%u,%s]", version.major, version.minor, p->invalidated ? "true" : "false");
  }
  buf_printf(to, "]");
  journal_end(v->journal);
  web_news(v->web);
}

void watch_routers(struct operation *op, struct view *v) {
  struct peers peers = {.view = v};
  struct last_event states = {0};
  do {
    find_peers(op, &peers);
    peers.ns = arena_strdup(op->arena, v->chosen[0] ? v->chosen[0] : "");
    if (peers.n) op_parallel(op, peers.n, probe_peer, &peers);
    if (op->killed) break;
    tell_states(op->arena, &peers, &states);
    tell_versions(&peers);
  } while (view_pause(op, v, ROUND_MS));
  for (size_t i = 0; i < peers.n; i++) bson_free(peers.all[i].name);
  buf_free(&states.fields);
}
