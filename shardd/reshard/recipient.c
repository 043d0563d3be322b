// Applies one batch of a donor, in log entries that change streams omit. See recipient.h. Start at recipient_receive().
#include "shardd/reshard/recipient.h"

#include "common/bson/doc.h"
#include "common/bson/doc_array.h"
#include "common/net/loop/work.h"
#include "common/node/crud/write_batch.h"
#include "common/query/index/index_form.h"
#include "common/query/index/regex_filter.h"
#include "common/store/catalog/description.h"
#include "common/store/catalog/successor.h"
#include "common/service/faults/fail_points.h"
#include "shardd/migration/recipient.h"
#include "shardd/ranges/id_group.h"

enum { MAX_DONORS = 100000 };

struct receiver {
  struct operation *op;
  struct node *node;
  struct write *w;
  struct arena *scratch; // is reset for each element of the batch
  uint8_t uuid[16];
  int64_t donor, donors;
  bool last, appends;
  struct bson_array rejected;
};

// The stored document that has the same _id as an element of the batch. `own` and `foreign` are false if none exists.
struct existing {
  bson_value_t id;
  struct key key;
  uint32_t file;
  int64_t rid;
  bool own, foreign; // it came from this donor, or from another one
};

[[nodiscard]] static enum step find_existing(struct receiver *rx, struct collection *c, const bson_t *doc,
                                             struct existing *old, struct error *err) {
  struct buf key __attribute__((cleanup(buf_cleanup))) = {0};
  *old = (struct existing){0};
  if (!doc_value(doc, "_id", &old->id)) {
    error_set(err, ERR_NoSuchKey, "A document of the batch has no _id");
    return STEP_FAILED;
  }
  collection_id_key(c, &key, &old->id);
  old->key = key_copy(rx->scratch, &key);
  if (!write_lock_unique(rx->w, c, 0, old->key)) return STEP_WAIT;
  if (!store_find_unique(c, c->indexes[0], old->key, &old->file, &old->rid)) return STEP_DONE;
  old->own = old->rid % rx->donors == rx->donor;
  old->foreign = !old->own;
  return STEP_DONE;
}

// Deletes this donor's documents with the `_id` of `doc`. It needs no lock, because only this donor writes these
// documents, and its previous batch has been applied.
[[nodiscard]] static bool delete_group(struct receiver *rx, struct collection *c, const bson_t *doc,
                                       struct error *err) {
  bson_value_t id;
  struct scan_row row;
  if (!doc_value(doc, "_id", &id)) return error_set(err, ERR_NoSuchKey, "A deleted document has no _id");
  struct id_group group = id_group_open(rx->scratch, c, &id, 0);
  while (id_group_next(&group, &row, err))
    if (row.rid % rx->donors == rx->donor) change_delete(write_changes(rx->w), c, row.file, row.rid, &id);
  id_group_close(&group);
  return !err->code;
}

[[nodiscard]] static enum step delete_document(struct receiver *rx, struct collection *c, const bson_t *doc,
                                               struct error *err) {
  if (rx->appends) return delete_group(rx, c, doc, err) ? STEP_DONE : STEP_FAILED;
  struct existing old;
  enum step step = find_existing(rx, c, doc, &old, err);
  if (step == STEP_DONE && old.own) change_delete(write_changes(rx->w), c, old.file, old.rid, &old.id);
  return step;
}

// Locks the document's unique keys. Fails with DuplicateKey if another document has one of them.
[[nodiscard]] static enum step claim_keys(struct receiver *rx, struct collection *c, const bson_t *doc,
                                          const struct existing *old, struct error *err) {
  if (old->foreign) {
    (void)duplicate_error(err, rx->op->arena, c->ns, c->indexes[0], doc, old->key);
    return STEP_FAILED;
  }
  for (size_t n = 1; n < c->n_indexes; n++) {
    const struct index *i = c->indexes[n];
    struct index_keys keys = {0};
    if (i->unique && !index_keys_in(i, rx->scratch, doc, &keys, err)) return STEP_FAILED;
    for (size_t k = 0; k < keys.n; k++) {
      uint32_t file;
      int64_t rid;
      if (!write_lock_unique(rx->w, c, i->id, keys.keys[k])) return STEP_WAIT;
      if (!store_find_unique(c, i, keys.keys[k], &file, &rid) || (old->own && rid == old->rid)) continue;
      (void)duplicate_error(err, rx->op->arena, c->ns, i, doc, keys.keys[k]);
      return STEP_FAILED;
    }
  }
  return STEP_DONE;
}

// Returns an unused record id that identifies this donor.
static int64_t new_rid(const struct receiver *rx, struct collection *c) {
  int64_t rid = collection_next_rid(c);
  while (rid % rx->donors != rx->donor) rid = collection_next_rid(c);
  return rid;
}

[[nodiscard]] static enum step put_document(struct receiver *rx, struct collection *c, const bson_t *doc,
                                            struct error *err) {
  struct existing old = {0};
  enum step step = rx->appends ? STEP_DONE : find_existing(rx, c, doc, &old, err);
  if (step == STEP_DONE && !indexes_check_limits(c, doc, err)) return STEP_FAILED;
  if (step == STEP_DONE) step = claim_keys(rx, c, doc, &old, err);
  if (step == STEP_FAILED && err->code == ERR_DuplicateKey && !rx->last) {
    bson_array_add_value(&rx->rejected, old.id);
    if (old.own) change_delete(write_changes(rx->w), c, old.file, old.rid, &old.id);
    return STEP_DONE;
  }
  if (step != STEP_DONE) return step;
  if (old.own)
    change_replace(write_changes(rx->w), c, old.file, old.rid, doc);
  else
    change_put(write_changes(rx->w), c, c->files[0]->id, new_rid(rx, c), doc); // the collection has one file
  return STEP_DONE;
}

[[nodiscard]] static enum step put_record(struct receiver *rx, struct collection *c, const bson_t *record,
                                          struct error *err) {
  records_add(rx->w, c, &(struct record_list){.docs = &record, .n = 1});
  return STEP_DONE;
}

typedef enum step (*element_fn)(struct receiver *rx, struct collection *c, const bson_t *element, struct error *err);

[[nodiscard]] static bool apply_element(struct receiver *rx, const bson_t *element, element_fn fn, struct error *err) {
  for (;;) {
    struct collection *c = store_collection_by_uuid(rx->node->store, rx->uuid);
    if (!c || !namespace_is_aside(c->ns))
      return error_set(err, ERR_NoSuchReshardCollection, "The recipient has aborted this resharding");
    arena_reset(rx->scratch);
    struct filter_job *job = fn == put_document ? indexes_next_job(rx->scratch, c, element) : NULL;
    if (job) {
      if (!write_propose(rx->w, err) || !filter_job_run(job, work_yielding(rx->op), err)) return false;
      continue;
    }
    enum step step = write_lock_namespace(rx->w, c->ns, false) ? fn(rx, c, element, err) : STEP_WAIT;
    if (step != STEP_WAIT) return step == STEP_DONE;
    if (!write_wait(rx->op, rx->w, err)) return false;
  }
}

[[nodiscard]] static bool apply_list(struct receiver *rx, const bson_t *batch, const char *name, element_fn fn,
                                     struct error *err) {
  bson_t list, element;
  if (!doc_doc(batch, name, &list)) return error_set(err, ERR_NoSuchKey, "The batch has no %s", name);
  for (bson_iter_t it = doc_iter(&list); bson_iter_next(&it);) {
    iter_doc(&element, &it);
    const bson_t *received = fn == put_document ? corrupt_if_requested(rx->op->arena, &element) : &element;
    if (received && !apply_element(rx, received, fn, err)) return false;
    if (op_yield_due(rx->op) && !(write_propose(rx->w, err) && op_yield(rx->op, err))) return false;
  }
  return true;
}

bool recipient_receive(struct request *r, bson_t *reply, struct error *err) {
  if (!fail_point_pause(r->op, FAIL_reshardingPauseRecipientDuringCloning, err)) return false;
  struct arena *scratch __attribute__((cleanup(arena_cleanup))) = arena_new();
  struct node *n = &shard_of(r)->node;
  struct receiver rx = {.op = r->op,
                        .node = n,
                        .w = write_begin(r->op, n->repl),
                        .scratch = scratch,
                        .donor = doc_i64(r->body, "donor", -1),
                        .donors = doc_i64(r->body, "donors", 0),
                        .last = doc_bool(r->body, "last", false),
                        .appends = doc_bool(r->body, "appends", false),
                        .rejected = {.bson = arena_bson(r->op->arena)}};
  if (!doc_uuid(r->body, "id", rx.uuid) || rx.donor < 0 || rx.donor >= rx.donors || rx.donors > MAX_DONORS)
    return error_set(err, ERR_BadValue, "A batch requires the id of its resharding and the number of its donor");
  write_of_move(rx.w);
  uint64_t unread = store_unread(n->store);
  // A lookup that finds nothing must be reliable. The commit or the barrier proves that this member is not a deposed
  // primary, and store_all_read() proves that no file was unreadable.
  if (!write_admit(r->op, n->repl, err) || !apply_list(&rx, r->body, "deleted", delete_document, err) ||
      !apply_list(&rx, r->body, "documents", put_document, err) ||
      !apply_list(&rx, r->body, "records", put_record, err) || !write_commit(r->op, rx.w, err) ||
      (!write_last_index(rx.w) && !repl_barrier(r->op, n->repl, err)) || !store_all_read(n->store, unread, err))
    return false;
  BSON_APPEND_ARRAY(reply, "refused", rx.rejected.bson);
  return true;
}
