// The records of retryable writes migrate with the range. Most are copied before writes are blocked, and the newest
// ones are stored with the adoption.
//
// If the migration fails, the records that were already stored remain here without their range. That is harmless: only
// a retry that is broadcast to all shards can find them, and they correctly tell it that the statement has been
// executed.
#include <stdlib.h>

#include "common/base/tunables.h"
#include "common/bson/doc.h"
#include "common/store/session_time.h"
#include "shardd/migration/recipient.h"

void records_cleanup(struct record_list *l) {
  free(l->docs);
}

// Adds a record to the write. The record has the format of session_scan_next().
static void add_record(struct write *w, const struct collection *c, const bson_t *record) {
  uint8_t lsid[16];
  bson_t reply;
  bson_value_t sk;
  struct key key = {0};
  if (!doc_uuid(record, "l", lsid) || !doc_doc(record, "r", &reply)) return;
  int64_t txn = doc_i64(record, "t", 0);
  int32_t stmt = (int32_t)doc_i64(record, "s", 0);
  // Each migration brings a marker for most sessions of its donor, so this shard often has the marker already.
  // A marker is stored without the collection, so that migrations stop passing it on when it is old.
  bool is_marker = doc_has(record, "marker");
  if (is_marker && (txn < store_session_txn_number(c->store, lsid) || store_session_time(c->store, lsid, txn, stmt)))
    return;
  bool has_key = doc_value(record, "sk", &sk) && sk.value_type == BSON_TYPE_BINARY;
  if (has_key) key = (struct key){.data = sk.value.v_binary.data, .len = sk.value.v_binary.data_len};
  change_session(write_changes(w), lsid, txn, stmt, &reply, is_marker ? NULL : c, has_key ? &key : NULL);
}

void records_add(struct write *w, const struct collection *c, const struct record_list *l) {
  for (size_t i = 0; i < l->n; i++) add_record(w, c, l->docs[i]);
}

static void keep(struct arena *a, const bson_t *records, struct record_list *l) {
  for (bson_iter_t it = doc_iter(records); bson_iter_next(&it);) {
    const bson_t *record = ITER_DOC(&it);
    if (l->n == l->cap) l->docs = array_grow(l->docs, &l->cap, l->n + 1, sizeof *l->docs);
    l->docs[l->n++] = doc_copy(a, record);
    l->bytes += record->len;
  }
}

[[nodiscard]] static bool fetch(struct operation *op, struct migration_recipient *r, struct record_list *l, bool *more,
                                struct error *err) {
  bson_t records;
  const bson_t *reply = recipient_fetch(op, r, "_getNextSessionMods", MOST_BATCH_FACTOR, err);
  if (!reply) return false;
  if (!doc_doc(reply, "oplog", &records)) return error_set(err, ERR_NoSuchKey, "_getNextSessionMods answered no oplog");
  *more = doc_bool(reply, "more", false);
  keep(op->arena, &records, l);
  return true;
}

[[nodiscard]] static bool write_now(struct operation *op, struct migration_recipient *r, struct record_list *l,
                                    struct error *err) {
  const struct collection *c = recipient_collection(r, err);
  if (!c) return false;
  struct write *w = write_begin(op, r->sh->node.repl);
  write_of_move(w);
  records_add(w, c, l);
  l->n = l->bytes = 0;
  return write_commit(op, w, err);
}

[[nodiscard]] static bool fetch_step(struct operation *op, void *recipient, bool *more, struct error *err) {
  struct record_list l __attribute__((cleanup(records_cleanup))) = {0};
  return write_admit(op, ((struct migration_recipient *)recipient)->sh->node.repl, err) &&
         fetch(op, recipient, &l, more, err) && (!l.n || write_now(op, recipient, &l, err));
}

bool recipient_records(struct operation *op, struct migration_recipient *r, struct error *err) {
  return op_in_batches(op, fetch_step, r, err);
}

bool records_collect(struct operation *op, struct migration_recipient *r, struct record_list *l, struct error *err) {
  if (r->records) keep(op->arena, r->records, l);
  for (bool more = r->more_records; more;) {
    if (!fetch(op, r, l, &more, err)) return false;
    if (l->bytes >= (size_t)tunables.adopted_records_bytes && !write_now(op, r, l, err)) return false;
  }
  return true;
}
