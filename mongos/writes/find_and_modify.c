// findAndModify. It goes to the one shard that can have the document, or else it runs in two phases (two_phase.h).
#include "common/bson/doc.h"
#include "common/query/time_series.h"
#include "mongos/routing/body.h"
#include "mongos/routing/forward.h"
#include "mongos/writes/missing_database.h"
#include "mongos/writes/moved_document.h"
#include "mongos/writes/two_phase_run.h"
#include "mongos/writes/write_commands.h"
#include "mongos/writes/write_counts.h"

struct modify_job {
  struct request *r;
  struct filter_spec f; // of a write in two phases
  bson_t query, sort;
  bool has_sort, upsert;
  bool created_database;
  bson_t *reply;
};

[[nodiscard]] static bool ask(void *ctx, struct shard_call *call, struct error *err) {
  const struct modify_job *j = ctx;
  moved_expect(j->r, call->body);
  shard_call_run(j->r, j->r->op, call, CALL_WRITE);
  if (!moved_settle(j->r, call, j->r->ns, (int32_t)doc_i64(j->r->body, "stmtId", 0)))
    (void)error_prefix(&call->err, "findAndModify");
  if (!call->ok) *err = call->err;
  return call->ok;
}

static void build(void *ctx, const bson_t *query, const bson_t *update, struct shard_call *call) {
  static const char *const queried[] = {"query", "upsert", NULL};
  static const char *const inserted[] = {"query", "upsert", "update", "arrayFilters", "sort", NULL};
  const struct modify_job *j = ctx;
  bson_t *body = call->body = arena_bson(j->r->op->arena);
  forward_fields(body, j->f.command, update != NULL ? inserted : queried);
  bson_append_document(body, "query", -1, query);
  if (update == NULL) return;
  bson_append_document(body, "update", -1, update);
  bson_append_bool(body, "upsert", -1, true);
}

static bool has_matched(const bson_t *reply) {
  bson_t last;
  return doc_doc(reply, "lastErrorObject", &last) && doc_i64(&last, "n", 0) > 0;
}

[[nodiscard]] static bool upsert(void *ctx, const struct placement *p, struct upsert_document *out, struct error *err) {
  const struct modify_job *j = ctx;
  bson_value_t update;
  bson_t array_filters;
  bool has = doc_doc(j->r->body, "arrayFilters", &array_filters);
  if (!doc_value(j->r->body, "update", &update)) {
    return error_set(err, ERR_FailedToParse, "Either an update or remove=true must be specified");
  }
  return two_phase_upsert(j->r->op->arena, p, &j->f, &update, has ? &array_filters : NULL, out, err);
}

static void reply_nothing(const struct modify_job *j) {
  bson_t *last = DOC_BEGIN(j->reply, "lastErrorObject");
  bson_append_int32(last, "n", -1, 0);
  if (!doc_bool(j->r->body, "remove", false)) bson_append_bool(last, "updatedExisting", -1, false);
  bson_append_document_end(j->reply, last);
  bson_append_null(j->reply, "value", -1);
}

[[nodiscard]] static bool in_two_phases(struct modify_job *j, const struct placement *p, const struct filter_spec *f,
                                        struct error *err) {
  static const struct two_phase_form form = {build, ask, has_matched, upsert, "update"};
  struct arena *a = j->r->op->arena;
  j->f = *f;
  j->f.command = two_phase_command(a, j->r->body, &j->query);
  struct two_phase run = {
      .r = j->r, .form = &form, .ctx = j, .filter = j->f, .sort = j->has_sort ? &j->sort : NULL, .upsert = j->upsert};
  if (!two_phase_check_filter(a, &j->f, j->upsert, err) || !two_phase_run(&run, p, err)) return false;
  if (run.reply != NULL)
    forward_reply(j->reply, run.reply);
  else
    reply_nothing(j);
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
  struct shard_call call = {.target = targets[0], .body = forward_body(j->r, NULL)};
  if (!ask(j, &call, err)) return upsert_elsewhere(err) && in_two_phases(j, p, &f, err);
  forward_reply(j->reply, call.reply);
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
