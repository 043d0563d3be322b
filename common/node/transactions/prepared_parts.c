// The documents of config.preparedTransactionParts. See prepared_parts.h.
#include "common/node/transactions/prepared_parts.h"

#include "common/base/log.h"
#include "common/bson/doc.h"
#include "common/node/local.h"
#include "common/node/transactions/prepared.h"

// Returns a new document that has only the _id of a part.
static bson_t *begin_part(struct arena *a, const uint8_t lsid[16], int64_t txn_number, int32_t number) {
  bson_t *doc = arena_bson(a), id;
  BSON_APPEND_DOCUMENT_BEGIN(doc, "_id", &id);
  doc_append_uuid(&id, "lsid", lsid);
  BSON_APPEND_INT64(&id, "txnNumber", txn_number);
  BSON_APPEND_INT32(&id, "part", number);
  bson_append_document_end(doc, &id);
  return doc;
}

struct part_writer {
  struct operation *op;
  struct transaction *transaction;
  struct write *write;
  struct error *err;
};

// Yielding between the puts is safe, because the write takes only the locks of new documents and never waits for one.
static bool put_part(void *ctx, const bson_t *saved) {
  const struct part_writer *s = ctx;
  struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
  bson_t *doc = begin_part(a, s->transaction->lsid, s->transaction->txn_number, s->transaction->n_parts++);
  bson_concat(doc, saved);
  if (!local_put(s->transaction->node, s->write, PREPARED_PARTS_NS, doc, s->err)) return false;
  write_end_part(s->write);
  return op_yield_if_due(s->op, s->err);
}

bool prepared_parts_put(struct operation *op, struct transaction *t, struct write *w, struct error *err) {
  return write_save_parts(t->write, put_part, &(struct part_writer){op, t, w, err});
}

// Deleting a large document takes as long as reading it, so each deletion is a part of its own.
bool prepared_parts_delete(struct transaction *t, struct write *w, struct error *err) {
  for (int32_t i = 0; i < t->n_parts; i++) {
    struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
    bson_value_t id;
    write_end_part(w);
    if (!doc_value(begin_part(a, t->lsid, t->txn_number, i), "_id", &id) ||
        !local_delete(t->node, w, PREPARED_PARTS_NS, &id, err))
      return false;
  }
  return true;
}

const bson_t *prepared_parts_get(struct node *n, struct arena *a, const uint8_t lsid[16], int64_t txn_number,
                                 int32_t number) {
  const bson_t *doc = NULL;
  bson_value_t id;
  if (!doc_value(begin_part(a, lsid, txn_number, number), "_id", &id) ||
      !local_find_id(n, a, PREPARED_PARTS_NS, &id, &doc))
    log_error("TXN", "A part of a prepared transaction is missing", "txnNumber:l part:d", txn_number, number);
  return doc;
}
