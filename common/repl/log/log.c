// The part of the Raft log that runs in the event loop: the write queue, the entries in memory and their sizes.
#include "common/repl/log/log.h"

#include <stdlib.h>
#include <string.h>

#include "common/base/buf.h"
#include "common/base/durability.h"
#include "common/base/invariant.h"
#include "common/base/memory.h"
#include "common/base/tunables.h"

enum {
  BATCH_OPS = 1024,
  UNSYNCED_BYTES = 32 << 10, // up to this size, a write without a sync costs less than passing it to a thread
  SIZE_STEP = 64,            // the maximum number of entries between two size marks
  SIZE_STEP_BYTES = 1 << 20,
};

enum job_kind { JOB_WRITE, JOB_CUT, JOB_TRIM, JOB_CHECKPOINT, JOB_EMPTY_WAL };

struct size_mark { // bytes before the entry at `index`, counted from an arbitrary point
  uint64_t index, before;
};

struct raft_log {
  bool defers_checkpoints, must_empty_wal;
  struct loop *loop;
  struct log_file *file;
  struct raft_log_events events;

  uint64_t first, last;
  // Invariant: the disk has the log's entries up to this index. After it, the disk may still have replaced entries, so
  // later entries stay in memory and are never read from the disk.
  uint64_t durable;
  struct entry **ring; // entries base..last, at index modulo cap (a power of two)
  size_t cap;
  uint64_t base;
  size_t ring_bytes;
  uint64_t total; // bytes counted so far
  struct size_mark *marks;
  size_t n_marks, cap_marks;

  struct log_op **queue; // not given to a job yet
  size_t n_queue, cap_queue;
  uv_work_t work;
  bool busy, corked;
  enum job_kind kind, last_kind;
  struct log_op **batch; // of the running job
  size_t n_batch;
  // Entries below this index may be removed; 0 = none. It never exceeds what the durable snapshot mark permits.
  uint64_t cut_below;
  uint64_t cutting;      // the value of cut_below when the running job began
  uint64_t keep;         // see raft_log_keep()
  uint64_t oldest, left; // the first index on the disk, and its new value from the running job
  bool cut_more;
  uint64_t spare; // log_file_spare_bytes() when it was last measured, or UINT64_MAX if a snapshot has emptied the file
  uint64_t slack; // see raft_log_trim(); the running job may read it
  bool trims;     // a trim is due or running
  struct {        // the results of the running job
    uint64_t spare;
    bool trim_more;
  } job;
  struct fiber *closer; // waits in raft_log_close()
};

static size_t slot(const struct raft_log *log, uint64_t index) {
  return (size_t)(index & (log->cap - 1));
}

// --- sizes ---

static void count(struct raft_log *log, uint64_t index, uint32_t bytes) {
  const struct size_mark *latest = log->n_marks ? &log->marks[log->n_marks - 1] : NULL;
  if (!latest || index - latest->index >= SIZE_STEP || log->total - latest->before >= SIZE_STEP_BYTES) {
    ARRAY_PUSH(log->marks, log->n_marks, log->cap_marks, (struct size_mark){index, log->total});
  }
  log->total += bytes;
}

uint64_t raft_log_bytes_after(const struct raft_log *log, uint64_t index) {
  size_t low = 0, high = log->n_marks;
  while (low < high) {
    size_t middle = low + (high - low) / 2;
    if (log->marks[middle].index > index)
      high = middle;
    else
      low = middle + 1;
  }
  return low < log->n_marks ? log->total - log->marks[low].before : 0;
}

uint64_t raft_log_tail(const struct raft_log *log, uint64_t bytes) {
  uint64_t index = log->last;
  for (size_t i = log->n_marks; i-- > 0 && log->total - log->marks[i].before <= bytes;) index = log->marks[i].index - 1;
  return index + 1 < log->first ? log->first - 1 : index;
}

static void marks_cut(struct raft_log *log, uint64_t first) {
  size_t gone = 0;
  while (gone + 1 < log->n_marks && log->marks[gone + 1].index <= first) gone++;
  if (!gone) return;
  log->n_marks -= gone;
  memmove(log->marks, log->marks + gone, log->n_marks * sizeof *log->marks);
}

// --- entries in memory ---

static void ring_reserve(struct raft_log *log, size_t n) {
  if (n <= log->cap) return;
  size_t cap = log->cap ? log->cap : 64;
  while (cap < n) cap *= 2;
  size_t zero = 0;
  struct entry **ring = array_grow(NULL, &zero, cap, sizeof(struct entry *));
  for (uint64_t i = log->base; i <= log->last; i++) ring[i & (cap - 1)] = log->ring[slot(log, i)];
  free(log->ring);
  log->ring = ring;
  log->cap = cap;
}

// Removes the entries from `from` on. After a restart, some of them may not be in memory.
static void ring_truncate(struct raft_log *log, uint64_t from) {
  for (; log->last >= from && log->last >= log->base; log->last--) {
    struct entry *e = log->ring[slot(log, log->last)];
    log->total -= e->len;
    log->ring_bytes -= e->len;
    entry_unref(e);
  }
  if (log->last >= from) {
    log->last = from - 1;
    log->base = from;
  }
  for (; log->n_marks && log->marks[log->n_marks - 1].index >= from; log->n_marks--)
    if (log->total > log->marks[log->n_marks - 1].before) log->total = log->marks[log->n_marks - 1].before;
}

static void ring_add(struct raft_log *log, struct entry *e) {
  ring_reserve(log, (size_t)(log->last + 2 - log->base));
  log->last++;
  count(log, log->last, e->len);
  log->ring[slot(log, log->last)] = entry_ref(e);
  log->ring_bytes += e->len;
}

static void ring_drop_first(struct raft_log *log) {
  struct entry *e = log->ring[slot(log, log->base++)];
  log->ring_bytes -= e->len;
  entry_unref(e);
}

struct entry *raft_log_get(const struct raft_log *log, uint64_t index) {
  return index >= log->base && index <= log->last ? log->ring[slot(log, index)] : NULL;
}

void raft_log_release(struct raft_log *log, uint64_t applied) {
  while (log->ring_bytes > (size_t)tunables.log_cache_bytes && log->base <= applied && log->base <= log->durable &&
         log->base <= log->last)
    ring_drop_first(log);
}

void raft_log_limit_backlog(struct raft_log *log) {
  while (log->ring_bytes > (size_t)tunables.log_backlog_bytes && log->base <= log->durable) ring_drop_first(log);
}

void raft_log_defer_checkpoints(struct raft_log *log, bool defer) {
  log->defers_checkpoints = defer;
}

// --- the queue to the disk ---

static void op_free(struct log_op *o) {
  for (size_t i = 0; i < o->n; i++) entry_unref(o->entries[i]);
  free(o->entries);
  entry_unref(o->mark.configuration);
  free(o->name);
  bson_destroy(o->doc);
  free(o);
}

static void run_job(uv_work_t *work) {
  struct raft_log *log = work->data;
  switch (log->kind) {
  case JOB_WRITE: log_file_write(log->file, log->batch, log->n_batch); return;
  case JOB_CUT: log->cut_more = log_file_cut(log->file, log->cutting, log->keep, &log->left); break;
  case JOB_TRIM: log->job.trim_more = log_file_spare_bytes(log->file) > log->slack && log_file_trim(log->file); break;
  case JOB_CHECKPOINT:
  case JOB_EMPTY_WAL: log_file_checkpoint(log->file, log->kind == JOB_EMPTY_WAL); return;
  }
  log->job.spare = log_file_spare_bytes(log->file);
}

static size_t op_bytes(const struct log_op *o) {
  size_t bytes = 0;
  for (size_t i = 0; i < o->n; i++) bytes += o->entries[i]->len;
  return bytes;
}

// Moves the next changes from the queue into the batch. The installation of a snapshot ends a batch, because later
// changes belong to a new log.
static void take_batch(struct raft_log *log) {
  size_t n = 0, bytes = 0;
  bool last = false;
  while (n < log->n_queue && n < BATCH_OPS && bytes < (size_t)tunables.log_batch_bytes && !last) {
    last = log->queue[n]->kind == LOG_PUT_SNAPSHOT;
    bytes += op_bytes(log->queue[n++]);
  }
  size_t cap = 0;
  log->batch = array_grow(NULL, &cap, n, sizeof(struct log_op *));
  memcpy(log->batch, log->queue, n * sizeof(struct log_op *));
  log->n_batch = n;
  log->n_queue -= n;
  memmove(log->queue, log->queue + n, log->n_queue * sizeof(struct log_op *));
}

static void job_done(uv_work_t *work, int status);

static bool is_quick_write(const struct raft_log *log) {
  if (sync_files || log->kind != JOB_WRITE) return false;
  size_t bytes = 0;
  for (size_t i = 0; i < log->n_batch; i++) {
    if (log->batch[i]->kind != LOG_PUT_ENTRIES || log->batch[i]->replaces) return false;
    bytes += op_bytes(log->batch[i]);
  }
  return bytes <= UNSYNCED_BYTES;
}

static void run_in_loop(void *work) {
  run_job(work);
  job_done(work, 0);
}

// Starts the next job if none is running. After a write, the jobs that keep the files small come first, so that a
// steady stream of writes cannot starve them.
static void kick(struct raft_log *log) {
  if (log->busy) return;
  bool wrote = log->last_kind == JOB_WRITE;
  if (!log->defers_checkpoints && (log->must_empty_wal || log_file_checkpoint_due(log->file))) {
    log->kind = log->must_empty_wal ? JOB_EMPTY_WAL : JOB_CHECKPOINT;
    log->must_empty_wal = false;
  } else if (log->cut_below && (wrote || !log->n_queue)) {
    log->kind = JOB_CUT;
    log->cutting = log->cut_below;
    log->left = log->oldest;
  } else if (log->trims && !log->defers_checkpoints && !log->closer && (wrote || !log->n_queue)) {
    log->kind = JOB_TRIM;
  } else if (log->n_queue && log->corked) {
    return;
  } else if (log->n_queue) {
    log->kind = JOB_WRITE;
    take_batch(log);
  } else {
    if (log->closer) fiber_ready(log->closer);
    return;
  }
  log->busy = true;
  if (is_quick_write(log))
    loop_defer(log->loop, run_in_loop, &log->work);
  else
    (void)uv_queue_work(loop_uv(log->loop), &log->work, run_job, job_done); // fails only for a NULL function
}

// Lowers the durable index below the entries on the disk that these unwritten changes will replace.
static void note_replacements(struct raft_log *log, struct log_op *const *unwritten, size_t n) {
  for (size_t i = 0; i < n; i++) {
    const struct log_op *o = unwritten[i];
    if (o->kind == LOG_PUT_ENTRIES && o->first <= log->durable) log->durable = o->first - 1;
    if (o->kind == LOG_PUT_SNAPSHOT && o->mark.index < log->durable) log->durable = o->mark.index;
  }
}

static void finish_batch(struct raft_log *log, struct log_op **batch, size_t n) {
  size_t votes = 0, appends = 0;
  bool installed = false;
  for (size_t i = 0; i < n; i++) {
    const struct log_op *o = batch[i];
    votes += o->kind == LOG_PUT_VOTE;
    appends += o->kind == LOG_PUT_ENTRIES;
    installed = installed || o->kind == LOG_PUT_SNAPSHOT;
    if (o->kind == LOG_PUT_ENTRIES) log->durable = o->first + o->n - 1;
    if (o->kind == LOG_PUT_SNAPSHOT) log->durable = o->mark.index;
    if (o->kind == LOG_PUT_SNAPSHOT) log->spare = UINT64_MAX;
    if (o->kind == LOG_PUT_MARK && o->first > log->cut_below) log->cut_below = o->first;
  }
  note_replacements(log, log->batch, log->n_batch);
  note_replacements(log, log->queue, log->n_queue);
  if (votes || appends || installed) log->events.durable(log->events.ctx, votes, appends, installed);
  for (size_t i = 0; i < n; i++) {
    if (batch[i]->done) batch[i]->done(batch[i]->ctx);
    op_free(batch[i]);
  }
  free(batch);
}

static void job_done(uv_work_t *work, int status) {
  struct raft_log *log = work->data;
  struct log_op **batch = log->batch;
  size_t n = log->n_batch;
  log->batch = NULL;
  log->n_batch = 0;
  log->last_kind = log->kind;
  log->busy = false;
  if (log->kind == JOB_CUT) log->oldest = log->left;
  if (log->kind == JOB_CUT && !log->cut_more && log->cut_below == log->cutting) log->cut_below = 0;
  if (log->kind == JOB_CUT || log->kind == JOB_TRIM) log->spare = log->job.spare;
  if (log->kind == JOB_TRIM) {
    log->trims = log->job.trim_more;
    log->slack = 0; // a trim that has begun returns everything
  }
  // Start the next write first, so that the disk is busy while this batch's results are handled.
  if (log->n_queue) kick(log);
  if (batch) finish_batch(log, batch, n);
  kick(log);
}

static size_t ring_size(const struct raft_log *log) {
  size_t bytes = 0;
  for (uint64_t i = log->base; i <= log->last; i++) bytes += log->ring[slot(log, i)]->len;
  return bytes;
}

static void put(struct raft_log *log, const struct log_op *o) {
  INVARIANT(log->base <= log->last + 1 && log->last + 1 - log->base <= log->cap);
  INVARIANT_SLOW(o->kind != LOG_PUT_MARK || ring_size(log) == log->ring_bytes);
  struct log_op *copy = object_new(sizeof *copy);
  *copy = *o;
  ARRAY_PUSH(log->queue, log->n_queue, log->cap_queue, copy);
  note_replacements(log, &copy, 1);
  INVARIANT(log->durable <= log->last);
  kick(log);
}

void raft_log_vote(struct raft_log *log, uint64_t term, uint64_t voted_for) {
  put(log, &(struct log_op){.kind = LOG_PUT_VOTE, .term = term, .voted_for = voted_for});
}

void raft_log_append(struct raft_log *log, uint64_t first, struct entry *const *entries, size_t n) {
  raft_log_replace(log, first, entries, n, NULL);
}

void raft_log_replace(struct raft_log *log, uint64_t first, struct entry *const *entries, size_t n,
                      struct log_truncation *t) {
  INVARIANT(n > 0 && first >= log->first && first <= log->last + 1);
  struct log_op o = {.kind = LOG_PUT_ENTRIES, .first = first, .replaces = first <= log->last, .n = n};
  if (t) {
    o.ctx = o.truncation = t;
    o.done = t->done;
  }
  size_t cap = 0;
  o.entries = array_grow(NULL, &cap, n, sizeof(struct entry *));
  ring_truncate(log, first);
  for (size_t i = 0; i < n; i++) {
    o.entries[i] = entry_ref(entries[i]);
    ring_add(log, entries[i]);
  }
  put(log, &o);
}

static struct snapshot_mark mark_ref(const struct snapshot_mark *mark) {
  struct snapshot_mark m = *mark;
  if (m.configuration) (void)entry_ref(m.configuration);
  return m;
}

void raft_log_install(struct raft_log *log, const struct snapshot_mark *mark, const char *note, const bson_t *doc) {
  while (log->base <= log->last) ring_drop_first(log);
  log->n_marks = 0;
  log->first = log->base = mark->index + 1;
  log->last = mark->index;
  log->oldest = log->first;
  log->cut_below = 0;
  char *name = note ? string_new("%s", note) : NULL;
  put(log, &(struct log_op){
               .kind = LOG_PUT_SNAPSHOT, .mark = mark_ref(mark), .name = name, .doc = note ? bson_copy(doc) : NULL});
}

void raft_log_mark(struct raft_log *log, const struct snapshot_mark *mark, uint64_t first) {
  INVARIANT(first <= mark->index + 1 && mark->index <= log->last);
  while (log->base < first && log->base <= log->last) ring_drop_first(log);
  if (first > log->first) {
    log->first = first;
    marks_cut(log, first);
  }
  // If the stored log began after its snapshot mark, the next start would find that entries are missing. Entries are
  // therefore removed only when the mark is durable (finish_batch()), and the installation of a snapshot replaces the
  // log and its mark in one write.
  put(log, &(struct log_op){.kind = LOG_PUT_MARK, .first = first, .mark = mark_ref(mark)});
}

void raft_log_note(struct raft_log *log, const char *name, const bson_t *doc, void (*done)(void *ctx), void *ctx) {
  char *copy = string_new("%s", name);
  put(log, &(struct log_op){.kind = LOG_PUT_NOTE, .name = copy, .doc = bson_copy(doc), .done = done, .ctx = ctx});
}

void raft_log_cork(struct raft_log *log, bool corked) {
  log->corked = corked;
  if (!corked) kick(log);
}

struct sync {
  struct fiber *fiber;
  bool done;
};

static void sync_done(void *ctx) {
  struct sync *s = ctx;
  s->done = true;
  fiber_ready(s->fiber);
}

void raft_log_sync(struct operation *op, struct raft_log *log) {
  struct sync s = {.fiber = op->fiber};
  put(log, &(struct log_op){.kind = LOG_PUT_NOTHING, .done = sync_done, .ctx = &s});
  while (!s.done) fiber_park(op->loop);
}

// --- opening, closing and reading ---

struct raft_log *raft_log_new(struct loop *l, struct log_file *f, const struct log_found *found,
                              const struct raft_log_events *events) {
  struct raft_log *log = object_new(sizeof *log);
  *log = (struct raft_log){
      .loop = l, .file = f, .events = *events, .first = found->state.first, .last_kind = JOB_CHECKPOINT};
  log->work.data = log;
  log->spare = log_file_spare_bytes(f);
  for (size_t i = 0; i < found->state.n; i++) count(log, log->first + i, found->lengths[i]);
  log->last = log->durable = log->first + found->state.n - 1;
  log->base = log->last + 1;
  log->oldest = found->oldest && found->oldest < log->first ? found->oldest : log->first;
  return log;
}

static void close_file(void *arg) {
  log_file_close(arg);
}

void raft_log_close(struct operation *op, struct raft_log *log) {
  log->closer = op->fiber;
  // Wait even if the operation is killed, so that all queued changes reach the disk.
  while (log->busy || log->n_queue) fiber_park(op->loop);
  op_run_in_pool(op, close_file, log->file);
  while (log->base <= log->last) ring_drop_first(log);
  free(log->ring);
  free(log->marks);
  free(log->queue);
  free(log);
}

struct read_job {
  struct log_file *file;
  uint64_t from;
  size_t max, max_bytes, n;
  struct entry **out;
};

static void read_entries(void *arg) {
  struct read_job *j = arg;
  j->n = log_file_read(j->file, j->from, j->max, j->max_bytes, j->out);
}

size_t raft_log_read(struct operation *op, struct raft_log *log, uint64_t from, size_t max, size_t max_bytes,
                     struct entry **out) {
  if (from > log->durable) return 0;
  if (max > log->durable - from + 1) max = (size_t)(log->durable - from + 1);
  struct read_job j = {.file = log->file, .from = from, .max = max, .max_bytes = max_bytes, .out = out};
  op_run_in_pool(op, read_entries, &j);
  return j.n;
}

uint64_t raft_log_first(const struct raft_log *log) {
  return log->first;
}

uint64_t raft_log_oldest(const struct raft_log *log) {
  return log->oldest < log->first ? log->oldest : log->first;
}

void raft_log_keep(struct raft_log *log, uint64_t bytes) {
  log->keep = bytes;
}

void raft_log_trim(struct raft_log *log, uint64_t slack) {
  if (log->trims || log->spare <= slack) return;
  log->trims = true;
  log->slack = slack;
  kick(log);
}

void raft_log_empty_wal(struct raft_log *log) {
  log->must_empty_wal = true;
  kick(log);
}

uint64_t raft_log_last(const struct raft_log *log) {
  return log->last;
}

uint64_t raft_log_durable(const struct raft_log *log) {
  return log->durable;
}
