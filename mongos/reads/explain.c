// explain. It targets the same shards as the explained command, and sends them the command in the form that they would
// receive.
#include "mongos/reads/explain.h"

#include <string.h>

#include "common/base/clock.h"
#include "common/bson/doc.h"
#include "common/service/requests/bulk_write.h"
#include "mongos/reads/explain_phases.h"
#include "mongos/reads/read_commands.h"
#include "mongos/reads/read_find.h"
#include "mongos/routing/forward.h"
#include "mongos/streams/stream_request.h"

enum explained {
  EXPLAIN_FIND,
  EXPLAIN_COUNT,
  EXPLAIN_DISTINCT,
  EXPLAIN_MODIFY,
  EXPLAIN_UPDATE,
  EXPLAIN_DELETE,
  EXPLAIN_AGGREGATE,
  EXPLAIN_KINDS
};

// A command that can be explained, and where it has its filter.
struct explainable {
  const char *name, *alias, *filter, *statements;
};

static const struct explainable explainable[EXPLAIN_KINDS] = {
    [EXPLAIN_FIND] = {"find", NULL, "filter", NULL},
    [EXPLAIN_COUNT] = {"count", NULL, "query", NULL},
    [EXPLAIN_DISTINCT] = {"distinct", NULL, "query", NULL},
    [EXPLAIN_MODIFY] = {"findAndModify", "findandmodify", "query", NULL},
    [EXPLAIN_UPDATE] = {"update", NULL, "q", "updates"},
    [EXPLAIN_DELETE] = {"delete", NULL, "q", "deletes"},
    [EXPLAIN_AGGREGATE] = {"aggregate", NULL, NULL, NULL},
};

struct explain_job {
  struct request *r;
  enum explained kind;
  bson_t inner, filter, statement, let;
  bool has_let;
  struct find_window window;
  struct aggregate_plan plan;
  bson_t *reply;
};

// {explain: inner, verbosity...}
static bson_t *explain_body(struct explain_job *j, const bson_t *inner) {
  bson_value_t value = value_doc(inner);
  return forward_renamed(j->r, "explain", &value, NULL);
}

static bool splits(const struct explain_job *j, size_t n) {
  return j->kind == EXPLAIN_AGGREGATE && (n > 1 || j->plan.on_router || j->plan.initial != NULL);
}

static const bson_t *inner_for(struct explain_job *j, struct arena *a, size_t n) {
  if (n > 1 && j->kind == EXPLAIN_FIND) return find_for_shards(a, &j->inner, &j->window);
  if (splits(j, n)) return aggregate_for_shards(a, &j->inner, &j->plan);
  bson_t *inner = arena_bson(a);
  forward_fields(inner, &j->inner, NULL);
  return inner;
}

static const char *stage_of(const struct explain_job *j, size_t n) {
  if (j->kind == EXPLAIN_UPDATE || j->kind == EXPLAIN_DELETE) return "SHARD_WRITE";
  if (n == 1) return "SINGLE_SHARD";
  bson_t sort;
  bool sorts = j->kind == EXPLAIN_FIND && doc_doc(&j->inner, "sort", &sort) && !bson_empty(&sort);
  return sorts ? "SHARD_MERGE_SORT" : "SHARD_MERGE";
}

// Appends the executionStats that a shard reports for a missing collection.
static void append_nothing_done(bson_t *reply) {
  bson_t *stats = DOC_BEGIN(reply, "executionStats");
  bson_append_bool(stats, "executionSuccess", -1, true);
  bson_append_int32(stats, "nReturned", -1, 0);
  bson_append_int32(stats, "executionTimeMillis", -1, 0);
  bson_append_int32(stats, "totalKeysExamined", -1, 0);
  bson_append_int32(stats, "totalDocsExamined", -1, 0);
  BCON_APPEND(stats, "executionStages", "{", "stage", BCON_UTF8("EOF"), "nReturned", BCON_INT32(0), "}");
  bson_append_document_end(reply, stats);
}

static void explain_nothing(struct explain_job *j, const struct placement *p) {
  BCON_APPEND(j->reply, "queryPlanner", "{", "namespace", BCON_UTF8(p->ns), "winningPlan", "{", "stage",
              BCON_UTF8("EOF"), "}", "}");
  if (strcmp(doc_str(j->r->body, "verbosity", "allPlansExecution"), "queryPlanner") != 0) append_nothing_done(j->reply);
  explain_append_common(j->r, &j->inner, j->reply);
}

[[nodiscard]] static bool explain_attempt(struct operation *op, struct router *rt, const struct placement *p, void *ctx,
                                          struct error *err) {
  struct explain_job *j = ctx;
  aggregate_plan_select(&j->plan, p);
  if (p->kind == PLACE_NOWHERE) {
    explain_nothing(j, p);
    return true;
  }
  struct filter_spec f = {.filter = &j->filter, .options = &j->inner, .command = &j->inner, .op = j->r->op};
  if (j->kind == EXPLAIN_UPDATE || j->kind == EXPLAIN_DELETE) f.options = &j->statement;
  if (j->kind == EXPLAIN_AGGREGATE && j->plan.filter != NULL) f.filter = j->plan.filter;
  struct target *targets;
  size_t n;
  bool exact = false;
  if (j->plan.initial != NULL) {
    n = placement_all(op->arena, p, &targets);
  } else if (!placement_targets(op->arena, p, &f, &targets, &n, &exact, err)) {
    return false;
  }
  struct explained_write w = {j->r, p, &f, explainable[j->kind].statements, targets, n, exact};
  if ((w.statements || j->kind == EXPLAIN_MODIFY) && explain_has_phases(&w)) {
    if (!explain_phases(&w, j->reply, err)) return false;
    explain_append_common(j->r, &j->inner, j->reply);
    return true;
  }
  int64_t started = clock_mono_ms();
  struct shard_call *calls = shard_calls_new(op->arena, targets, n, explain_body(j, inner_for(j, op->arena, n)));
  shard_calls_run(j->r, op, calls, n, CALL_READ);
  if (!shard_calls_ok(rt, p, calls, n, err)) return false;
  if (j->kind == EXPLAIN_AGGREGATE) {
    explain_append_pipeline(j->r, splits(j, n) ? &j->plan : NULL, calls, n, j->reply);
  } else {
    explain_append_query(j->r, stage_of(j, n), calls, n, clock_mono_ms() - started, j->reply);
  }
  explain_append_common(j->r, &j->inner, j->reply);
  return true;
}

// Finds the filter of the explained command. For an update or delete, that is the filter of its only statement.
[[nodiscard]] static bool find_filter(struct explain_job *j, struct error *err) {
  const struct explainable *e = &explainable[j->kind];
  const bson_t *holder = &j->inner;
  bson_t list;
  bson_iter_t it;
  bson_init(&j->filter);
  if (e->filter == NULL) return true;
  if (e->statements != NULL) {
    if (!doc_doc(&j->inner, e->statements, &list) || bson_count_keys(&list) != 1 || !doc_first(&list, &it)) {
      return error_set(err, ERR_InvalidLength, "explained write batches must be of size 1");
    }
    iter_doc(&j->statement, &it);
    holder = &j->statement;
  }
  if (!doc_doc(holder, e->filter, &j->filter)) bson_init(&j->filter);
  return true;
}

static bool which(const char *name, enum explained *out) {
  for (int i = 0; i < EXPLAIN_KINDS; i++) {
    const struct explainable *e = &explainable[i];
    if (strcmp(e->name, name) != 0 && (e->alias == NULL || strcmp(e->alias, name) != 0)) continue;
    *out = (enum explained)i;
    return true;
  }
  return false;
}

[[nodiscard]] static bool prepare(struct explain_job *j, struct error *err) {
  if (!find_filter(j, err)) return false;
  if (j->kind == EXPLAIN_FIND) return find_window_parse(j->r->op, &j->inner, &j->window, err);
  bool on_config = database_is_on_config(j->r->db);
  if (j->kind != EXPLAIN_AGGREGATE || on_config) return true;
  bson_t stages;
  if (!doc_doc(&j->inner, "pipeline", &stages)) {
    return error_set(err, ERR_IDLFailedToParse, "BSON field 'aggregate.pipeline' is missing but a required field");
  }
  j->has_let = doc_doc(&j->inner, "let", &j->let);
  return aggregate_plan(j->r->op, j->r->op->arena, &stages, j->has_let ? &j->let : NULL, &j->inner, &j->plan, err);
}

// Explains {aggregate: 1}. All stages belong to the router, and they are described without being run.
[[nodiscard]] static bool explain_own_pipeline(struct explain_job *j, struct error *err) {
  struct arena *a = j->r->op->arena;
  bson_t stages, *described = arena_bson(a);
  if (!doc_doc(&j->inner, "pipeline", &stages)) bson_init(&stages);
  struct pipeline *p =
      aggregate_parse(j->r->op, a, &stages, doc_doc(&j->inner, "let", &j->let) ? &j->let : NULL, &j->inner, err);
  if (p == NULL) return false;
  if (pipeline_initial_stage(p, NULL) == NULL)
    return error_set(err, ERR_InvalidNamespace, "{aggregate: 1} is not valid here: a collection is required");
  pipeline_describe(p, described);
  BCON_APPEND(j->reply, "splitPipeline", BCON_NULL, "mongos", "{", "host", BCON_UTF8(router_of(j->r)->host_port),
              "stages", BCON_ARRAY(described), "}");
  explain_append_common(j->r, &j->inner, j->reply);
  return true;
}

bool run_explain(struct request *r, bson_t *reply, struct error *err) {
  struct explain_job j = {.r = r, .reply = reply};
  bson_iter_t first;
  if (!doc_doc(r->body, "explain", &j.inner) || !doc_first(&j.inner, &first)) {
    return error_set(err, ERR_FailedToParse, "explain command requires a nested object");
  }
  if (strcmp(bson_iter_key(&first), "bulkWrite") == 0) return bulk_explain(r, &j.inner, run_explain, reply, err);
  if (strcmp(bson_iter_key(&first), "insert") == 0)
    return error_set(err, ERR_IllegalOperation, "Cannot explain cmd: insert");
  if (!which(bson_iter_key(&first), &j.kind)) {
    return error_set(err, ERR_CommandNotFound, "Explain failed due to unknown command: %s", bson_iter_key(&first));
  }
  bson_t stages;
  bson_value_t stream;
  if (j.kind == EXPLAIN_AGGREGATE && doc_doc(&j.inner, "pipeline", &stages) && stream_stage_of(&stages, &stream))
    return stream_request_explain(r, &j.inner, &stages, reply, err);
  if (j.kind == EXPLAIN_AGGREGATE && iter_is_number(&first)) return explain_own_pipeline(&j, err);
  if (!BSON_ITER_HOLDS_UTF8(&first)) {
    return error_set(err, ERR_InvalidNamespace, "explain of '%s' requires a collection name", bson_iter_key(&first));
  }
  const char *ns = arena_printf(r->op->arena, "%s.%s", r->db, bson_iter_utf8(&first, NULL));
  if (!namespace_valid(ns, err) || !prepare(&j, err)) return false;
  return routed_run(r->op, router_of(r), ns, "explain", false, explain_attempt, &j, err);
}
