#include "common/tools/observer/member_probe.h"

#include <stdlib.h>
#include <string.h>

#include "common/base/clock.h"
#include "common/bson/doc_array.h"
#include "common/service/regions.h"
#include "common/tools/control/link_report.h"
#include "common/service/faults/daemon_names.h"
#include "common/tools/observer/fault_fields.h"

enum {
  LAG_ROUNDING_MS = 250, // keeps a lag of three seconds from alternating between 2 and 3
  TRANSITION_MS = 5000,  // the usual limit of a member's start or shutdown
  HEARD_MS = 1200,       // members exchange heartbeats at least once per second
};

// The member's own row of its status. A missing value is 0.
struct own_row {
  uint64_t applied_ts;
  int64_t applied_ms, elected_ms;
};

static struct own_row own_row(const bson_t *status) {
  struct own_row own = {0};
  bson_t row, optime;
  for (struct array_reader rows = array_at(status, "members"); array_next_doc(&rows, &row);) {
    if (!doc_bool(&row, "self", false)) continue;
    if (doc_doc(&row, "optime", &optime)) (void)doc_timestamp(&optime, "ts", &own.applied_ts);
    own.applied_ms = reply_date(&row, "lastAppliedWallTime");
    own.elected_ms = reply_date(&row, "electionDate");
  }
  return own;
}

static bool is_primary(const struct member_watch *m) {
  return m->role == DAEMON_PRIMARY;
}

bool member_is_better_informed(const struct member_watch *a, const struct member_watch *b) {
  if (!b) return true;
  if (a->replies != b->replies) return a->replies;
  if (is_primary(a) != is_primary(b)) return is_primary(a);
  return own_row(a->status).applied_ts > own_row(b->status).applied_ts;
}

const struct member_watch *member_best_of_set(const struct member_watch *m) {
  const struct member_watch *best = NULL;
  for (const struct member_watch *p = m->list->first; p; p = p->next)
    if (p->wanted && p->status && !strcmp(p->set, m->set) && member_is_better_informed(p, best)) best = p;
  return best;
}

// --- the probe ---

void probe_times_note(struct probe_times *t, struct observer *o, const char *id, const bson_t *faults,
                      int64_t sent_us) {
  bson_t changes;
  t->last = observer_span_since(sent_us);
  bool has_timed_out = t->last.latest_ms - t->last.earliest_ms >= PROBE_SILENT_MS;
  if (!faults && !t->failed_ms) t->failed_ms = t->last.latest_ms - (has_timed_out ? PROBE_SILENT_MS : 0);
  if (!faults) return;
  t->failed_ms = 0;
  t->answered_ms = t->last.earliest_ms;
  if (doc_doc(faults, "changes", &changes)) observer_publish_records(o, "faults", id, &t->faults, &changes, sent_us);
}

void probe_times_append(const struct probe_times *t, bson_t *fields) {
  if (t->failed_ms)
    BCON_APPEND(fields, "answered", BCON_INT64(t->answered_ms), "failed", BCON_INT64(t->failed_ms));
  else
    BSON_APPEND_UTF8(fields, "run", t->faults.run);
}

// Returns the wall time of the first write after `ts` in a member's oplog, or 0.
static int64_t next_write_ms(struct operation *op, const struct observer *o, const char *host, uint64_t ts) {
  bson_t *body = arena_bson(op->arena), entry;
  BCON_APPEND(body, "find", "oplog.rs", "filter", "{", "ts", "{", "$gt",
              BCON_TIMESTAMP((int32_t)(ts >> 32), (int32_t)ts), "}", "}");
  BCON_APPEND(body, "projection", "{", "wall", BCON_INT32(1), "}", "limit", BCON_INT32(1), "singleBatch",
              BCON_BOOL(true), "$readPreference", "{", "mode", "nearest", "}");
  struct remote_command command = {.db = "local", .body = body, .timeout_ms = PROBE_SILENT_MS / 4};
  const bson_t *reply;
  struct error ignored;
  if (!o->call(op, o->ctx, host, false, &command, &reply, &ignored)) return 0;
  struct array_reader entries = array_at(reply, "cursor.firstBatch");
  return array_next_doc(&entries, &entry) ? reply_date(&entry, "wall") : 0;
}

// Returns the age in seconds of the oldest write that the member has not applied. The distance between the last writes
// of two members would also count the time in which the set was idle.
static int64_t measure_lag(struct operation *op, const struct member_watch *m) {
  const struct member_watch *source = member_best_of_set(m);
  if (!source) return 0;
  struct own_row own = own_row(m->status), newest = own_row(source->status);
  int64_t now_ms = reply_date(source->status, "date") + m->probed_ms - source->status_ms + LAG_ROUNDING_MS;
  if (!own.applied_ts || own.applied_ts >= newest.applied_ts || now_ms - own.applied_ms < 1000) return 0;
  int64_t missing_ms = next_write_ms(op, m->list->observer, arena_strdup(op->arena, source->host), own.applied_ts);
  return missing_ms ? BSON_MAX(now_ms - missing_ms, 0) / 1000 : m->lag_seconds;
}

static struct probe_result ask(struct operation *op, const struct member_watch *m) {
  const struct observer *o = m->list->observer;
  struct probe_target target = {.id = m->host, .timeout_ms = PROBE_SILENT_MS, .call = o->call, .ctx = o->ctx};
  target.config_version = m->config ? doc_i64(m->config, "version", 0) : 0;
  bson_t *cursor = arena_bson(op->arena);
  history_append_request(&m->times.faults, cursor);
  target.cursor = cursor;
  target.was_connected = m->replies && m->match == CLUSTER_ACCEPTED;
  struct probe_result p = probe_daemon(op, &target);
  // Connections can time out while a member returns, for example to its container's former address. It is not frozen.
  if (!p.responds && m->role == DAEMON_UNREACHABLE) p.state = m->role;
  return p;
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
  m->mismatched |= m->status && strcmp(doc_str(m->status, "set", ""), m->replica_set) != 0;
  if (!m->mismatched) return;
  m->role = DAEMON_OTHER;
  bson_destroy(m->status);
  bson_destroy(m->config);
  m->status = m->config = NULL;
}

void member_probe(struct operation *op, struct member_watch *m) {
  int64_t began_ms = loop_now_ms(op->loop), sent_us = clock_mono_us();
  struct probe_result p = ask(op, m);
  int64_t ended_ms = loop_now_ms(op->loop);
  m->probed_ms = began_ms;
  m->replies = p.responds;
  m->role = p.state;
  faults_keep(&m->faults, p.replies.faults, p.state);
  if (!op->killed) probe_times_note(&m->times, m->list->observer, m->host, p.replies.faults, sent_us);
  if (!m->replies && !m->failed_ms) m->failed_ms = (began_ms + ended_ms) / 2;
  if (!m->replies) return;
  m->failed_ms = 0;
  if (p.replies.config) {
    bson_destroy(m->config);
    m->config = bson_copy(p.replies.config);
  }
  bson_destroy(m->status);
  m->status = p.replies.status ? bson_copy(p.replies.status) : NULL;
  m->status_ms = ended_ms;
  check_cluster(m);
  m->lag_seconds = m->status && !is_primary(m) ? measure_lag(op, m) : 0;
}

// --- the event ---

static bool is_local(const struct observer *o, const char *host) {
  return is_loopback_host(host) || !strncmp(host, o->own_id, strcspn(o->own_id, ":") + 1);
}

static void append_configuration(const struct member_watch *m, bson_t *fields) {
  const struct member_watch *source = member_best_of_set(m);
  struct member_facts facts = {0};
  if (source)
    member_facts_read(&facts, m->host, (struct member_replies){.config = source->config, .status = source->status});
  BSON_APPEND_BOOL(fields, "votes", member_has_vote(&facts));
  if (facts.arbiter) BSON_APPEND_BOOL(fields, "arbiter", true);
  if (facts.passive) BSON_APPEND_BOOL(fields, "passive", true);
  const char *region = region_in_config(source ? source->config : m->config, m->host);
  if (region) BSON_APPEND_UTF8(fields, REGION_FIELD, region);
}

static const char *mismatch_text(struct arena *a, const struct member_watch *m) {
  const char *set = strcmp(m->set, "config") ? m->set : m->replica_set;
  if (m->match != CLUSTER_ACCEPTED) return cluster_mismatch_text(a, m->match, set, m->host);
  return arena_printf(a, "The address %s of the replica set %s leads to another set", m->host, set);
}

// Returns the time at which a peer last heard from the member, and sets *role to the role that it saw. Returns 0 if no
// peer has heard from it recently. A silent member counts as healthy until the election timeout.
static int64_t last_heard_by_peers(const struct member_watch *m, enum daemon_status *role) {
  int64_t heard_ms = 0;
  bson_t row;
  for (const struct member_watch *p = m->list->first; p; p = p->next) {
    if (!p->replies || !p->status || strcmp(p->set, m->set) != 0) continue;
    if (!array_find_doc(p->status, "members", "name", m->host, &row) || !doc_i64(&row, "health", 0)) continue;
    int64_t silent_ms = reply_date(p->status, "date") - reply_date(&row, "lastHeartbeatRecv");
    if (silent_ms >= HEARD_MS || p->probed_ms - silent_ms <= heard_ms) continue;
    heard_ms = p->probed_ms - silent_ms;
    *role = member_role(doc_i64(&row, "state", 0));
  }
  return heard_ms;
}

// Only a heartbeat from after the failure shows that the member still runs.
static enum daemon_status role_seen_by_peers(const struct member_watch *m) {
  enum daemon_status role = DAEMON_UNKNOWN;
  return last_heard_by_peers(m, &role) > m->failed_ms ? role : DAEMON_UNKNOWN;
}

void member_await_peers(struct operation *op, const struct member_watch *m) {
  enum daemon_status role;
  while (loop_now_ms(op->loop) < m->failed_ms + HEARD_MS && op_sleep(op, PROBE_POLL_MS, NULL)) {
    int64_t heard_ms = last_heard_by_peers(m, &role);
    bool is_first_round = !m->published.keyframe && !member_best_of_set(m);
    if (heard_ms ? heard_ms > m->failed_ms : !is_first_round) return;
  }
}

bool member_is_in_transition(struct member_watch *m) {
  int64_t now_ms = loop_now_ms(m->list->observer->loop);
  bool is_seen = !m->replies && role_seen_by_peers(m);
  if (!is_seen) m->was_silent = !m->replies;
  if (!is_seen)
    m->doubted_ms = 0;
  else if (!m->doubted_ms)
    m->doubted_ms = now_ms;
  // Lost packets can make one probe time out, so a second one must confirm the failure.
  bool has_timed_out = m->role != DAEMON_UNREACHABLE && !m->was_silent;
  return m->doubted_ms && now_ms - m->doubted_ms < (has_timed_out ? PROBE_SILENT_MS : TRANSITION_MS);
}

void member_publish(struct arena *a, struct member_watch *m) {
  enum daemon_status seen = m->replies ? DAEMON_UNKNOWN : role_seen_by_peers(m);
  bson_t *fields =
      ARENA_BCON(a, "set", BCON_UTF8(m->set), "name", BCON_UTF8(m->name), "host", BCON_UTF8(m->host), "local",
                 BCON_BOOL(is_local(m->list->observer, m->host)), "role", BCON_UTF8(daemon_status_name(m->role)));
  if (strcmp(m->set, m->replica_set) != 0) BSON_APPEND_UTF8(fields, "replicaSet", m->replica_set);
  append_configuration(m, fields);
  BSON_APPEND_INT64(fields, "lag", m->replies ? m->lag_seconds : 0);
  if (m->replies && m->status)
    BCON_APPEND(fields, "term", BCON_INT64(doc_i64(m->status, "term", 0)), "elected",
                BCON_INT64(own_row(m->status).elected_ms));
  if (m->replies && m->status && doc_bool(m->status, "unconfirmedPrimary", false))
    BSON_APPEND_BOOL(fields, "unconfirmed", true);
  probe_times_append(&m->times, fields);
  if (seen) BSON_APPEND_UTF8(fields, "peersSee", daemon_status_name(seen));
  if (m->replies && m->mismatched) BCON_APPEND(fields, "mismatch", BCON_UTF8(mismatch_text(a, m)));
  const bson_t *links = m->replies ? link_report_new(a, m->status) : NULL;
  if (links) BSON_APPEND_DOCUMENT(fields, "links", links);
  faults_copy_all(m->faults, fields);
  observer_publish_sample(m->list->observer, "member", fields, m->times.last, &m->published);
}

void member_free(struct member_watch *m) {
  bson_free(m->replica_set);
  bson_free(m->set);
  bson_free(m->name);
  bson_free(m->host);
  bson_destroy(m->status);
  bson_destroy(m->config);
  bson_destroy(m->faults);
  free(m);
}
