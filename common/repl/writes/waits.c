// Waits for barriers, for roll calls, and for the application of entries up to a cluster time.

#include "common/base/clock.h"
#include "common/base/log.h"
#include "common/bson/doc.h"
#include "common/net/loop/concern_state.h"
#include "common/net/loop/trace.h"
#include "common/repl/consensus/transport.h"
#include "common/repl/distance.h"
#include "common/repl/overlay/hooks.h"
#include "common/repl/overlay/overlay.h"
#include "common/repl/repl_internal.h"
#include "common/repl/writes/confirm.h"
#include "common/service/profiling/client.h"
#include "common/service/requests/request.h"

enum {
  REPLICATION_MS = 5, // a secondary applies its committed entries for at most this long before it asks for more
  // The requests of this long share a roll call. With distant members, waiting for the previous one would double their time.
  ROLL_SPACING_MS = 3,
  ASK_AGAIN_MS = 500,
  ASK_TIMEOUT_MS = 2000,
};

[[nodiscard]] static bool not_primary(const struct repl *r, struct error *err) {
  if (r->shutdown.stopping) return error_set(err, ERR_ShutdownInProgress, "this member is shutting down");
  return error_set(err, ERR_NotWritablePrimary, "not primary");
}

uint64_t waits_propose_barrier(struct repl *r) {
  if (r->proposals.deferred) return 0; // a barrier must follow all earlier proposals
  struct entry *e = entry_new(ENTRY_BARRIER, 0, "", 1);
  uint64_t index = consensus_propose(r->consensus, drive_now(), e);
  entry_unref(e);
  return index;
}

static bool begin_barrier(struct repl *r) {
  r->barriers.index = waits_propose_barrier(r);
  if (r->barriers.index) r->barriers.begun++;
  return r->barriers.index != 0;
}

static void finish_barrier(struct repl *r) {
  if (!r->barriers.index || repl_confirmed(r) < r->barriers.index) return;
  if (consensus_term(r->consensus) != r->role.leading) return; // another leader's entry may have that index
  r->barriers.index = 0;
  r->barriers.finished = r->barriers.begun;
}

// Returns true if a roll call can replace the barrier. An entry is needed to confirm the leadership after a stall, to
// follow deferred proposals, and to release published writes to an arbiter.
static bool may_call_roll(const struct repl *r) {
  return repl_is_primary(r) && !r->proposals.next_deferred && !consensus_members_pending(r->consensus) &&
         overlay_is_current(r, NULL) && transport_can_call_roll(r->transport, consensus_members(r->consensus));
}

static bool is_answered(const struct repl *r, uint64_t round) {
  const struct consensus *c = r->consensus;
  return consensus_term(c) == r->role.leading && !consensus_members_pending(c) &&
         roll_call_confirms(&r->roll_call, consensus_members(c), r->id, r->role.leading, round);
}

// Begins the round unless it has begun, or unless an earlier round has just begun. Returns the time after which the caller
// must try again, or INT64_MAX.
static int64_t call_roll_if_due(struct repl *r, uint64_t round) {
  struct roll_call *c = &r->roll_call;
  int64_t now = loop_now_ms(r->loop), left = c->begun_ms + ROLL_SPACING_MS - now;
  if (c->round >= round) return INT64_MAX;
  if (c->term == r->role.leading && left > 0 && !is_answered(r, c->round)) return left;
  struct roll_call_frame call = roll_call_begin(c, r->role.leading, now);
  transport_call_roll(r->transport, consensus_members(r->consensus), &call);
  return INT64_MAX;
}

// Only a round or a barrier that begins after the call counts. The requests that arrive during one share the next one.
// A slow roll call continues beside the barrier, so that distant members cost one round trip and no further delay.
[[nodiscard]] static bool confirm(struct operation *op, struct repl *r, bool calls_roll, struct error *err) {
  if (!repl_in_office(r)) return not_primary(r, err);
  if (consensus_alone(r->consensus)) return op_check(op, err); // the only voter cannot have been replaced
  calls_roll = calls_roll && may_call_roll(r);
  uint64_t term = r->role.leading, last = consensus_last(r->consensus);
  uint64_t barrier = r->barriers.begun + 1, round = r->roll_call.round + 1;
  int64_t barrier_at = loop_now_ms(r->loop) + (calls_roll ? ROLL_CALL_MS + distance_to_majority_ms(r) : 0);
  WAITING(op, replication, "a majority of the replica set to confirm the primary",
          .distance_ms = distance_to_majority_ms(r));
  for (;;) {
    if (r->role.leading != term || !repl_in_office(r)) return not_primary(r, err);
    finish_barrier(r);
    if (r->barriers.finished >= barrier) return true;
    if (calls_roll && is_answered(r, round) && repl_confirmed(r) >= last) return true;
    int64_t wait = calls_roll ? call_roll_if_due(r, round) : INT64_MAX;
    int64_t left = barrier_at - loop_now_ms(r->loop);
    if (left <= 0 && !r->barriers.index && !begin_barrier(r) && !r->proposals.next_deferred) return not_primary(r, err);
    bool timed_out = false;
    if (left > 0) wait = BSON_MIN(wait, left);
    if (!event_wait_for(op, &r->progressed, wait, &timed_out, err) && !timed_out) return false;
  }
}

bool repl_barrier(struct operation *op, struct repl *r, struct error *err) {
  return confirm(op, r, false, err);
}

bool repl_confirm(struct operation *op, struct repl *r, struct error *err) {
  return confirm(op, r, true, err);
}

// A router passes `$client` on with each client's request. Its write without the shard key must find every earlier attempt,
// so no step of that write accepts the lease.
static bool accepts_lease(const struct request *request, const struct repl *r) {
  const bson_t *body = request->body;
  return distance_has_lease(r) && request->conn && (!client_is_daemon(request) || doc_has(body, "$client")) &&
         !doc_has(body, FOR_WRITE_FIELD) && !doc_has(body, "attempt");
}

bool repl_confirm_unchanged(const struct request *request, struct repl *r, struct error *err) {
  return (accepts_lease(request, r) && repl_confirmed(r) >= consensus_last(r->consensus)) ||
         repl_confirm(request->op, r, err);
}

bool repl_confirm_read(const struct request *request, struct repl *r, struct error *err) {
  return accepts_lease(request, r) || repl_confirm(request->op, r, err);
}

uint64_t waits_propose_noop(struct repl *r, bool periodic) {
  if (r->proposals.deferred) return 0; // timestamps in the log must ascend
  struct change_list list;
  changes_init(&list);
  (periodic ? change_periodic_noop : change_noop)(&list);
  const bson_t *doc = changes_finish(&list, cluster_clock_tick(r->clock), clock_wall_ms());
  struct entry *e = entry_new(ENTRY_COMMAND, 0, bson_get_data(doc), doc->len);
  uint64_t index = consensus_propose(r->consensus, drive_now(), e);
  entry_unref(e);
  changes_cleanup(&list);
  return index;
}

uint64_t waits_last_time_after(const struct repl *r, uint64_t index) {
  const struct entry *e;
  bson_t doc;
  for (uint64_t i = raft_log_last(r->log); i > index && (e = raft_log_get(r->log, i)); i--) {
    if (e->type != ENTRY_COMMAND) continue;
    entry_doc(e, &doc);
    return entry_ts(&doc);
  }
  return 0;
}

// Asks the primary to advance its log to `ts`. An idle primary might otherwise never reach a time that another replica
// set has assigned.
static void ask_for_time(struct operation *op, struct repl *r, uint64_t ts, int64_t timeout_ms) {
  const char *primary = status_primary(r);
  if (!primary || !r->remotes) return;
  bson_t body = BSON_INITIALIZER;
  BSON_APPEND_INT32(&body, "appendOplogNote", 1);
  doc_append_ts(&body, "maxClusterTime", ts);
  BCON_APPEND(&body, "data", "{", "reason", "a read waits for this time", "}");
  struct remote_command cmd = {.db = "admin", .body = &body, .timeout_ms = timeout_ms};
  const bson_t *reply;
  struct error err;
  const char *host = arena_strdup(op->arena, primary);
  if (!remote_call(op, r->remotes, host, &cmd, &reply, &err) && r->apply.last.ts < ts)
    log_debug("REPL", "Failed to advance the primary's cluster time", "host:s error:e", host, &err);
  bson_destroy(&body);
}

// Returns true if this member can apply nothing more until the primary sends a later commit index.
static bool has_applied_all(const struct repl *r) {
  return r->apply.index >= consensus_commit(r->consensus);
}

bool repl_wait_applied(struct operation *op, struct repl *r, uint64_t ts, struct error *err) {
  if (!r->consensus) return not_primary(r, err);
  int64_t ask_at = loop_now_ms(op->loop) + REPLICATION_MS;
  bool proposed = false, asked = false;
  WAITING(op, catchUp, "this member to replicate up to {detail}");
  if (r->apply.last.ts < ts)
    waiting.detail = arena_printf(op->arena, "Timestamp(%u, %u)", (unsigned)(ts >> 32), (unsigned)ts);
  while (r->apply.last.ts < ts) {
    bool primary = repl_is_primary(r), timed_out = false;
    if (primary && !proposed && waits_last_time_after(r, r->apply.index) < ts) {
      cluster_clock_advance(r->clock, ts);
      proposed = waits_propose_noop(r, false) != 0;
    }
    if (!primary && (loop_now_ms(op->loop) >= ask_at || (!asked && has_applied_all(r)))) {
      asked = true;
      ask_for_time(op, r, ts, ASK_TIMEOUT_MS);
      ask_at = loop_now_ms(op->loop) + ASK_AGAIN_MS;
      if (!op_check(op, err)) return wait_name_timeout(op, err);
      continue;
    }
    if (r->shutdown.stopping) return not_primary(r, err);
    if (primary) overlay_release(r);
    int64_t wait = primary ? ASK_AGAIN_MS : ask_at - loop_now_ms(op->loop);
    if (!event_wait_for(op, &r->progressed, wait, &timed_out, err) && !timed_out) return false;
  }
  return op_check(op, err);
}

bool repl_reach_time(struct operation *op, struct repl *r, uint64_t ts, struct error *err) {
  if (!repl_is_primary(r)) return not_primary(r, err);
  if (!repl_wait_applied(op, r, ts, err)) return false;
  // The member that has asked already has the entry, and needs only its commit.
  consensus_announce_commit(r->consensus, drive_now());
  return true;
}

// Returns the time for which a secondary should request a commit from its primary, or 0 if there is none. Without the
// request, it would learn of the commit only with the next entry or heartbeat.
static uint64_t time_to_ask_for(const struct repl *r) {
  uint64_t ts = r->consensus && !r->role.leading ? waits_last_time_after(r, consensus_commit(r->consensus)) : 0;
  return ts > r->apply.asked_for ? ts : 0;
}

bool repl_await_news(struct operation *op, struct repl *r, uint64_t index, int64_t until_ms, struct error *err) {
  uint64_t news = r->apply.news;
  bool timed_out = false;
  err->code = 0;
  while (r->apply.last.index <= index && r->apply.news == news) {
    if (r->shutdown.stopping) return not_primary(r, err);
    int64_t left = until_ms - loop_now_ms(op->loop);
    uint64_t ts = time_to_ask_for(r);
    if (left <= 0) return false;
    if (ts && has_applied_all(r)) {
      r->apply.asked_for = ts;
      ask_for_time(op, r, ts, ASK_AGAIN_MS);
    } else if (!event_wait_for(op, &r->progressed, left, &timed_out, err) && !timed_out) {
      return false;
    }
  }
  return true;
}

void repl_tell_news(struct repl *r) {
  r->apply.news++;
  event_signal(&r->progressed);
}

struct optime repl_last_applied(const struct repl *r) {
  return r->apply.last;
}
