// Finds prepare records in the applied log, and restores their transactions in memory. See prepared.h.

#include "common/bson/doc.h"
#include "common/node/internal.h"
#include "common/node/local.h"
#include "common/node/transactions/internal.h"
#include "common/node/transactions/prepared.h"
#include "common/node/transactions/prepared_parts.h"
#include "common/store/change_reader.h"

enum { LOCK_RETRY_MS = 5 };

void prepared_append_id(bson_t *doc, const uint8_t lsid[16], int64_t txn_number) {
  bson_t *id = DOC_BEGIN(doc, "_id");
  doc_append_uuid(id, "lsid", lsid);
  BSON_APPEND_INT64(id, "txnNumber", txn_number);
  bson_append_document_end(doc, id);
}

// Reserves the record ids of prepared documents and the file ids of prepared collections. If another write received one
// of them, the commit would overwrite its data.
static bool reserve_ids(void *ctx, const struct change *c) {
  struct collection *collection = store_collection_by_uuid(ctx, c->uuid);
  if (collection && c->rid) {
    while (collection_next_rid(collection) <= c->rid) continue;
  }
  if (c->kind == CHANGE_CREATE) {
    while (store_next_file_id(ctx) <= c->file) continue;
  }
  return true;
}

// Returns false if the operation is interrupted. The transaction may have been freed in that case.
static bool restore_saved(struct operation *op, struct transaction *t, const bson_t *saved) {
  while (!write_restore(transaction_write(t), saved))
    if (!op_sleep(op, LOCK_RETRY_MS, NULL)) return false;
  changes_each(saved, reserve_ids, t->node->store);
  return true;
}

static bool restore_part(struct operation *op, struct transaction *t, int32_t number) {
  struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
  const bson_t *saved = prepared_parts_get(t->node, a, t->lsid, t->txn_number, number);
  if (saved && !restore_saved(op, t, saved)) return false;
  write_end_part(transaction_write(t));
  return true;
}

// Restores a transaction with all of its locks (rule T2). A command of an earlier term may still hold one of them, but
// it has been killed and will release it. The function yields between the parts of a large transaction only if
// `stepping_up` is set, because no other write can run then.
static void restore_one(struct operation *op, struct node *n, const bson_t *doc, bool stepping_up) {
  bson_t id;
  uint8_t lsid[16];
  if (!doc_doc(doc, "_id", &id) || !doc_uuid(&id, "lsid", lsid)) return;
  struct transaction *t = transaction_restore(n, lsid, doc_i64(&id, "txnNumber", 0));
  t->coordinator = arena_strdup(t->arena, doc_str(doc, "coordinator", ""));
  t->for_client = doc_bool(doc, "forClient", false);
  (void)doc_timestamp(doc, "time", &t->prepared_at);
  bson_t session;
  if (doc_doc(doc, "told", &session)) t->event_session = doc_copy(t->arena, &session);
  t->n_parts = (int32_t)doc_i64(doc, "parts", 0);
  if (!restore_saved(op, t, doc)) return;
  for (int32_t i = 0; i < t->n_parts; i++)
    if (!restore_part(op, t, i) || (stepping_up && !op_yield_if_due(op, NULL))) return;
}

void prepared_restore(struct operation *op, struct node *n) {
  const bson_t **docs;
  size_t found = local_find(n, op->arena, PREPARED_NS, arena_bson(op->arena), NULL, 0, &docs);
  for (size_t i = 0; i < found && op_check(op, NULL); i++) restore_one(op, n, docs[i], true);
}

static const bson_t *find_record(const struct request *r) {
  bson_t *key = arena_bson(r->op->arena);
  const bson_t *doc;
  bson_value_t id;
  prepared_append_id(key, r->lsid, r->txn_number);
  return doc_value(key, "_id", &id) && local_find_id(request_node(r), r->op->arena, PREPARED_NS, &id, &doc) ? doc
                                                                                                            : NULL;
}

bool prepared_has_record(const struct request *r) {
  return find_record(r) != NULL;
}

bool transaction_recover_prepared(struct request *r) {
  struct node *n = request_node(r);
  const bson_t *doc = find_record(r);
  const struct transaction *t = transaction_find(n, r->lsid);
  bool in_memory = t && t->txn_number == r->txn_number && t->state == TRANSACTION_PREPARED;
  if (doc && !in_memory && repl_in_office(n->repl)) restore_one(r->op, n, doc, false);
  return doc != NULL;
}
