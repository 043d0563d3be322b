// Collects the changes of one fiber's statements, which are evaluated under locks, and turns them into entries.
//
// The open proposal collects locks and changes until its entry is full, or until the write waits or commits. Each
// statement requests the list of changes once, after it has taken its locks. If a new entry begins at that point, the
// locks that were taken since the previous request move to the new entry, together with the statement's changes.
#include "common/repl/writes/write.h"

#include <string.h>

#include "common/base/breath.h"
#include "common/base/buf.h"
#include "common/base/clock.h"
#include "common/base/invariant.h"
#include "common/base/tunables.h"
#include "common/net/loop/atomic.h"
#include "common/net/loop/concern_state.h"
#include "common/net/loop/event_time.h"
#include "common/net/loop/trace.h"
#include "common/net/remote/distance.h"
#include "common/repl/distance.h"
#include "common/repl/full_disk.h"
#include "common/repl/breathe.h"
#include "common/repl/consensus/transport.h"
#include "common/repl/overlay/hooks.h"
#include "common/repl/overlay/overlay.h"
#include "common/repl/pause.h"
#include "common/repl/repl_internal.h"
#include "common/repl/stall.h"
#include "common/repl/writes/limited.h"
#include "common/repl/writes/redirects.h"
#include "common/repl/writes/write_internal.h"
#include "common/store/entry_events.h"
#include "common/store/backpressure.h"

enum {
  BEHIND_MS = 5,
  STALL_PERIOD_MS = 50,
  // How long a transaction waits for a namespace lock. The holder may itself be waiting for the transaction, through
  // other shards.
  HELD_WAIT_MS = 1000,
  // A writer that waits for an exclusive namespace lock blocks new requests for this long at a time while transactions
  // hold it.
  ALONE_MS = 500,
  TRANSACTION_TRIPS = 10,         // a short transaction on several shards holds its locks for fewer round trips
  LOCK_BYTES = 144,               // the memory of a lock, without its key
  NAME_BYTES = 256,               // local.oplog.rs repeats the namespace, which can be this long, in every operation
  PAUSED_RELEASE_BYTES = 1 << 20, // a write with this much memory in locks pauses while it releases them
};

static void drop_sent(struct write *w) {
  for (size_t i = 0; i < w->n_sent; i++) {
    struct proposal *p = w->sent[i];
    if (proposal_is_pending(p)) proposal_mark_unawaited(w->ps, p);
    proposal_unref(w->ps, p);
  }
  w->n_sent = 0;
}

void write_forget_refused(struct write *w) {
  if (w->refused) lock_forget(&w->ps->locks, w->refused, w->writer);
  w->refused = NULL;
}

// Pauses if the write has many locks, because one document can have millions of unique keys. A write that ends because
// the member steps down must not pause, since Raft's messages would then arrive in the middle of the change of role.
static void unref_open(struct write *w) {
  struct repl *r = w->repl;
  bool pauses = w->lock_bytes >= PAUSED_RELEASE_BYTES && !breath.pause && w->ps->term && !r->shutdown.stopping &&
                fiber_current(r->loop);
  if (pauses) breath = (struct breath){.pause = repl_breathe, .ctx = r};
  proposal_unref(w->ps, w->open);
  if (pauses) breath = (struct breath){0};
}

static void drop_open(struct write *w) {
  w->discards += !write_is_empty(w);
  if (w->open) unref_open(w);
  w->open = NULL;
  w->checked_in = 0;
  w->lock_bytes = 0;
  changes_clear(&w->list);
  write_parts_clear(&w->parts);
}

static void write_cleanup(void *arg) {
  struct write *w = arg;
  drop_open(w);
  write_forget_refused(w);
  drop_sent(w);
  if (w->dependency) proposal_unref(w->ps, w->dependency);
  free(w->sent);
  changes_cleanup(&w->list);
}

static struct write *new_write(struct arena *a, struct repl *r) {
  struct write *w = arena_zalloc(a, sizeof *w);
  w->repl = r;
  w->ps = &r->proposals;
  w->writer = ++w->ps->writers;
  changes_init(&w->list);
  arena_on_free(a, write_cleanup, w);
  return w;
}

struct write *write_begin(struct operation *op, struct repl *r) {
  struct write *w = new_write(op->arena, r);
  w->trace = operation_trace(op);
  return w;
}

static void open_proposal(struct write *w) {
  if (w->open) return;
  w->open = proposal_new(w->writer);
  w->open->owner.held = w->held;
  w->term = w->ps->term;
  w->entry = ++w->ps->entries;
  w->unread = store_unread(w->repl->store);
}

struct write *write_begin_held(struct arena *a, struct repl *r) {
  struct write *w = new_write(a, r);
  w->held = w->atomic = true;
  w->begun_at = r->apply.index;
  open_proposal(w); // this records the term in which the transaction began
  return w;
}

void write_release(struct write *w) {
  w->held = false;
}

bool write_is_unwanted(const struct write *w) {
  return w->open && w->open->owner.unwanted;
}

size_t write_bytes(const struct write *w, uint32_t *changes) {
  *changes = w->parts.changes + w->list.n;
  return w->parts.bytes + w->list.bytes;
}

size_t write_lock_bytes(const struct write *w) {
  return w->lock_bytes;
}

bool write_has_namespace(const struct write *w, const char *ns) {
  return w->open && lock_held_by(&w->ps->locks, &w->open->owner, LOCK_NAMESPACE, ns, strlen(ns));
}

uint64_t write_entry(struct write *w) {
  open_proposal(w);
  return w->entry;
}

// --- locks ---

bool write_take_lock(struct write *w, enum lock_kind kind, const void *key, size_t len, enum lock_mode mode) {
  struct lock *lock;
  if (!w->failed && !w->ps->term) w->failed = w->ps->refusal;
  // The transaction began in an earlier term, so other writes may have taken its locks since.
  if (!w->failed && w->held && w->term != w->ps->term) w->failed = ERR_NotWritablePrimary;
  if (w->failed) return false; // write_wait() reports the error
  open_proposal(w);
  w->open->owner.passes = w->sees_overlay;
  w->open->owner.speculates = w->speculates;
  w->open->owner.shown_ts = w->shown_ts;
  w->open->owner.patient = w->patient;
  const struct hold *newest = w->open->owner.holds;
  if (lock_take(&w->ps->locks, &w->open->owner, kind, key, len, mode, &lock)) {
    if (w->open->owner.holds != newest) w->lock_bytes += LOCK_BYTES + len;
    if (w->refused == lock) write_forget_refused(w);
    return true;
  }
  if (w->refused != lock) {
    (void)lock_ref(lock);
    write_forget_refused(w);
    w->refused = lock;
  }
  w->refused_mode = mode;
  return false;
}

bool write_lock_document(struct write *w, const struct collection *c, int64_t rid) {
  uint8_t key[24];
  memcpy(key, c->uuid, 16);
  memcpy(key + 16, &rid, 8);
  return write_take_lock(w, LOCK_DOCUMENT, key, sizeof key, LOCK_EXCLUSIVE);
}

bool write_lock_unique(struct write *w, const struct collection *c, uint32_t index_id, struct key key) {
  struct buf b __attribute__((cleanup(buf_cleanup))) = {0};
  buf_add(&b, c->uuid, 16);
  buf_add_u32le(&b, index_id);
  buf_add(&b, key.data, key.len);
  return write_take_lock(w, LOCK_UNIQUE, b.data, b.len, LOCK_EXCLUSIVE);
}

bool write_lock_session(struct write *w, const uint8_t lsid[16]) {
  return write_take_lock(w, LOCK_SESSION, lsid, 16, LOCK_OWN);
}

bool write_lock_retryable(struct write *w, const uint8_t lsid[16], int64_t txn_number) {
  open_proposal(w);
  w->open->owner.supersedes = w->session_rank = (uint64_t)txn_number + 1;
  bool locked = write_lock_session(w, lsid);
  w->open->owner.supersedes = 0;
  return locked;
}

bool write_lock_namespace(struct write *w, const char *ns, bool exclusive) {
  return write_take_lock(w, LOCK_NAMESPACE, ns, strlen(ns), exclusive ? LOCK_EXCLUSIVE : LOCK_SHARED);
}

void write_each_changing_namespace(const struct repl *r, void (*fn)(void *ctx, const char *ns, size_t len), void *ctx) {
  lock_each_exclusive_namespace(&r->proposals.locks, fn, ctx);
}

bool write_lock_name(struct write *w, const char *name) {
  return write_take_lock(w, LOCK_NAME, name, strlen(name), LOCK_EXCLUSIVE);
}

// --- changes ---

static void fail_open(struct write *w, int32_t code) {
  w->failed = code;
  drop_open(w);
}

// Returns 0 if the entry may be proposed, and an error code otherwise.
static int32_t check_entry(const struct write *w, const bson_t *doc) {
  struct error why;
  if (doc->len > ENTRY_MOST_BYTES) return ERR_BSONObjectTooLarge;
  // Reject the entry if a file could not be read, because a statement may then have missed a document that exists.
  if (!store_all_read(w->repl->store, w->unread, &why) || !store_can_apply(w->repl->store, doc, &why)) return why.code;
  return 0;
}

// Reserves a time for each operation of the open entry, and returns the last one.
static uint64_t reserve_times(struct write *w) {
  struct change_operations *o = &w->list.operations;
  uint64_t first = cluster_clock_tick(w->ps->clock);
  if (o->n < 2) return first;
  INVARIANT(o->n <= w->list.n);
  w->list.first = first;
  w->ps->clock->time += o->n - 1;
  return w->ps->clock->time;
}

// A direct write to a shard can end with orphans, which have no events.
static uint64_t last_event_time(const struct change_list *l, const bson_t *entry) {
  uint64_t time = entry_event_time(entry);
  return time && !l->at && l->operations.after_event < l->operations.n ? time - l->operations.after_event : time;
}

// send_entry() and send_group() return 0 and set *ts to the time of the last entry, or return an error code.
static int32_t send_entry(struct write *w, uint64_t *ts) {
  *ts = reserve_times(w);
  const bson_t *doc = changes_finish(&w->list, *ts, clock_wall_ms());
  int32_t code = check_entry(w, doc);
  w->open->event_time = last_event_time(&w->list, doc);
  w->open->stored_bytes = w->list.stored_bytes;
  if (code) return code;
  if (w->sees_overlay) overlay_proposing(w->repl, w->open, doc);
  bool sent = proposal_send(w->ps, w->open, doc, *ts);
  if (w->sees_overlay) overlay_proposed(w->repl, w->open, w->skips_majority);
  return sent ? 0 : ERR_NotWritablePrimary;
}

static int32_t send_group(struct write *w, uint64_t *ts) {
  uint64_t at = w->list.at, prepared_at = w->list.prepared_at;
  write_at(w, 0, 0);
  write_parts_add(&w->parts, &w->list);
  for (size_t i = 0; i < w->parts.n; i++) {
    bson_t doc;
    entry_doc(w->parts.list[i].entry, &doc);
    int32_t code = check_entry(w, &doc);
    if (code) return code;
  }
  *ts = write_parts_send(&w->parts, w->ps, w->open, at, prepared_at);
  for (size_t i = 0; *ts && i < w->parts.n && !w->open->event_time; i++) {
    bson_t doc;
    entry_doc(w->parts.list[i].entry, &doc);
    w->open->event_time = entry_event_time(&doc);
  }
  write_parts_clear(&w->parts);
  return *ts ? 0 : ERR_NotWritablePrimary;
}

// Lets other writes build on the open proposal, which has just been sent as a single entry.
static void share_open(struct write *w) {
  struct proposal *p = w->open;
  bool hides_from_successors = overlay_is_enabled(w->repl) && !p->publishable && !w->never_published; // rule W4
  memcpy(p->collection, w->collection, sizeof p->collection);
  if (w->shares && !hides_from_successors) p->owner.shared_ts = p->ts;
}

// Sends the open proposal, which has changes.
static void send_open(struct write *w) {
  ATOMIC_SECTION();
  INVARIANT_SLOW(!w->checked_in || w->checked_in == loop_step(w->repl->loop));
  struct proposals *ps = w->ps;
  if (!ps->term || ps->term != w->term) {
    fail_open(w, ps->term ? ERR_NotWritablePrimary : ps->refusal);
    return;
  }
  if (w->open->owner.held) write_seal(w);
  if (w->trace) w->trace->may_have_written = true; // A refused group may already have sent a part.
  uint64_t ts = 0;
  bool is_group = w->parts.n != 0;
  int32_t refusal = is_group ? send_group(w, &ts) : send_entry(w, &ts);
  if (refusal) {
    fail_open(w, refusal);
    return;
  }
  if (!is_group) share_open(w);
  if (!w->n_sent) w->awaited_index = w->last_index;
  w->last_index = w->open->index;
  w->last_ts = ts;
  ARRAY_PUSH(w->sent, w->n_sent, w->cap_sent, w->open);
  w->open = NULL;
  changes_clear(&w->list);
}

static void continue_in_new_entry(struct write *w) {
  struct proposal *next = proposal_new(w->writer);
  lock_continue(&w->ps->locks, &w->open->owner, &next->owner);
  send_open(w);
  if (w->failed) {
    proposal_unref(w->ps, next);
    // This proposal collects the remaining changes of the failed write, and it is never sent.
    next = proposal_new(w->writer);
  }
  w->open = next;
  w->entry = ++w->ps->entries;
}

void write_extend_entry(struct write *w) {
  w->extends = true;
}

struct change_list *write_changes(struct write *w) {
  open_proposal(w);
  write_expect(w, 0);
  // The first entry is smaller, so that the log writes it while the rest of the batch is evaluated.
  size_t full = (size_t)tunables.entry_bytes / (w->n_sent ? 1 : 4);
  bool may_end = !w->atomic && !w->extends && w->list.n;
  if (may_end && w->list.bytes + w->list.stored_bytes >= full) continue_in_new_entry(w);
  w->extends = false;
  // Locks that are taken from now on belong to the next statement.
  if (!w->held) w->open->owner.mark = w->ps->locks.next_hold;
  return &w->list;
}

void write_split_at(struct write *w, size_t bytes) {
  w->part_bytes = bytes;
}

void write_expect(struct write *w, size_t bytes) {
  if (!w->part_bytes) return;
  if (w->list.bytes + bytes >= w->part_bytes || (size_t)w->list.n * NAME_BYTES >= w->part_bytes) write_end_part(w);
}

void write_end_part(struct write *w) {
  INVARIANT(w->atomic);
  write_parts_add(&w->parts, &w->list);
}

bool write_has_parts(const struct write *w) {
  return w->parts.n != 0;
}

void write_at(struct write *w, uint64_t time, uint64_t prepared_at) {
  w->list.at = time;
  w->list.prepared_at = prepared_at;
}

void write_checked(struct write *w) {
  if (!w->held && !w->checked_in) w->checked_in = loop_step(w->repl->loop);
}

void write_atomic(struct write *w) {
  w->atomic = true;
}

void write_of_move(struct write *w) {
  w->list.of_move = true;
}

bool write_is_empty(const struct write *w) {
  return !w->list.n && !w->parts.n;
}

void write_yields_to_transactions(struct write *w) {
  w->yields = true;
}

void write_is_patient(struct write *w) {
  w->patient = true;
}

void write_sees_overlay(struct write *w, bool sees) {
  INVARIANT(!w->held); // rule U7
  w->sees_overlay = sees;
}

void write_skips_majority(struct write *w) {
  w->skips_majority = true;
}

void write_abandon(struct write *w) {
  drop_open(w);
  write_forget_refused(w);
  w->atomic = false;
}

// --- proposing and waiting ---

[[nodiscard]] static bool say_failed(struct write *w, struct error *err) {
  int32_t code = w->failed;
  w->failed = 0;
  if (code == ERR_InvalidPath || code == ERR_UserDataInconsistent || code == ERR_NonExistentPath)
    return store_all_read(w->repl->store, UINT64_MAX, err); // the error names the file
  if (code == ERR_BSONObjectTooLarge)
    return error_set(err, code, "the changes that must be committed together exceed %d MiB", ENTRY_MOST_BYTES >> 20);
  return error_set(err, code, code == ERR_ShutdownInProgress ? "this member is shutting down" : "not primary");
}

bool write_propose(struct write *w, struct error *err) {
  if (w->held) return !w->failed || say_failed(w, err);
  if (!w->failed && w->open && !write_is_empty(w)) send_open(w);
  drop_open(w); // releases the locks that have no changes
  return w->failed ? say_failed(w, err) : true;
}

// Fails if the proposal awaits a majority and the set has committed nothing for `limit_ms`, unless that is 0. The time
// that this member needs to apply the entry does not count, because a large write on a healthy set must not time out.
[[nodiscard]] static bool await_proposal(struct operation *op, const struct write *w, struct proposal *p,
                                         int64_t limit_ms, struct error *err) {
  const struct repl *r = w->repl;
  struct commit_stall stall = {.index = limit_ms ? repl_first_uncommitted(r) : 0};
  WAITING(op, replication, NULL, .distance_ms = distance_to_majority_ms(r));
  while (proposal_is_pending(p) && !(p->owner.published && w->sees_overlay)) {
    waiting.condition = p->state == PROPOSAL_DEFERRED ? "the end of a step-down of the primary"
                                                      : "a majority of the replica set to store the write";
    if (limit_ms && stall.ms >= limit_ms && stall.index <= p->index)
      return error_set(err, ERR_WriteConcernFailed, "waiting for replication timed out");
    bool timed_out;
    if (event_wait_for(op, &p->done, limit_ms ? STALL_PERIOD_MS : INT64_MAX, &timed_out, err)) continue;
    if (!timed_out) return false;
    commit_stall_advance(&stall, r, STALL_PERIOD_MS);
  }
  return true;
}

// Waits until the proposals are applied or published. Refused proposals are in no log, so they count as never proposed.
[[nodiscard]] static bool wait_sent(struct operation *op, struct write *w, int64_t limit_ms, struct error *err) {
  int32_t lost = 0, refused = 0;
  bool ok = true;
  if (w->n_sent) w->last_index = w->awaited_index;
  for (size_t i = 0; i < w->n_sent; i++) {
    struct proposal *p = w->sent[i];
    ok = ok && await_proposal(op, w, p, limit_ms, err);
    if (!ok && operation_concern(op)->limit_ms) p->owner.given_up = w->session_rank;
    bool published = proposal_is_pending(p) && p->owner.published;
    if (published) concern_note_pending(operation_concern(op), p->term); // rule U5
    if (published || p->state == PROPOSAL_APPLIED) operation_note_event(op, p->event_time);
    if (p->state == PROPOSAL_LOST) lost = p->lost_code;
    if (p->state == PROPOSAL_REFUSED)
      refused = p->lost_code;
    else
      w->last_index = p->index;
  }
  drop_sent(w);
  if (!ok) return false;
  if (lost)
    return error_set(err, lost, "interrupted because this member is not primary any more; it may have taken effect");
  if (!refused) return true;
  w->failed = refused;
  return say_failed(w, err);
}

[[nodiscard]] static bool propose_and_wait(struct operation *op, struct write *w, int64_t limit_ms, bool *proposed,
                                           struct error *err) {
  struct error refusal;
  *proposed = write_propose(w, &refusal);
  // An unknown outcome of an earlier proposal takes precedence over the refusal of the last one.
  if (!wait_sent(op, w, limit_ms, err)) return false;
  return *proposed || error_set(err, refusal.code, "%s", refusal.message);
}

bool write_commit_within(struct operation *op, struct write *w, int64_t limit_ms, bool *proposed, struct error *err) {
  write_forget_refused(w);
  w->atomic = w->held;
  return propose_and_wait(op, w, limit_ms, proposed, err);
}

bool write_commit(struct operation *op, struct write *w, struct error *err) {
  bool proposed;
  return write_commit_within(op, w, 0, &proposed, err);
}

[[nodiscard]] static bool await_lock(struct operation *op, const struct write *w, int64_t ms, bool *timed_out,
                                     struct error *err) {
  const struct lock_owner o = {.writer = w->writer,
                               .held = w->held,
                               .passes = w->sees_overlay,
                               .patient = w->patient,
                               .may_speculate = w->shares};
  return lock_wait_as(op, w->refused, &o, w->refused_mode, ms, timed_out, err);
}

// Waits briefly for a namespace lock. A transaction never waits for any other lock, because that could deadlock.
[[nodiscard]] static bool wait_held(struct operation *op, struct write *w, struct error *err) {
  if (!lock_is_namespace(w->refused))
    return error_set(err, ERR_WriteConflict,
                     "Caused by :: Write conflict during plan execution and yielding is disabled. :: Please retry your "
                     "operation or multi-document transaction.");
  bool timed_out = false;
  int ms = (int)with_round_trips(HELD_WAIT_MS, TRANSACTION_TRIPS);
  if (await_lock(op, w, ms, &timed_out, err)) return true;
  return timed_out && error_set(err, ERR_LockTimeout, "Unable to acquire the lock of a namespace within %d ms", ms);
}

// Waits for an exclusive namespace lock. An abandoned transaction must not stop other writers through this wait. They
// are therefore blocked only half of the time, and the transaction is eventually aborted.
[[nodiscard]] static bool wait_alone(struct operation *op, struct write *w, struct error *err) {
  int64_t patience = w->ps->patience_ms;
  int ms = (int)with_round_trips(ALONE_MS, TRANSACTION_TRIPS);
  for (int64_t waited = 0;;) {
    bool timed_out = false;
    if (lock_wait(op, w->refused, w->writer, w->refused_mode, ms, &timed_out, err)) return true;
    if (!timed_out) return false;
    if (!lock_is_held(w->refused)) continue; // Keep blocking new requests if no transaction holds the lock.
    if (w->yields)
      return error_set(err, ERR_LockTimeout, "A transaction has the namespace, and did not end within %d ms", ms);
    if ((waited += 2 * ALONE_MS) > patience) {
      lock_unwanted(w->refused);
      continue;
    }
    lock_step_back(w->refused, w->writer);
    WAITING(op, lock, "the lock on a collection, which {detail} holds", .detail = LOCK_HOLDER_TRANSACTION);
    if (!op_sleep(op, ms, err)) return false;
    lock_intend(w->refused, w->writer);
  }
}

[[nodiscard]] static bool wait_for_release(struct operation *op, struct write *w, struct error *err) {
  if (w->held) return wait_held(op, w, err);
  if (!w->patient && w->refused_mode == LOCK_EXCLUSIVE && lock_is_namespace(w->refused)) return wait_alone(op, w, err);
  return await_lock(op, w, -1, NULL, err);
}

[[nodiscard]] static bool wait_refused(struct operation *op, struct write *w, struct error *err) {
  if (w->sees_overlay && !lock_is_namespace(w->refused)) return await_lock(op, w, -1, NULL, err);
  overlay_begin_wait(w->repl);
  bool ok = wait_for_release(op, w, err);
  overlay_end_wait(w->repl);
  return ok;
}

bool write_wait(struct operation *op, struct write *w, struct error *err) {
  bool proposed;
  if (!propose_and_wait(op, w, 0, &proposed, err)) {
    write_forget_refused(w);
    return false;
  }
  bool ok = (w->refused ? wait_refused(op, w, err) : op_check(op, err)) && repl_await_stall(op, w->repl, err);
  if (!w->refused) return ok;
  // An intent on a namespace stays until the lock is taken, or is forgotten with this write.
  if (!ok || !lock_intended(w->refused, w->writer)) write_forget_refused(w);
  return ok;
}

bool write_await_namespace(struct operation *op, struct write *w, const char *ns, bool exclusive, struct error *err) {
  if (!w->open && w->ps->term && !repl_await_resume(op, w->repl, err)) return false;
  while (!write_lock_namespace(w, ns, exclusive))
    if (!write_wait(op, w, err)) return false;
  return true;
}

uint64_t write_last_index(const struct write *w) {
  return w->last_index;
}

[[nodiscard]] static bool admit(struct operation *op, struct repl *r, enum store_work work, enum space_level needed,
                                struct error *err) {
  struct proposals *ps = &r->proposals;
  for (int64_t since = clock_mono_ms();;) {
    enum store_wait why = store_why_wait(r->store, work, since);
    if (why != WAIT_WAL_RELEASE && !full_disk_admits(r, needed, err)) return false;
    if (why == WAIT_NONE && ps->bytes < (size_t)tunables.in_flight_bytes) break;
    if (why == WAIT_NONE) overlay_release(r);
    WAITING(op, work, "{detail}",
            .detail = why == WAIT_NONE ? "earlier writes to be replicated" : store_wait_text(why));
    if (why == WAIT_NONE ? !event_wait(op, &ps->room, err) : !op_sleep(op, BEHIND_MS, err)) return false;
  }
  return repl_await_resume(op, r, err) && op_check(op, err);
}

bool write_admit(struct operation *op, struct repl *r, struct error *err) {
  return admit(op, r, WORK_PROPOSING, SPACE_FOR_WRITES, err);
}

bool write_admit_batch(struct operation *op, struct repl *r, struct batch_kind kind, struct error *err) {
  return admit(op, r, kind.is_bulk ? WORK_BULK_PROPOSING : WORK_PROPOSING,
               kind.only_deletes ? SPACE_FOR_DELETES : SPACE_FOR_WRITES, err);
}
