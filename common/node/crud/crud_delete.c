// The delete command.
#include "common/base/invariant.h"
#include "common/node/catalog/virtual.h"
#include "common/node/crud/crud.h"

#include "common/bson/doc.h"
#include "common/node/crud/capped.h"
#include "common/node/crud/delete_step.h"
#include "common/node/crud/local_database.h"
#include "common/node/crud/orphans.h"
#include "common/node/crud/preparation.h"
#include "common/node/indexes/ttl.h"
#include "common/node/internal.h"
#include "common/node/plans/ownership.h"
#include "common/repl/writes/operations.h"
#include "common/service/profiling/query_counters.h"

static const bson_t *answer_of(void *statement, struct arena *a, const bson_t *before, const bson_t *after) {
  const struct delete_statement *s = statement;
  if (s->answer) return s->answer(a, s->answer_ctx, before);
  return doc_of_int32(a, "n", 1);
}

enum step delete_document(struct batch *b, void *statement, struct collection *c, const struct exec_row *row,
                          struct error *err) {
  struct delete_statement *s = statement;
  struct recipe recipe = {NULL, answer_of, s, s->query.options.budget};
  struct preparation p = {0};
  enum step step = batch_lock_document(b, c, row->rid, err);
  if (step == STEP_DONE) step = prepare_document(b, c, row, &recipe, &p, err);
  if (step == STEP_DONE) step = unique_check(b, c, row->doc, NULL, row->rid, err);
  if (step == STEP_DONE) step = batch_may_act(b, err);
  if (step != STEP_DONE) return step;
  struct shard_point at = {0};
  if (b->retryable && !collection_point_of(c, b->scratch, row->doc, &at, err)) return STEP_FAILED;
  struct change_list *l = write_changes(b->w);
  INVARIANT_SLOW(access_owns(b->access, b->scratch, row->doc)); // a routed write never changes an orphan
  l->of_move = orphan_is_written(b, c, row->doc);
  write_add_to_batch(b->w, collection_keeps_images(c) ? 1 : b->oplog_batch);
  change_remove(l, c, (struct document_place){row->file, row->rid}, row->doc);
  l->of_move = false;
  batch_wrote(b, c, row->file, row->rid, NULL);
  capped_note_change(b, c, row->doc, NULL);
  batch_record(b, l, p.answer, c, &at);
  if (!s->multi && s->arena) s->before = doc_copy(s->arena, row->doc);
  s->deleted++;
  return STEP_DONE;
}

// MongoDB cannot evaluate $where on the buckets of a time series.
[[nodiscard]] static bool check_series_filter(struct batch *b, const struct collection *c, const struct query *q,
                                              struct error *err) {
  return c->kind != COLLECTION_TIME_SERIES || !match_runs_scripts(q->match) ||
         match_parse_without_where(b->plans, q->filter, &q->options, err);
}

enum step delete_evaluate(struct batch *b, void *statement, struct error *err) {
  struct delete_statement *s = statement;
  struct collection *c;
  enum step step = batch_await_prepared(b, &s->query, err);
  b->deletes_one = !s->multi;
  if (step == STEP_DONE) step = batch_collection(b, false, &c, err);
  b->deletes_one = false;
  if (step == STEP_DONE && s->multi) step = batch_many(b, c, err);
  if (step != STEP_DONE || !c) return step;
  if (!check_series_filter(b, c, &s->query, err)) return STEP_FAILED;
  if (batch_concerns_pending(b, &s->query)) return STEP_WAIT;
  if (s->multi) return target_each(b, c, &s->query, s->only, s->done, delete_document, s, err);
  struct exec_row row;
  bool found;
  step = target_first(b, &c, &s->query, &row, &found, err);
  return step == STEP_DONE && found ? delete_document(b, s, c, &row, err) : step;
}

[[nodiscard]] static enum outcome run_statement(struct batch *b, size_t i, size_t total, const bson_t *spec, int32_t *n,
                                                struct error *err) {
  struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
  struct delete_statement s;
  // Parsing a large statement may yield, so the batch must propose its changes first.
  if (spec->len > QUERY_LARGE && !batch_pause(b, err)) return OUTCOME_ABORT;
  if (!delete_statement_parse(b->r, a, spec, &s, err)) return batch_refuse(b, i, total, err);
  // The TTL monitor sends a statement for each document, but MongoDB logs its deletes like those of a deleteMany.
  bool expires = !b->r->conn && doc_has(b->r->body, EXPIRY_FIELD);
  b->oplog_batch = s.multi || expires ? OPLOG_DELETE_BATCH : 1;
  if (!expires) write_end_batch(b->w);
  const bson_t *answer;
  enum outcome outcome = batch_run(b, i, total, delete_evaluate, &s, &answer, err);
  int32_t deleted = outcome == OUTCOME_ANSWERED ? (int32_t)doc_i64(answer, "n", 0) : s.deleted;
  // As for an update, a statement that has failed reports no count, unless it was ended with QueryPlanKilled.
  if (outcome > OUTCOME_ANSWERED && err->code != ERR_QueryPlanKilled) deleted = 0;
  if (outcome != OUTCOME_ANSWERED) b->n->own->ops.remove++;
  dispatcher_counters(b->n->dispatcher)->multi_deletes += s.multi;
  batch_matched(b, i, deleted > 0);
  *n += deleted;
  return outcome;
}

[[nodiscard]] static bool delete_all(struct batch *b, struct documents *specs, int32_t *n, struct error *err) {
  bson_t spec;
  for (size_t i = 0; documents_next(specs, &spec); i++) {
    enum outcome outcome = run_statement(b, i, specs->count, &spec, n, err);
    if (outcome == OUTCOME_ABORT) return false;
    if (outcome == OUTCOME_STOP) break;
  }
  return true;
}

bool delete_run(struct request *r, bson_t *reply, struct error *err) {
  struct documents specs;
  if (!request_needs_collection(r, err) || !request_documents(r, "deletes", &specs, err)) return false;
  if (specs.count == 0) {
    return error_set(err, ERR_InvalidLength, "Write batch sizes must be between 1 and %d. Got 0 operations.",
                     MESSAGE_MAX_STATEMENTS);
  }
  if (virtual_is_own(request_node(r), r->ns)) return own_delete(r, &specs, reply, err);
  struct batch *b = arena_alloc(r->op->arena, sizeof *b);
  int32_t n = 0;
  if (!batch_begin(b, r, r->ns, err) || !delete_all(b, &specs, &n, err) || !batch_commit(b, err)) return false;
  BSON_APPEND_INT32(reply, "n", n);
  batch_reply(b, reply);
  return true;
}
