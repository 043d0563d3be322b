// The commands through which `shardlet watch` reads the journal, and through which other routers watch this one.
#include <string.h>

#include "common/base/clock.h"
#include "common/bson/doc.h"
#include "common/net/remote/replica_set_history.h"
#include "common/net/security/security.h"
#include "common/service/faults/daemon_names.h"
#include "common/tools/calls/attempt_log.h"
#include "common/tools/observer/request_list.h"
#include "mongos/tools/live_view/daemons.h"
#include "mongos/tools/live_view/internal.h"
#include "mongos/routing/routing_cache.h"

enum { MAX_REPLY_BYTES = 4 * 1024 * 1024 };

// An event of the first list describes a state, which every keyframe repeats. One of the second list occurs once.
static const char *const state_types[] = {"member",   "roster",   "router_states", "launcher", "hold",
                                          "observer", "problems", "claims",        NULL};
static const char *const incident_types[] = {"change",  "stale",  "chaos",   "history", "router_history",
                                             "process", "faults", "command", NULL};

static bool is_one_of(const char *type, const char *const *types) {
  while (*types && strcmp(type, *types) != 0) types++;
  return *types != NULL;
}

// Under access control, the dispatcher has checked the user's privileges. Otherwise the rule of the page applies.
[[nodiscard]] static bool check_access(const struct view *v, const struct request *r, struct error *err) {
  struct sockaddr_storage client, server;
  if (loop_security(v->rt->loop)->access_control) return true;
  if (r->conn && connection_addresses(r->conn, &client, &server) && web_admits(v->web, &client, &server)) return true;
  return error_set(err, ERR_IllegalOperation,
                   "The live view is available only on the router's machine, unless the router was started with "
                   "--liveViewForwarded.");
}

// Appends the events from number `next` on as lines of JSON, and returns the number at which to continue.
static uint64_t add_events(struct buf *lines, const struct journal *j, uint64_t next, bool with_states) {
  for (; next < journal_next(j) && lines->len < MAX_REPLY_BYTES; next++) {
    const char *type = journal_type(j, next);
    if (is_one_of(type, incident_types) || (with_states && is_one_of(type, state_types)))
      journal_add_line(j, next, lines);
  }
  return next;
}

// A client continues with `started` and `next` of the previous reply. A new client receives the past incidents, and
// the current state follows as a keyframe.
[[nodiscard]] static bool run_watch(struct request *r, bson_t *reply, struct error *err) {
  __attribute__((cleanup(buf_cleanup))) struct buf lines = {0};
  struct router *rt = router_of(r);
  struct view *v = rt->view;
  if (!check_access(v, r, err)) return false;
  uint64_t next = (uint64_t)doc_i64(r->body, "next", 0), first = journal_first(v->journal);
  bool continues =
      doc_i64(r->body, "started", 0) == rt->started_ms && next >= first && next <= journal_next(v->journal);
  if (!continues) v->keyframe++;
  view_keep_watching(v);
  next = add_events(&lines, v->journal, continues ? next : first, continues);
  BCON_APPEND(reply, "router", BCON_UTF8(rt->host_port), "now", BCON_INT64(clock_wall_ms()), "launcher",
              BCON_BOOL(launcher_there()), "started", BCON_INT64(rt->started_ms), "next", BCON_INT64((int64_t)next));
  return BSON_APPEND_BINARY(reply, "events", BSON_SUBTYPE_BINARY, (const uint8_t *)buf_str(&lines),
                            (uint32_t)lines.len);
}

// Reports the config servers, the cached routing table of `ns` without loading it, and the rejections whose id is
// above `after`. If the request has `history: {run, after}`, the reply has the newer records of failovers as `history`.
[[nodiscard]] static bool run_router_state(struct request *r, bson_t *reply, struct error *err) {
  struct router *rt = router_of(r);
  const char *ns = doc_str(r->body, "ns", "");
  const struct routing *cached = routing_cache_peek(rt->cache, ns);
  if (cached && cached->tracked) {
    struct chunk_version version = chunk_map_version(cached->chunks);
    chunk_version_append(reply, "version", &version);
    BSON_APPEND_BOOL(reply, "invalidated", routing_cache_is_invalidated(rt->cache, ns));
  }
  BSON_APPEND_BOOL(reply, "cached", cached != NULL); // A collection that is cached as untracked has no version.
  BSON_APPEND_BOOL(reply, "awaitsRefresh", cached && routing_cache_is_invalidated(rt->cache, ns));
  const char *config = replica_set_string(rt->config);
  BSON_APPEND_UTF8(reply, "config", config);
  bson_t wanted;
  if (doc_doc(r->body, "history", &wanted)) {
    bson_t *history = DOC_BEGIN(reply, "history");
    replica_set_history_reply(&wanted, history);
    bson_append_document_end(reply, history);
  }
  const bson_t *rejections = rejections_after(r->op, rt, doc_i64(r->body, "after", 0));
  return BSON_APPEND_ARRAY(reply, "rejections", rejections);
}

[[nodiscard]] static bool observes(const struct view *v, const char *id, bool is_router, struct error *err) {
  const struct daemon_state *d = v->survey ? map_gets(v->survey->observer.evidence->by_id, id) : NULL;
  return (d && d->is_router == is_router && !d->removed) ||
         error_set(err, ERR_HostNotFound, "The router does not observe such a %s", is_router ? "router" : "member");
}

// {_shardletRequestsOf: ID, request: {run, after}} returns another router's reply to shardletRequests.
[[nodiscard]] static bool run_requests_of(struct request *r, bson_t *reply, struct error *err) {
  struct view *v = router_of(r)->view;
  const char *id = doc_str(r->body, "_shardletRequestsOf", "");
  if (!check_access(v, r, err) || !observes(v, id, true, err)) return false;
  bson_t *body = arena_bson(r->op->arena), cursor;
  BSON_APPEND_INT32(body, "shardletRequests", 1);
  if (doc_doc(r->body, "request", &cursor))
    BCON_APPEND(body, "run", BCON_UTF8(doc_str(&cursor, "run", "")), "after", BCON_INT64(doc_i64(&cursor, "after", 0)));
  struct remote_command command = {.db = "admin", .body = body, .timeout_ms = REQUEST_LIST_REPLY_MS};
  const bson_t *answer;
  if (!control_call(r->op, id, true, &command, &answer, err)) return false;
  bson_copy_to_excluding_noinit(answer, reply, "ok", "$clusterTime", "operationTime", NULL);
  return true;
}

// {_shardletAttempts: 1, of: ID, log, next, names} reads the log of attempt_log.h, and names its `router`. If `of` is another
// router, the command is passed on to it.
[[nodiscard]] static bool run_attempts(struct request *r, bson_t *reply, struct error *err) {
  struct router *rt = router_of(r);
  const char *id = doc_str(r->body, "of", rt->host_port);
  if (!strcmp(id, rt->host_port)) {
    attempt_log_reply(r, reply);
    return BSON_APPEND_UTF8(reply, "router", id);
  }
  if (!check_access(rt->view, r, err) || !observes(rt->view, id, true, err)) return false;
  bson_t *body = doc_of_int32(r->op->arena, "_shardletAttempts", 1);
  for (const char *const *field = (const char *const[]){"log", "next", "names", NULL}; *field; field++)
    doc_append_field(body, NULL, r->body, *field);
  struct remote_command command = {.db = "admin", .body = body, .timeout_ms = REQUEST_LIST_REPLY_MS};
  const bson_t *answer;
  r->waited = true;
  if (!control_call(r->op, id, true, &command, &answer, err)) return false;
  bson_copy_to_excluding_noinit(answer, reply, "ok", "$clusterTime", "operationTime", NULL);
  return true;
}

// Passes the command on to `member`, which `watch` may be unable to reach. See rolled_back_ids.h in common/node.
[[nodiscard]] static bool run_rolled_back(struct request *r, bson_t *reply, struct error *err) {
  enum { REPLY_MS = 5000 };
  struct view *v = router_of(r)->view;
  const char *id = doc_str(r->body, "member", "");
  if (!check_access(v, r, err) || !observes(v, id, false, err)) return false;
  bson_t *body = arena_bson(r->op->arena), ids;
  BSON_APPEND_UTF8(body, "_shardletRolledBack", doc_str(r->body, "_shardletRolledBack", ""));
  if (doc_doc(r->body, "ids", &ids)) BSON_APPEND_ARRAY(body, "ids", &ids);
  struct remote_command command = {.db = "admin", .body = body, .timeout_ms = REPLY_MS};
  const bson_t *answer;
  if (!control_call(r->op, id, false, &command, &answer, err)) return false;
  if (doc_doc(answer, "ids", &ids)) BSON_APPEND_ARRAY(reply, "ids", &ids);
  return BSON_APPEND_INT64(reply, "term", doc_i64(answer, "term", 0));
}

const struct command router_view_commands[] = {
    {"shardletWatch", NULL, CMD_READ | CMD_ADMIN_ONLY, run_watch, "Returns the events of the live view."},
    {"_shardletRouterState", NULL, CMD_READ | CMD_ADMIN_ONLY | CMD_INTERNAL, run_router_state,
     "Describes this router to the live view of another router."},
    {"_shardletRequestsOf", NULL, CMD_READ | CMD_ADMIN_ONLY | CMD_INTERNAL, run_requests_of,
     "Fetches another router's records of requests for shardlet requests."},
    {"_shardletAttempts", NULL, CMD_READ | CMD_ADMIN_ONLY | CMD_ANY_STATE | CMD_INTERNAL, run_attempts,
     "Returns the applications' latest commands to shardlet watch."},
    {"_shardletRolledBack", NULL, CMD_READ | CMD_ADMIN_ONLY | CMD_INTERNAL, run_rolled_back,
     "Searches a member's rollback files for the writes of shardlet watch."},
    {NULL, NULL, 0, NULL, NULL},
};
