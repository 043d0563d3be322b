// Compacts the log by taking a snapshot when enough has been written. Also has the functions for readers of the log.
//
// A snapshot means that the store's files durably contain all entries up to an index. Only then are entries removed. A
// tail of the log is kept for members that are slightly behind, for change capture and for local.oplog.rs.
#include "common/base/log.h"
#include "common/bson/doc.h"
#include "common/net/loop/period.h"
#include "common/repl/log/groups.h"
#include "common/repl/members/initial_sync.h"
#include "common/repl/repl_internal.h"
#include "common/repl/consensus/transport.h"
#include "common/store/backpressure.h"
#include "common/store/entry_times.h"

enum {
  CHECK_MS = 200,
  READ_ENTRIES = 256,
  READ_BYTES = 1 << 20,
  LOOK_BACK = 64, // how many entries are searched backwards for a document
  UNWRITTEN = 64, // the assumed number of entries that a member has applied but does not have on disk yet
  ANSWERS_MS = 60000,
  PATCH_FACTOR = 32, // patching this many bytes of documents takes at most as long as replaying one byte of the log
  // A bulk load may write this many times log_bytes between two snapshots, because a replay skips committed entries
  // quickly.
  BULK_FACTOR = 6,
  QUIET_MS = 5000, // after this time without a snapshot, a bulk load has ended
  GROUP_COPIES = 3,
  GROUP_KEPT_MS = 3600 * 1000,
};

// Returns how much of the log is kept before a snapshot. A snapshot is taken after repl_options.log_bytes, which limits
// the replay after a crash: 32 MiB take about a second. The same amount is kept before the snapshot, and every start
// reads it at 3 us for each entry. The only voter of a set keeps less.
static uint64_t tail_bytes(const struct repl *r) {
  return r->consensus && consensus_alone(r->consensus) ? r->retention.log_bytes / 4 : r->retention.log_bytes;
}

static uint64_t recent_group_bytes(const struct repl *r) {
  return loop_now_ms(r->loop) - r->retention.group_ms < GROUP_KEPT_MS ? r->retention.group_bytes : 0;
}

// A transaction can be larger than the log. It must not push itself out before change streams and slow members have read
// it. A prepared transaction is in the log twice, and a failover can add an incomplete copy. Delayed entries count once.
static uint64_t group_allowance(const struct repl *r) {
  uint64_t unapplied = raft_log_bytes_after(r->log, r->apply.index),
           arriving = raft_log_bytes_after(r->log, BSON_MAX(r->apply.index, r->delay.scanned));
  return GROUP_COPIES * BSON_MAX(recent_group_bytes(r), arriving) + unapplied - arriving;
}

void pacing_note_group(struct repl *r, uint64_t bytes) {
  if (bytes < recent_group_bytes(r)) return;
  r->retention.group_bytes = bytes;
  r->retention.group_ms = loop_now_ms(r->loop);
}

// Returns the most that is kept for lagging members, which is four times log_bytes unless replSetResizeOplog has set
// it. A member that falls further behind needs a new initial sync. A member that is in its initial sync is limited only
// by the free disk space, because the sync must be able to finish however long it takes.
static uint64_t behind_bytes(const struct repl *r) {
  return (r->retention.kept_bytes ? r->retention.kept_bytes : r->retention.log_bytes * 4) + group_allowance(r);
}

// Returns how much is kept so that readers of local.oplog.rs and change streams can resume. It is less if the disk is
// nearly full.
static uint64_t readers_bytes(const struct repl *r) {
  uint64_t bytes = r->retention.kept_bytes ? r->retention.kept_bytes : r->retention.readers_bytes,
           room = store_free_bytes(r->store) / 4;
  if (bytes) bytes += group_allowance(r);
  return bytes < room ? bytes : room;
}

// --- the position ---

static bool take_position(const struct entry *e, struct log_position *out) {
  bson_t doc;
  bson_iter_t it;
  if (e->type != ENTRY_COMMAND) return false;
  entry_doc(e, &doc);
  out->optime.ts = entry_ts(&doc);
  out->optime.term = (int64_t)e->term;
  if (doc_get(&doc, "wall", &it)) out->wall_ms = bson_iter_date_time(&it);
  return true;
}

bool pacing_last_document(struct operation *op, struct repl *r, uint64_t index, struct log_position *out) {
  bool found = false;
  for (uint64_t at = index; !found && at >= raft_log_first(r->log) && at + LOOK_BACK > index && at; at--) {
    struct entry *e = raft_log_get(r->log, at);
    if (e)
      e = entry_ref(e);
    else if (raft_log_read(op, r->log, at, 1, 1, &e) != 1)
      break;
    found = take_position(e, out);
    out->optime.index = at;
    entry_unref(e);
  }
  return found;
}

void pacing_position(struct operation *op, struct repl *r, uint64_t index, struct log_position *out) {
  *out = (struct log_position){.optime = r->apply.last, .wall_ms = r->apply.last_wall_ms};
  if (r->apply.last.index > index && !pacing_last_document(op, r, index, out)) *out = (struct log_position){0};
  out->optime.index = index;
}

void pacing_note_position(struct repl *r, const struct log_position *p) {
  bson_t note = BSON_INITIALIZER;
  BSON_APPEND_INT64(&note, "index", (int64_t)p->optime.index);
  BSON_APPEND_INT64(&note, "term", p->optime.term);
  doc_append_ts(&note, "ts", p->optime.ts);
  BSON_APPEND_DATE_TIME(&note, "wall", p->wall_ms);
  raft_log_note(r->log, "position", &note, NULL, NULL);
  bson_destroy(&note);
}

// --- snapshots ---

// Returns the last index that another member is known to have on disk, or 0 if that is unknown. A follower also keeps
// its log for the other members, because it may be the next leader. It knows only their applied index, which may be
// slightly higher than the index on their disk.
static uint64_t progress_of(const struct repl *r, uint64_t id) {
  const struct report *told = transport_report(r->transport, id);
  uint64_t match = r->role.leading ? consensus_match(r->consensus, id) : 0;
  if (match || !told) return match;
  return told->applied > UNWRITTEN ? told->applied - UNWRITTEN : told->applied;
}

// Returns true if the member is copying the data or applying the entries that were written meanwhile. The log is kept
// for it, so that it can finish even if the leader changes.
static bool is_copying(const struct repl *r, uint64_t id) {
  const struct report *told = transport_report(r->transport, id);
  return told && (told->state == MEMBER_STARTUP2 || told->state == MEMBER_RECOVERING) &&
         loop_now_ms(r->loop) - transport_heard(r->transport, id) < ANSWERS_MS;
}

// Returns the index after which the log is kept for a member that has the entries up to `last`, within a limit of
// `most` bytes. The entry `last` is kept too, because the append of the next entry must name its term.
static uint64_t kept_for(const struct repl *r, uint64_t last, uint64_t most) {
  uint64_t furthest = raft_log_tail(r->log, most);
  return last > furthest ? last - 1 : furthest;
}

// Returns the index after which the log must be kept.
static uint64_t kept_from(struct repl *r) {
  uint64_t from = raft_log_tail(r->log, tail_bytes(r));
  uint64_t room = store_free_bytes(r->store) / 4; // Entries for other members must not fill a disk that is nearly full.
  uint64_t first = raft_log_first(r->log), copies = copy_source_needs(r, from);
  if (copies < from) from = kept_for(r, copies, room);
  const struct members *m = consensus_members(r->consensus);
  for (size_t i = 0; i < m->n; i++) {
    uint64_t id = m->list[i].id, last = progress_of(r, id);
    // Only the leader knows at which index a running initial sync will continue, so the other members cut nothing
    // meanwhile.
    bool copying = is_copying(r, id) && (!r->role.leading || (last && last >= first));
    if (id == r->id || (!copying && last && last < first)) continue; // The log no longer reaches back to this member.
    uint64_t most = copying ? room : behind_bytes(r);
    uint64_t kept = kept_for(r, last, most < room ? most : room);
    if (kept < from) from = kept;
  }
  copy_source_end_below(r, from);
  return from;
}

bool pacing_snapshot(struct operation *op, struct repl *r) {
  uint64_t index = store_snapshot(op, r->store);
  if (!index) return false;
  if (index > r->apply.index) index = r->apply.index;
  struct log_position position;
  pacing_position(op, r, index, &position);
  pacing_note_position(r, &position);
  uint64_t from = kept_from(r), trailing = from < index ? index - from : 0;
  if (!consensus_snapshot(r->consensus, drive_now(), index, trailing)) return false;
  raft_log_keep(r->log, readers_bytes(r));
  raft_log_mark(r->log, consensus_last_snapshot(r->consensus), consensus_first(r->consensus));
  log_debug("REPL", "Snapshot", "index:l first:l last:l", (int64_t)index, (int64_t)raft_log_first(r->log),
            (int64_t)raft_log_last(r->log));
  return true;
}

uint64_t pacing_bytes_since_snapshot(const struct repl *r) {
  uint64_t since = raft_log_bytes_after(r->log, consensus_last_snapshot(r->consensus)->index);
  since -= BSON_MIN(since, raft_log_bytes_after(r->log, r->apply.index)); // a snapshot cannot cover unapplied entries
  return since + store_patched_bytes(r->store) / PATCH_FACTOR;
}

static bool is_snapshot_due(const struct repl *r) {
  uint64_t since = pacing_bytes_since_snapshot(r);
  if (r->pause.is_clogged && !r->pause.held) return since > 0;
  if (since <= r->retention.log_bytes || r->apply.replay_target) return false;
  return since > BULK_FACTOR * r->retention.log_bytes || store_why_wait(r->store, WORK_SNAPSHOT, 0) == WAIT_NONE;
}

// The file keeps the space that it needs until the next snapshot, unless the disk is short of it.
static void trim_log(struct repl *r, int64_t snapshot_ms) {
  uint64_t factor = loop_now_ms(r->loop) - snapshot_ms < QUIET_MS ? BULK_FACTOR + 2 : 2;
  raft_log_trim(r->log, BSON_MIN(factor * r->retention.log_bytes, store_free_bytes(r->store) / 8));
}

static void pacing_fiber(struct operation *op, void *arg) {
  struct repl *r = arg;
  int64_t snapshot_ms = loop_now_ms(r->loop);
  while (op_sleep_periodic(op, CHECK_MS, NULL)) {
    if (is_snapshot_due(r) && pacing_snapshot(op, r)) snapshot_ms = loop_now_ms(r->loop);
    trim_log(r, snapshot_ms);
  }
  if (!r->shutdown.stopping) pacing_start(r); // Restart the fiber if its operation was killed.
}

void pacing_start(struct repl *r) {
  (void)repl_job(r, "replSnapshots", pacing_fiber, r);
}

void repl_log_bounds(const struct repl *r, uint64_t *first, uint64_t *last) {
  *first = raft_log_oldest(r->log);
  *last = r->apply.index;
}

void repl_log_bytes(const struct repl *r, uint64_t *bytes, uint64_t *most) {
  uint64_t first = raft_log_first(r->log);
  *bytes = raft_log_bytes_after(r->log, first ? first - 1 : 0);
  *most = r->retention.kept_bytes ? r->retention.kept_bytes : r->retention.readers_bytes;
  if (!*most) *most = r->retention.log_bytes + tail_bytes(r);
}

bool repl_resize_log(struct operation *op, struct repl *r, uint64_t bytes, struct error *err) {
  bson_t note = BSON_INITIALIZER;
  BSON_APPEND_INT64(&note, "bytes", (int64_t)bytes);
  raft_log_note(r->log, LOG_SIZE_NOTE, &note, NULL, NULL);
  bson_destroy(&note);
  raft_log_sync(op, r->log);
  r->retention.kept_bytes = bytes;
  return op_check(op, err);
}

// Calls fn for the entry if it is a document. Returns false if fn wants no more entries.
static bool give(const struct entry *e, uint64_t index,
                 bool (*fn)(void *ctx, uint64_t index, int64_t term, const bson_t *entry), void *ctx) {
  if (e->type != ENTRY_COMMAND) return true;
  bson_t doc;
  entry_doc(e, &doc);
  return fn(ctx, index, (int64_t)e->term, &doc);
}

// Replaces *e, the applied entry at `index`, with an empty one if it is a part of an incomplete group. Returns false if
// the log has been cut too far to tell.
static bool resolve_part(struct operation *op, struct repl *r, uint64_t index, struct entry **e) {
  if (!group_is_part(*e, NULL)) return true;
  enum group_state state = group_state(op, r->log, *e, index, consensus_commit(r->consensus));
  if (state != GROUP_INCOMPLETE) return state == GROUP_COMPLETE;
  struct entry *empty = group_empty_part(*e);
  entry_unref(*e);
  *e = empty;
  return true;
}

// Finds the first document in [from, below), and returns false if there is none. Sets *at to its index, and *first and
// *last to the times of its first and last operation.
static bool time_from(struct operation *op, struct repl *r, uint64_t from, uint64_t below, uint64_t *at,
                      uint64_t *first, uint64_t *last) {
  for (*at = from; *at < below; (*at)++) {
    struct entry *e = raft_log_get(r->log, *at);
    if (e)
      e = entry_ref(e);
    else if (raft_log_read(op, r->log, *at, 1, 1, &e) != 1)
      return false;
    bool found = e->type == ENTRY_COMMAND;
    if (found) {
      bson_t doc;
      entry_doc(e, &doc);
      *first = entry_times_of(&doc).time;
      *last = entry_ts(&doc);
    }
    entry_unref(e);
    if (found) return true;
  }
  return false;
}

bool repl_find_time(struct operation *op, struct repl *r, uint64_t ts, uint64_t *index, struct error *err) {
  uint64_t first = raft_log_oldest(r->log), low = first, high = r->apply.index + 1, at, begins, ends;
  while (low < high) {
    uint64_t middle = low + (high - low) / 2;
    bool found = time_from(op, r, middle, high, &at, &begins, &ends);
    if (found && ends < ts)
      low = at + 1;
    else if (!found && at < high) // The read yields, so a snapshot has removed the entry, and all before it.
      first = low = at + 1;
    else
      high = middle;
  }
  *index = low;
  // All removed entries are older than the first remaining one, so none is missed if that one is not later than `ts`.
  if (low > first || first <= 1 || ts > r->apply.last.ts ||
      (time_from(op, r, first, r->apply.index + 1, &at, &begins, &ends) && begins <= ts))
    return op_check(op, err);
  return error_set(err, ERR_ChangeStreamHistoryLost, "the log does not reach back to that time any more");
}

bool repl_read_entry(struct operation *op, struct repl *r, uint64_t index,
                     bool (*fn)(void *ctx, uint64_t index, int64_t term, const bson_t *entry), void *ctx,
                     struct error *err) {
  struct entry *e = raft_log_get(r->log, index);
  if (e)
    (void)entry_ref(e);
  else if (!raft_log_read(op, r->log, index, 1, READ_BYTES, &e))
    e = NULL;
  bool found = e && resolve_part(op, r, index, &e);
  if (found) (void)give(e, index, fn, ctx);
  entry_unref(e);
  return found || error_set(err, ERR_ChangeStreamHistoryLost, "the log does not reach back to entry %llu any more",
                            (unsigned long long)index);
}

bool repl_read_log(struct operation *op, struct repl *r, uint64_t from,
                   bool (*fn)(void *ctx, uint64_t index, int64_t term, const bson_t *entry), void *ctx,
                   struct error *err) {
  struct entry **entries = arena_alloc(op->arena, READ_ENTRIES * sizeof(struct entry *));
  if (from < raft_log_oldest(r->log))
    return error_set(err, ERR_OperationFailed, "the log does not reach back to entry %llu any more",
                     (unsigned long long)from);
  bool more = true;
  for (uint64_t at = from; more && at <= r->apply.index;) {
    struct entry *e = raft_log_get(r->log, at);
    size_t n = 1;
    if (e)
      entries[0] = entry_ref(e);
    else
      n = raft_log_read(op, r->log, at,
                        r->apply.index - at < READ_ENTRIES ? (size_t)(r->apply.index - at) + 1 : READ_ENTRIES,
                        READ_BYTES, entries);
    bool cut = !n;
    for (size_t i = 0; i < n; i++, at++) {
      cut = cut || (more && !resolve_part(op, r, at, &entries[i]));
      more = more && !cut && give(entries[i], at, fn, ctx);
      entry_unref(entries[i]);
    }
    if (cut)
      return error_set(err, ERR_OperationFailed, "the log was cut while it was read, at entry %llu",
                       (unsigned long long)at);
    if (!op_yield_if_due(op, err)) return false;
  }
  return true;
}
