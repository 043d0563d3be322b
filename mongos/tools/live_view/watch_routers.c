// Watches the routers: whether they respond, the version of their routing table, and the rejections that they receive.
// The version suffices, because the page remembers the earlier routing tables.
#include <stdlib.h>
#include <string.h>

#include "common/base/clock.h"
#include "common/bson/doc_array.h"
#include "common/net/remote/replica_set_history.h"
#include "common/service/faults/daemon_names.h"
#include "common/service/regions.h"
#include "common/tools/observer/fault_fields.h"
#include "common/tools/observer/incident_text.h"
#include "common/tools/observer/launcher_feed.h"
#include "mongos/tools/live_view/daemons.h"
#include "common/tools/live_view/json.h"

enum {
  ROUND_MS = 500,
  ALIVE_MS = 60 * 1000, // a router writes its row in config.mongos every ten seconds
  MAX_ROUTERS = 64,
};

struct peer {
  char *name; // as in config.mongos
  enum daemon_status role;
  bool replies;
  bool retired;      // its row is from before this router's time, and it has not replied
  int64_t failed_ms; // a time during the first of the probes that have failed since its last reply, or 0
  struct probe_times times;
  bson_t *faults; // see faults_keep()
  struct chunk_version version;
  bool invalidated;
  int64_t last_rejection; // the id of the last one that was reported
  struct history_cursor history;
};

// A router stays in the list while the live view is open, so that a long failure remains visible.
struct peers {
  struct view *view;
  const char *ns; // the selected collection, or ""
  struct probe_times own;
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
  if (!bson_iter_init(&it, records)) return;
  while (bson_iter_next(&it)) {
    const bson_t *record = ITER_DOC(&it);
    *last = doc_i64(record, "id", 0);
    struct buf *to = journal_event(v->journal, "stale");
    buf_printf(to, ",\"time\":%lld,", (long long)doc_i64(record, "time", 0));
    add_identity(to, a, router);
    buf_printf(to, ",\"details\":");
    json_doc(to, record);
    buf_printf(to, ",\"headline\":");
    json_text(to, rejection_headline(a, short_host(a, router), record));
    buf_printf(to, ",\"text\":");
    json_text(to, rejection_text(a, short_host(a, router), record));
    journal_end(v->journal);
    web_news(v->web);
  }
}

static const bson_t *history_request(struct arena *a, const struct history_cursor *cursor) {
  bson_t *request = arena_bson(a);
  history_append_request(cursor, request);
  return request;
}

static void tell_history(struct view *v, struct arena *a, const char *router, const bson_t *reply, int64_t sent_us,
                         struct history_cursor *cursor) {
  bson_t *event = ARENA_BCON(a, "router", BCON_UTF8(router), "name", BCON_UTF8(short_host(a, router)));
  if (history_take_reply(cursor, reply, history_fetch_since(sent_us), event))
    observer_emit(&v->survey->observer, "router_history", event);
}

static void tell_own_history(struct view *v, struct arena *a, struct history_cursor *cursor) {
  bson_t *reply = arena_bson(a);
  int64_t sent_us = clock_mono_us();
  replica_set_history_reply(history_request(a, cursor), reply);
  tell_history(v, a, v->rt->host_port, reply, sent_us, cursor);
}

void watch_own_rejections(struct operation *op, struct view *v) {
  int64_t last = 0;
  struct history_cursor history = {0};
  while (view_pause(op, v, VIEW_TICK_MS)) {
    tell_rejections(v, op->arena, v->rt->host_port, rejections_after(op, v->rt, last), &last);
    tell_own_history(v, op->arena, &history);
  }
}

// --- the probes ---

static enum daemon_status role_of(const bson_t *faults) {
  if (doc_bool(faults, "isolated", false)) return DAEMON_CUT_OFF;
  return doc_bool(faults, "quiescing", false) ? DAEMON_STOPPING : DAEMON_ROUTER;
}

static const bson_t *faults_request(struct arena *a, const struct probe_times *times) {
  bson_t *request = probe_command(a, "_shardletFaults");
  history_append_request(&times->faults, request);
  return request;
}

static void probe_peer(struct operation *op, size_t i, void *ctx) {
  struct peers *peers = ctx;
  struct view *v = peers->view;
  struct peer *p = &peers->all[i];
  if (p->retired && p->role) return;
  int64_t began_ms = loop_now_ms(op->loop);
  bson_t *body = arena_bson(op->arena), doc;
  BCON_APPEND(body, "_shardletRouterState", BCON_INT32(1), "ns", BCON_UTF8(peers->ns), "after",
              BCON_INT64(p->last_rejection), "history", BCON_DOCUMENT(history_request(op->arena, &p->history)));
  int64_t sent_us = clock_mono_us();
  p->role = DAEMON_UNREACHABLE;
  const bson_t *reply = observer_probe(op, &v->survey->observer, p->name, true, body, &p->role), *faults = NULL;
  if (reply && !router_serves_other_cluster(op->arena, replica_set_string(v->rt->config), reply)) {
    if (doc_doc(reply, "history", &doc)) tell_history(v, op->arena, p->name, &doc, sent_us, &p->history);
    faults = observer_probe(op, &v->survey->observer, p->name, true, faults_request(op->arena, &p->times), &p->role);
  }
  faults_keep(&p->faults, faults, p->role);
  p->replies = faults != NULL;
  probe_times_note(&p->times, &v->survey->observer, p->name, faults, sent_us);
  if (!faults) {
    if (!p->failed_ms) p->failed_ms = (began_ms + loop_now_ms(op->loop)) / 2;
    return;
  }
  p->failed_ms = 0;
  if (doc_has(reply, "config")) p->retired = false;
  p->role = doc_i64(reply, "code", 0) == ERR_ShutdownInProgress ? DAEMON_STOPPING : role_of(faults);
  p->invalidated = doc_bool(reply, "invalidated", false);
  if (!doc_doc(reply, "version", &doc) || !chunk_version_parse(&doc, &p->version, NULL))
    p->version = chunk_version_unsharded();
  if (doc_doc(reply, "rejections", &doc)) tell_rejections(v, op->arena, p->name, &doc, &p->last_rejection);
}

static void probe_peers(struct operation *op, struct peers *peers) {
  struct view_survey *s = peers->view->survey;
  int64_t began_ms = loop_now_ms(op->loop), failed_ms = 0;
  if (peers->n) op_parallel(op, peers->n, probe_peer, peers);
  s->routers_probed_ms = began_ms;
  s->routers_replying = s->routers_failing = 0;
  for (const struct peer *p = peers->all; p < peers->all + peers->n; p++) {
    if (p->retired) continue;
    s->routers_replying += p->replies;
    s->routers_failing += !p->replies;
    failed_ms = BSON_MAX(failed_ms, p->failed_ms);
  }
  survey_await_cause(op, peers->view, failed_ms);
}

// --- the list of routers ---

static void add_peer(struct peers *peers, const char *name, bool retired) {
  if (!strcmp(name, peers->view->rt->host_port)) return;
  for (struct peer *p = peers->all; p < peers->all + peers->n; p++) {
    if (strcmp(p->name, name) != 0) continue;
    p->retired &= retired;
    return;
  }
  if (peers->n < MAX_ROUTERS) peers->all[peers->n++] = (struct peer){.name = bson_strdup(name), .retired = retired};
}

// Returns the routers that the compose file or the Helm chart lists, or NULL if this router is not among them.
static const char *listed_routers(const struct view *v) {
  const char *list = getenv("SHARDLET_COMPOSE_ROUTERS");
  return list && strstr(list, v->rt->host_port) ? list : NULL;
}

// The launcher and that list name the routers even while the config servers are down.
static void add_declared_peers(struct operation *op, struct peers *peers) {
  const bson_t *processes = launcher_there() ? launcher_feed_ask(op, NULL, arena_bson(op->arena)) : NULL;
  const char *listed = listed_routers(peers->view);
  if (processes) {
    for (const bson_t **row = array_docs(op->arena, processes, "daemons", NULL); *row; row++) {
      const char *port = strrchr(doc_str(*row, "0", ""), ':');
      if (port && !strncmp(doc_str(*row, "1", ""), ROUTER_SET, strlen(ROUTER_SET)))
        add_peer(peers, arena_printf(op->arena, "%s%s", own_hostname(op->arena), port), false);
    }
  } else if (listed) {
    for (char *rest = arena_strdup(op->arena, listed); rest;) add_peer(peers, strsep(&rest, ","), false);
  }
}

// A row of config.mongos does not show whether its router has failed or was retired. Without a launcher, a router
// belongs to the cluster if it has run since this router first joined. The Helm chart lists all its routers, so
// any other router there counts only if it replies.
static void find_peers(struct operation *op, struct peers *peers) {
  struct view *v = peers->view;
  struct view_survey *s = v->survey;
  const bson_t *reply = view_read_catalog(op, v, CATALOG_ROUTERS);
  int64_t since_ms = launcher_there() ? clock_wall_ms() : v->rt->started_ms;
  bson_t row;
  if (reply) {
    bson_destroy(s->router_rows);
    s->router_rows = bson_copy(reply);
  }
  if (!s->router_rows) return;
  if (!launcher_there() && array_find_doc(s->router_rows, "cursor.firstBatch", "_id", v->rt->host_port, &row))
    since_ms = reply_date(&row, "created");
  if (runs_in_pod() && listed_routers(v)) since_ms = INT64_MAX;
  for (struct array_reader r = array_at(s->router_rows, "cursor.firstBatch"); array_next_doc(&r, &row);)
    add_peer(peers, doc_str(&row, "_id", ""), reply_date(&row, "ping") < since_ms - ALIVE_MS);
}

// --- the events ---

// A router that does not reply has left its region in config.mongos.
static const char *region_of(const struct view *v, const struct peer *p) {
  const bson_t *rows = v->survey->router_rows;
  bson_t row;
  if (p->replies) return doc_str(p->faults, REGION_FIELD, NULL);
  return rows && array_find_doc(rows, "cursor.firstBatch", "_id", p->name, &row) ? doc_str(&row, REGION_FIELD, NULL)
                                                                                 : NULL;
}

static void add_state(struct arena *a, struct bson_array *rows, const char *name, const char *region,
                      enum daemon_status role, const bson_t *faults, const struct probe_times *times) {
  bson_t *row = ARENA_BCON(a, "router", BCON_UTF8(name), "name", BCON_UTF8(short_host(a, name)), "host",
                           BCON_UTF8(router_address(a, name)), "role", BCON_UTF8(daemon_status_name(role)));
  if (region) BSON_APPEND_UTF8(row, REGION_FIELD, region);
  probe_times_append(times, row);
  faults_copy_all(faults, row);
  bson_array_add(rows, row);
}

// `sent_us` is the start of the round of probes.
static void publish_states(struct operation *op, struct peers *peers, int64_t sent_us, struct published_event *last) {
  const struct router *rt = peers->view->rt;
  struct observer *o = &peers->view->survey->observer;
  struct bson_array rows = {.bson = arena_bson(op->arena)};
  bson_t *own = arena_bson(op->arena), *event = arena_bson(op->arena);
  struct error ignored; // After a failure, this round shows no faults for the router itself.
  (void)dispatch_local(rt->dispatcher, op, "admin", faults_request(op->arena, &peers->own), own, &ignored);
  probe_times_note(&peers->own, o, rt->host_port, own, sent_us);
  add_state(op->arena, &rows, rt->host_port, own_region(), role_of(own), own, &peers->own);
  for (const struct peer *p = peers->all; p < peers->all + peers->n; p++)
    if (!p->retired) add_state(op->arena, &rows, p->name, region_of(peers->view, p), p->role, p->faults, &p->times);
  BSON_APPEND_ARRAY(event, "routers", rows.bson);
  observer_publish_sample(o, "router_states", event, peers->own.last, last);
}

// Reports [name, major, minor, invalidated, earlier] for each router. The version is 0|0 if it has no table of this
// generation of the collection. `earlier` means that its table is from a former one, as after a resharding.
// A silent router has only its name, because it keeps the table that it has last reported.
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
    if (p->retired || p->role == DAEMON_UNREACHABLE) continue;
    struct chunk_version version = {0};
    if (p->version.timestamp == truth->collection.timestamp) version = p->version;
    buf_printf(to, "%s[", told++ ? "," : "");
    json_text(to, p->name);
    bool earlier = p->version.timestamp && p->version.timestamp < truth->collection.timestamp;
    if (p->replies) {
      buf_printf(to, ",%u,%u,%s", version.major, version.minor, p->invalidated ? "true" : "false");
      buf_printf(to, ",%s", earlier ? "true" : "false");
    }
    buf_add_byte(to, ']');
  }
  buf_printf(to, "]");
  journal_end(v->journal);
  web_news(v->web);
}

void watch_routers(struct operation *op, struct view *v) {
  struct peers peers = {.view = v};
  struct published_event states = {0};
  size_t turn = 0;
  add_declared_peers(op, &peers);
  while (!v->survey->config_probed && view_pause(op, v, PROBE_POLL_MS)) continue;
  do {
    find_peers(op, &peers);
    peers.ns = view_next_collection(op->arena, v, &turn);
    int64_t sent_us = clock_mono_us();
    probe_peers(op, &peers);
    if (op->killed) break;
    publish_states(op, &peers, sent_us, &states);
    tell_versions(&peers);
  } while (view_pause(op, v, ROUND_MS));
  for (size_t i = 0; i < peers.n; i++) {
    bson_free(peers.all[i].name);
    bson_destroy(peers.all[i].faults);
  }
  v->survey->routers_probed_ms = 0;
  v->survey->routers_replying = 0;
}
