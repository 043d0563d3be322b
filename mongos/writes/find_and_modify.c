// findAndModify. It goes to the one shard that can have the document, or else it runs in two phases (two_phase.h).
#include "common/bson/doc.h"
#include "common/query/time_series.h"
#include "mongos/routing/body.h"
#include "mongos/routing/forward.h"
#include "mongos/writes/missing_database.h"
#include "mongos/writes/moved_document.h"
#include "mongos/writes/two_phase.h"
#include "mongos/writes/write_commands.h"
#include "mongos/writes/write_counts.h"

struct modify_job {
  struct request *r;
  const bson_t *command; // from two_phase_command()
  bson_t query, sort;
  bool has_sort, upsert;
  bool created_database;
  bson_t *reply;
  struct attempts attempts;
};

[[nodiscard]] static bool ask(const struct modify_job *j, const struct target *target, bson_t *body,
                              const bson_t **reply, struct error *err) {
  struct shard_call call = {.target = *target, .body = body};
  moved_expect(j->r, body);
  shard_call_run(j->r, j->r->op, &call, CALL_WRITE);
  if (!moved_settle(j->r, &call, j->r->ns, (int32_t)doc_i64(j->r->body, "stmtId", 0)))
    (void)error_prefix(&call.err, "findAndModify");
  *reply = call.reply;
  if (!call.ok) *err = call.err;
  return call.ok;
}

// Returns the client's command with another query. It is an upsert only if `update`, the new document, is not NULL.
static bson_t *with_query(const struct modify_job *j, const bson_t *query, const bson_t *update, bool begins) {
  static const char *const queried[] = {"query", "upsert", NULL};
  static const char *const inserted[] = {"query", "upsert", "update", "arrayFilters", "sort", NULL};
  bson_t *body = arena_bson(j->r->op->arena);
  forward_fields(body, j->command, update != NULL ? inserted : queried);
  attempt_append(&j->attempts, begins, body);
  bson_append_document(body, "query", -1, query);
  if (update == NULL) return body;
  bson_append_document(body, "update", -1, update);
  bson_append_bool(body, "upsert", -1, true);
  return body;
}

static bool touched_something(const bson_t *reply) {
  bson_t last;
  return doc_doc(reply, "lastErrorObject", &last) && doc_i64(&last, "n", 0) > 0;
}

// Asks all shards for their record of this statement. *reply is NULL if no shard has a record or, if the probe `waits` for
// the write concern, a writeConcernError.
[[nodiscard]] static bool probe(const struct modify_job *j, const struct placement *p, bool waits, const bson_t **reply,
                                struct error *err) {
  struct arena *a = j->r->op->arena;
  struct target *targets;
  size_t n = placement_all(a, p, &targets);
  bson_t *body = with_query(j, two_phase_no_match(a, &j->query), NULL, true);
  if (!waits && two_phase_wants_majority(j->r)) body = two_phase_without_wait(j->r, body);
  struct shard_call *calls = shard_calls_new(a, targets, n, body);
  shard_calls_run(j->r, j->r->op, calls, n, CALL_WRITE);
  *reply = NULL;
  if (!shard_calls_ok(router_of(j->r), p, calls, n, err)) return false;
  for (size_t i = 0; i < n; i++) {
    bool has_record = reply_is_retried(calls[i].reply) || touched_something(calls[i].reply);
    if (has_record || (waits && *reply == NULL && doc_has(calls[i].reply, "writeConcernError")))
      *reply = calls[i].reply;
  }
  return true;
}

[[nodiscard]] static bool upsert(const struct modify_job *j, const struct placement *p, const struct filter_spec *f,
                                 const bson_t **reply, struct error *err) {
  bson_value_t update;
  bson_t array_filters;
  bool has = doc_doc(j->r->body, "arrayFilters", &array_filters);
  struct upsert_document u;
  if (!doc_value(j->r->body, "update", &update)) {
    return error_set(err, ERR_FailedToParse, "Either an update or remove=true must be specified");
  }
  if (!two_phase_upsert(j->r->op->arena, p, f, &update, has ? &array_filters : NULL, &u, err)) return false;
  return ask(j, &u.target, with_query(j, u.filter, u.doc, false), reply, err);
}

static void reply_nothing(const struct modify_job *j) {
  bson_t *last = DOC_BEGIN(j->reply, "lastErrorObject");
  bson_append_int32(last, "n", -1, 0);
  if (!doc_bool(j->r->body, "remove", false)) bson_append_bool(last, "updatedExisting", -1, false);
  bson_append_document_end(j->reply, last);
  bson_append_null(j->reply, "value", -1);
}

[[nodiscard]] static bool one_attempt(const struct modify_job *j, const struct placement *p,
                                      const struct filter_spec *f, struct error *err) {
  const bson_t *reply = NULL;
  if (j->r->has_txn_number && !probe(j, p, false, &reply, err)) return false;
  if (reply != NULL && two_phase_may_wait(j->r) && !probe(j, p, true, &reply, err)) return false;
  for (int tries = 0; reply == NULL; tries++) {
    if (tries == TWO_PHASE_TRIES) {
      return error_set(err, ERR_WriteConflict, "the document that was found had changed at each of %d tries", tries);
    }
    struct found_document d;
    if (!two_phase_find(j->r, p, f, j->has_sort ? &j->sort : NULL, &d, err)) return false;
    if (!d.found && !j->upsert) {
      if (!two_phase_update_check(j->r->op->arena, f, j->r->body, "update", err)) return false;
      if (two_phase_may_wait(j->r) && !probe(j, p, true, &reply, err)) return false;
      break;
    }
    if (!d.found) {
      if (!upsert(j, p, f, &reply, err)) return false;
      break;
    }
    const bson_t *query = two_phase_filter(j->r->op->arena, &j->query, &d);
    if (!ask(j, &d.target, with_query(j, query, NULL, false), &reply, err)) return false;
    if (!touched_something(reply)) reply = NULL; // the document has changed between the phases
  }
  if (reply != NULL)
    forward_reply(j->reply, reply);
  else
    reply_nothing(j);
  return true;
}

[[nodiscard]] static bool in_two_phases(struct modify_job *j, const struct placement *p, struct filter_spec *f,
                                        struct error *err) {
  struct arena *a = j->r->op->arena;
  f->command = j->command = two_phase_command(a, j->r->body, &j->query);
  if (!two_phase_check_filter(a, f, j->upsert, err)) return false;
  attempt_begin(&j->attempts, j->r);
  while (!one_attempt(j, p, f, err)) {
    if (!attempt_again(&j->attempts, j->r, err)) return false;
  }
  return true;
}

// The shards cannot make this check, because they receive no write if no measurement matches.
[[nodiscard]] static bool check_time_series(const struct request *r, const struct placement *p, struct error *err) {
  return !placement_sharded(p) || !p->routing->collection.time_series ||
         time_series_check_find_and_modify(r->body, r->has_txn_number && !r->autocommit_given, err);
}

[[nodiscard]] static bool modify_attempt(struct operation *op, struct router *rt, const struct placement *p, void *ctx,
                                         struct error *err) {
  struct modify_job *j = ctx;
  struct filter_spec f = {.filter = &j->query, .options = j->r->body, .command = j->r->body, .op = j->r->op};
  struct target *targets;
  size_t n;
  bool exact;
  if (p->kind == PLACE_NOWHERE && !j->created_database) {
    j->created_database = true;
    return missing_database_check_retry(j->r, p->db, err) && missing_database_create(j->r, p->db, err) &&
           routed_run(op, rt, p->ns, "findAndModify", false, modify_attempt, j, err);
  }
  if (p->kind == PLACE_NOWHERE) {
    reply_nothing(j);
    return true;
  }
  if (!check_time_series(j->r, p, err) || !placement_targets(op->arena, p, &f, &targets, &n, &exact, err)) return false;
  bool one = n == 1 && (exact || !j->upsert || !placement_sharded(p));
  write_count(COUNTED_FIND_AND_MODIFY, !placement_sharded(p) ? WRITE_UNSHARDED
                                       : one                 ? WRITE_TARGETED
                                                             : WRITE_NON_TARGETED);
  if (!one) return in_two_phases(j, p, &f, err);
  const bson_t *reply;
  if (!ask(j, targets, forward_body(j->r, NULL), &reply, err))
    return upsert_elsewhere(err) && in_two_phases(j, p, &f, err);
  forward_reply(j->reply, reply);
  return true;
}

bool run_find_and_modify(struct request *r, bson_t *reply, struct error *err) {
  struct modify_job j = {.r = r, .reply = reply};
  if (!request_needs_collection(r, err)) return false;
  if (database_is_on_config(r->db)) return config_forward_write(r, reply, err);
  if (!body_document(r, "query", &j.query, err) || !body_document(r, "sort", &j.sort, err)) return false;
  j.has_sort = !bson_empty(&j.sort);
  j.upsert = doc_bool(r->body, "upsert", false);
  return routed_run(r->op, router_of(r), r->ns, "findAndModify", j.upsert, modify_attempt, &j, err);
}
