// Transfers the data of an incoming range. The donor's clone batches and changes become entries of this shard's own
// log.
//
// No query reads the staged file until it is adopted, so its documents may be incomplete or outdated meanwhile. When
// the donor holds its critical section and has no more changes, the file has exactly the donor's documents of the
// range, for two reasons:
// - Every document was either cloned or captured as a change, and the donor reads a changed document when it sends it.
// - A change replaces the document with its `_id`, so the order of changes to different documents does not matter.
#include "common/base/invariant.h"
#include "common/store/catalog/description.h"
#include "shardd/migration/recipient.h"

#include <stdlib.h>
#include <string.h>

#include "common/base/id_set.h"
#include "common/bson/doc.h"
#include "common/net/loop/work.h"
#include "common/node/crud/write_batch.h"
#include "common/query/index/regex_filter.h"
#include "shardd/migration/throttle.h"
#include "shardd/peer.h"
#include "shardd/ranges/id_group.h"
#include "shardd/ranges/range_deleter.h"

enum {
  CLONE_FETCHES = 6, // the batches in flight, so that writing and syncing overlap with fetching
  BATCH_FACTOR = 4,  // see recipient_fetch()
};

// --- staging ---

[[nodiscard]] static bool write_stage(struct operation *op, struct migration_recipient *r, struct error *err) {
  struct shard *sh = r->sh;
  struct range_deletion_doc task = {.ns = r->ns,
                                    .donor = r->from_shard,
                                    .min = r->min,
                                    .max = r->max,
                                    .pending = true,
                                    .now = true,
                                    .key = r->key_pattern};
  memcpy(task.id, r->id, 16);
  memcpy(task.collection, r->collection, 16);
  struct write *w = write_begin(op, sh->node.repl);
  // This lock is held until the entry is applied. If the operation is killed, recipient_unstage() therefore waits for
  // the entry.
  if (!write_await_namespace(op, w, r->ns, false, err)) return false;
  if (range_deleter_overlaps(sh->deleter, r->collection, r->min_key, r->max_key, NULL))
    return error_set(err, ERR_ConflictingOperationInProgress, "A part of the range is still to be deleted here");
  write_atomic(w);
  uint32_t file = store_next_file_id(sh->node.store);
  change_file(write_changes(w), r->collection, file, bound_key(op->arena, r->min), bound_key(op->arena, r->max));
  if (!local_put(&sh->node, w, RANGE_DELETIONS_NS, range_deletion_doc_make(op->arena, &task), err)) return false;
  r->file = file; // from here on, a failure may leave a staged file to clean up
  return write_commit(op, w, err);
}

// Returns the number of parallel fetches. A unique index allows only one writer, because displace() must see all staged
// documents, and writers do not see each other's unapplied documents. Parallel writers would also change the order of a
// capped collection. A throttled migration uses one writer too.
static size_t fetches_in_flight(const struct migration_recipient *r) {
  const struct collection *c = store_collection_by_uuid(r->sh->node.store, r->collection);
  if (r->throttle || (c && c->traits->capped)) return 1;
  for (size_t i = 1; c && i < c->n_indexes; i++)
    if (c->indexes[i]->unique) return 1;
  return CLONE_FETCHES;
}

[[nodiscard]] static const bson_t *fetch_documents(struct operation *op, struct migration_recipient *r,
                                                   struct error *err) {
  return recipient_fetch(op, r, "_migrateClone", fetches_in_flight(r) > 1 ? BATCH_FACTOR : MOST_BATCH_FACTOR, err);
}

struct staging {
  struct migration_recipient *r;
  bool staged;
  struct error stage_error, fetch_error;
};

static void stage_branch(struct operation *op, size_t i, void *ctx) {
  struct staging *s = ctx;
  if (i == 0)
    s->staged = write_stage(op, s->r, &s->stage_error);
  else
    s->r->first_batch = fetch_documents(op, s->r, &s->fetch_error);
}

// Fetches the first batch while the staged file is being created.
bool recipient_stage(struct operation *op, struct migration_recipient *r, struct error *err) {
  struct staging s = {.r = r};
  op_parallel(op, 2, stage_branch, &s);
  if (!s.staged || !r->first_batch) {
    *err = s.staged ? s.fetch_error : s.stage_error;
    return false;
  }
  struct collection *c = recipient_collection(r, err);
  if (c) r->tally = tally_new_empty(c, r->file);
  return c != NULL;
}

// --- writing documents ---

struct writer {
  struct operation *op;
  struct migration_recipient *r;
  struct collection *c; // holds a reference
  struct write *w;
  struct arena *scratch; // reset for each document
  // The unique index keys of the documents that this writer has added and that may not be applied yet.
  struct map *unique;
  struct id_set replaced; // documents whose new version or deletion may not be applied yet; `unique` has their keys
  int64_t n, bytes;
};

[[nodiscard]] static bool lock_namespace(struct writer *x, struct error *err) {
  while (!write_lock_namespace(x->w, x->r->ns, false))
    if (!write_wait(x->op, x->w, err)) return false;
  return true;
}

// Fails if the collection or the staged file has been dropped, because the whole clone is then lost.
[[nodiscard]] static bool still_staged(const struct writer *x, struct error *err) {
  const struct range_file *f = x->c->dropped ? NULL : collection_file(x->c, x->r->file);
  return (f && f->state == FILE_STAGED) || recipient_collection_gone(x->r, err);
}

[[nodiscard]] static bool writer_begin(struct writer *x, struct operation *op, struct migration_recipient *r,
                                       struct error *err) {
  struct collection *c = recipient_collection(r, err);
  *x = (struct writer){.op = op, .r = r};
  if (!c) return false;
  x->c = collection_ref(c);
  x->w = write_begin(op, r->sh->node.repl);
  write_of_move(x->w);
  x->scratch = arena_new();
  x->unique = map_new();
  return write_admit(op, r->sh->node.repl, err) && lock_namespace(x, err);
}

// Commits the remaining changes if `ok` is true, and frees the writer.
[[nodiscard]] static bool writer_end(struct writer *x, bool ok, struct error *err) {
  if (!x->c) return false;
  ok = ok && write_commit(x->op, x->w, err);
  map_free(x->unique, NULL);
  id_set_free(&x->replaced);
  arena_free(x->scratch);
  collection_unref(x->c);
  return ok;
}

// Yields between two documents if a yield is due. It first proposes the changes so far.
[[nodiscard]] static bool writer_pause(struct writer *x, struct error *err) {
  if (!op_yield_due(x->op)) return true;
  return write_propose(x->w, err) && op_yield(x->op, err) && write_admit(x->op, x->r->sh->node.repl, err) &&
         lock_namespace(x, err);
}

enum put { PUT_DONE, PUT_AGAIN, PUT_FAILED };

// Waits until the staged file has everything that this writer has added.
[[nodiscard]] static bool writer_settle(struct writer *x, struct error *err) {
  if (!write_commit(x->op, x->w, err) || !lock_namespace(x, err)) return false;
  map_free(x->unique, NULL);
  x->unique = map_new();
  id_set_free(&x->replaced);
  return true;
}

// Records that the document with this `_id` and record id has been displaced. A rid of 0 removes the record.
static void set_displaced(struct writer *x, const bson_value_t *id, int64_t rid) {
  struct buf key __attribute__((cleanup(buf_cleanup))) = {0};
  struct migration_recipient *r = x->r;
  if (!rid && !r->displaced) return;
  if (!r->displaced) r->displaced = map_new();
  collection_id_key(x->c, &key, id);
  free(map_remove(r->displaced, key.data, key.len));
  if (!rid) return;
  int64_t *kept = object_new(sizeof *kept);
  *kept = rid;
  map_put(r->displaced, key.data, key.len, kept);
}

// Returns the record id that a displaced document of a capped collection gets back, or 0.
static int64_t kept_position(const struct writer *x, const bson_value_t *id) {
  struct buf key __attribute__((cleanup(buf_cleanup))) = {0};
  if (!x->r->displaced || !x->c->traits->capped) return 0;
  collection_id_key(x->c, &key, id);
  const int64_t *kept = map_get(x->r->displaced, key.data, key.len);
  return kept ? *kept : 0;
}

// Frees a unique key for the document `rid`. A staged document with that key has lost it on the donor since it was sent.
// The donor will therefore send it again, and it is deleted until then. If the donor does not, its index has a duplicate,
// and the adoption fails. Returns false if the staged file cannot tell which document has the key, because this writer
// has given it to a document that may not be applied yet.
static bool displace(struct writer *x, const struct index *i, struct key key, int64_t rid) {
  struct buf name __attribute__((cleanup(buf_cleanup))) = {0};
  buf_add(&name, &i->id, sizeof i->id);
  buf_add(&name, key.data, key.len);
  if (map_put(x->unique, name.data, name.len, x)) return false;
  int64_t other = recipient_staged_rid(x->r, x->c, i, x->scratch, key);
  // A replaced document has already been sent again, without the key. Deleting it would lose it.
  if (!other || other == rid || id_set_has(&x->replaced, other)) return true;
  const bson_t *doc;
  bson_value_t id;
  if (store_find_rid(x->c, x->scratch, x->r->file, other, &doc) && doc_value(doc, "_id", &id)) {
    change_delete(write_changes(x->w), x->c, x->r->file, other, &id);
    set_displaced(x, &id, other);
  }
  return true;
}

// Returns PUT_AGAIN if the caller must call writer_settle() first.
[[nodiscard]] static enum put displace_all(struct writer *x, const bson_t *doc, int64_t rid, struct error *err) {
  for (size_t n = 1; n < x->c->n_indexes; n++) {
    const struct index *i = x->c->indexes[n];
    struct index_keys keys;
    if (!i->unique) continue;
    if (!index_keys_in(i, x->scratch, doc, &keys, err)) return PUT_FAILED;
    for (size_t k = 0; k < keys.n; k++)
      if (!displace(x, i, keys.keys[k], rid)) return PUT_AGAIN;
  }
  return PUT_DONE;
}

// Locks the `_id` of a document that the staged file does not have yet, and notes it if another range has it too
// (recipient_ids.c). Returns false if the caller must wait for the lock.
static bool meet_others(struct writer *x, const bson_value_t *id) {
  struct buf key __attribute__((cleanup(buf_cleanup))) = {0};
  if (collection_id_fixes_range(x->c) || !collection_id_is_unique(x->c)) return true;
  collection_id_key(x->c, &key, id);
  if (!write_lock_unique(x->w, x->c, 0, (struct key){key.data, key.len})) return false;
  if (store_find_id(x->c, x->scratch, id, NULL, NULL, NULL)) recipient_ids_note(x->r, x->c, id);
  return true;
}

static bool is_in_range(const struct writer *x, const bson_t *doc) {
  struct shard_point at;
  return collection_point_of(x->c, x->scratch, doc, &at, NULL) && key_compare(x->r->min_key, at.key) <= 0 &&
         key_compare(at.key, bound_end(x->scratch, x->r->max)) < 0;
}

[[nodiscard]] static enum put try_put(struct writer *x, const bson_t *doc, const bson_value_t *id, bool may_exist,
                                      struct error *err) {
  struct migration_recipient *r = x->r;
  if (!still_staged(x, err)) return PUT_FAILED;
  INVARIANT_SLOW(!shard_key_equal_patterns(x->c->shard_key, r->key_pattern) || is_in_range(x, doc));
  int64_t rid = may_exist ? recipient_staged_rid_of_id(r, x->c, x->scratch, id) : 0;
  if (!rid && may_exist) rid = kept_position(x, id);
  if (!indexes_check_limits(x->c, doc, err)) return PUT_FAILED;
  enum put displaced;
  while ((displaced = displace_all(x, doc, rid, err)) == PUT_AGAIN) // may wait, so it precedes the `_id` lock
    if (!writer_settle(x, err) || !still_staged(x, err)) return PUT_FAILED;
  if (displaced == PUT_FAILED) return PUT_FAILED;
  if (!rid && !meet_others(x, id)) return PUT_AGAIN;
  if (rid) {
    change_replace(write_changes(x->w), x->c, r->file, rid, doc);
    (void)id_set_add(&x->replaced, rid);
  } else {
    change_put(write_changes(x->w), x->c, r->file, collection_next_rid(x->c), doc);
  }
  set_displaced(x, id, 0);
  return PUT_DONE;
}

// Evaluates slow partial filters before try_put() needs their verdicts. Proposes before it yields.
[[nodiscard]] static bool decide_filters(struct writer *x, const bson_t *doc, struct error *err) {
  struct budget budget;
  for (struct filter_job *job; (job = indexes_next_job(x->scratch, x->c, doc));) {
    work_yields(x->op, &budget, NULL, NULL);
    if (!write_propose(x->w, err) || !filter_job_run(job, &budget, err) || !lock_namespace(x, err)) return false;
  }
  return true;
}

[[nodiscard]] static bool put_document(struct writer *x, const bson_t *doc, bool may_exist, struct error *err) {
  bson_value_t id;
  if (!doc_value(doc, "_id", &id)) return error_set(err, ERR_NoSuchKey, "A document of the range has no _id");
  if (!decide_filters(x, doc, err)) return false;
  for (enum put p; (p = try_put(x, doc, &id, may_exist, err)) != PUT_DONE;)
    if (p == PUT_FAILED || !write_wait(x->op, x->w, err) || !lock_namespace(x, err)) return false;
  x->n++;
  x->bytes += doc->len;
  arena_reset(x->scratch);
  return true;
}

// --- the clone ---

[[nodiscard]] static bool write_array(struct writer *x, const bson_t *array, bool may_exist, struct error *err) {
  for (bson_iter_t it = doc_iter(array); bson_iter_next(&it);) {
    const bson_t *doc = ITER_DOC(&it);
    const bson_t *received = corrupt_if_requested(x->op->arena, doc);
    if ((received && !put_document(x, received, may_exist, err)) || !writer_pause(x, err)) return false;
  }
  return true;
}

// Fetches and writes one batch. Sets *more if the donor has further batches.
[[nodiscard]] static bool clone_batch(struct operation *op, struct migration_recipient *r, bool *more,
                                      struct error *err) {
  const bson_t *reply = r->first_batch ? r->first_batch : fetch_documents(op, r, err);
  bson_t objects;
  r->first_batch = NULL;
  if (!reply) return false;
  if (!doc_doc(reply, "objects", &objects)) return error_set(err, ERR_NoSuchKey, "_migrateClone answered no objects");
  *more = doc_bool(reply, "more", false);
  if (bson_empty(&objects)) return true;
  struct writer x;
  if (!writer_end(&x, writer_begin(&x, op, r, err) && write_array(&x, &objects, false, err), err)) return false;
  r->cloned += x.n;
  r->cloned_bytes += x.bytes;
  return throttle_await_batch(op, r->sh->node.repl, r->throttle, err);
}

struct clone {
  struct migration_recipient *r;
  bool over;          // the donor has no more documents
  struct error error; // the first one
};

[[nodiscard]] static bool clone_step(struct operation *op, void *ctx, bool *more, struct error *err) {
  struct clone *c = ctx;
  *more = !c->over && !c->error.code; // stop if another branch has finished or failed
  if (!*more) return true;
  if (!clone_batch(op, c->r, more, err)) return false;
  if (!*more) c->over = true;
  return true;
}

static void clone_branch(struct operation *op, size_t i, void *ctx) {
  struct clone *c = ctx;
  struct error err = {0};
  if (!op_in_batches(op, clone_step, c, &err) && !c->error.code) c->error = err;
}

bool recipient_clone(struct operation *op, struct migration_recipient *r, struct error *err) {
  struct clone c = {.r = r};
  op_parallel(op, fetches_in_flight(r), clone_branch, &c);
  r->sh->counters.docs_cloned_on_recipient += r->cloned;
  r->sh->counters.bytes_cloned_on_recipient += r->cloned_bytes;
  if (!c.error.code) return true;
  *err = c.error;
  return false;
}

// --- changes ---

// Deletes the staged documents with this `_id`. In another file, the `_id` belongs to another document.
[[nodiscard]] static bool delete_staged(struct writer *x, const bson_value_t *id, struct error *err) {
  struct id_group group = id_group_open(x->scratch, x->c, id, x->r->file);
  struct scan_row row;
  while (id_group_next(&group, &row, err)) {
    change_delete(write_changes(x->w), x->c, x->r->file, row.rid, id);
    (void)id_set_add(&x->replaced, row.rid);
  }
  id_group_close(&group);
  return !err->code;
}

[[nodiscard]] static bool delete_array(struct writer *x, const bson_t *array, struct error *err) {
  for (bson_iter_t it = doc_iter(array); bson_iter_next(&it);) {
    bson_value_t id;
    const bson_t *doc = ITER_DOC(&it);
    if (!still_staged(x, err)) return false;
    if (!doc_value(doc, "_id", &id)) return error_set(err, ERR_NoSuchKey, "A deleted document has no _id");
    if (!delete_staged(x, &id, err)) return false;
    set_displaced(x, &id, 0);
    x->n++;
    arena_reset(x->scratch);
    if (!writer_pause(x, err)) return false;
  }
  return true;
}

// A document that was deleted and inserted again must not keep its old position in a capped collection.
[[nodiscard]] static bool apply_deletions(struct writer *x, struct error *err) {
  return !x->c->traits->capped || (write_commit(x->op, x->w, err) && lock_namespace(x, err));
}

[[nodiscard]] static bool write_mods(struct operation *op, struct migration_recipient *r, const bson_t *reply,
                                     int64_t *n, struct error *err) {
  bson_t deleted, reload;
  if (!doc_doc(reply, "deleted", &deleted) || !doc_doc(reply, "reload", &reload))
    return error_set(err, ERR_NoSuchKey, "_transferMods answered no deleted or reload");
  struct writer x;
  bool ok = writer_begin(&x, op, r, err) && delete_array(&x, &deleted, err) && apply_deletions(&x, err) &&
            write_array(&x, &reload, collection_id_is_unique(x.c), err);
  if (!writer_end(&x, ok, err)) return false;
  *n += x.n;
  r->sh->counters.docs_caught_up_on_recipient += x.n;
  r->sh->counters.bytes_caught_up_on_recipient += x.bytes;
  return true;
}

struct mods {
  struct migration_recipient *r;
  int64_t fetched; // the number of documents
};

[[nodiscard]] static bool mods_step(struct operation *op, void *ctx, bool *more, struct error *err) {
  struct mods *m = ctx;
  const bson_t *reply = recipient_fetch(op, m->r, "_transferMods", BATCH_FACTOR, err);
  if (!reply) return false;
  *more = doc_bool(reply, "more", false);
  m->r->new_records = doc_bool(reply, "records", false);
  return doc_i64(reply, "size", 0) == 0 || write_mods(op, m->r, reply, &m->fetched, err);
}

bool recipient_mods(struct operation *op, struct migration_recipient *r, int64_t *fetched, struct error *err) {
  struct mods m = {.r = r};
  bool ok = op_in_batches(op, mods_step, &m, err);
  *fetched = m.fetched;
  return ok;
}

bool recipient_follow(struct operation *op, struct migration_recipient *r, int64_t *fetched, struct error *err) {
  return recipient_mods(op, r, fetched, err) && (!r->new_records || recipient_records(op, r, err));
}
