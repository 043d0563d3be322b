// Selects a member by read preference, following the drivers' server selection specification, and calls it with
// retries.
#include <string.h>

#include "common/base/clock.h"
#include "common/bson/doc.h"
#include "common/net/loop/concern_state.h"
#include "common/net/loop/trace.h"
#include "common/net/remote/failover_time.h"
#include "common/net/remote/realistic.h"
#include "common/net/remote/replica_set_internal.h"

enum {
  FALLBACK_MS = 2500, // longer than an election with the default electionTimeoutMillis
  MISMATCH_MS = 500,  // limits a search if the set was replaced; the monitor checks that again meanwhile
  LATENCY_WINDOW_MS = 15,
  HEARTBEAT_MS = 10000, // the heartbeat interval in the specification's formula for staleness
  MAX_ATTEMPTS = 4,     // the first and three retries
  // During a handover, a primary rejects writes but still reports itself as primary until its successor is elected.
  // Such rejections do not count as attempts, and the call keeps retrying for this long.
  HANDOVER_MS = 10000,
  HANDOVER_PAUSE_MS = 10, // the first pause, which doubles with each rejection
  HANDOVER_MAX_PAUSE_MS = 200,
};

static bool tags_match(const struct member *m, const bson_t *wanted) {
  for (bson_iter_t it = doc_iter(wanted); bson_iter_next(&it);) {
    bson_value_t v;
    if (!m->tags || !doc_value(m->tags, bson_iter_key(&it), &v) || v.value_type != BSON_TYPE_UTF8 ||
        !BSON_ITER_HOLDS_UTF8(&it) || strcmp(v.value.v_utf8.str, bson_iter_utf8(&it, NULL)) != 0) {
      return false;
    }
  }
  return true;
}

// Estimates a secondary's lag behind the primary, or behind the most recent secondary if no primary is known.
static int64_t staleness_ms(const struct replica_set *s, const struct member *m) {
  const struct member *freshest = NULL;
  for (const struct member *other = s->members; other; other = other->next) {
    if (other->gone) continue;
    if (other->kind == KIND_PRIMARY) {
      return (m->last_update_ms - m->last_write_ms) - (other->last_update_ms - other->last_write_ms) + HEARTBEAT_MS;
    }
    if (other->kind == KIND_SECONDARY && (!freshest || other->last_write_ms > freshest->last_write_ms))
      freshest = other;
  }
  return freshest ? freshest->last_write_ms - m->last_write_ms + HEARTBEAT_MS : 0;
}

struct wish {
  bool primary, secondary;
  const bson_t *tags;       // one tag set; NULL = any
  int64_t max_staleness_ms; // 0 = any
};

static bool fits(const struct replica_set *s, const struct member *m, const struct wish *w) {
  if (m->gone) return false;
  if (m->kind == KIND_PRIMARY ? !w->primary : m->kind != KIND_SECONDARY || !w->secondary) return false;
  if (w->tags && !tags_match(m, w->tags)) return false;
  return !w->max_staleness_ms || m->kind == KIND_PRIMARY || staleness_ms(s, m) <= w->max_staleness_ms;
}

// Returns a random suitable member whose round-trip time is within LATENCY_WINDOW_MS of the nearest one's, or NULL.
static const struct member *pick(const struct replica_set *s, const struct wish *w) {
  double nearest = -1;
  for (const struct member *m = s->members; m; m = m->next) {
    if (fits(s, m, w) && (nearest < 0 || m->rtt_ms < nearest)) nearest = m->rtt_ms;
  }
  const struct member *chosen = NULL;
  uint64_t n = 0;
  for (const struct member *m = s->members; m; m = m->next) {
    if (!fits(s, m, w) || m->rtt_ms > nearest + LATENCY_WINDOW_MS) continue;
    if (n++ == 0 || random_u64() % n == 0) chosen = m;
  }
  return chosen;
}

// Tries the tag sets in order. A missing list or an empty tag set matches every member.
static const struct member *pick_tagged(const struct replica_set *s, struct wish w, const bson_t *preference) {
  bson_t sets;
  bson_iter_t it;
  int64_t seconds = preference ? doc_i64(preference, "maxStalenessSeconds", 0) : 0;
  if (seconds > 0) w.max_staleness_ms = (seconds < INT32_MAX ? seconds : INT32_MAX) * 1000;
  if (!preference || !doc_doc(preference, "tags", &sets) || bson_empty(&sets) || !bson_iter_init(&it, &sets))
    return pick(s, &w);
  while (bson_iter_next(&it)) {
    const bson_t *tags = ITER_DOC(&it);
    w.tags = tags;
    const struct member *m = pick(s, &w);
    if (m) return m;
  }
  return NULL;
}

static const struct member *choose(const struct replica_set *s, enum read_mode mode, const bson_t *preference) {
  const struct wish primary = {.primary = true}, secondary = {.secondary = true},
                    any = {.primary = true, .secondary = true};
  const struct member *m;
  switch (mode) {
  case READ_PRIMARY: return pick(s, &primary);
  case READ_PRIMARY_PREFERRED: return (m = pick(s, &primary)) ? m : pick_tagged(s, secondary, preference);
  case READ_SECONDARY: return pick_tagged(s, secondary, preference);
  case READ_SECONDARY_PREFERRED: return (m = pick_tagged(s, secondary, preference)) ? m : pick(s, &primary);
  case READ_NEAREST: return pick_tagged(s, any, preference);
  }
  return NULL;
}

static const char *mode_name(enum read_mode mode) {
  static const char *const names[] = {"primary", "primaryPreferred", "secondary", "secondaryPreferred", "nearest"};
  return names[mode];
}

struct selection {
  enum read_mode mode;
  const bson_t *preference;
  bool fallback; // a secondary fits too, after FALLBACK_MS without a primary
  bool optional; // see remote_command
  const char *host;
  bool primary;
};

// Fills in the result if a member fits now.
static bool try_select(struct operation *op, const struct replica_set *s, struct selection *x) {
  const struct member *m = choose(s, x->mode, x->preference);
  if (!m && x->fallback && loop_now_ms(op->loop) - s->primary_lost_ms >= FALLBACK_MS)
    m = choose(s, READ_SECONDARY, NULL);
  if (!m) return false;
  x->host = arena_strdup(op->arena, m->host);
  x->primary = m->kind == KIND_PRIMARY;
  return true;
}

// Reports a failed search. Shards and config servers always get the error of an unreachable set, so that their coordinators wait for the right set to return.
[[nodiscard]] static bool fail_search(struct operation *op, const struct replica_set *s, enum read_mode mode,
                                      struct error *err) {
  bool uninitialized = replica_set_match(s) == CLUSTER_MISSING && cluster_id_is_adopted() && !s->defines_cluster;
  return error_set(err, uninitialized ? ERR_ShardingStateNotInitialized : ERR_FailedToSatisfyReadPreference,
                   "Could not find host matching read preference { mode: \"%s\" } for set %s%s", mode_name(mode),
                   s->name, replica_set_cause(op->arena, s));
}

#define AWAITS_PRIMARY "a primary of replica set {on}"

// Adds to a timeout what is known about the set's members. Returns false.
[[nodiscard]] static bool add_cause(struct operation *op, const struct replica_set *s, struct error *err) {
  if (op->killed) return false;
  struct error plain = *err;
  return error_set(err, plain.code, "%s%s", plain.message, replica_set_cause(op->arena, s));
}

[[nodiscard]] static bool await_member(struct operation *op, struct replica_set *s, struct selection *x,
                                       struct error *err) {
  int64_t began_ms = loop_now_ms(op->loop);
  WAITING(op, primary, x->mode == READ_PRIMARY ? AWAITS_PRIMARY : "a suitable member of replica set {on}",
          .on = s->name);
  if (x->mode != READ_PRIMARY) waiting.kind = WAITS_member;
  bool is_first_contact = false;
  for (const struct member *m = s->members; m; m = m->next) is_first_contact |= !m->asked;
  do {
    int64_t limit_ms = replica_set_match(s) == CLUSTER_ACCEPTED ? replica_set_search_ms() : MISMATCH_MS;
    int64_t left = began_ms + limit_ms - loop_now_ms(op->loop);
    if (left <= 0) return fail_search(op, s, x->mode, err);
    bool timed_out;
    if (!event_wait_for(op, &s->changed, left, &timed_out, err) && !timed_out) return add_cause(op, s, err);
    if (s->closing) return error_set(err, ERR_ShutdownInProgress, "the replica set is no longer watched");
    if (x->optional && !replica_set_answers(op, s))
      return error_set(err, ERR_HostUnreachable, "no member of %s answers%s", s->name, replica_set_cause(op->arena, s));
  } while (!try_select(op, s, x));
  // A short wait for a new monitor's first replies does not show that the set lacked a member.
  if (is_first_contact && (loop_now_ms(op->loop) - began_ms) * 1000 < TRACE_SLOW_US) waiting.kind = WAITS_other;
  return true;
}

[[nodiscard]] static bool select_member(struct operation *op, struct replica_set *s, struct selection *x,
                                        struct error *err) {
  if (x->preference && !read_preference_check(x->mode, x->preference, err)) return false;
  if (try_select(op, s, x)) return true;
  if (s->waiting++ == 0) {
    for (struct member *each = s->members; each; each = each->next) member_look(each);
  }
  s->refs++; // the owner may release the set during the wait
  bool ok = await_member(op, s, x, err);
  s->waiting--;
  replica_set_unref(s);
  return ok;
}

bool replica_set_select(struct operation *op, struct replica_set *s, enum read_mode mode, const bson_t *preference,
                        const char **host, struct error *err) {
  struct selection x = {.mode = mode, .preference = preference};
  bool ok = select_member(op, s, &x, err);
  *host = x.host;
  return ok;
}

bool replica_set_select_fallback(struct operation *op, struct replica_set *s, const char **secondary,
                                 struct error *err) {
  *secondary = NULL;
  if (!s->falls_back) return true;
  struct selection x = {.mode = READ_PRIMARY, .fallback = true};
  if (!select_member(op, s, &x, err)) return false;
  if (!x.primary) *secondary = x.host;
  return true;
}

bool replica_set_call_host(struct operation *op, struct replica_set *s, const char *host,
                           const struct remote_command *cmd, const bson_t **reply, struct error *err) {
  struct remote_command sent = *cmd;
  sent.needs_cluster_id = true;
  if (remote_call(op, s->remotes, host, &sent, reply, err)) return true;
  if (!op->killed) replica_set_report(s, host, err);
  return false;
}

// Returns true if the command has certainly had no effect, so that even a write may be sent again. Either it never
// reached the host, or the host rejected it before it began.
static bool surely_not_run(const struct error *err, bool may_have_run) {
  return !may_have_run || err->code == ERR_NotWritablePrimary || err->code == ERR_NotPrimaryNoSecondaryOk ||
         err->code == ERR_NotPrimaryOrSecondary;
}

// Returns true if the error will stop once the set has a new primary. That excludes NotWritablePrimary from a member
// that was chosen as a secondary, because repeating the call does not make it primary.
static bool awaits_successor(enum read_mode mode, int32_t code) {
  bool of_secondary = mode == READ_SECONDARY || mode == READ_SECONDARY_PREFERRED;
  return error_is_not_primary(code) && !(of_secondary && code == ERR_NotWritablePrimary);
}

// Returns true if failCommand has failed a client's request. No handover follows such an error, so the request gets only
// the attempts that MongoDB's router makes.
static bool is_injected(const struct remote_command *cmd, const struct error *err) {
  return cmd->for_client && strstr(err->message, "'failCommand' failpoint");
}

// Reports that an earlier attempt, which failed with `unknown`, may have run before the search for a member failed with
// *err. A daemon takes error 133 to mean that nothing was done, so it gets the earlier error. A client gets MongoDB's
// code with a warning.
static void report_unknown_outcome(struct arena *a, const struct replica_set *s, const struct remote_command *cmd,
                                   const struct error *unknown, struct error *err) {
  if (!cmd->for_client) {
    (void)error_set(err, unknown->code, "%s%s", unknown->message, replica_set_cause(a, s));
    err->extra = unknown->extra;
    return;
  }
  struct error search = *err;
  (void)error_set(err, ERR_FailedToSatisfyReadPreference,
                  "%s; an earlier attempt may have taken effect :: caused by :: %s", search.message, unknown->message);
  bson_t *extra = arena_bson(a);
  BSON_APPEND_BOOL(extra, OUTCOME_UNKNOWN_FIELD, true);
  err->extra = extra;
}

bool replica_set_outcome_is_unknown(const struct error *err) {
  return err->code == ERR_FailedToSatisfyReadPreference && err->extra && doc_has(err->extra, OUTCOME_UNKNOWN_FIELD);
}

[[nodiscard]] static bool call_with_retries(struct operation *op, struct replica_set *s, enum read_mode mode,
                                            const bson_t *preference, bool idempotent, const struct remote_command *cmd,
                                            const bson_t **reply, const char **host, struct error *err) {
  bool may_have_run;
  struct remote_command sent = *cmd;
  struct error unknown; // the error of an attempt that may have been executed
  unknown.code = 0;     // set only the code, because zeroing the kilobyte of text would slow every call
  int64_t patience_ends = loop_now_ms(op->loop) + HANDOVER_MS + failover_time_ms, pause = HANDOVER_PAUSE_MS;
  sent.needs_cluster_id = true;
  sent.movable = idempotent && mode != READ_PRIMARY;
  if (!sent.may_have_run) sent.may_have_run = &may_have_run;
  for (int attempt = 1;; attempt++) {
    *reply = NULL;
    *sent.may_have_run = false;
    struct selection x = {.mode = mode, .preference = preference, .optional = cmd->optional};
    bool selected = select_member(op, s, &x, err);
    *host = x.host;
    if (!selected) {
      if (attempt > 1 || pause > HANDOVER_PAUSE_MS) trace_give_up(op, "time");
      bool not_found = err->code == ERR_FailedToSatisfyReadPreference || err->code == ERR_ShardingStateNotInitialized;
      if (not_found && unknown.code) report_unknown_outcome(op->arena, s, cmd, &unknown, err);
      return false;
    }
    int64_t sent_us = clock_mono_us();
    if (remote_call(op, s->remotes, *host, &sent, reply, err)) {
      set_history_call_succeeded(op, s, cmd, sent_us, *host, *reply);
      return true;
    }
    bool lost = error_is_network(err->code) || error_is_not_primary(err->code) || err->code == ERR_ShutdownInProgress ||
                err->code == ERR_InterruptedAtShutdown;
    if (!lost || op->killed) return false;
    replica_set_report(s, *host, err);
    bool not_run = surely_not_run(err, *sent.may_have_run);
    if (!not_run) unknown = *err;
    bool injected = is_injected(cmd, err);
    // MongoDB's router never resends such a write, so an abandoned one must not appear on the next primary.
    bool abandoned = cmd->for_client && *reply && operation_concern(op)->client_has_left;
    if (!idempotent && (!not_run || injected || abandoned)) {
      trace_give_up(op, "unsafe");
      return false;
    }
    if (!injected && awaits_successor(mode, err->code) && loop_now_ms(op->loop) + pause < patience_ends) {
      WAITING(op, primary, AWAITS_PRIMARY, .on = s->name);
      if (!op_sleep(op, pause, err)) return false;
      pause = pause * 2 < HANDOVER_MAX_PAUSE_MS ? pause * 2 : HANDOVER_MAX_PAUSE_MS;
      attempt--;
      // A new shard's secondary reports its state as usual, but it rejects reads until it has the shard's identity.
      if (mode == READ_SECONDARY_PREFERRED && pause == HANDOVER_MAX_PAUSE_MS) mode = READ_PRIMARY_PREFERRED;
    } else if (attempt == MAX_ATTEMPTS) {
      trace_give_up(op, "attempts");
      return false;
    }
  }
}

bool replica_set_call(struct operation *op, struct replica_set *s, enum read_mode mode, const bson_t *preference,
                      bool idempotent, const struct remote_command *cmd, const bson_t **reply, const char **host,
                      struct error *err) {
  s->refs++; // The owner may release the set during the call.
  bool ok = call_with_retries(op, s, mode, preference, idempotent, cmd, reply, host, err);
  replica_set_unref(s);
  return ok;
}

bool replica_set_call_primary(struct operation *op, struct replica_set *s, const char *db, const bson_t *body,
                              int64_t timeout_ms, bool idempotent, const bson_t **reply, struct error *err) {
  struct remote_command cmd = {.db = db, .body = body, .timeout_ms = timeout_ms};
  const bson_t *ignored;
  const char *host;
  return replica_set_call(op, s, READ_PRIMARY, NULL, idempotent, &cmd, reply ? reply : &ignored, &host, err);
}
