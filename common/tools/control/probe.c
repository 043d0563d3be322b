#include "common/tools/control/probe.h"

#include <string.h>

#include "common/bson/doc_array.h"

enum { LATE_MS = 250 };
enum { OLD_POINT_MS = 2000 }; // the majority commit point of a busy set trails by less

const bson_t *probe_send(struct operation *op, const struct probe_target *t, const bson_t *body,
                         enum daemon_status *failure) {
  bool sent = false;
  struct remote_command command = {
      .db = "admin", .body = body, .timeout_ms = t->timeout_ms, .probe = true, .may_have_run = &sent};
  const bson_t *reply;
  struct error err;
  int64_t began_ms = loop_now_ms(op->loop);
  if (t->call(op, t->ctx, t->id, t->is_router, &command, &reply, &err)) return reply;
  // A frozen process keeps its connections. If it has closed them, a timeout means that its container is gone.
  bool has_exited = t->was_connected && (!sent || err.code == ERR_HostUnreachable);
  // A pooled connection may lead to an earlier process, and a step-down interrupts commands. A late timeout means that
  // this process was paused itself.
  bool is_late = loop_now_ms(op->loop) - began_ms > t->timeout_ms + LATE_MS;
  if (err.code == ERR_HostUnreachable || err.code == ERR_InterruptedDueToReplStateChange || is_late)
    (void)t->call(op, t->ctx, t->id, t->is_router, &command, &reply, &err); // `reply` and `err` tell the outcome.
  if (!reply)
    *failure =
        err.code == ERR_NetworkTimeout && !err.unresolved && !has_exited ? DAEMON_UNRESPONSIVE : DAEMON_UNREACHABLE;
  return reply;
}

// Returns NULL also for an error that says nothing about the daemon's role, such as that of a shutdown.
static const bson_t *ask(struct operation *op, const struct probe_target *t, const char *name,
                         enum daemon_status *failure) {
  bson_t *body = doc_of_int32(op->arena, name, 1);
  if (t->cursor && !strcmp(name, "_shardletFaults")) (void)bson_concat(body, t->cursor);
  const bson_t *reply = probe_send(op, t, body, failure);
  return reply && !error_is_retriable((int32_t)doc_i64(reply, "code", 0)) ? reply : NULL;
}

static void read_membership(struct operation *op, const struct probe_target *t, struct probe_result *r) {
  const bson_t *own = r->replies.own;
  enum daemon_status ignored;
  bson_t row, config;
  if (doc_has(own, "members")) r->replies.status = own;
  for (struct array_reader rows = array_at(own, "members"); array_next_doc(&rows, &row);) {
    if (!doc_bool(&row, "self", false)) continue;
    r->own_host = doc_str(&row, "name", NULL);
    r->config_version = doc_i64(&row, "configVersion", 0);
  }
  // A removed member reports no status, but its configuration names the other members.
  bool is_removed = doc_i64(own, "code", 0) == ERR_InvalidReplicaSetConfig;
  if (r->replies.status ? r->config_version == t->config_version : !is_removed) return;
  const bson_t *reply = ask(op, t, "replSetGetConfig", &ignored);
  if (reply && doc_doc(reply, "config", &config)) r->replies.config = doc_copy(op->arena, &config);
}

static void append_delay(const bson_t *status, bson_t *to) {
  bson_t row;
  for (struct array_reader rows = array_at(status, "members"); array_next_doc(&rows, &row);)
    if (doc_bool(&row, "self", false) && doc_has(&row, "secondaryDelaySecs"))
      BSON_APPEND_INT64(to, "secondaryDelaySecs", doc_i64(&row, "secondaryDelaySecs", 0));
}

// The index and the exact age would make each probe a new event.
static void append_majority_point(struct arena *a, const bson_t *status, bson_t *to) {
  bson_t point, *coarse = arena_bson(a);
  if (!doc_doc(status, "majorityPoint", &point)) return;
  int64_t age_ms = doc_i64(&point, "ageMillis", 0);
  BSON_APPEND_INT64(coarse, "ageSeconds", age_ms < OLD_POINT_MS ? 0 : age_ms / 1000);
  if (age_ms >= OLD_POINT_MS) bson_copy_to_excluding_noinit(&point, coarse, "index", "ageMillis", NULL);
  BSON_APPEND_DOCUMENT(to, "majorityPoint", coarse);
}

// Returns the faults together with the conditions that all reports show beside them (see struct probe_result).
static const bson_t *with_conditions(struct arena *a, const bson_t *faults, const bson_t *status) {
  bson_t state, history;
  bson_t *all = doc_clone(a, faults);
  // The number of free bytes would make each probe a new event.
  if (doc_has(status, "lowDiskSpace")) BSON_APPEND_BOOL(all, "lowDiskSpace", true);
  if (doc_doc(status, "initialSyncStatus", &state) && doc_has(&state, "requiredFreeBytes"))
    BSON_APPEND_INT64(all, "syncNeedsMB", (doc_i64(&state, "requiredFreeBytes", 0) >> 20) + 1);
  if (doc_i64(status, "code", 0) == ERR_NotYetInitialized) BSON_APPEND_BOOL(all, "uninitiated", true);
  append_delay(status, all);
  append_majority_point(a, status, all);
  if (!doc_doc(status, "rollbacks", &state) || !doc_doc(&state, "history", &history)) return all;
  BCON_APPEND(all, "pendingWrites", BCON_INT64(doc_i64(&state, "pendingWrites", 0)), "rollbacks", BCON_ARRAY(&history));
  return all;
}

struct probe_result probe_daemon(struct operation *op, const struct probe_target *t) {
  struct probe_result r = {.state = DAEMON_UNREACHABLE};
  struct member_facts facts = {.role = DAEMON_ROUTER};
  const bson_t *faults = ask(op, t, "_shardletFaults", &r.state);
  if (!faults) return r;
  if (!t->is_router) {
    r.replies.own = ask(op, t, "replSetGetStatus", &r.state);
    if (!r.replies.own) return r;
    read_membership(op, t, &r);
    faults = with_conditions(op->arena, faults, r.replies.own);
    member_facts_read(&facts, t->id, (struct member_replies){.own = r.replies.own});
  }
  r.responds = true;
  r.replies.faults = faults;
  r.isolated = doc_bool(faults, "isolated", false);
  r.state = r.isolated ? DAEMON_CUT_OFF : doc_bool(faults, "quiescing", false) ? DAEMON_STOPPING : facts.role;
  return r;
}
