// Deletes a range file by file. A file that holds nothing else is unlinked. Any other file is processed in slices of a
// few hundred documents. Each slice is a separate log entry, so that neither the event loop nor a secondary is blocked
// for long.
#include "shardd/ranges/range_deletion_work.h"

#include "common/base/clock.h"
#include "common/base/invariant.h"
#include "common/base/log.h"
#include "common/base/tunables.h"
#include "common/bson/doc.h"
#include "common/repl/pause.h"
#include "common/service/faults/fail_points.h"

enum { NAMED_DOCUMENTS = 2000 }; // the most `_id`s that one entry lists for a file that will be unlinked

struct range {
  struct key min, max;
  bool from_start, to_end; // `min` is the start of the key space, and `max` is its end
};

// Returns true if interval i of the collection overlaps the range. Sets *inside if it lies entirely within the range.
static bool interval_overlaps(const struct collection *c, size_t i, const struct range *r, bool *inside) {
  bool last = i + 1 == c->n_intervals;
  struct key from = c->intervals[i].min;
  bool from_inside = i == 0 ? r->from_start : key_compare(r->min, from) <= 0;
  bool to_inside = last ? r->to_end : key_compare(c->intervals[i + 1].min, r->max) <= 0;
  *inside = from_inside && to_inside;
  bool ends_before = !last && key_compare(c->intervals[i + 1].min, r->min) <= 0;
  bool begins_after = i > 0 && key_compare(from, r->max) >= 0;
  return !ends_before && !begins_after;
}

struct file_plan {
  uint32_t file;
  bool unlink; // all of its intervals are in the range
};

// Lists the files whose intervals overlap the range. No other file can have its documents, because a range that returns
// to this shard gets a new file only after all of its old documents are deleted.
static size_t plan_files(struct arena *a, const struct collection *c, const struct range *r, struct file_plan **out) {
  struct file_plan *plans = arena_zalloc(a, (c->n_intervals + 1) * sizeof *plans);
  size_t n = 0;
  for (size_t i = 0; i < c->n_intervals; i++) {
    bool inside;
    if (!interval_overlaps(c, i, r, &inside)) continue;
    size_t at = 0;
    while (at < n && plans[at].file != c->intervals[i].file) at++;
    if (at == n) plans[n++] = (struct file_plan){.file = c->intervals[i].file, .unlink = true};
  }
  for (size_t at = 0; at < n; at++) {
    for (size_t i = 0; i < c->n_intervals; i++) {
      bool inside;
      bool overlap = interval_overlaps(c, i, r, &inside);
      if (c->intervals[i].file == plans[at].file && !(overlap && inside)) plans[at].unlink = false;
    }
  }
  *out = plans;
  return n;
}

// Deletes one slice of a file's documents in one log entry. The entry also stores the task, with the count of orphans
// from before this slice.
[[nodiscard]] static bool delete_slice(struct operation *op, struct shard *sh, const struct range_deletion_doc *t,
                                       const struct range *r, uint32_t file, struct slice_result *result,
                                       struct error *err) {
  char uuid[37];
  uuid_text(t->collection, uuid);
  if (!repl_await_resume(op, sh->node.repl, err)) return false;
  struct write *w = write_begin(op, sh->node.repl);
  const char *slice = arena_printf(op->arena, "slice/%s", uuid); // allows one slice of a collection at a time
  while (!write_lock_name(w, slice) || !write_lock_namespace(w, t->ns, false)) // a wait for one lock releases the other
    if (!write_wait(op, w, err)) return false;
  write_atomic(w); // a `depart` change preserves only the documents that its own entry deletes
  if (!local_put(&sh->node, w, RANGE_DELETIONS_NS, range_deletion_doc_make(op->arena, t), err)) return false;
  struct collection *c = store_collection_by_uuid(sh->node.store, t->collection);
  bson_t *ids = arena_bson(op->arena);
  int32_t limit = (int32_t)tunables.deletion_slice_documents;
  int32_t n = c ? store_next_slice(c, file, r->min, r->max, limit, ids) : limit;
  write_of_move(w);
  if (t->left_at) change_depart(write_changes(w), t->collection, t->left_at);
  change_range_delete(write_changes(w), t->collection, file, r->min, r->max, n);
  if (!bson_empty(ids)) change_orphans(write_changes(w), c, ids);
  if (!write_commit(op, w, err)) return false;
  *result = (struct slice_result){.done = true};
  store_last_slice(sh->node.store, t->collection, result);
  return true;
}

struct deleting { // the deletion of the range's documents from one file
  struct shard *sh;
  struct range_deletion_doc *task;
  const struct range *range;
  uint32_t file;
  int64_t in_batch; // deleted since the last pause
};

[[nodiscard]] static bool delete_step(struct operation *op, void *ctx, bool *more, struct error *err) {
  struct deleting *x = ctx;
  struct shard *sh = x->sh;
  struct slice_result slice;
  if (!delete_slice(op, sh, x->task, x->range, x->file, &slice, err)) return false;
  x->task->orphans = x->task->orphans > slice.n ? x->task->orphans - slice.n : 0;
  x->in_batch += slice.n;
  sh->counters.docs_deleted_by_range_deleter += slice.n;
  sh->counters.bytes_deleted_by_range_deleter += slice.bytes;
  *more = !slice.done;
  int64_t batch = sh->parameters.range_deleter_batch_size; // 0: no limit
  if (slice.done || !batch || x->in_batch < batch) return true;
  x->in_batch = 0;
  return op_sleep(op, sh->parameters.range_deleter_batch_delay_ms, err);
}

[[nodiscard]] static bool delete_documents(struct operation *op, struct shard *sh, struct range_deletion_doc *t,
                                           const struct range *r, uint32_t file, struct error *err) {
  struct deleting x = {.sh = sh, .task = t, .range = r, .file = file};
  return op_in_batches(op, delete_step, &x, err);
}

struct naming {
  struct shard *sh;
  struct collection *collection;
  struct scan *scan;
};

[[nodiscard]] static bool name_some(struct operation *op, void *ctx, bool *more, struct error *err) {
  struct naming *x = ctx;
  bson_t *ids = arena_bson(op->arena);
  struct scan_row row;
  bson_value_t id;
  for (int n = 0; n < NAMED_DOCUMENTS && ids->len < tunables.entry_bytes && (*more = scan_next(x->scan, &row, err));) {
    const bson_t *doc = scan_document(x->scan, &row);
    if (doc && doc_value(doc, "_id", &id)) doc_append_value(ids, arena_printf(op->arena, "%d", n++), &id);
    if (!op_yield_due(op)) continue;
    scan_save(x->scan);
    if (!op_yield(op, err)) return false;
  }
  scan_save(x->scan);
  if (bson_empty(ids)) return true; // even if the scan has failed, because an unreadable file must be removed too
  if (!repl_await_resume(op, x->sh->node.repl, err)) return false;
  struct write *w = write_begin(op, x->sh->node.repl);
  write_of_move(w);
  change_orphans(write_changes(w), x->collection, ids);
  return write_commit(op, w, err);
}

// Logs the `_id`s of a file that will be unlinked, so that readers of the log learn which documents it had. A new
// primary that resumes the task logs them again.
[[nodiscard]] static bool name_documents(struct operation *op, struct shard *sh, struct collection *c, uint32_t file,
                                         struct error *err) {
  struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
  if (c->dropped) return true;
  struct naming x = {.sh = sh, .collection = c, .scan = scan_open(a, c, &(struct scan_spec){.only_file = file})};
  return op_in_batches(op, name_some, &x, err);
}

static bool all_go(const struct collection *c, const struct file_plan *plans, size_t n) {
  size_t active = 0, unlinked = 0;
  for (size_t i = 0; i < c->n_files; i++) active += c->files[i]->state == FILE_ACTIVE;
  for (size_t i = 0; i < n; i++) unlinked += plans[i].unlink && collection_file(c, plans[i].file);
  return unlinked > 0 && unlinked == active;
}

// Logs the last entry, which removes the task and the files that held nothing but the range.
[[nodiscard]] static bool finish(struct operation *op, struct shard *sh, const struct range_deletion_doc *t,
                                 const struct file_plan *plans, size_t n, struct error *err) {
  struct write *w = write_begin(op, sh->node.repl);
  write_is_patient(w);
  // exclusive, because removing files changes the catalog.
  if (!write_await_namespace(op, w, t->ns, true, err)) return false;
  struct collection *c = store_collection_by_uuid(sh->node.store, t->collection);
  write_atomic(w);
  if (c && t->left_at) change_depart(write_changes(w), t->collection, t->left_at);
  if (c && all_go(c, plans, n)) { // no file would remain, so a new empty file takes the intervals
    struct key min = bound_key(op->arena, t->min), max = bound_key(op->arena, t->max);
    uint32_t file = store_next_file_id(sh->node.store);
    change_file(write_changes(w), t->collection, file, min, max);
    change_adopt(write_changes(w), t->collection, file, min, max);
  }
  for (size_t i = 0; c && i < n; i++) {
    const struct range_file *f = plans[i].unlink ? collection_file(c, plans[i].file) : NULL;
    if (!f) continue;
    sh->counters.docs_deleted_by_range_deleter += f->count;
    sh->counters.bytes_deleted_by_range_deleter += f->bytes;
    change_unfile(write_changes(w), t->collection, f->id);
  }
  bson_value_t id = value_uuid(t->id);
  return local_delete(&sh->node, w, RANGE_DELETIONS_NS, &id, err) && write_commit(op, w, err);
}

[[nodiscard]] static bool delete_files(struct operation *op, struct shard *sh, struct range_deletion_doc *t,
                                       struct collection *c, struct error *err) {
  struct range r = {.min = bound_key(op->arena, t->min),
                    .max = bound_key(op->arena, t->max),
                    .from_start = bound_is_all(t->min, BSON_TYPE_MINKEY),
                    .to_end = bound_is_all(t->max, BSON_TYPE_MAXKEY)};
  struct file_plan *plans;
  size_t n = plan_files(op->arena, c, &r, &plans);
  for (size_t i = 0; i < n; i++) {
    uint32_t file = plans[i].file;
    bool ok = plans[i].unlink ? name_documents(op, sh, c, file, err) : delete_documents(op, sh, t, &r, file, err);
    if (!ok) return false;
  }
  return finish(op, sh, t, plans, n, err);
}

bool range_deletion_work(struct operation *op, struct shard *sh, struct range_deletion_doc *t, struct error *err) {
  const char *range = range_text(op->arena, t->min, t->max);
  struct collection *c = store_collection_by_uuid(sh->node.store, t->collection);
  INVARIANT(!c || !t->pending); // the range of an undecided migration may still be owned
  if (!c) {
    log_info("RANGEDEL", "The collection of an orphaned range is gone", "namespace:s range:s", t->ns, range);
    return finish(op, sh, t, NULL, 0, err);
  }
  log_info("RANGEDEL", "Beginning deletion of any documents in orphan range", "namespace:s range:s", t->ns, range);
  t->processing = true;
  if (!local_put_now(op, &sh->node, RANGE_DELETIONS_NS, range_deletion_doc_make(op->arena, t), err)) return false;
  if (!fail_point_pause(op, FAIL_hangBeforeDoingDeletion, err)) return false;
  // Look the collection up again, because the fiber has yielded. Its current files remain until the task ends, because
  // files that overlap a task's range are not merged.
  c = store_collection_by_uuid(sh->node.store, t->collection);
  if (c) collection_ref(c);
  bool ok = !c || delete_files(op, sh, t, c, err);
  if (ok && (!c || c->dropped)) ok = finish(op, sh, t, NULL, 0, err);
  if (c) collection_unref(c);
  if (ok) log_info("RANGEDEL", "Completed deletion of documents in orphan range", "namespace:s range:s", t->ns, range);
  return ok && fail_point_pause(op, FAIL_hangAfterDoingDeletion, err);
}
