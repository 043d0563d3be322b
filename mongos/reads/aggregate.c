// aggregate on a collection. The router either sends the whole pipeline to one shard, or splits it into a part for the
// shards and a part for itself.
#include "mongos/reads/aggregate.h"

#include <string.h>

#include "common/bson/collation.h"
#include "common/bson/doc.h"
#include "common/service/requests/collection_uuid.h"
#include "common/service/streams/spec.h"
#include "mongos/reads/read_commands.h"
#include "mongos/reads/read_find.h"
#include "mongos/routing/body.h"
#include "mongos/streams/change_stream.h"
#include "mongos/routing/forward.h"
#include "mongos/routing/snapshot.h"
#include "mongos/writes/writing_pipeline.h"

struct aggregate_job {
  struct request *r;
  bson_t stages, let;
  bool has_let;
  struct aggregate_plan plan;
  int64_t batch_size; // < 0 = not given
  bson_t *reply;
};

// Adds the field `shard` to a document of a stage such as $collStats, unless the shard has already set it.
static const bson_t *name_shard(void *ctx, struct arena *scratch, const char *shard, const bson_t *doc) {
  if (shard == NULL || doc_has(doc, "shard")) return doc;
  bson_t *named = arena_bson(scratch);
  bool done = false;
  for (bson_iter_t it = doc_iter(doc); bson_iter_next(&it);) {
    bool after_ns = strcmp(bson_iter_key(&it), "ns") == 0;
    doc_append_iter(named, NULL, &it);
    if (after_ns) bson_append_utf8(named, "shard", -1, shard, -1);
    done = done || after_ns;
  }
  if (!done) bson_append_utf8(named, "shard", -1, shard, -1);
  return named;
}

[[nodiscard]] static bool set_up_merger(struct aggregate_job *j, const bson_t *body, struct router_cursor *c,
                                        struct error *err) {
  struct arena *a = cursor_arena(c);
  const struct pipeline_split *split = &j->plan.split;
  if (j->plan.initial != NULL) cursor_set_tap(c, name_shard, NULL);
  if (split->merge_sort != NULL) {
    const bson_t *pattern = doc_copy(a, split->merge_sort);
    const struct collation *collation;
    struct sort *sort = sort_parse(a, pattern, err);
    if (sort == NULL || !collation_of(a, body, &collation, err)) return false;
    sort_collate(sort, collation);
    cursor_set_sort(c, sort, false);
  }
  if (bson_empty(split->merger)) return true;
  const bson_t *stages = doc_copy(a, split->merger);
  const bson_t *let = j->has_let ? doc_copy(a, &j->let) : NULL;
  struct pipeline *p = aggregate_parse_merger(j->r->op, a, stages, let, body, err);
  if (p == NULL) return false;
  struct request *as = arena_memdup(a, j->r, sizeof *as); // reads of other collections inherit this body's collation
  as->body = body;
  cursor_set_pipeline(c, as, p);
  return true;
}

[[nodiscard]] static bool aggregate_many(struct aggregate_job *j, struct operation *op, struct router *rt,
                                         const struct placement *p, const struct target *targets, size_t n,
                                         struct error *err) {
  struct request *r = j->r;
  struct router_cursor *c = router_cursor_new(rt, r, p->ns);
  struct shard_call *calls = shard_calls_new(op->arena, targets, n, aggregate_for_shards(op->arena, r->body, &j->plan));
  shard_calls_run(r, op, calls, n, CALL_READ);
  bool ok = shard_calls_ok(rt, p, calls, n, err);
  for (size_t i = 0; ok && i < n; i++) ok = cursor_add_shard(c, &calls[i], err);
  ok = ok && set_up_merger(j, body_collated(op->arena, p, calls[0].reply, r->body), c, err);
  if (!ok) {
    if (err->extra != NULL) error_extra(err, op->arena, err->extra);
    cursor_discard(c);
    return false;
  }
  return router_cursor_reply(op, c, true, j->batch_size, false, j->reply, err);
}

[[nodiscard]] static bool aggregate_one(struct aggregate_job *j, struct operation *op, struct router *rt,
                                        const struct placement *p, const struct target *target, struct error *err) {
  struct shard_call call = {.target = *target, .body = forward_body(j->r, NULL)};
  shard_call_run(j->r, op, &call, CALL_READ);
  if (!shard_calls_ok(rt, p, &call, 1, err)) return false;
  return cursor_reply_direct(j->r, &call, p->ns, false, j->reply, err);
}

[[nodiscard]] static bool aggregate_attempt(struct operation *op, struct router *rt, const struct placement *p,
                                            void *ctx, struct error *err) {
  struct aggregate_job *j = ctx;
  if (p->kind == PLACE_NOWHERE) {
    if (!collection_uuid_check_absent(op->arena, j->r->body, p->ns, err)) return false;
    bson_iter_t it, stage;
    // Drivers estimate a count with $collStats, and some rely on either a document or this error.
    if (bson_iter_init(&it, j->r->body) && bson_iter_find_descendant(&it, "pipeline.0.$collStats", &stage))
      return error_set(err, ERR_NamespaceNotFound,
                       "Unable to retrieve information for $collStats stage :: caused by :: database %s not found",
                       j->r->db);
    reply_empty_cursor(j->reply, p->ns, false);
    return true;
  }
  aggregate_plan_select(&j->plan, p);
  struct filter_spec f = {.filter = j->plan.filter, .options = j->r->body, .command = j->r->body, .op = j->r->op};
  struct target *targets;
  size_t n;
  bool exact;
  if (p->kind == PLACE_CONFIG || j->plan.initial != NULL) {
    n = placement_all(op->arena, p, &targets);
  } else if (!placement_targets(op->arena, p, &f, &targets, &n, &exact, err)) {
    return false;
  }
  placement_count(rt, TARGETED_AGGREGATE, p, n);
  bool whole = p->kind == PLACE_CONFIG || (n == 1 && j->plan.initial == NULL && !j->plan.on_router);
  return whole ? aggregate_one(j, op, rt, p, targets, err) : aggregate_many(j, op, rt, p, targets, n, err);
}

static bool wants_explain(const struct request *r) {
  return doc_bool(r->body, "explain", false);
}

// {aggregate, explain: true} is the older form of the explain command.
[[nodiscard]] static bool run_explain_flag(struct request *r, bson_t *reply, struct error *err) {
  static const char *const flag[] = {"explain", NULL};
  bson_t *body = arena_bson(r->op->arena);
  bson_append_document(body, "explain", -1, forward_body(r, flag));
  bson_append_utf8(body, "verbosity", -1, "queryPlanner", -1);
  return dispatch_local(router_of(r)->dispatcher, r->op, r->db, body, reply, err);
}

// Plans the pipeline. The router parses it before it knows the collection's default collation, which can change the
// order of the boundaries of a $bucket. So it looks the collation up if that order is the error.
[[nodiscard]] static bool plan_job(struct aggregate_job *j, const bson_t *let, struct error *err) {
  enum { BOUNDARIES_UNSORTED = 40194, DEFAULT_WITHIN_BOUNDARIES = 40199 }; // error codes
  struct request *r = j->r;
  struct arena *a = r->op->arena;
  bson_t own;
  if (aggregate_plan(r->op, a, &j->stages, let, r->body, &j->plan, err)) return true;
  if (err->code != BOUNDARIES_UNSORTED && err->code != DEFAULT_WITHIN_BOUNDARIES) return false;
  if (doc_doc(r->body, "collation", &own) && !bson_empty(&own)) return false;
  bson_t *list = arena_bson(a), *answer = arena_bson(a);
  bson_iter_t it, options;
  struct error ignored = {0};
  BCON_APPEND(list, "listCollections", BCON_INT32(1), "filter", "{", "name", BCON_UTF8(r->coll), "}");
  if (!dispatch_local(router_of(r)->dispatcher, r->op, r->db, list, answer, &ignored) || !bson_iter_init(&it, answer) ||
      !bson_iter_find_descendant(&it, "cursor.firstBatch.0.options", &options))
    return false;
  *err = (struct error){0};
  return aggregate_plan(r->op, a, &j->stages, let, doc_copy(a, ITER_DOC(&options)), &j->plan, err);
}

bool run_aggregate(struct request *r, bson_t *reply, struct error *err) {
  struct aggregate_job j = {.r = r, .reply = reply, .batch_size = -1};
  if (!request_required_doc(r, "pipeline", &j.stages, err)) return false;
  if (wants_explain(r)) return run_explain_flag(r, reply, err);
  bson_value_t stream;
  if (stream_stage_of(&j.stages, &stream)) return run_change_stream(r, &j.stages, reply, err);
  bson_t cursor;
  if (!doc_doc(r->body, "cursor", &cursor)) {
    return error_set(err, ERR_FailedToParse,
                     "The 'cursor' option is required, except for aggregate with the explain argument");
  }
  j.batch_size = doc_i64(&cursor, "batchSize", -1);
  if (r->coll == NULL) return run_aggregate_database(r, &j.stages, reply, err);
  if (!request_needs_collection(r, err)) return false;
  j.has_let = doc_doc(r->body, "let", &j.let);
  const bson_t *let = j.has_let ? &j.let : NULL;
  if (!database_is_on_config(r->db)) {
    if (!plan_job(&j, let, err)) return false;
  } else { // the config servers run it, so the router only looks for $merge or $out
    struct pipeline *p = aggregate_parse(r->op, r->op->arena, &j.stages, let, r->body, err);
    if (p != NULL) j.plan.writes = pipeline_writes(p);
  }
  if (j.plan.writes != NULL) return run_writing_pipeline(r, j.plan.writes, reply, err);
  return snapshot_routed_run(r, "aggregate", aggregate_attempt, &j, err);
}
