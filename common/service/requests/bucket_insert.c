// See bucket_insert.h.
#include "common/service/requests/bucket_insert.h"

#include "common/bson/doc.h"
#include "common/bson/doc_array.h"
#include "common/query/buckets.h"

enum { BATCH_DOCUMENTS = 1000, BATCH_BYTES = 1 << 20 };

struct restore {
  struct request *r;
  struct dispatcher *dispatcher;
  const char *collection;
  struct time_series series;
  struct documents buckets;
  struct arena *unpacked; // holds the current bucket's measurements
  bson_t **docs;
  size_t next, n;
  bool keeps_order;      // bucket_keeps_meta_order() of the current bucket
  bson_t *concern_error; // the first writeConcernError, or empty
};

[[nodiscard]] static bool read_options(struct restore *x, struct error *err) {
  struct request *r = x->r;
  bson_t *list = arena_bson(r->op->arena), *answer = arena_bson(r->op->arena), cursor, batch, entry, options;
  BCON_APPEND(list, "listCollections", BCON_INT32(1), "filter", "{", "name", BCON_UTF8(x->collection), "}");
  if (!dispatch_local(x->dispatcher, r->op, r->db, list, answer, err)) return false;
  return (doc_doc(answer, "cursor", &cursor) && doc_doc(&cursor, "firstBatch", &batch) &&
          doc_doc(&batch, "0", &entry) && doc_doc(&entry, "options", &options) &&
          time_series_of(&options, &x->series)) ||
         error_set(err, ERR_InvalidNamespace, "cannot write to '%s': '%s' is not a time-series collection", r->ns,
                   x->collection);
}

// Decoding can produce strings that are not UTF-8, so each measurement is validated like a client's document.
// Sets *keeps_order to bucket_keeps_meta_order() of the batch's buckets, which all agree in it.
[[nodiscard]] static bool fill_batch(struct restore *x, struct bson_array *batch, bool *keeps_order,
                                     struct error *err) {
  bson_t bucket;
  while (batch->n < BATCH_DOCUMENTS && batch->bytes < BATCH_BYTES) {
    if (x->next == x->n) {
      if (!documents_next(&x->buckets, &bucket)) return true;
      arena_reset(x->unpacked);
      x->next = 0;
      x->keeps_order = bucket_keeps_meta_order(&bucket);
      if (!bucket_unpack(x->unpacked, &x->series, &bucket, &x->docs, &x->n, err)) return false;
    }
    if (batch->n && *keeps_order != x->keeps_order) return true;
    *keeps_order = x->keeps_order;
    const bson_t *doc = x->docs[x->next++];
    if (!doc_validate(bson_get_data(doc), doc->len, err)) return false;
    bson_array_add(batch, doc);
  }
  return true;
}

[[nodiscard]] static bool insert_batch(struct operation *op, void *ctx, bool *more, struct error *err) {
  struct restore *x = ctx;
  struct bson_array batch = {.bson = arena_bson(op->arena)};
  bson_t *insert = arena_bson(op->arena), *answer = arena_bson(op->arena), part, first;
  bool keeps_order = false;
  if (!fill_batch(x, &batch, &keeps_order, err)) return false;
  *more = batch.n > 0;
  if (!*more) return true;
  BSON_APPEND_UTF8(insert, "insert", x->collection);
  BSON_APPEND_ARRAY(insert, "documents", batch.bson);
  BSON_APPEND_BOOL(insert, "ordered", false);
  BSON_APPEND_BOOL(insert, "bypassEmptyTsReplacement", true);
  BSON_APPEND_BOOL(insert, KEEP_META_ORDER_FIELD, keeps_order);
  if (doc_doc(x->r->body, "writeConcern", &part) && doc_i64(&part, "w", 1) != 0)
    BSON_APPEND_DOCUMENT(insert, "writeConcern", &part);
  if (!dispatch_local(x->dispatcher, op, x->r->db, insert, answer, err)) return false;
  uint64_t time;
  if (doc_timestamp(answer, "operationTime", &time) && time > x->r->operation_time) x->r->operation_time = time;
  if (doc_doc(answer, "writeConcernError", &part) && bson_empty(x->concern_error)) bson_concat(x->concern_error, &part);
  if (!doc_doc(answer, "writeErrors", &part) || !doc_doc(&part, "0", &first)) return true;
  // mongorestore ignores DuplicateKey, and would lose the remaining measurements.
  return error_set(err, ERR_OperationFailed, "cannot insert a measurement of a bucket: %s",
                   doc_str(&first, "errmsg", ""));
}

bool bucket_insert_run(struct request *r, struct dispatcher *d, const char *collection, bson_t *reply,
                       struct error *err) {
  struct arena *unpacked __attribute__((cleanup(arena_cleanup))) = arena_new();
  struct restore x = {.r = r,
                      .dispatcher = d,
                      .collection = collection,
                      .unpacked = unpacked,
                      .concern_error = arena_bson(r->op->arena)};
  if (r->autocommit_given)
    return error_set(err, ERR_OperationNotSupportedInTransaction, "Cannot write to %s in a transaction", r->ns);
  if (!request_documents(r, "documents", &x.buckets, err) || !read_options(&x, err) ||
      !op_in_batches(r->op, insert_batch, &x, err))
    return false;
  BSON_APPEND_INT32(reply, "n", (int32_t)x.buckets.count);
  if (!bson_empty(x.concern_error)) BSON_APPEND_DOCUMENT(reply, "writeConcernError", x.concern_error);
  return true;
}
