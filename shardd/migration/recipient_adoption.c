// The end of an incoming migration. The recipient adopts the staged file, and later applies the donor's decision.
//
// Invariants
// - The adoption is one log entry. It stores the last records of retryable writes, activates the file for the range,
//   and stores the documents from which a later primary recovers the migration. The recipient replies to the donor's
//   commit request when that entry is applied.
// - No `_id` in the file occurs in another range of this shard. No write is in flight when that is checked.
// - Until the donor's decision, the adopted documents are orphans here: this shard's metadata does not assign the range
//   to it, and the range deletion task counts them. The critical section blocks writes to the collection until then.
#include "common/base/invariant.h"
#include "shardd/migration/recipient.h"

#include <string.h>

#include "common/bson/doc.h"
#include "shardd/metadata/critical_section.h"
#include "shardd/ranges/range_deleter.h"

// --- the adoption ---

static const char *section_reason(struct arena *a, const struct migration_recipient *r) {
  return arena_printf(a, "{ recvChunk: \"%s\", fromShard: \"%s\" }", r->ns, r->from_shard);
}

[[nodiscard]] static bool put_documents(struct operation *op, struct migration_recipient *r, struct write *w,
                                        struct error *err) {
  struct node *n = &r->sh->node;
  struct arena *a = op->arena;
  struct recipient_doc doc = {.ns = r->ns,
                              .session_id = r->session_id,
                              .min = r->min,
                              .max = r->max,
                              .donor = r->from_shard,
                              .txn_number = r->txn_number};
  memcpy(doc.id, r->id, 16);
  memcpy(doc.lsid, r->lsid, 16);
  struct range_deletion_doc task;
  if (!range_deleter_task(r->sh->deleter, a, r->id, &task))
    return error_set(err, ERR_InternalError, "The range deletion task of the range being received is gone");
  task.orphans = r->adopted.documents;
  return local_put(n, w, RECIPIENTS_NS, recipient_doc_make(a, &doc), err) &&
         local_put(n, w, SECTIONS_NS, section_document(a, r->ns, r->session_id, section_reason(a, r), false), err) &&
         local_put(n, w, RANGE_DELETIONS_NS, range_deletion_doc_make(a, &task), err);
}

// A document that was deleted to free a unique key must have been sent again, or reported as deleted.
[[nodiscard]] static bool check_none_displaced(const struct migration_recipient *r, struct error *err) {
  if (!r->displaced || !map_count(r->displaced)) return true;
  return error_set(err, ERR_DuplicateKey,
                   "%zu documents of the range have the same key as another document in a unique index of %s; run "
                   "validate with full: true on shard %s to find them",
                   map_count(r->displaced), r->ns, r->from_shard);
}

[[nodiscard]] static bool write_adoption(struct operation *op, struct migration_recipient *r,
                                         const struct record_list *l, struct error *err) {
  struct write *w = write_begin(op, r->sh->node.repl);
  while (!write_lock_namespace(w, r->ns, true))
    if (!write_wait(op, w, err)) return false;
  struct collection *c = recipient_collection(r, err);
  const struct range_file *f = c ? collection_file(c, r->file) : NULL;
  if (!f || f->state != FILE_STAGED)
    return error_set(err, ERR_NamespaceNotFound, "The staged documents of a range of %s are gone", r->ns);
  r->adopted = (struct checksum){.documents = f->count, .sum = tally_checksum(r->tally).sum};
  if (!checksum_verify(r->ns, r->donor_checksum, r->adopted, err)) return false;
  write_atomic(w);
  if (!recipient_ids_unique(op, r, w, c, err)) return false;
  records_add(w, c, l);
  change_adopt(write_changes(w), r->collection, r->file, bound_key(op->arena, r->min), bound_key(op->arena, r->max));
  return put_documents(op, r, w, err) && write_commit(op, w, err);
}

bool recipient_adopt(struct operation *op, struct migration_recipient *r, struct error *err) {
  if (!section_enter(op, r->sh, r->ns, r->session_id, section_reason(op->arena, r), false, err)) return false;
  r->section_began_ms = loop_now_ms(op->loop);
  int64_t fetched = 0;
  struct record_list records __attribute__((cleanup(records_cleanup))) = {0};
  bool ok = (!r->more_changes || recipient_mods(op, r, &fetched, err)) && check_none_displaced(r, err) &&
            records_collect(op, r, &records, err) && write_adoption(op, r, &records, err);
  r->steady += fetched;
  if (!ok) section_leave(r->sh, r->ns, r->session_id);
  return ok;
}

// --- the donor's decision ---

[[nodiscard]] static bool settle_task(struct operation *op, struct shard *sh, struct write *w, const uint8_t id[16],
                                      enum decision decision, struct error *err) {
  struct range_deletion_doc task;
  bson_value_t key = value_uuid(id);
  if (decision == DECISION_COMMITTED) return local_delete(&sh->node, w, RANGE_DELETIONS_NS, &key, err);
  if (!range_deleter_task(sh->deleter, op->arena, id, &task)) return true;
  task.pending = false;
  task.now = true;
  return local_put(&sh->node, w, RANGE_DELETIONS_NS, range_deletion_doc_make(op->arena, &task), err);
}

bool recipient_settle(struct operation *op, struct shard *sh, const char *ns, const uint8_t id[16],
                      enum decision decision, struct error *err) {
  INVARIANT(decision != DECISION_NONE);
  struct write *w = write_begin(op, sh->node.repl);
  bson_value_t key = value_uuid(id), section = value_str(ns);
  write_atomic(w);
  return local_delete(&sh->node, w, RECIPIENTS_NS, &key, err) &&
         local_delete(&sh->node, w, SECTIONS_NS, &section, err) && settle_task(op, sh, w, id, decision, err) &&
         write_commit(op, w, err);
}

bool migration_is_adopted(struct operation *op, struct shard *sh, const uint8_t id[16]) {
  bson_value_t key = value_uuid(id);
  const bson_t *doc;
  return local_find_id(&sh->node, op->arena, RECIPIENTS_NS, &key, &doc);
}

bool recipient_unstage(struct operation *op, struct shard *sh, const char *ns, const uint8_t id[16],
                       const uint8_t collection[16], uint32_t file, struct error *err) {
  struct write *w = write_begin(op, sh->node.repl);
  write_is_patient(w);
  while (!write_lock_namespace(w, ns, true))
    if (!write_wait(op, w, err)) return false;
  // An interrupted operation may have proposed an adoption that has been applied since. The range must then await the
  // donor's decision.
  if (migration_is_adopted(op, sh, id)) {
    write_abandon(w);
    return error_set(err, ERR_ConflictingOperationInProgress,
                     "The range is adopted and waits for the donor's decision");
  }
  struct range_deletion_doc task;
  if (range_deleter_task(sh->deleter, op->arena, id, &task) && !task.pending) {
    write_abandon(w); // the migration was aborted after the adoption, so the range deleter cleans up
    return true;
  }
  const struct collection *c = store_collection_by_uuid(sh->node.store, collection);
  const struct range_file *f = c ? collection_file(c, file) : NULL;
  write_atomic(w);
  if (f && f->state == FILE_STAGED) change_unfile(write_changes(w), collection, file);
  bson_value_t key = value_uuid(id);
  return local_delete(&sh->node, w, RANGE_DELETIONS_NS, &key, err) && write_commit(op, w, err);
}
