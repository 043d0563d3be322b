// A statement of an update or delete command in two phases.
#include <string.h>

#include "common/bson/doc.h"
#include "common/query/time_series.h"
#include "common/query/update/update.h"
#include "mongos/writes/moved_document.h"
#include "mongos/writes/two_phase.h"
#include "mongos/writes/write_error.h"

struct two_phase {
  struct request *r;
  const struct write_command *w;
  const struct write_statement *s;
  const struct placement *p;
  struct write_query q;
  const bson_t *base; // from two_phase_command()
  struct attempts attempts;
};

// Returns the client's statement with another filter, and with another update unless `update` is NULL. It is an upsert
// only if `upsert` is set.
static const bson_t *statement_with(const struct two_phase *t, const bson_t *filter, const bson_t *update,
                                    bool upsert) {
  bson_t *to = arena_bson(t->r->op->arena);
  bson_append_document(to, "q", -1, filter);
  for (bson_iter_t it = doc_iter(&t->q.statement); bson_iter_next(&it);) {
    const char *name = bson_iter_key(&it);
    if (strcmp(name, "q") == 0 || strcmp(name, "upsert") == 0 || strcmp(name, "upsertSupplied") == 0) continue;
    if (update != NULL && (strcmp(name, "u") == 0 || strcmp(name, "c") == 0 || strcmp(name, "arrayFilters") == 0))
      continue;
    doc_append_iter(to, NULL, &it);
  }
  if (update != NULL) bson_append_document(to, "u", -1, update);
  if (upsert) bson_append_bool(to, "upsert", -1, true);
  return to;
}

static bson_t *command_for(const struct two_phase *t, bool begins) {
  bson_t *body = doc_clone(t->r->op->arena, t->base);
  if (t->r->has_txn_number) {
    BCON_APPEND(body, "stmtIds", "[", BCON_INT32(t->s->stmt_id), "]");
  }
  attempt_append(&t->attempts, begins, body);
  return body;
}

static void make_sequence(const struct two_phase *t, const bson_t *statement, struct sequence *out) {
  *out = (struct sequence){
      .name = write_statements_field(t->w->kind), .data = bson_get_data(statement), .len = statement->len, .count = 1};
}

// Sends one statement to one shard. Returns false if the command has failed or the statement has a write error.
[[nodiscard]] static bool send_statement(const struct two_phase *t, const struct target *target,
                                         const bson_t *statement, const bson_t **reply, struct error *err) {
  struct sequence sequence;
  make_sequence(t, statement, &sequence);
  struct shard_call call = {
      .target = *target, .body = command_for(t, false), .sequences = &sequence, .n_sequences = 1, .db = t->w->db};
  bool may_move = t->w->kind == WRITE_UPDATE && t->w->alone;
  if (may_move) moved_expect(t->r, call.body);
  shard_call_run(t->r, t->r->op, &call, CALL_WRITE);
  if (may_move) (void)moved_settle(t->r, &call, t->w->ns, t->s->stmt_id);
  if (!call.ok) {
    *err = call.err;
    (void)moved_refuse(err);
    return false;
  }
  *reply = call.reply;
  return !write_error_first(t->r->op->arena, call.reply, err);
}

// Asks all shards for their record of this statement. *reply is NULL if no shard has a record or, if the probe `waits` for
// the write concern, a writeConcernError.
[[nodiscard]] static bool probe(const struct two_phase *t, bool waits, const bson_t **reply, const char **shard,
                                struct error *err) {
  struct arena *a = t->r->op->arena;
  struct target *targets;
  struct sequence sequence;
  make_sequence(t, statement_with(t, two_phase_no_match(a, &t->q.filter), NULL, false), &sequence);
  size_t n = placement_all(a, t->p, &targets);
  bson_t *body = command_for(t, true);
  if (!waits && two_phase_wants_majority(t->r)) body = two_phase_without_wait(t->r, body);
  struct shard_call *calls = shard_calls_new(a, targets, n, body);
  for (size_t i = 0; i < n; i++) {
    calls[i].db = t->w->db;
    calls[i].sequences = &sequence;
    calls[i].n_sequences = 1;
  }
  shard_calls_run(t->r, t->r->op, calls, n, CALL_WRITE);
  *reply = NULL;
  if (!shard_calls_ok(router_of(t->r), t->p, calls, n, err)) return false;
  for (size_t i = 0; i < n; i++) {
    if (write_error_first(a, calls[i].reply, err)) return false;
    bool has_record = reply_is_retried(calls[i].reply) || doc_i64(calls[i].reply, "n", 0) != 0;
    if (!has_record && !(waits && *reply == NULL && doc_has(calls[i].reply, "writeConcernError"))) continue;
    *reply = calls[i].reply;
    *shard = calls[i].target.shard;
  }
  return true;
}

[[nodiscard]] static bool upsert(const struct two_phase *t, const struct filter_spec *f, const bson_t **reply,
                                 const char **shard, struct error *err) {
  bson_t array_filters;
  bool has = doc_doc(&t->q.statement, "arrayFilters", &array_filters);
  struct upsert_document u;
  struct arena *a = t->r->op->arena;
  const bson_t *supplied;
  if (!update_supplied_document(a, &t->q.statement, &supplied, err)) return false;
  bson_value_t update = supplied ? value_doc(supplied) : t->q.update;
  if (!two_phase_upsert(a, t->p, f, &update, has ? &array_filters : NULL, &u, err)) return false;
  *shard = u.target.shard;
  return send_statement(t, &u.target, statement_with(t, u.filter, u.doc, true), reply, err);
}

// A shard rejects every single update of a time series, but it receives none if no measurement matches.
[[nodiscard]] static bool check_time_series(const struct two_phase *t, struct error *err) {
  if (t->w->kind != WRITE_UPDATE || t->p->routing->collection.time_series == NULL) return true;
  return time_series_check_update(&(struct time_series){0}, &t->q.filter, NULL, false, t->q.upsert, err);
}

[[nodiscard]] static bool one_attempt(const struct two_phase *t, size_t op, struct write_result *out,
                                      struct error *err) {
  struct request *r = t->r;
  struct filter_spec f = {.filter = &t->q.filter, .options = &t->q.statement, .command = t->base, .op = r->op};
  bson_t sort;
  bool sorted = doc_doc(&t->q.statement, "sort", &sort) && !bson_empty(&sort);
  const bson_t *reply = NULL;
  const char *shard = NULL;
  if (!check_time_series(t, err) || !two_phase_check_filter(r->op->arena, &f, t->q.upsert, err)) return false;
  if (r->has_txn_number && !probe(t, false, &reply, &shard, err)) return false;
  if (reply != NULL && two_phase_may_wait(r) && !probe(t, true, &reply, &shard, err)) return false;
  for (int tries = 0; reply == NULL; tries++) {
    if (tries == TWO_PHASE_TRIES) {
      return error_set(err, ERR_WriteConflict, "the document that was found had changed at each of %d tries", tries);
    }
    struct found_document d;
    if (!two_phase_find(r, t->p, &f, sorted ? &sort : NULL, &d, err)) return false;
    if (!d.found && !t->q.upsert) {
      if (!two_phase_update_check(r->op->arena, &f, &t->q.statement, "u", err)) return false;
      if (two_phase_may_wait(r) && !probe(t, true, &reply, &shard, err)) return false;
      break;
    }
    if (!d.found) {
      if (!upsert(t, &f, &reply, &shard, err)) return false;
      break;
    }
    const bson_t *filter = two_phase_filter(r->op->arena, &t->q.filter, &d);
    if (!send_statement(t, &d.target, statement_with(t, filter, NULL, false), &reply, err)) return false;
    shard = d.target.shard;
    if (doc_i64(reply, "n", 0) == 0) reply = NULL; // the document has changed between the phases
  }
  if (reply != NULL) write_result_add(out, reply, &op, 1, shard);
  return true;
}

bool two_phase_write(struct request *r, const struct write_command *w, size_t op, const struct placement *p,
                     struct write_result *out, struct error *err) {
  struct two_phase t = {.r = r, .w = w, .s = &w->statements[op], .p = p};
  if (!write_query_parse(w->kind, t.s, &t.q, err)) return false;
  t.base = two_phase_command(r->op->arena, w->base, &t.q.filter);
  attempt_begin(&t.attempts, r);
  while (!one_attempt(&t, op, out, err)) {
    if (!attempt_again(&t.attempts, r, err)) return false;
  }
  return true;
}
