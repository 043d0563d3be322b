// The insert command.
#include "common/bson/sorted_fields.h"
#include "common/node/catalog/time_series_catalog.h"
#include "common/node/catalog/virtual.h"
#include "common/node/crud/crud.h"

#include "common/base/memory_shares.h"
#include "common/bson/doc.h"
#include "common/node/crud/local_database.h"
#include "common/node/crud/orphans.h"
#include "common/node/crud/preparation.h"
#include "common/node/internal.h"
#include "common/node/transactions/moved_documents.h"
#include "common/query/buckets.h"
#include "common/repl/writes/operations.h"
#include "common/service/requests/bucket_insert.h"

struct insert_statement {
  struct request *r;
  const bson_t *doc;
  const bson_t *answer;
  struct budget budget;
  bool is_measurement;
  const char *sorted_field; // the meta field if its fields are to be sorted, or NULL
  bool arrives;             // the document comes from another shard, because its shard key was updated
};

[[nodiscard]] static bool make_document(void *statement, struct arena *a, const bson_t *before, struct preparation *out,
                                        struct error *err) {
  enum { COPIES = 2 }; // the document is copied once for the _id, and once for the timestamps or the meta field
  struct insert_statement *s = statement;
  if (!memory_admits(s->doc->len, COPIES, err)) return false;
  if (!s->is_measurement) return document_for_insert(a, document_with_times(s->r, a, s->doc), &out->after, err);
  if (!measurement_for_insert(a, s->doc, &out->after, err)) return false;
  if (s->sorted_field) out->after = doc_sort_within(a, out->after, s->sorted_field, &s->budget, err);
  return out->after != NULL;
}

static const bson_t *answer_of(void *statement, struct arena *a, const bson_t *before, const bson_t *after) {
  return ((const struct insert_statement *)statement)->answer;
}

[[nodiscard]] static enum step evaluate_insert(struct batch *b, void *statement, struct error *err) {
  struct insert_statement *s = statement;
  struct collection *c;
  struct preparation p;
  enum step step = batch_collection(b, true, &c, err);
  if (step != STEP_DONE) return step;
  struct time_series series;
  s->is_measurement = collection_time_series(c, &series);
  bool sorts = collection_sorts_meta(c) && !time_series_is_restore(b->r->body);
  s->sorted_field = sorts ? arena_strdup(b->op->arena, series.meta_field) : NULL; // the evaluation can outlive `c`
  step = prepare_document(b, c, NULL, &(struct recipe){make_document, answer_of, s, &s->budget}, &p, err);
  // An orphan with this _id may remain from a time when the document was on this shard, before its chunk migrated. The
  // document arrives in a transaction, so the deletion of the orphan is visible at once.
  bool removed;
  if (step == STEP_DONE && s->arrives) step = orphan_remove(b, c, p.after, true, &removed, err);
  return step == STEP_DONE ? insert_step(b, c, &p, err) : step;
}

[[nodiscard]] static enum outcome insert_one(struct batch *b, size_t i, size_t total, struct insert_statement *s,
                                             struct error *err) {
  const bson_t *answer;
  if (i % OPLOG_INSERT_BATCH == 0) { // MongoDB begins an oplog entry here.
    write_end_batch(b->w);
    b->oplog_batch = OPLOG_INSERT_BATCH;
  }
  enum outcome outcome = batch_run(b, i, total, evaluate_insert, s, &answer, err);
  // If a document fails, MongoDB inserts the others of its batch one at a time.
  if (!b->transaction && (outcome == OUTCOME_FAILED || outcome == OUTCOME_STOP)) {
    write_split_batch(b->w);
    b->oplog_batch = 1;
  }
  return outcome;
}

// Inserts the documents, which come from an array in the body or from a document sequence.
[[nodiscard]] static bool insert_all(struct batch *b, struct documents *docs, int32_t *n, struct error *err) {
  bson_t *answer = arena_bson(b->op->arena), doc, recorded;
  bool arrives = b->transaction && b->r->has_shard_version && doc_doc(b->r->body, "recordedAs", &recorded);
  if (arrives) moved_documents_note(b->r->transaction, b->ns);
  if (arrives)
    bson_concat(answer, &recorded);
  else
    BSON_APPEND_INT32(answer, "n", 1);
  for (size_t i = 0; documents_next(docs, &doc); i++) {
    struct insert_statement s = {.r = b->r, .doc = &doc, .answer = answer, .arrives = arrives};
    switch (insert_one(b, i, docs->count, &s, err)) {
    case OUTCOME_ANSWERED: (*n)++; break;
    case OUTCOME_DONE:
      (*n)++;
      b->n->own->ops.insert++;
      break;
    case OUTCOME_FAILED: break;
    case OUTCOME_STOP: return true;
    case OUTCOME_ABORT: return false;
    }
  }
  return true;
}

bool insert_run(struct request *r, bson_t *reply, struct error *err) {
  struct documents docs;
  if (!request_needs_collection(r, err) || !request_documents(r, "documents", &docs, err)) return false;
  if (docs.count == 0) {
    return error_set(err, ERR_InvalidLength, "Write batch sizes must be between 1 and %d. Got 0 operations.",
                     MESSAGE_MAX_STATEMENTS);
  }
  if (virtual_is_own(request_node(r), r->ns)) return own_insert(r, &docs, reply, err);
  const char *series = buckets_owner(r->coll);
  if (series && !store_collection(request_node(r)->store, r->ns))
    return bucket_insert_run(r, request_node(r)->dispatcher, series, reply, err);
  struct batch *b = arena_alloc(r->op->arena, sizeof *b);
  int32_t n = 0;
  if (!batch_begin(b, r, r->ns, err) || !insert_all(b, &docs, &n, err) || !batch_commit(b, err)) return false;
  BSON_APPEND_INT32(reply, "n", n);
  batch_reply(b, reply);
  return true;
}
