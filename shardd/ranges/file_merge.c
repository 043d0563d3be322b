// See file_merge.h.
#include "shardd/ranges/file_merge.h"

#include <string.h>

#include "common/base/clock.h"
#include "common/base/log.h"
#include "common/base/tunables.h"
#include "common/bson/doc.h"
#include "common/query/index/index_form.h"
#include "common/query/index/regex_filter.h"
#include "common/repl/writes/redirects.h"
#include "common/store/reads/scan.h"
#include "common/service/faults/fail_points.h"
#include "shardd/migration/migrations.h"
#include "shardd/ranges/range_deleter.h"

enum {
  BATCH_BYTES = 64 * 1024, // the size of one entry, which takes each member about a millisecond to apply
  PAUSE_MIN_MS = 3,        // the pause after each entry, which gives priority to clients
  PAUSE_MAX_MS = 100,
  QUIET_MS = 200,      // the interval between checks whether a migration has ended
  REST_DOCUMENTS = 50, // the most documents that step 4 copies while writes are blocked, times `slack`
  REST_BYTES = 64 * 1024,
  SETBACKS_PER_DOUBLING = 8,
  MAX_SLACK = 16,
  MAX_SWITCHES = 100, // the limit on attempts at step 4, each of which follows a catch-up
  // The first attempts only look for a moment at which no transaction is committing. Each later attempt may wait this
  // much longer for the running commits. The longest wait must stay far below a transaction's lock timeout.
  PASSIVE_SWITCHES = 20,
  COMMIT_WAIT_STEP_MS = 4,
  RETRY_MS = 20, // after an attempt that has met a commit
};

[[nodiscard]] static bool give_up(struct error *err, const char *why) {
  return error_set(err, ERR_ConflictingOperationInProgress, "%s", why);
}

// --- what may be merged ---

bool file_merge_possible(const struct shard *sh, const struct collection *c) {
  if (c->internal || c->dropped || bson_empty(c->shard_key)) return false;
  for (size_t i = 0; i < c->n_indexes; i++)
    if (!c->indexes[i]->ready) return false;
  return !migrations_running(sh->migrations, c->ns);
}

bool file_merge_excluded(const struct shard *sh, const struct collection *c, uint32_t file) {
  static const struct key above_all = {.data = (const uint8_t *)"\xff", .len = 1}; // no encoding begins with FF
  for (size_t i = 0; i < c->n_intervals; i++) {
    if (c->intervals[i].file != file) continue;
    struct key max = i + 1 < c->n_intervals ? c->intervals[i + 1].min : above_all;
    if (range_deleter_overlaps(sh->deleter, c->uuid, c->intervals[i].min, max, NULL)) return true;
  }
  return false;
}

[[nodiscard]] static bool wait_quiet(struct operation *op, const struct file_merge *m, struct error *err) {
  while (migrations_running(m->sh->migrations, m->ns))
    if (!op_sleep(op, QUIET_MS, err)) return false;
  return op_check(op, err);
}

// Returns the collection. The caller must hold its namespace lock. Fails with NULL if the collection or one of the
// merge's files is gone, or if the collection has been renamed.
[[nodiscard]] static struct collection *collection_of(const struct file_merge *m, struct error *err) {
  struct collection *c = store_collection_by_uuid(m->sh->node.store, m->collection);
  const char *why = !c || strcmp(c->ns, m->ns) != 0 ? "the collection was dropped or renamed" : NULL;
  for (size_t i = 0; !why && i < m->run.n; i++) {
    const struct range_file *f = collection_file(c, m->run.files[i]);
    if (!f || f->state != FILE_ACTIVE) why = "one of the files is gone";
  }
  const struct range_file *target = !why && m->target ? collection_file(c, m->target) : NULL;
  if (!why && m->target && (!target || target->state != FILE_STAGED)) why = "the staged file is gone";
  if (!why) return c;
  (void)give_up(err, why);
  return NULL;
}

[[nodiscard]] static bool none_excluded(const struct file_merge *m, const struct collection *c, struct error *err) {
  for (size_t i = 0; i < m->run.n; i++)
    if (file_merge_excluded(m->sh, c, m->run.files[i])) return give_up(err, "a part of the files moves or has moved");
  return true;
}

// --- 1: the staged file ---

static void remember_definitions(struct file_merge *m, const struct collection *c) {
  m->shard_key = arena_bson_copy(m->arena, bson_get_data(c->shard_key), c->shard_key->len);
  m->n_indexes = c->n_indexes;
  m->indexes = arena_alloc(m->arena, c->n_indexes * sizeof *m->indexes);
  for (size_t i = 0; i < c->n_indexes; i++) m->indexes[i] = c->indexes[i]->id;
}

static bool same_definitions(const struct file_merge *m, const struct collection *c) {
  if (m->n_indexes != c->n_indexes || !doc_equal_bytes(m->shard_key, c->shard_key)) return false;
  for (size_t i = 0; i < c->n_indexes; i++)
    if (m->indexes[i] != c->indexes[i]->id || !c->indexes[i]->ready) return false;
  return true;
}

[[nodiscard]] static bool stage(struct operation *op, struct file_merge *m, struct error *err) {
  struct write *w = write_begin(op, m->sh->node.repl);
  if (!write_await_namespace(op, w, m->ns, false, err)) return false; // a shared lock excludes DDL, but not writes
  const struct collection *c = collection_of(m, err);
  if (!c || !none_excluded(m, c, err)) return false;
  if (!file_merge_possible(m->sh, c)) return give_up(err, "an index is being built, or a range is moving");
  remember_definitions(m, c);
  m->target = store_next_file_id(m->sh->node.store);
  change_file(write_changes(w), c->uuid, m->target, (struct key){0}, (struct key){0});
  return write_commit(op, w, err);
}

// --- 2: the copy ---

static void open_scan(struct file_merge *m, struct collection *c) {
  m->scan = scan_open(m->arena, c, &(struct scan_spec){.only_file = m->run.files[m->at]});
}

// Returns the share of a batch that a document takes. All writes wait while the applier evaluates a slow partial filter, so
// such a document ends its batch.
static size_t batch_share(const struct collection *c, const bson_t *doc) {
  for (size_t k = 1; k < c->n_indexes; k++)
    if (!regex_filter_is_decided(c->indexes[k]->form->regex_filter, doc)) return BATCH_BYTES;
  return doc->len;
}

// Copies one document. The position is recorded in the step that reads the document, so every later change of it is
// tracked.
[[nodiscard]] static bool copy_next(struct file_merge *m, struct collection *c, struct write *w, size_t *bytes,
                                    struct error *err) {
  struct scan_row row;
  if (!m->scan) open_scan(m, c);
  if (!scan_next(m->scan, &row, err)) {
    if (err->code) return false;
    scan_close(m->scan);
    m->scan = NULL;
    file_changes_copied(m->changes, ++m->at, 0);
    return true;
  }
  file_changes_copied(m->changes, m->at, row.rid);
  const bson_t *doc = scan_document(m->scan, &row);
  if (!doc) return true;
  change_copy(write_changes(w), c, m->target, row.rid, doc);
  *bytes += batch_share(c, doc);
  m->documents++;
  m->bytes += doc->len;
  return true;
}

// Starts a write under the shared namespace lock, which excludes DDL until the copied documents are applied.
[[nodiscard]] static struct collection *begin_batch(struct operation *op, struct file_merge *m, struct write **w,
                                                    struct error *err) {
  *w = write_begin(op, m->sh->node.repl);
  if (!wait_quiet(op, m, err) || !write_admit(op, m->sh->node.repl, err) ||
      !write_await_namespace(op, *w, m->ns, false, err))
    return NULL;
  m->batch_began_ms = clock_mono_ms();
  return collection_of(m, err);
}

// Commits the batch, and pauses for about as long as it took. Clients have the disk and the other members to themselves
// during that pause.
[[nodiscard]] static bool end_batch(struct operation *op, const struct file_merge *m, struct write *w,
                                    struct error *err) {
  if (!write_commit(op, w, err)) return false;
  int64_t took = clock_mono_ms() - m->batch_began_ms;
  return op_sleep(op, took < PAUSE_MIN_MS ? PAUSE_MIN_MS : took > PAUSE_MAX_MS ? PAUSE_MAX_MS : took, err);
}

[[nodiscard]] static bool copy_step(struct operation *op, void *ctx, bool *more, struct error *err) {
  struct file_merge *m = ctx;
  struct write *w;
  struct collection *c = begin_batch(op, m, &w, err);
  if (!c) return false;
  size_t bytes = 0;
  do {
    if (!copy_next(m, c, w, &bytes, err)) return false;
    *more = m->at < m->run.n;
  } while (*more && bytes < BATCH_BYTES && !op_yield_due(op));
  if (m->scan) scan_save(m->scan);
  if (m->bytes > 2 * m->run.bytes + BATCH_BYTES) return give_up(err, "the files grow while they are copied");
  return end_batch(op, m, w, err);
}

// --- 3: what was changed meanwhile ---

// A steady load can change more documents during each entry than step 4 accepts. Its limits therefore grow.
static void note_setback(struct file_merge *m) {
  if (++m->setbacks % SETBACKS_PER_DOUBLING || m->slack == MAX_SLACK) return;
  m->slack *= 2;
  m->few = m->slack * REST_DOCUMENTS / 2;
}

[[nodiscard]] static bool catch_up_step(struct operation *op, void *ctx, bool *more, struct error *err) {
  struct file_merge *m = ctx;
  struct write *w;
  struct changed_document d;
  const bson_t *doc;
  size_t before = file_changes_count(m->changes);
  *more = before > m->few;
  if (!*more) return true;
  struct collection *c = begin_batch(op, m, &w, err);
  if (!c) return false;
  size_t bytes = 0, n = 0;
  while (n < (size_t)tunables.merge_batch_documents && bytes < BATCH_BYTES && !op_yield_due(op) &&
         file_changes_take(m->changes, op->arena, &d)) {
    // The document is read in the step that takes it from the set. A later change is thus tracked again, and its copy
    // follows this one in the log.
    if (store_find_rid(c, op->arena, d.file, d.rid, &doc)) {
      change_copy(write_changes(w), c, m->target, d.rid, doc);
      bytes += doc->len;
    } else {
      change_uncopy(write_changes(w), c, m->target, d.rid, &d.id);
    }
    n++;
  }
  m->recopied += (int64_t)n;
  if (!write_commit(op, w, err) || !op_sleep(op, PAUSE_MIN_MS, err)) return false; // a longer pause would add changes
  if (file_changes_count(m->changes) >= before) note_setback(m);
  return true;
}

// --- 4: the switch ---

struct rest_document {
  struct changed_document changed;
  const bson_t *old, *now; // the versions in the staged file and in the source file; NULL = absent
};

struct rest {
  const struct file_merge *m;
  struct collection *c;
  struct arena *a;
  struct rest_document *list;
  size_t n, bytes;
  int64_t count_delta, bytes_delta; // the effect of these documents on the staged file's counters
};

static bool read_rest(void *ctx, const struct changed_document *d) {
  struct rest *r = ctx;
  struct rest_document *x = &r->list[r->n++];
  *x = (struct rest_document){.changed = *d};
  x->changed.id = value_copy(r->a, &d->id);
  if (!store_find_rid(r->c, r->a, r->m->target, d->rid, &x->old)) x->old = NULL;
  if (!store_find_rid(r->c, r->a, d->file, d->rid, &x->now)) x->now = NULL;
  r->count_delta += (x->now != NULL) - (x->old != NULL);
  r->bytes_delta += (x->now ? x->now->len : 0) - (int64_t)(x->old ? x->old->len : 0);
  r->bytes += (x->now ? x->now->len : 0) + (x->old ? x->old->len : 0);
  return r->bytes <= r->m->slack * REST_BYTES;
}

// Removes all old versions before it adds the new ones, because a unique key may have moved from one of these documents
// to another.
static void write_rest(struct write *w, const struct rest *r) {
  for (size_t i = 0; i < r->n; i++) {
    const struct rest_document *x = &r->list[i];
    if (x->old) change_uncopy(write_changes(w), r->c, r->m->target, x->changed.rid, &x->changed.id);
  }
  for (size_t i = 0; i < r->n; i++) {
    const struct rest_document *x = &r->list[i];
    if (x->now) change_copy(write_changes(w), r->c, r->m->target, x->changed.rid, x->now);
  }
}

// Returns true if the staged file, after the remaining changes, has the same document count and size as its sources.
// The check keeps a bug in the copy from losing documents.
static bool is_exact(const struct rest *r) {
  const struct file_merge *m = r->m;
  const struct range_file *target = collection_file(r->c, m->target);
  int64_t count = target->count + r->count_delta, bytes = target->bytes + r->bytes_delta;
  for (size_t i = 0; i < m->run.n; i++) {
    const struct range_file *f = collection_file(r->c, m->run.files[i]);
    count -= f->count;
    bytes -= f->bytes;
  }
  if (count == 0 && bytes == 0) return true;
  log_error("STORAGE", "Discarding a merged range file that does not match its sources",
            "namespace:s documents:l bytes:l", m->ns, count, bytes);
  return false;
}

// Adds the remaining changes and the merge to the write. Nothing may yield between this call and the proposal. Clears
// *ready if the caller must try again.
[[nodiscard]] static bool write_switch(struct operation *op, struct file_merge *m, struct write *w, bool *ready,
                                       struct error *err) {
  struct rest r = {.m = m, .c = collection_of(m, err), .a = op->arena};
  *ready = false;
  if (!r.c || !none_excluded(m, r.c, err)) return false;
  if (!same_definitions(m, r.c)) return give_up(err, "the collection's indexes or its shard key changed");
  if (!file_changes_complete(m->changes)) return give_up(err, "too much was changed in the files");
  if (!collection_file_whole(r.c, m->target)) return give_up(err, "documents exchanged keys of a unique index");
  size_t n = file_changes_count(m->changes);
  if (n > m->slack * REST_DOCUMENTS || migrations_running(m->sh->migrations, m->ns)) return true;
  r.list = arena_alloc(op->arena, (n + 1) * sizeof *r.list);
  file_changes_each(m->changes, read_rest, &r);
  if (r.bytes > m->slack * REST_BYTES && n > 1) { // too large to copy while writes are blocked
    m->few = 0;
    return true;
  }
  if (!is_exact(&r)) return give_up(err, "the copy is not exact");
  write_atomic(w);
  write_rest(w, &r);
  change_merge(write_changes(w), m->collection, m->target, m->run.files, m->run.n);
  m->recopied += (int64_t)n;
  *ready = true;
  return true;
}

[[nodiscard]] static bool switch_step(struct operation *op, void *ctx, bool *more, struct error *err) {
  struct file_merge *m = ctx;
  bool no_commits, ready = false;
  int64_t limit_ms = (int64_t)BSON_MAX(m->switches - PASSIVE_SWITCHES, 0) * COMMIT_WAIT_STEP_MS;
  *more = false;
  if (!wait_quiet(op, m, err)) return false;
  int64_t began = clock_mono_us();
  struct write *w = write_begin(op, m->sh->node.repl);
  write_is_patient(w);
  if (!write_await_namespace(op, w, m->ns, true, err) || !write_await_sealed(op, w, limit_ms, &no_commits, err))
    return false;
  if (no_commits && !write_switch(op, m, w, &ready, err)) return false;
  if (ready && write_propose(w, err)) {
    write_note_merge(w, m->run.files, m->run.n, m->target);
    m->done = write_commit(op, w, err);
  }
  if (no_commits && !ready) note_setback(m);
  write_abandon(w);
  m->blocked_us += clock_mono_us() - began;
  return m->done || (!ready && op_sleep(op, no_commits ? PAUSE_MIN_MS : RETRY_MS + limit_ms, err));
}

// --- Running the steps ---

[[nodiscard]] static bool steps(struct operation *op, struct file_merge *m, struct error *err) {
  if (!op_in_batches(op, copy_step, m, err) || !fail_point_pause(op, FAIL_hangRangeFileMergeAfterCopy, err))
    return false;
  for (; !m->done && m->switches < MAX_SWITCHES; m->switches++)
    if (!op_in_batches(op, catch_up_step, m, err) || !op_in_batches(op, switch_step, m, err)) return false;
  return m->done || give_up(err, "the files change faster than they are copied, or a transaction stays prepared");
}

[[nodiscard]] static bool unstage(struct operation *op, struct file_merge *m, struct error *err) {
  struct write *w = write_begin(op, m->sh->node.repl);
  const struct collection *c = store_collection_by_uuid(m->sh->node.store, m->collection);
  if (!c) return true;
  m->ns = arena_strdup(m->arena, c->ns);
  write_is_patient(w);
  if (!write_await_namespace(op, w, m->ns, true, err)) return false;
  c = store_collection_by_uuid(m->sh->node.store, m->collection);
  const struct range_file *f = c ? collection_file(c, m->target) : NULL;
  if (f && f->state == FILE_STAGED) change_unfile(write_changes(w), m->collection, m->target);
  return write_commit(op, w, err);
}

bool file_merge_run(struct operation *op, struct file_merge *m, struct error *err) {
  m->changes = file_changes_new(m->collection, m->run.files, m->run.n);
  m->slack = 1;
  m->few = REST_DOCUMENTS / 2;
  bool ok = stage(op, m, err) && fail_point_pause(op, FAIL_hangRangeFileMergeBeforeCopy, err) && steps(op, m, err);
  if (m->scan) scan_close(m->scan);
  file_changes_free(m->changes);
  m->changes = NULL;
  struct error why;
  if (!ok && m->target && op_check(op, &why) && !unstage(op, m, &why))
    log_warn("STORAGE", "Failed to drop a staged range file; the next primary will drop it", "namespace:s error:e",
             m->ns, &why);
  return ok;
}
