// A statement of an update or delete command in two phases.
#include <string.h>

#include "common/bson/doc.h"
#include "common/query/time_series.h"
#include "common/query/update/update.h"
#include "mongos/writes/moved_document.h"
#include "mongos/writes/two_phase_run.h"
#include "mongos/writes/write_error.h"

struct statement_job {
  struct request *r;
  const struct write_command *w;
  const struct write_statement *s;
  struct write_query q;
  struct filter_spec f;
};

// Returns the client's statement with another filter, and as an upsert of `update` unless that is NULL.
static const bson_t *statement_with(const struct statement_job *t, const bson_t *filter, const bson_t *update) {
  bson_t *to = arena_bson(t->r->op->arena);
  bson_append_document(to, "q", -1, filter);
  for (bson_iter_t it = doc_iter(&t->q.statement); bson_iter_next(&it);) {
    const char *name = bson_iter_key(&it);
    if (strcmp(name, "q") == 0 || strcmp(name, "upsert") == 0 || strcmp(name, "upsertSupplied") == 0) continue;
    if (update != NULL && (strcmp(name, "u") == 0 || strcmp(name, "c") == 0 || strcmp(name, "arrayFilters") == 0))
      continue;
    doc_append_iter(to, NULL, &it);
  }
  if (update == NULL) return to;
  bson_append_document(to, "u", -1, update);
  bson_append_bool(to, "upsert", -1, true);
  return to;
}

static void build(void *ctx, const bson_t *filter, const bson_t *inserted, struct shard_call *call) {
  const struct statement_job *t = ctx;
  struct arena *a = t->r->op->arena;
  const bson_t *statement = statement_with(t, filter, inserted);
  struct sequence *sequence = arena_alloc(a, sizeof *sequence);
  *sequence = (struct sequence){
      .name = write_statements_field(t->w->kind), .data = bson_get_data(statement), .len = statement->len, .count = 1};
  *call =
      (struct shard_call){.body = doc_clone(a, t->f.command), .sequences = sequence, .n_sequences = 1, .db = t->w->db};
  if (t->r->has_txn_number) BCON_APPEND(call->body, "stmtIds", "[", BCON_INT32(t->s->stmt_id), "]");
}

[[nodiscard]] static bool send_statement(void *ctx, struct shard_call *call, struct error *err) {
  const struct statement_job *t = ctx;
  bool may_move = t->w->kind == WRITE_UPDATE && t->w->alone;
  if (may_move) moved_expect(t->r, call->body);
  shard_call_run(t->r, t->r->op, call, CALL_WRITE);
  if (may_move) (void)moved_settle(t->r, call, t->w->ns, t->s->stmt_id);
  if (!call->ok) {
    *err = call->err;
    (void)moved_refuse(err);
    return false;
  }
  return !write_error_first(t->r->op->arena, call->reply, err);
}

static bool has_matched(const bson_t *reply) {
  return doc_i64(reply, "n", 0) != 0;
}

[[nodiscard]] static bool upsert(void *ctx, const struct placement *p, struct upsert_document *out, struct error *err) {
  const struct statement_job *t = ctx;
  bson_t array_filters;
  bool has = doc_doc(&t->q.statement, "arrayFilters", &array_filters);
  struct arena *a = t->r->op->arena;
  const bson_t *supplied;
  if (!update_supplied_document(a, &t->q.statement, &supplied, err)) return false;
  bson_value_t update = supplied ? value_doc(supplied) : t->q.update;
  return two_phase_upsert(a, p, &t->f, &update, has ? &array_filters : NULL, out, err);
}

// A shard rejects every single update of a time series, but it receives none if no measurement matches.
[[nodiscard]] static bool check_time_series(const struct statement_job *t, const struct placement *p,
                                            struct error *err) {
  if (t->w->kind != WRITE_UPDATE || p->routing->collection.time_series == NULL) return true;
  return time_series_check_update(&(struct time_series){0}, &t->q.filter, NULL, false, t->q.upsert, err);
}

bool two_phase_write(struct request *r, const struct write_command *w, size_t op, const struct placement *p,
                     struct write_result *out, struct error *err) {
  static const struct two_phase_form form = {build, send_statement, has_matched, upsert, "u"};
  struct arena *a = r->op->arena;
  struct statement_job t = {.r = r, .w = w, .s = &w->statements[op]};
  if (!write_query_parse(w->kind, t.s, &t.q, err)) return false;
  t.f = (struct filter_spec){.filter = &t.q.filter,
                             .options = &t.q.statement,
                             .command = two_phase_command(a, w->base, &t.q.filter),
                             .op = r->op};
  if (!check_time_series(&t, p, err) || !two_phase_check_filter(a, &t.f, t.q.upsert, err)) return false;
  bson_t sort;
  bool sorted = doc_doc(&t.q.statement, "sort", &sort) && !bson_empty(&sort);
  struct two_phase run = {
      .r = r, .form = &form, .ctx = &t, .filter = t.f, .sort = sorted ? &sort : NULL, .upsert = t.q.upsert};
  if (!two_phase_run(&run, p, err)) return false;
  if (run.reply != NULL) write_result_add(out, run.reply, &op, 1, run.shard);
  return true;
}
