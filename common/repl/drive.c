// Drives a member's Raft state machine. It passes the state machine's requests to the log and the transport, reports
// back which writes are durable, and applies the committed entries.
//
// Entries are applied directly in the callback that learns of their commit, as long as they are in memory and one time
// slice is enough. A fiber applies the rest, for example during the replay after a start or while a member catches up.
#include "common/base/clock.h"
#include "common/base/invariant.h"
#include "common/base/tunables.h"
#include "common/net/loop/atomic.h"
#include "common/net/loop/period.h"
#include "common/net/loop/work.h"
#include "common/repl/breathe.h"
#include "common/repl/full_disk.h"
#include "common/repl/log/groups.h"
#include "common/repl/members/delay.h"
#include "common/repl/members/initial_sync.h"
#include "common/repl/overlay/hooks.h"
#include "common/repl/repl_internal.h"
#include "common/repl/consensus/transport.h"
#include "common/repl/writes/majority_point.h"
#include "common/store/backpressure.h"
#include "common/store/entry_cost.h"
#include "common/store/lookahead.h"

enum {
  READ_ENTRIES = 256,
  READ_BYTES = 1 << 20,
  BEHIND_MS = 5,
  HELD_MS = 1,
  DELAY_POLL_MS = 20,
  ANNOUNCE_MS = 2, // if no further entry carries a commit index to the secondaries within this time, a heartbeat does
};

uint64_t drive_now(void) {
  return (uint64_t)clock_mono_ms();
}

// --- the output of the state machine ---

static void on_vote(void *ctx, uint64_t term, uint64_t voted_for) {
  struct repl *r = ctx;
  transport_hold(r->transport);
  raft_log_vote(r->log, term, voted_for);
}

static void on_append(void *ctx, uint64_t first, struct entry *const *entries, size_t n) {
  struct repl *r = ctx;
  raft_log_replace(r->log, first, entries, n, first <= raft_log_last(r->log) ? overlay_truncating(r, first) : NULL);
  while (n && entries[n - 1]->type != ENTRY_COMMAND) n--;
  if (!n) return;
  // Advance the clock, so that this member assigns later times than any entry in its log if it becomes the leader.
  bson_t doc;
  entry_doc(entries[n - 1], &doc);
  uint64_t ts = entry_ts(&doc);
  cluster_clock_advance(r->clock, ts);
  repl_history_appended(r, first + n - 1, entries[n - 1]->term, ts);
  if (!r->role.leading) event_signal(&r->progressed); // wakes repl_await_news()
}

static void on_install(void *ctx, const struct snapshot_mark *mark, struct entry *snapshot) {
  overlay_installing(ctx);
  initial_sync_install(ctx, mark);
}

static void on_send(void *ctx, const struct consensus_message *m) {
  struct repl *r = ctx;
  transport_send(r->transport, m);
}

struct consensus_output drive_output(struct repl *r) {
  return (struct consensus_output){r, on_vote, on_append, on_install, on_send, repl_history_add};
}

// --- applying ---

// Returns the last index that may be applied. Other members can commit an entry before this member has stored it. If
// it reached a data file first, a crash would leave data that no entry of this member's log explains.
static uint64_t last_applicable(const struct repl *r) {
  uint64_t commit = consensus_commit(r->consensus), durable = raft_log_durable(r->log);
  return commit < durable ? commit : durable;
}

static bool store_holds(struct store *s) {
  return store_why_wait(s, WORK_APPLYING, 0) != WAIT_NONE;
}

// Returns true if applying the entry may take long. Only the applier fiber applies such an entry.
static bool is_long(const struct repl *r, const struct entry *e) {
  bson_t doc;
  if (e->type != ENTRY_COMMAND) return false;
  entry_doc(e, &doc);
  return e->len > (size_t)tunables.long_entry_bytes || group_is_part(e, NULL) || store_may_take_long(r->store, &doc);
}

// Exchanges messages with the other members while a large transaction is applied, which can take as long as an election
// timeout. Only probes run meanwhile, and they see no part of the entry. The member's role does not change.
static void breathe(void *ctx) {
  struct repl *r = ctx;
  r->apply.mid_entry = true;
  fiber_breathe(r->loop);
  r->apply.mid_entry = false;
}

static void apply_document(struct repl *r, uint64_t index, const struct entry *e) {
  bson_t doc;
  entry_doc(e, &doc);
  store_apply_long(r->store, index, &doc, r->apply.fiber_runs ? breathe : NULL, r);
  config_applied(r, &doc);
  // The time of copied data is unknown if the source's log no longer had its entry. Snapshot reads then begin here.
  if (!r->apply.last.ts) store_set_time(r->store, entry_ts(&doc));
  r->apply.last = (struct optime){.ts = entry_ts(&doc), .term = (int64_t)e->term, .index = index};
  bson_iter_t it;
  if (bson_iter_init_find(&it, &doc, "wall")) r->apply.last_wall_ms = bson_iter_date_time(&it);
  cluster_clock_advance(r->clock, r->apply.last.ts);
  if (r->hooks.applied) r->hooks.applied(r->hooks.ctx, index, &doc);
}

// Returns true if a pause (pause.h) or a full disk holds the entry back. Entries without an effect are still applied,
// so that the time advances for readers that wait for it. `e` is NULL if the entry is not in memory.
static bool is_held(const struct repl *r, const struct entry *e) {
  return repl_holds_changes(r) && (!e || entry_has_effect(e));
}

static void apply_next(struct repl *r, struct entry *e) {
  ATOMIC_SECTION();
  uint64_t index = r->apply.index + 1;
  INVARIANT(index <= consensus_commit(r->consensus));
  INVARIANT(!r->apply.mid_entry && e->term >= r->apply.term);
  INVARIANT_SLOW(index <= raft_log_durable(r->log));
  // A leader's role has followed Raft before it applies a successor's entry.
  INVARIANT_SLOW(!r->role.leading || e->term <= r->role.leading || roles_are_outdated(r) || r->shutdown.stopping);
  INVARIANT_SLOW(e->term == consensus_term_of(r->consensus, index));
  overlay_applying(r, index, e);
  if (e->type == ENTRY_COMMAND) apply_document(r, index, e);
  r->apply.index = index;
  r->apply.term = e->term;
  majority_point_note_entry(r);
  consensus_applied(r->consensus, drive_now(), index, e);
}

// Reports the entries that were applied since the last call to all that wait for them. Their locks are released before
// any fiber runs.
static void announce(struct repl *r) {
  ATOMIC_SECTION();
  proposals_applied(&r->proposals, r->apply.index, r->apply.term);
  initial_sync_applied(r);
  raft_log_release(r->log, repl_confirmed(r));
  majority_point_advance(r);
  roles_applied(r);
  event_signal(&r->progressed);
  if (!r->role.leading) transport_tell(r->transport, r->role.known_leader);
}

static void announce_before_yield(void *repl) {
  announce(repl);
}

// Evaluates slow partial filters for the next entries, which are one entry or the parts of a group. May yield. Returns
// false if the entries must not be applied now.
static bool look_ahead(struct operation *op, struct repl *r, struct entry *const *entries, size_t n) {
  bson_t doc;
  bool concerned = false;
  for (size_t i = 0; i < n && !concerned && entries[i]->type == ENTRY_COMMAND; i++) {
    entry_doc(entries[i], &doc);
    concerned = lookahead_may_concern(&doc);
  }
  if (!concerned) return true;
  struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
  bson_t *docs = arena_alloc(a, n * sizeof *docs);
  for (size_t i = 0; i < n; i++) entry_doc(entries[i], &docs[i]);
  struct budget budget;
  struct error err;
  work_yields(op, &budget, announce_before_yield, r);
  return lookahead_entries(r->store, r->apply.index + 1, docs, n, &budget, &err) && !is_held(r, entries[0]) &&
         !store_holds(r->store);
}

// Applies the parts of a complete group in one step, so that no fiber sees only some of them. A snapshot of the store
// is taken by a fiber, so it never ends inside the group either.
static void apply_parts(struct repl *r, struct entry *const *parts, size_t n) {
  ATOMIC_SECTION();
  uint64_t bytes = 0;
  for (size_t i = 0; i < n; i++) {
    apply_next(r, parts[i]);
    bytes += parts[i]->len;
    breathe(r);
  }
  while (proposals_release_some(&r->proposals, r->apply.index)) breathe(r);
  pacing_note_group(r, bytes);
}

// Continues with `part`, which is the next entry. May yield, and may return without having applied anything.
static void apply_group(struct operation *op, struct repl *r, const struct entry *part) {
  struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
  uint64_t index = r->apply.index + 1, commit = last_applicable(r);
  uint32_t left;
  (void)group_is_part(part, &left);
  enum group_state state = group_state(op, r->log, part, index, commit);
  if (state == GROUP_PENDING) r->apply.pending_at = commit;
  if (state == GROUP_INCOMPLETE) {
    struct entry *empty = group_empty_part(part);
    apply_next(r, empty);
    entry_unref(empty);
  }
  struct entry **parts = state == GROUP_COMPLETE ? group_read(op, r->log, a, index, (size_t)left + 1) : NULL;
  if (!parts || !look_ahead(op, r, parts, (size_t)left + 1)) return;
  // A pause or the last pass of a checkpoint may have begun during the reads.
  if (!repl_holds_changes(r) && !store_holds(r->store)) apply_parts(r, parts, (size_t)left + 1);
}

// May yield, and may return without having applied anything.
static void apply_entry_or_group(struct operation *op, struct repl *r, struct entry *e) {
  if (group_is_part(e, NULL))
    apply_group(op, r, e);
  else if (look_ahead(op, r, &e, 1))
    apply_next(r, e);
  while (proposals_release_some(&r->proposals, r->apply.index)) // one document can have millions of unique keys
    if (op_yield_due(op)) breathe(r);
  if (!r->apply.unsettled) return;
  // The member may have lost its leadership during the entry. Its role must follow before the next entry is applied and
  // before any fiber runs, because the successor's entries have the indexes of this member's proposals and barriers.
  r->apply.unsettled = false;
  proposals_applied(&r->proposals, r->apply.index, r->apply.term);
  drive_settle(r);
}

static bool has_committed_work(const struct repl *r) {
  uint64_t commit = last_applicable(r);
  return r->apply.index < commit && r->apply.pending_at != commit;
}

// Waits while the next entry is deferred. Returns false if the operation is interrupted.
static bool await_deferred(struct operation *op, struct repl *r, const struct entry *e) {
  if (!delay_defers(r, e)) return true;
  announce(r);
  do {
    if (!op_sleep(op, DELAY_POLL_MS, NULL)) return false;
    if (!repl_holds_changes(r)) delay_adopt_configs(op, r, last_applicable(r));
  } while (delay_defers(r, e));
  return true;
}

// Reads the next entries from the disk into `entries`, and applies them until one has to wait. May yield.
static void apply_from_disk(struct operation *op, struct repl *r, struct entry **entries) {
  uint64_t first = r->apply.index + 1;
  uint64_t left = last_applicable(r) - r->apply.index;
  size_t n = raft_log_read(op, r->log, first, left < READ_ENTRIES ? (size_t)left : READ_ENTRIES, READ_BYTES, entries);
  for (size_t i = 0; i < n; i++) {
    // A group advances the index by all of its parts or not at all. Deferred entries are kept, so that they are not read
    // again after each sleep.
    bool next = r->apply.index + 1 == first + i && await_deferred(op, r, entries[i]);
    // These conditions may have changed during the read.
    bool held = repl_holds_changes(r) || store_holds(r->store);
    if (next && !held) apply_entry_or_group(op, r, entries[i]);
    entry_unref(entries[i]);
  }
}

// Applies the entries that apply_committed() could not apply at once. It reads them from the disk if they are no longer
// in memory.
static void applier(struct operation *op, void *arg) {
  struct repl *r = arg;
  struct entry **entries = arena_alloc(op->arena, READ_ENTRIES * sizeof(struct entry *));
  struct error err;
  while (has_committed_work(r) && op_check(op, &err)) {
    if (store_holds(r->store)) {
      announce(r);
      if (!op_sleep(op, HELD_MS, &err)) break;
      continue;
    }
    full_disk_notice(r); // a backlog is applied faster than other events arrive
    struct entry *e = raft_log_get(r->log, r->apply.index + 1);
    if (is_held(r, e)) {
      announce(r);
      if (!event_wait(op, &r->pause.resumed, &err)) break;
    } else if (delay_defers(r, e)) {
      (void)await_deferred(op, r, entry_ref(e));
      entry_unref(e);
    } else if (e) {
      (void)entry_ref(e);
      apply_entry_or_group(op, r, e);
      entry_unref(e);
    } else {
      apply_from_disk(op, r, entries);
    }
    bool behind = store_why_wait(r->store, WORK_CATCHING_UP, 0) != WAIT_NONE;
    if (!behind && !op_yield_due(op)) continue;
    announce(r);
    if (behind ? !op_sleep(op, BEHIND_MS, &err) : !op_yield(op, &err)) break;
  }
  announce(r);
  r->apply.fiber_runs = false;
  if (!r->shutdown.stopping) drive_settle(r);
}

static void apply_committed(struct repl *r) {
  if (r->apply.mid_entry) return;
  if (repl_holds_changes(r)) { // The applier may be waiting, so wake the callers that wait for a barrier.
    raft_log_release(r->log, repl_confirmed(r));
    event_signal(&r->progressed);
  }
  if (r->apply.fiber_runs || initial_sync_holds_apply(r) || !has_committed_work(r)) return;
  int64_t start = clock_mono_us();
  bool all = !store_holds(r->store);
  while (all && r->apply.index < last_applicable(r)) {
    struct entry *e = raft_log_get(r->log, r->apply.index + 1);
    all = e && !is_long(r, e) && !is_held(r, e) && !delay_defers(r, e) &&
          clock_mono_us() - start < tunables.apply_slice_us;
    if (all) apply_next(r, e);
  }
  if (!all) r->apply.fiber_runs = repl_job(r, "applier", applier, r) != NULL;
  announce(r);
}

// --- the input of the state machine ---

// Detects that the process has stalled. A leader handles an event at least once in each heartbeat interval, so a gap of
// half of Raft's election timeout means that it may have been replaced.
static void notice_gap(struct repl *r) {
  uint64_t now = drive_now(), gap = r->role.ticked ? now - r->role.ticked : 0;
  r->role.ticked = now;
  repl_history_running(r, now);
  // A primary without a majority cannot confirm its leadership. If it has to serve pending writes, it therefore
  // requires a confirmation only after a stall that is long in comparison with a failover.
  uint64_t timeout_ms = r->publisher ? r->election.silence_ms : r->election.timeout_ms;
  if (gap > timeout_ms / 4) roles_stood_still(r, gap);
}

static void on_timer(uv_timer_t *timer) {
  struct repl *r = timer->data;
  if (r->shutdown.stopping || !r->consensus) return;
  notice_gap(r);
  if (drive_now() >= consensus_timer(r->consensus)) consensus_timeout(r->consensus, drive_now());
  if (majority_point_needs_announcement(r)) majority_point_announce(r);
  r->role.quiet_timers++;
  drive_settle(r);
}

// Followers learn of the last commit from a heartbeat, so minBackgroundPeriodMillis delays only the later heartbeats.
static void pace_heartbeats(struct repl *r) {
  enum { PROMPT_HEARTBEATS = 2 };
  uint64_t commit = consensus_commit(r->consensus);
  if (commit != r->role.quiet_commit || commit != consensus_last(r->consensus)) r->role.quiet_timers = 0;
  r->role.quiet_commit = commit;
  bool idle = r->role.leading && r->role.quiet_timers >= PROMPT_HEARTBEATS;
  consensus_set_heartbeat(r->consensus, idle ? (uint32_t)period_effective_ms(HEARTBEAT_MS) : HEARTBEAT_MS);
}

static void set_timer(struct repl *r) {
  pace_heartbeats(r);
  uint64_t now = drive_now(), at = consensus_timer(r->consensus);
  if (majority_point_needs_announcement(r)) at = BSON_MIN(at, now + ANNOUNCE_MS);
  (void)uv_timer_start(&r->timer, on_timer, at > now ? at - now : 1, 0);
}

void drive_settle(struct repl *r) {
  if (!r->consensus || r->shutdown.stopping) return;
  if (r->apply.mid_entry) {
    r->apply.unsettled = true;
  } else {
    ATOMIC_SECTION();
    r->apply.unsettled = false;
    elections_follow(r);
    roles_follow(r);
    full_disk_notice(r);
    apply_committed(r);
    repl_check_state(r);
  }
  set_timer(r);
}

void repl_breathe(void *repl) {
  struct repl *r = repl;
  breathe(r);
  // The timer calls drive_settle() after the caller's step has ended.
  if (r->apply.unsettled) (void)uv_timer_start(&r->timer, on_timer, 1, 0);
}

void drive_durable(void *ctx, size_t votes, size_t appends, bool installed) {
  struct repl *r = ctx;
  if (!r->consensus) return; // The set is still being initiated.
  notice_gap(r);
  repl_history_stored(r);
  if (votes) transport_release(r->transport, votes);
  if (appends) consensus_persisted(r->consensus, drive_now(), appends);
  if (installed) initial_sync_durable(r);
  // A leader still has to send its unapplied entries, and write_admit() limits them.
  if (!r->role.leading) raft_log_limit_backlog(r->log);
  if (!r->shutdown.stopping)
    drive_settle(r);
  else
    apply_committed(r);
}

// After a restart, a member with a full disk has no other way to learn that it may apply its backlog.
static bool commits_stored_entries(const struct repl *r, const struct consensus_message *m) {
  return m->kind == RAFT_MSG_APPEND && m->index <= consensus_last(r->consensus) &&
         BSON_MIN(m->index, m->commit) > consensus_commit(r->consensus);
}

void drive_receive(struct repl *r, const struct consensus_message *m) {
  if (!r->consensus || r->shutdown.stopping) return;
  struct consensus_message heartbeat;
  if (full_disk_refuses(r, m)) {
    if (!commits_stored_entries(r, m)) return;
    heartbeat = *m;
    heartbeat.n_entries = 0;
    m = &heartbeat;
  }
  if (loop_now_ms(r->loop) < r->forced.suspended_until) return;
  if (m->kind == RAFT_MSG_VOTE && r->shutdown.withholds_vote) return;
  notice_gap(r);
  if (m->kind == RAFT_MSG_TIMEOUT_NOW) r->election.metrics.asked_for = m->term + 1;
  consensus_receive(r->consensus, drive_now(), m);
  drive_settle(r);
}

uint64_t drive_propose(void *repl, struct entry *e) {
  struct repl *r = repl;
  return r->consensus && !roles_are_outdated(r) ? consensus_propose(r->consensus, drive_now(), e) : 0;
}
