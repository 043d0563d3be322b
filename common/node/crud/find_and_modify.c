// The findAndModify command: one document is found, changed or removed, and returned as it was or as it is now.
#include "common/node/crud/crud.h"

#include "common/base/clock.h"
#include "common/bson/doc.h"
#include "common/net/loop/work.h"
#include "common/node/crud/delete_step.h"
#include "common/node/crud/update_step.h"
#include "common/node/internal.h"
#include "common/query/projection.h"
#include "common/query/time_series.h"

struct modify {
  struct request *r;
  bool remove, return_new, upsert;
  struct update_statement update;
  struct delete_statement delete;
  struct projection *projection; // NULL: whole documents
};

// Reads the command's flags. Invalid combinations have already been rejected (service/requests/known_fields.h).
static void read_shape(const bson_t *body, struct modify *m) {
  m->remove = doc_bool(body, "remove", false);
  m->return_new = doc_bool(body, "new", false);
  m->upsert = doc_bool(body, "upsert", false);
}

[[nodiscard]] static bool parse_modify(struct request *r, struct modify *m, struct error *err) {
  struct arena *a = r->op->arena;
  const bson_t *body = query_inherit(a, r, r->ns, r->body), *fields;
  struct query *q = &m->update.query;
  read_shape(body, m);
  if (!query_parse(r->op, a, body, "query", q, err)) return false;
  q->skip = q->limit = 0;
  if (m->upsert && !query_may_upsert(q, err)) return false;
  if (!optional_doc(a, body, "fields", false, &fields, err)) return false;
  if (fields && !bson_empty(fields)) {
    work_yields(r->op, q->options.budget, NULL, NULL); // parsing may yield, because no scan is open yet
    m->projection = projection_parse(a, fields, true, q->match, &q->options, err);
    work_rests(q->options.budget);
    if (!m->projection) return false;
    if (m->return_new && projection_is_positional(m->projection)) {
      return error_set(err, ERR_BadValue, "cannot use a positional projection and return the new document");
    }
  }
  m->update.arena = m->delete.arena = a;
  m->update.upsert = m->upsert;
  m->update.now_ms = clock_wall_ms();
  m->delete.query = *q;
  return m->remove || update_modification_parse(r, a, body, "update", &m->update, err);
}

// Builds {lastErrorObject, value}, which is both the reply and the record for retries. If the projection fails, `out`
// lacks the field `value`.
[[nodiscard]] static bool make_answer(const struct modify *m, struct arena *a, const bson_t *before,
                                      const bson_t *after, bool inserted, bson_t *out, struct error *err) {
  bool any = before || inserted;
  bson_t *last = DOC_BEGIN(out, "lastErrorObject");
  BSON_APPEND_INT32(last, "n", any ? 1 : 0);
  if (!m->remove) BSON_APPEND_BOOL(last, "updatedExisting", before != NULL);
  bson_value_t id;
  if (inserted && document_id(after, &id)) doc_append_value(last, "upserted", &id);
  bson_append_document_end(out, last);
  const bson_t *value = m->return_new ? after : before;
  if (!value) {
    BSON_APPEND_NULL(out, "value");
    return true;
  }
  if (!m->projection) {
    BSON_APPEND_DOCUMENT(out, "value", value);
    return true;
  }
  bson_t *projected = arena_bson(a);
  const struct query *q = &m->update.query;
  match_tell(q->match, a, before ? before : value, q->options.metadata);
  if (!projection_apply(m->projection, a, value, projected, err)) return false;
  BSON_APPEND_DOCUMENT(out, "value", projected);
  return true;
}

// As on MongoDB, a failed projection does not undo the write. The first attempt reports the error, and a retry returns
// the whole document.
static const bson_t *record_update(struct arena *a, void *ctx, const bson_t *before, const bson_t *after,
                                   bool inserted) {
  const struct modify *m = ctx;
  bson_t *out = arena_bson(a);
  if (!make_answer(m, a, before, after, inserted, out, NULL))
    BSON_APPEND_DOCUMENT(out, "value", m->return_new ? after : before);
  return out;
}

static const bson_t *record_delete(struct arena *a, void *ctx, const bson_t *before) {
  return record_update(a, ctx, before, NULL, false);
}

[[nodiscard]] static bool run_modify(struct batch *b, struct modify *m, bson_t *reply, struct error *err) {
  m->update.answer = record_update;
  m->delete.answer = record_delete;
  m->update.answer_ctx = m->delete.answer_ctx = m;
  const bson_t *answer;
  enum outcome outcome = m->remove ? batch_run(b, 0, 1, delete_evaluate, &m->delete, &answer, err)
                                   : batch_run(b, 0, 1, update_evaluate, &m->update, &answer, err);
  if (outcome == OUTCOME_ANSWERED) return bson_concat(reply, answer);
  if (m->remove) {
    b->n->own->ops.remove++;
  } else {
    b->n->own->ops.update++;
  }
  // The command has only one statement, so an error in it fails the command.
  if (outcome != OUTCOME_DONE) {
    if (outcome != OUTCOME_ABORT) (void)batch_fail(b, err); // it always returns false
    return failed_during(err, "Plan executor error during findAndModify");
  }
  if (!batch_commit(b, err)) return false;
  const struct update_statement *u = &m->update;
  // The projection may yield, because it works on copies of the documents.
  work_yields(b->op, u->query.options.budget, NULL, NULL);
  return m->remove ? make_answer(m, b->op->arena, m->delete.before, NULL, false, reply, err)
                   : make_answer(m, b->op->arena, u->before, u->after, u->upserted, reply, err);
}

[[nodiscard]] static bool check_time_series(const struct batch *b, struct error *err) {
  const struct collection *c = store_collection(b->n->store, b->ns);
  return !c || c->kind != COLLECTION_TIME_SERIES || time_series_check_find_and_modify(b->r->body, b->retryable, err);
}

bool find_and_modify_run(struct request *r, bson_t *reply, struct error *err) {
  if (!request_needs_collection(r, err)) return false;
  struct modify *m = arena_zalloc(r->op->arena, sizeof *m);
  m->r = r;
  struct batch *b = arena_alloc(r->op->arena, sizeof *b);
  if (!parse_modify(r, m, err) || !batch_begin(b, r, r->ns, err)) return false;
  if (!check_time_series(b, err)) return batch_fail(b, err);
  if (!run_modify(b, m, reply, err)) return false;
  batch_reply(b, reply);
  return true;
}
