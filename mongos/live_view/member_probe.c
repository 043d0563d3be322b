#include "mongos/live_view/member_probe.h"

#include <stdlib.h>
#include <string.h>

#include "common/base/clock.h"
#include "common/bson/doc_array.h"
#include "common/service/faults/daemon_names.h"
#include "mongos/live_view/json.h"

enum {
  LAG_ROUNDING_MS = 250, // keeps a lag of three seconds from alternating between 2 and 3
  TRANSITION_MS = 5000,  // the usual limit of a member's start or shutdown
  HEARD_MS = 1200,       // members exchange heartbeats at least once per second
};

static const char *role_of(int64_t state) {
  switch (state) {
  case 0:
  case 5: return "starting";
  case 1: return "primary";
  case 2: return "secondary";
  case 3: return "recovering";
  case 7: return "arbiter";
  default: return "other";
  }
}

// The member's own row of its status. A missing value is 0.
struct own_row {
  uint64_t applied_ts;
  int64_t applied_ms, elected_ms, config_version;
};

static struct own_row own_row(const bson_t *status) {
  struct own_row own = {0};
  bson_t row, optime;
  for (struct array_reader rows = array_at(status, "members"); array_next_doc(&rows, &row);) {
    if (!doc_bool(&row, "self", false)) continue;
    if (doc_doc(&row, "optime", &optime)) (void)doc_timestamp(&optime, "ts", &own.applied_ts);
    own.applied_ms = reply_date(&row, "lastAppliedWallTime");
    own.elected_ms = reply_date(&row, "electionDate");
    own.config_version = doc_i64(&row, "configVersion", 0);
  }
  return own;
}

static bool is_primary(const struct member_watch *m) {
  return !strcmp(m->role, "primary");
}

bool member_is_better_informed(const struct member_watch *a, const struct member_watch *b) {
  if (!b) return true;
  if (a->replies != b->replies) return a->replies;
  if (is_primary(a) != is_primary(b)) return is_primary(a);
  return own_row(a->status).applied_ts > own_row(b->status).applied_ts;
}

// Returns NULL if no member of the set has replied yet.
static const struct member_watch *best_of_set(const struct member_watch *m) {
  const struct member_watch *best = NULL;
  for (const struct member_watch *p = m->list->first; p; p = p->next)
    if (p->wanted && p->status && !strcmp(p->set, m->set) && member_is_better_informed(p, best)) best = p;
  return best;
}

// --- the probe ---

// Returns the wall time of the first write after `ts` in a member's oplog, or 0.
static int64_t next_write_ms(struct operation *op, const char *host, uint64_t ts) {
  bson_t *body = arena_bson(op->arena), entry;
  BCON_APPEND(body, "find", "oplog.rs", "filter", "{", "ts", "{", "$gt",
              BCON_TIMESTAMP((int32_t)(ts >> 32), (int32_t)ts), "}", "}");
  BCON_APPEND(body, "projection", "{", "wall", BCON_INT32(1), "}", "limit", BCON_INT32(1), "singleBatch",
              BCON_BOOL(true), "$readPreference", "{", "mode", "nearest", "}");
  struct remote_command command = {.db = "local", .body = body, .timeout_ms = VIEW_SILENT_MS / 4};
  const bson_t *reply;
  struct error ignored;
  if (!control_call(op, host, false, &command, &reply, &ignored)) return 0;
  struct array_reader entries = array_at(reply, "cursor.firstBatch");
  return array_next_doc(&entries, &entry) ? reply_date(&entry, "wall") : 0;
}

// Returns the age in seconds of the oldest write that the member has not applied. The distance between the last writes
// of two members would also count the time in which the set was idle.
static int64_t measure_lag(struct operation *op, const struct member_watch *m) {
  const struct member_watch *source = best_of_set(m);
  if (!source) return 0;
  struct own_row own = own_row(m->status), newest = own_row(source->status);
  int64_t now_ms = reply_date(source->status, "date") + m->probed_ms - source->status_ms + LAG_ROUNDING_MS;
  if (!own.applied_ts || own.applied_ts >= newest.applied_ts || now_ms - own.applied_ms < 1000) return 0;
  int64_t missing_ms = next_write_ms(op, arena_strdup(op->arena, source->host), own.applied_ts);
  return missing_ms ? BSON_MAX(now_ms - missing_ms, 0) / 1000 : m->lag_seconds;
}

static const bson_t *ask(struct operation *op, const struct member_watch *m, const char *command,
                         const char **failure) {
  return view_probe(op, m->view, m->host, false, probe_command(op->arena, command), failure);
}

static void follow_config(struct operation *op, struct member_watch *m, const bson_t *status) {
  const char *ignored;
  bson_t config;
  if (m->config && doc_i64(m->config, "version", 0) == own_row(status).config_version) return;
  const bson_t *reply = ask(op, m, "replSetGetConfig", &ignored);
  if (!reply || !doc_doc(reply, "config", &config)) return;
  bson_destroy(m->config);
  m->config = bson_copy(&config);
}

// Returns true if all members of the set reply, and none has a configuration or a cluster id.
static bool set_is_empty(const struct member_watch *m) {
  for (const struct member_watch *p = m->list->first; p; p = p->next)
    if (p->wanted && !strcmp(p->set, m->set) && (!p->replies || p->status || p->match != CLUSTER_MISSING)) return false;
  return true;
}

// Discards the state of a member that belongs to another set, so that the view does not follow that set's hosts.
static void check_cluster(struct member_watch *m) {
  m->match = cluster_id_match(cluster_id_own(), cluster_id_read(m->faults));
  if (cluster_id_reports_replaced(m->faults)) m->match = CLUSTER_FOREIGN;
  m->mismatched = m->match == CLUSTER_FOREIGN || (m->match == CLUSTER_MISSING && (is_primary(m) || set_is_empty(m)));
  if (!m->mismatched) return;
  m->role = "other";
  bson_destroy(m->status);
  bson_destroy(m->config);
  m->status = m->config = NULL;
}

void member_probe(struct operation *op, struct member_watch *m) {
  const char *failure = "unreachable";
  int64_t began_ms = loop_now_ms(op->loop), began_wall_ms = clock_wall_ms();
  const bson_t *faults = ask(op, m, "_shardletFaults", &failure);
  const bson_t *status = faults ? ask(op, m, "replSetGetStatus", &failure) : NULL;
  int64_t ended_ms = loop_now_ms(op->loop);
  bool has_state = status && doc_has(status, "members");
  if (has_state) follow_config(op, m, status);
  m->probed_ms = began_ms;
  m->replies = status && !error_is_retriable((int32_t)doc_i64(status, "code", 0)); // such as a shutdown
  faults_keep(&m->faults, m->replies ? faults : NULL, failure);
  if (!m->replies) {
    m->role = failure;
    if (!m->failed_ms) m->failed_ms = (began_ms + ended_ms) / 2;
    return;
  }
  bool isolated = doc_bool(faults, "isolated", false);
  m->failed_ms = 0;
  m->role = isolated ? "cut off" : role_of(doc_i64(status, "myState", 0));
  if (!isolated) m->answered_ms = began_wall_ms;
  bson_destroy(m->status);
  m->status = has_state ? bson_copy(status) : NULL;
  m->status_ms = ended_ms;
  check_cluster(m);
  m->lag_seconds = m->status && !is_primary(m) ? measure_lag(op, m) : 0;
}

// --- the event ---

static bool is_local(const struct router *rt, const char *host) {
  size_t own = strcspn(rt->host_port, ":") + 1;
  return is_loopback_host(host) || !strncmp(host, rt->host_port, own);
}

static bool votes(const struct member_watch *m) {
  const struct member_watch *source = best_of_set(m);
  bson_t row;
  if (source && array_find_doc(source->status, "members", "name", m->host, &row) && doc_has(&row, "votePending"))
    return false;
  if (!source || !source->config || !array_find_doc(source->config, "members", "host", m->host, &row)) return true;
  return doc_i64(&row, "votes", 1) > 0;
}

// Returns the time at which a peer last heard from the member, and sets *role to the role that it saw. Returns 0 if no
// peer has heard from it recently. A silent member counts as healthy until the election timeout.
static int64_t last_heard_by_peers(const struct member_watch *m, const char **role) {
  int64_t heard_ms = 0;
  bson_t row;
  for (const struct member_watch *p = m->list->first; p; p = p->next) {
    if (!p->replies || !p->status || strcmp(p->set, m->set) != 0) continue;
    if (!array_find_doc(p->status, "members", "name", m->host, &row) || !doc_i64(&row, "health", 0)) continue;
    int64_t silent_ms = reply_date(p->status, "date") - reply_date(&row, "lastHeartbeatRecv");
    if (silent_ms >= HEARD_MS || p->probed_ms - silent_ms <= heard_ms) continue;
    heard_ms = p->probed_ms - silent_ms;
    *role = role_of(doc_i64(&row, "state", 0));
  }
  return heard_ms;
}

// Only a heartbeat from after the failure shows that the member still runs.
static const char *role_seen_by_peers(const struct member_watch *m) {
  const char *role = NULL;
  return last_heard_by_peers(m, &role) > m->failed_ms ? role : NULL;
}

void member_await_peers(struct operation *op, const struct member_watch *m) {
  const char *role;
  while (loop_now_ms(op->loop) < m->failed_ms + HEARD_MS && op_sleep(op, SURVEY_POLL_MS, NULL)) {
    int64_t heard_ms = last_heard_by_peers(m, &role);
    bool is_first_round = !m->told.keyframe && !best_of_set(m);
    if (heard_ms ? heard_ms > m->failed_ms : !is_first_round) return;
  }
}

bool member_is_in_transition(struct member_watch *m) {
  int64_t now_ms = loop_now_ms(m->view->rt->loop);
  bool is_seen = !m->replies && role_seen_by_peers(m);
  if (!is_seen) m->was_silent = !m->replies;
  if (!is_seen || (strcmp(m->role, "unreachable") != 0 && !m->was_silent))
    m->doubted_ms = 0;
  else if (!m->doubted_ms)
    m->doubted_ms = now_ms;
  return m->doubted_ms && now_ms - m->doubted_ms < TRANSITION_MS;
}

void member_tell(struct member_watch *m) {
  __attribute__((cleanup(buf_cleanup))) struct buf text = {0};
  const char *seen = m->replies ? NULL : role_seen_by_peers(m);
  buf_printf(&text, ",\"set\":");
  json_text(&text, m->set);
  buf_printf(&text, ",\"name\":");
  json_text(&text, m->name);
  buf_printf(&text, ",\"host\":");
  json_text(&text, m->host);
  buf_printf(&text, ",\"local\":%s,\"role\":\"%s\",\"votes\":%s,\"lag\":%lld",
             is_local(m->view->rt, m->host) ? "true" : "false", m->role, votes(m) ? "true" : "false",
             m->replies ? (long long)m->lag_seconds : 0);
  if (m->replies && m->status)
    buf_printf(&text, ",\"term\":%lld,\"elected\":%lld", (long long)doc_i64(m->status, "term", 0),
               (long long)own_row(m->status).elected_ms);
  if (!m->replies || !strcmp(m->role, "cut off")) buf_printf(&text, ",\"answered\":%lld", (long long)m->answered_ms);
  if (seen) buf_printf(&text, ",\"peersSee\":\"%s\"", seen);
  if (m->replies && m->mismatched) {
    __attribute__((cleanup(arena_cleanup))) struct arena *a = arena_new();
    const char *set = strcmp(m->set, "config") ? m->set : replica_set_name(m->view->rt->config);
    buf_printf(&text, ",\"mismatch\":");
    json_text(&text, cluster_mismatch_text(a, m->match, set, m->host));
  }
  faults_add_fields(&text, m->faults);
  view_tell_state(m->view, "member", &text, &m->told);
}

void member_free(struct member_watch *m) {
  bson_free(m->set);
  bson_free(m->name);
  bson_free(m->host);
  bson_destroy(m->status);
  bson_destroy(m->config);
  bson_destroy(m->faults);
  buf_free(&m->told.fields);
  free(m);
}
