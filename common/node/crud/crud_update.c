// The update command.
#include "common/bson/doc_array.h"
#include "common/node/catalog/virtual.h"
#include "common/node/crud/crud.h"

#include "common/bson/doc.h"
#include "common/node/crud/local_database.h"
#include "common/node/crud/update_step.h"
#include "common/node/internal.h"
#include "common/service/profiling/query_counters.h"

struct update_totals {
  int32_t n, modified;
  struct bson_array upserted; // an array of {index, _id}
};

static void add_upserted(struct update_totals *t, size_t i, const bson_value_t *id) {
  bson_t *doc = BSON_ARRAY_BEGIN_DOC(&t->upserted);
  BSON_APPEND_INT32(doc, "index", (int32_t)i);
  doc_append_value(doc, "_id", id);
  bson_array_end_doc(&t->upserted, doc);
}

// Adds the stored reply of a statement that was executed before.
static void add_answer(struct update_totals *t, size_t i, const bson_t *answer) {
  t->n += (int32_t)doc_i64(answer, "n", 0);
  t->modified += (int32_t)doc_i64(answer, "nModified", 0);
  bson_value_t id;
  if (doc_value(answer, "upserted", &id)) add_upserted(t, i, &id);
}

// Each statement has its own arena, which is freed when it ends, because a batch may have 100,000 statements.
[[nodiscard]] static enum outcome run_statement(struct batch *b, size_t i, size_t total, const bson_t *spec,
                                                struct update_totals *t, struct error *err) {
  struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
  struct update_statement s;
  // Parsing a large statement may yield, so the batch must propose its changes first.
  if (spec->len > QUERY_LARGE && !batch_pause(b, err)) return OUTCOME_ABORT;
  if (!update_statement_parse(b->r, a, spec, &s, err)) return batch_refuse(b, i, total, err);
  const bson_t *answer;
  enum outcome outcome = batch_run(b, i, total, update_evaluate, &s, &answer, err);
  if (outcome == OUTCOME_ANSWERED) {
    batch_matched(b, i, doc_i64(answer, "n", 0) > 0);
    add_answer(t, i, answer);
    return outcome;
  }
  b->n->own->ops.update++;
  dispatcher_counters(b->n->dispatcher)->multi_updates += s.multi;
  // A statement that was rejected as stale has changed nothing, and the router will send it again. MongoDB reports no
  // counts for a statement that fails halfway. They are reported if a change of placement has ended the statement
  // (QueryPlanKilled), so that the client can continue from there.
  bool failed = outcome != OUTCOME_DONE;
  if (b->refused || (failed && err->code != ERR_QueryPlanKilled)) return outcome;
  batch_matched(b, i, s.matched > 0 || s.upserted);
  t->n += s.matched + s.upserted;
  t->modified += s.modified;
  if (s.upserted) add_upserted(t, i, &s.upserted_id);
  return outcome;
}

[[nodiscard]] static bool update_all(struct batch *b, struct documents *specs, struct update_totals *t,
                                     struct error *err) {
  bson_t spec;
  for (size_t i = 0; documents_next(specs, &spec); i++) {
    enum outcome outcome = run_statement(b, i, specs->count, &spec, t, err);
    if (outcome == OUTCOME_ABORT) return false;
    if (outcome == OUTCOME_STOP) break;
  }
  return true;
}

bool update_run(struct request *r, bson_t *reply, struct error *err) {
  struct documents specs;
  if (!request_needs_collection(r, err) || !request_documents(r, "updates", &specs, err)) return false;
  if (specs.count == 0) {
    return error_set(err, ERR_InvalidLength, "Write batch sizes must be between 1 and %d. Got 0 operations.",
                     MESSAGE_MAX_STATEMENTS);
  }
  if (virtual_is_own(request_node(r), r->ns)) return own_update(r, &specs, reply, err);
  struct batch *b = arena_alloc(r->op->arena, sizeof *b);
  struct update_totals t = {.upserted.bson = arena_bson(r->op->arena)};
  if (!batch_begin(b, r, r->ns, err) || !update_all(b, &specs, &t, err) || !batch_commit(b, err)) return false;
  BSON_APPEND_INT32(reply, "n", t.n);
  if (t.upserted.n) BSON_APPEND_ARRAY(reply, "upserted", t.upserted.bson);
  BSON_APPEND_INT32(reply, "nModified", t.modified);
  batch_reply(b, reply);
  return true;
}
