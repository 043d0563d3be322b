// {aggregate: 1}: pipelines whose first stage the router itself answers, on no collection.
#include <string.h>
#include <unistd.h>

#include "common/base/clock.h"
#include "common/bson/doc.h"
#include "common/service/logical_sessions.h"
#include "common/service/profiling/current_op.h"
#include "common/service/profiling/profile.h"
#include "common/service/profiling/query_stats.h"
#include "common/net/loop/work.h"
#include "mongos/analysis/sampler.h"
#include "mongos/reads/aggregate.h"
#include "mongos/routing/client_call.h"
#include "mongos/writes/writing_pipeline.h"

struct rows {
  const bson_t **docs;
  size_t n;
};

// Converts an array into rows. Returns false if an element is not an object.
static bool rows_of_array(struct arena *a, const bson_t *array, struct rows *out) {
  out->docs = arena_alloc(a, (bson_count_keys(array) + 1) * sizeof *out->docs);
  for (bson_iter_t it = doc_iter(array); bson_iter_next(&it);) {
    if (!BSON_ITER_HOLDS_DOCUMENT(&it)) return false;
    const bson_t *doc = ITER_DOC(&it);
    out->docs[out->n++] = arena_bson_view(a, bson_get_data(doc), doc->len);
  }
  return true;
}

// $documents: [...], or an expression that gives an array.
[[nodiscard]] static bool documents_rows(struct operation *op, struct arena *a, const bson_value_t *argument,
                                         const bson_t *let, struct rows *out, struct error *err) {
  if (!let_evaluate(a, let, &let, err)) return false;
  struct variables *vars = variables_new(a, let, clock_wall_ms(), err);
  struct expression *e = vars != NULL ? expression_parse(a, argument, vars, err) : NULL;
  bson_value_t value;
  bson_t empty = BSON_INITIALIZER;
  if (vars != NULL) work_yields(op, variables_budget(vars), NULL, NULL);
  if (e == NULL || !expression_eval(e, a, &empty, &value, err)) return false;
  if (value.value_type != BSON_TYPE_ARRAY) {
    return error_set(err, 5858203, "an array is expected for $documents, found: %s", value_text(a, &value));
  }
  return rows_of_array(a, VALUE_DOC(&value), out) ||
         error_set(err, 40228, "$documents: every element of the array must be an object");
}

[[nodiscard]] static bool admin_only(const struct request *r, const char *stage, int32_t code, struct error *err) {
  if (strcmp(r->db, "admin") == 0) return true;
  return error_set(err, code, "%s must be run on the admin database", stage);
}

[[nodiscard]] static bool distribution_rows(struct request *r, const bson_value_t *argument, struct rows *out,
                                            struct error *err) {
  enum { ERR_NOT_EMPTY = 6789100, ERR_NOT_ADMIN = 6789102 };
  if (argument->value_type != BSON_TYPE_DOCUMENT || argument->value.v_doc.data_len != 5) {
    return error_set(err, ERR_NOT_EMPTY, "The $shardedDataDistribution stage specification must be an empty object");
  }
  if (!admin_only(r, "$shardedDataDistribution", ERR_NOT_ADMIN, err)) return false;
  return client_await_config_primary(r->op, router_of(r), "report of the data distribution", NULL, err) &&
         data_distribution(r, &out->docs, &out->n, err);
}

static const char *first_stage_name(const bson_t *stages) {
  bson_iter_t it, stage;
  bool has = doc_first(stages, &it) && bson_iter_recurse(&it, &stage) && bson_iter_next(&stage);
  return has ? bson_iter_key(&stage) : "an empty pipeline";
}

[[nodiscard]] static bool rows_of(struct request *r, const bson_t *stages, const char *stage,
                                  const bson_value_t *argument, const bson_t *let, struct rows *out,
                                  struct error *err) {
  if (stage == NULL) {
    return error_set(err, ERR_InvalidNamespace, "{aggregate: 1} is not valid for '%s'; a collection is required.",
                     first_stage_name(stages));
  }
  if (strcmp(stage, "$documents") == 0) return documents_rows(r->op, r->op->arena, argument, let, out, err);
  if (strcmp(stage, "$shardedDataDistribution") == 0) return distribution_rows(r, argument, out, err);
  if (strcmp(stage, "$currentOp") == 0) {
    if (!admin_only(r, "$currentOp", ERR_InvalidNamespace, err) || !current_op_check_options(argument, err))
      return false;
    bson_t *array = arena_bson(r->op->arena);
    return current_operations(r, VALUE_DOC(argument), array, err) && rows_of_array(r->op->arena, array, out);
  }
  if (strcmp(stage, "$listClusterCatalog") == 0) {
    bson_t *array = arena_bson(r->op->arena);
    return cluster_catalog(r, argument, array, err) && rows_of_array(r->op->arena, array, out);
  }
  if (strcmp(stage, "$listSampledQueries") == 0)
    return admin_only(r, stage, ERR_InvalidNamespace, err) && sampled_queries(r, argument, &out->docs, &out->n, err);
  if (strcmp(stage, "$queryStats") == 0) {
    bson_t *array = arena_bson(r->op->arena);
    return query_stats_list(dispatcher_profile(router_of(r)->dispatcher)->queries, r, argument, array, err) &&
           rows_of_array(r->op->arena, array, out);
  }
  if (strcmp(stage, "$listSessions") == 0) return sessions_only_there(err);
  if (strcmp(stage, "$listLocalSessions") == 0) {
    bson_t *array = arena_bson(r->op->arena);
    logical_sessions_append(router_of(r)->sessions, array);
    return rows_of_array(r->op->arena, array, out);
  }
  return error_set(err, ERR_CommandNotSupported, "%s is not supported by this router", stage);
}

bool run_aggregate_database(struct request *r, const bson_t *stages, bson_t *reply, struct error *err) {
  const char *ns = arena_printf(r->op->arena, "%s.$cmd.aggregate", r->db);
  bson_t let_view, cursor_options;
  bool has_let = doc_doc(r->body, "let", &let_view);
  struct pipeline *given = aggregate_parse(r->op, r->op->arena, stages, has_let ? &let_view : NULL, r->body, err);
  if (given == NULL) return false;
  if (pipeline_writes(given) != NULL) return run_writing_pipeline(r, pipeline_writes(given), reply, err);
  struct router_cursor *c = router_cursor_new(router_of(r), r, ns);
  struct arena *a = cursor_arena(c); // the pipeline may continue in later batches
  const bson_t *kept = doc_copy(a, stages);
  const bson_t *let = has_let ? doc_copy(a, &let_view) : NULL;
  struct pipeline *p = aggregate_parse(r->op, a, kept, let, r->body, err);
  struct rows rows = {0};
  bson_value_t argument;
  bool ok = p != NULL && rows_of(r, kept, pipeline_initial_stage(p, &argument), &argument, let, &rows, err);
  if (!ok) {
    if (err->extra != NULL) error_extra(err, r->op->arena, err->extra);
    cursor_discard(c);
    return false;
  }
  cursor_add_documents(c, rows.docs, rows.n);
  cursor_set_pipeline(c, r, p);
  int64_t batch_size = doc_doc(r->body, "cursor", &cursor_options) ? doc_i64(&cursor_options, "batchSize", -1) : -1;
  return router_cursor_reply(r->op, c, true, batch_size, false, reply, err);
}
