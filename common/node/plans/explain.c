// The explain command, which shows how a command would run and, on request, what it examines. It writes nothing.
#include <stdio.h>
#include <string.h>

#include "common/base/clock.h"
#include "common/bson/collation.h"
#include "common/bson/doc.h"
#include "common/bson/doc_array.h"
#include "common/bson/hash.h"
#include "common/service/profiling/query_stats.h"
#include "common/service/aggregation/spill_files.h"
#include "common/net/loop/work.h"
#include "common/service/streams/spec.h"
#include "common/node/crud/crud.h"
#include "common/node/crud/delete_step.h"
#include "common/node/crud/update_step.h"
#include "common/node/internal.h"
#include "common/node/plans/explain_trial.h"
#include "common/node/plans/reading.h"
#include "common/node/streams/change_stream.h"
#include "common/query/pipeline/pipeline.h"
#include "common/store/catalog/description.h"

struct explaining {
  struct request *r;
  struct arena *arena;
  const bson_t *command; // the command that is being explained
  const char *ns;
  bool execute, all_plans;
  bson_t *reply;
  // --- filled by the handler for the explained command ---
  struct reading *reading;
  struct plan_tree tree;
  struct exec_counters counters;
  int64_t begun_us, millis; // `millis` is the execution time of a pipeline
  bool optimized_pipeline;  // the plan answers a whole pipeline
  struct error failure;     // the error of the execution; code 0 if it succeeded
};

// --- queryPlanner ---

// Appends the document with its values replaced, so that all queries of the same shape have the same hash.
static void append_shape(struct arena *a, const bson_t *doc, bson_t *out) {
  for (bson_iter_t it = doc_iter(doc); bson_iter_next(&it);) {
    const char *name = bson_iter_key(&it);
    bool nested = BSON_ITER_HOLDS_DOCUMENT(&it) || BSON_ITER_HOLDS_ARRAY(&it);
    if (!nested) {
      BSON_APPEND_INT32(out, name, 1);
      continue;
    }
    bson_t *child = DOC_BEGIN(out, name);
    append_shape(a, iter_child(a, &it), child);
    bson_append_document_end(out, child);
  }
}

static void append_hash(bson_t *out, const char *name, const bson_t *of) {
  char text[9];
  bson_value_t v = value_doc(of);
  snprintf(text, sizeof text, "%08X", (unsigned)(bson_hash64(&v, 0) & 0xffffffff));
  BSON_APPEND_UTF8(out, name, text);
}

static void append_hashes(struct explaining *x, const bson_t *parsed, bson_t *out) {
  const struct query *q = &x->reading->query;
  bson_t *shape = arena_bson(x->arena), filter, *key;
  BSON_APPEND_DOCUMENT_BEGIN(shape, "filter", &filter);
  append_shape(x->arena, parsed, &filter);
  bson_append_document_end(shape, &filter);
  if (q->sort_spec) BSON_APPEND_DOCUMENT(shape, "sort", q->sort_spec);
  append_hash(out, "queryHash", shape);
  append_hash(out, "planCacheShapeHash", shape);
  key = bson_copy(shape);
  if (x->reading->plan.index_name) BSON_APPEND_UTF8(key, "index", x->reading->plan.index_name);
  append_hash(out, "planCacheKey", key);
  bson_destroy(key);
}

static const struct trial *trial_of(const struct explaining *x) {
  return x->reading->executor ? executor_trial(x->reading->executor) : NULL;
}

static void append_planner(struct explaining *x, bson_t *out) {
  bson_t doc, plan, *parsed = arena_bson(x->arena);
  match_describe(x->reading->query.match, parsed);
  struct plan_tree tree = x->tree;
  tree.counters = NULL;
  BSON_APPEND_DOCUMENT_BEGIN(out, "queryPlanner", &doc);
  BSON_APPEND_UTF8(&doc, "namespace", x->ns);
  BSON_APPEND_DOCUMENT(&doc, "parsedQuery", parsed);
  const struct collation *collation = x->reading->query.options.collation;
  if (collation) BSON_APPEND_DOCUMENT(&doc, "collation", collation_spec(x->arena, collation));
  BSON_APPEND_BOOL(&doc, "indexFilterSet", false);
  append_hashes(x, parsed, &doc);
  doc_append_num(&doc, "optimizationTimeMillis", x->reading->planning_us / 1000);
  if (x->optimized_pipeline) BSON_APPEND_BOOL(&doc, "optimizedPipeline", true);
  BSON_APPEND_BOOL(&doc, "maxIndexedOrSolutionsReached", false);
  BSON_APPEND_BOOL(&doc, "maxIndexedAndSolutionsReached", false);
  BSON_APPEND_BOOL(&doc, "maxScansToExplodeReached", false);
  BSON_APPEND_BOOL(&doc, "prunedSimilarIndexes", false);
  BSON_APPEND_DOCUMENT_BEGIN(&doc, "winningPlan", &plan);
  BSON_APPEND_BOOL(&plan, "isCached", false);
  plan_tree_append(x->arena, &tree, &plan);
  bson_append_document_end(&doc, &plan);
  explain_rejected(x->arena, trial_of(x), &tree.shape, &doc);
  bson_append_document_end(out, &doc);
}

// --- executionStats ---

static void append_execution(struct explaining *x, bson_t *out) {
  bson_t *doc = DOC_BEGIN(out, "executionStats");
  BSON_APPEND_BOOL(doc, "executionSuccess", !x->failure.code);
  if (x->failure.code) {
    BSON_APPEND_UTF8(doc, "errorMessage", x->failure.message);
    BSON_APPEND_INT32(doc, "errorCode", x->failure.code);
  }
  doc_append_num(doc, "nReturned", x->tree.returned);
  doc_append_num(doc, "executionTimeMillis", (clock_mono_us() - x->begun_us) / 1000);
  doc_append_num(doc, "totalKeysExamined", x->counters.keys);
  doc_append_num(doc, "totalDocsExamined", x->counters.docs);
  bson_t *stages = DOC_BEGIN(doc, "executionStages");
  plan_tree_append(x->arena, &x->tree, stages);
  bson_append_document_end(doc, stages);
  if (x->all_plans) explain_tried(x->arena, trial_of(x), &x->tree.shape, doc);
  bson_append_document_end(out, doc);
}

static void take_counters(struct explaining *x) {
  if (x->reading->executor) executor_counters(x->reading->executor, &x->counters);
  x->tree.counters = &x->counters;
}

static const struct plan *plan_of(const struct reading *r) {
  return r->executor ? &r->plan : NULL;
}

static bool is_sharded(const struct reading *r) {
  return r->access && r->access->filtered;
}

// --- the explained commands ---

[[nodiscard]] static bool explain_find(struct explaining *x, struct error *err) {
  struct find *f;
  if (!find_open(x->r, x->arena, x->command, x->ns, &f, err)) return false;
  x->reading = find_reading(f);
  struct tree_shape shape = {.root = STAGE_EOF, .sharded = is_sharded(x->reading)};
  find_shape(f, &shape);
  plan_tree_make(&x->tree, &x->reading->query, plan_of(x->reading), &shape);
  while (x->execute) {
    const bson_t *doc;
    if (!find_next(x->r->op, f, &doc, err)) return false;
    if (!doc) break;
    x->tree.returned++;
  }
  return true;
}

[[nodiscard]] static bool run_rows(struct explaining *x, int64_t *rows, struct error *err) {
  *rows = 0;
  while (x->execute) {
    const bson_t *doc;
    if (!reading_next(x->r->op, x->reading, &doc, err)) return false;
    if (!doc) break;
    (*rows)++;
  }
  return true;
}

[[nodiscard]] static bool explain_count(struct explaining *x, struct error *err) {
  x->reading = arena_zalloc(x->arena, sizeof *x->reading);
  if (!count_open(x->r, x->arena, x->command, x->ns, x->reading, err)) return false;
  const struct query *q = &x->reading->query;
  struct tree_shape shape = {.root = STAGE_COUNT, .skip = q->skip, .limit = q->limit};
  plan_tree_make(&x->tree, q, plan_of(x->reading), &shape);
  if (count_is_known(x->reading)) {
    x->tree.n = 0;
    x->tree.stages[x->tree.n++] = STAGE_FAST_COUNT;
  }
  return !x->execute || count_rows(x->r->op, x->reading, &x->tree.counted, err);
}

[[nodiscard]] static bool explain_distinct(struct explaining *x, struct error *err) {
  const char *key;
  x->reading = arena_zalloc(x->arena, sizeof *x->reading);
  if (!distinct_open(x->r, x->arena, x->command, x->ns, x->reading, &key, err)) return false;
  struct tree_shape shape = {.root = STAGE_EOF, .sharded = is_sharded(x->reading)};
  if (x->reading->plan.keys.alone) {
    bson_t *values = ARENA_BCON(x->arena, "_id", BCON_INT32(0));
    BSON_APPEND_INT32(values, key, 1);
    shape.projection = values;
  }
  plan_tree_make(&x->tree, &x->reading->query, plan_of(x->reading), &shape);
  return run_rows(x, &x->tree.returned, err);
}

// Reads the statement of an update or delete command, which must have exactly one.
[[nodiscard]] static bool only_statement(struct explaining *x, const char *field, const bson_t **out,
                                         struct error *err) {
  const bson_t *list;
  if (!optional_doc(x->arena, x->command, field, true, &list, err)) return false;
  if (!list || bson_count_keys(list) != 1)
    return error_set(err, ERR_InvalidLength, "explained write batches must be of size 1");
  bson_iter_t it = doc_iter(list);
  bson_iter_next(&it);
  *out = iter_child(x->arena, &it);
  return true;
}

[[nodiscard]] static bool open_write(struct explaining *x, const struct query *q, enum stage_kind root, bool multi,
                                     struct error *err) {
  x->reading = arena_zalloc(x->arena, sizeof *x->reading);
  x->reading->query = *q;
  x->reading->query.limit = !multi;
  x->reading->query.as_write = true;
  if (!namespace_allows(request_node(x->r)->store, x->ns, FEATURE_STORAGE, err) ||
      !reading_open(x->r, x->arena, x->ns, x->reading, err))
    return false;
  if (x->reading->executor) executor_limit(x->reading->executor, !multi);
  struct tree_shape shape = {.root = root, .sharded = is_sharded(x->reading)};
  plan_tree_make(&x->tree, &x->reading->query, plan_of(x->reading), &shape);
  return true;
}

static void save_reading(void *reading) {
  reading_save(reading);
}

// Counts what an update would do. Stops after the first document unless `multi`.
[[nodiscard]] static bool run_update(struct explaining *x, const struct update_statement *s, struct error *err) {
  struct arena *scratch = arena_child(x->arena);
  while (x->execute && (s->multi || !x->tree.would_match)) {
    const bson_t *doc, *after;
    bool modified = false;
    int position = -1;
    if (!reading_next(x->r->op, x->reading, &doc, err)) return false;
    if (!doc) break;
    arena_reset(scratch);
    doc = doc_copy(scratch, doc);
    work_yields(x->r->op, x->reading->query.options.budget, save_reading, x->reading);
    match_doc_position(x->reading->query.match, doc, &position);
    if (!update_apply(s->update, scratch, doc, position, s->now_ms, false, &after, &modified, err)) return false;
    x->tree.would_match++;
    x->tree.would_modify += modified;
  }
  x->tree.would_upsert = x->execute && s->upsert && !x->tree.would_match;
  return true;
}

[[nodiscard]] static bool run_delete(struct explaining *x, bool multi, struct error *err) {
  while (x->execute && (multi || !x->tree.would_match)) {
    const bson_t *doc;
    if (!reading_next(x->r->op, x->reading, &doc, err)) return false;
    if (!doc) break;
    x->tree.would_match++;
  }
  return true;
}

[[nodiscard]] static bool explain_update(struct explaining *x, struct error *err) {
  const bson_t *spec;
  struct update_statement s;
  return only_statement(x, "updates", &spec, err) && update_statement_parse(x->r, x->arena, spec, &s, err) &&
         open_write(x, &s.query, STAGE_UPDATE, s.multi, err) && run_update(x, &s, err);
}

[[nodiscard]] static bool explain_delete(struct explaining *x, struct error *err) {
  const bson_t *spec;
  struct delete_statement s;
  return only_statement(x, "deletes", &spec, err) && delete_statement_parse(x->r, x->arena, spec, &s, err) &&
         open_write(x, &s.query, STAGE_DELETE, s.multi, err) && run_delete(x, s.multi, err);
}

// Converts a findAndModify command to the equivalent statement of an update command.
static const bson_t *as_statement(struct arena *a, const bson_t *command) {
  static const char *const names[][2] = {{"query", "q"},
                                         {"update", "u"},
                                         {"sort", "sort"},
                                         {"hint", "hint"},
                                         {"upsert", "upsert"},
                                         {"arrayFilters", "arrayFilters"},
                                         {"collation", "collation"}};
  bson_t *statement = arena_bson(a), none = BSON_INITIALIZER;
  if (!doc_has(command, "query")) BSON_APPEND_DOCUMENT(statement, "q", &none);
  for (size_t i = 0; i < sizeof names / sizeof *names; i++)
    doc_append_field(statement, names[i][1], command, names[i][0]);
  return statement;
}

[[nodiscard]] static bool run_modify(struct explaining *x, struct error *err) {
  struct update_statement s;
  struct query q;
  if (doc_bool(x->command, "remove", false)) {
    const bson_t *command = query_inherit(x->arena, x->r, x->ns, x->command);
    return query_parse(x->r->op, x->arena, command, "query", &q, err) && open_write(x, &q, STAGE_DELETE, false, err) &&
           run_delete(x, false, err);
  }
  return update_statement_parse(x->r, x->arena, as_statement(x->arena, x->command), &s, err) &&
         open_write(x, &s.query, STAGE_UPDATE, false, err) && run_update(x, &s, err);
}

[[nodiscard]] static bool explain_find_and_modify(struct explaining *x, struct error *err) {
  if (!run_modify(x, err)) return false;
  x->tree.returned = x->tree.would_match || (x->tree.would_upsert && doc_bool(x->command, "new", false));
  return true;
}

// --- aggregate ---

static void append_query_part(struct explaining *x, bson_t *out) {
  if (x->execute) take_counters(x);
  append_planner(x, out);
  if (x->execute) append_execution(x, out);
}

// Appends the plan as a $cursor stage, followed by the stages that the pipeline runs itself.
static void append_stages(struct explaining *x, const bson_t *rest) {
  struct bson_array stages = BSON_ARRAY_BEGIN(x->reply, "stages");
  bson_t *one = BSON_ARRAY_BEGIN_DOC(&stages);
  bson_t *cursor = DOC_BEGIN(one, "$cursor");
  append_query_part(x, cursor);
  bson_append_document_end(one, cursor);
  if (x->execute) BSON_APPEND_INT64(one, "nReturned", x->tree.returned);
  if (x->execute) BSON_APPEND_INT64(one, "executionTimeMillisEstimate", x->millis);
  bson_array_end_doc(&stages, one);
  for (bson_iter_t it = doc_iter(rest); bson_iter_next(&it);) bson_array_add(&stages, iter_child(x->arena, &it));
  bson_array_end(x->reply, &stages);
}

[[nodiscard]] static bool explain_aggregate(struct explaining *x, struct error *err) {
  struct aggregation *g;
  bson_t stages;
  bson_value_t stream;
  if (doc_doc(x->command, "pipeline", &stages) && stream_stage_of(&stages, &stream))
    return change_stream_explain(x->r, x->ns, &stages, x->execute, x->reply, err);
  if (!aggregation_open(x->r, x->arena, x->command, x->ns, &g, err)) return false;
  struct pipeline *p = aggregation_pipeline(g);
  int64_t returned = 0;
  if (x->execute) pipeline_watch(p);
  for (const bson_t *doc; x->execute; returned++) {
    if (!aggregation_next(x->r->op, g, &doc, err)) return false;
    if (!doc) break;
  }
  bson_t *rest = arena_bson(x->arena);
  pipeline_describe(p, rest);
  x->reading = aggregation_reading(g);
  if (!x->reading) return BSON_APPEND_ARRAY(x->reply, "stages", rest);
  struct pipeline_as_find find;
  bool as_find = pipeline_is_find(p, &find);
  if (!as_find) find = (struct pipeline_as_find){0};
  struct tree_shape shape = {.root = STAGE_EOF,
                             .sharded = is_sharded(x->reading),
                             .skip = find.skip,
                             .limit = find.limit,
                             .projection = find.projection,
                             .projection_simple = find.simple};
  plan_tree_make(&x->tree, &x->reading->query, plan_of(x->reading), &shape);
  x->tree.returned = as_find ? returned : pipeline_source_effort(p).returned;
  x->millis = pipeline_source_effort(p).micros / 1000;
  x->optimized_pipeline = as_find;
  if (as_find)
    append_query_part(x, x->reply);
  else
    append_stages(x, rest);
  return true;
}

// --- the command ---

struct family {
  const char *name;
  bool (*explain)(struct explaining *x, struct error *err);
};

static const struct family families[] = {
    {"find", explain_find},
    {"count", explain_count},
    {"distinct", explain_distinct},
    {"update", explain_update},
    {"delete", explain_delete},
    {"findAndModify", explain_find_and_modify},
    {"findandmodify", explain_find_and_modify},
};

static void append_tail(struct explaining *x) {
  query_stats_append_hash(x->r, x->command, x->reply);
  BSON_APPEND_DOCUMENT(x->reply, "command", x->command);
  node_append_server_info(request_node(x->r), x->reply);
  bson_t *doc = DOC_BEGIN(x->reply, "serverParameters");
  spill_files_describe(request_node(x->r)->spill_files, doc);
  bson_append_document_end(x->reply, doc);
}

// Any verbosity other than these two and queryPlanner has already been rejected (service/requests/known_fields.h).
static void set_verbosity(struct explaining *x, const char *verbosity) {
  x->all_plans = !strcmp(verbosity, "allPlansExecution");
  x->execute = x->all_plans || !strcmp(verbosity, "executionStats");
}

// A router may put the version into the inner command.
static void take_inner_version(struct request *r, const bson_t *command) {
  if (!r->has_shard_version) r->has_shard_version = doc_doc(command, "shardVersion", &r->shard_version);
  if (!r->has_database_version) r->has_database_version = doc_doc(command, "databaseVersion", &r->database_version);
}

// Moves an error of the query's execution into the explanation. Returns false for errors that end the command: those
// before a plan exists, interruptions, and those after which a router or a driver retries.
[[nodiscard]] static bool explain_failure(struct explaining *x, struct error *err) {
  int32_t code = err->code;
  bool interrupted = code == ERR_Interrupted || code == ERR_MaxTimeMSExpired || code == ERR_QueryPlanKilled;
  if (!x->tree.n || interrupted || error_is_stale(code) || error_is_retriable(code)) return false;
  x->failure = *err;
  *err = (struct error){0};
  return true;
}

[[nodiscard]] static bool run_family(struct explaining *x, const bson_iter_t *first, struct error *err) {
  const char *name = bson_iter_key(first);
  if (!strcmp(name, "aggregate")) {
    x->ns = aggregate_namespace(x->r, first, x->arena, err);
    return x->ns && explain_aggregate(x, err);
  }
  for (size_t i = 0; i < sizeof families / sizeof *families; i++) {
    if (strcmp(families[i].name, name)) continue;
    if (!BSON_ITER_HOLDS_UTF8(first))
      return error_set(err, ERR_InvalidNamespace, "collection name has invalid type in explained %s", name);
    x->ns = arena_printf(x->arena, "%s.%s", x->r->db, bson_iter_utf8(first, NULL));
    x->r->ns = x->ns;
    if (!namespace_valid(x->ns, err)) return false;
    if (!families[i].explain(x, err) && !explain_failure(x, err)) return false;
    append_query_part(x, x->reply);
    return true;
  }
  return error_set(err, ERR_CommandNotFound, "Explain failed due to unknown command: %s", name);
}

bool explain_command(struct request *r, const bson_t *command, const char *verbosity, bson_t *reply,
                     struct error *err) {
  struct explaining *x = arena_zalloc(r->op->arena, sizeof *x);
  x->r = arena_alloc(r->op->arena, sizeof *x->r); // a copy of the request whose body is the inner command
  *x->r = *r;
  x->r->body = command;
  x->arena = r->op->arena;
  x->command = command;
  x->reply = reply;
  x->begun_us = clock_mono_us();
  bson_iter_t first;
  if (!doc_first(command, &first)) return error_set(err, ERR_FailedToParse, "explain command requires a nested object");
  take_inner_version(x->r, command);
  BSON_APPEND_UTF8(reply, "explainVersion", "1");
  set_verbosity(x, verbosity);
  if (!run_family(x, &first, err)) return false;
  append_tail(x);
  return true;
}

bool explain_run(struct request *r, bson_t *reply, struct error *err) {
  bson_iter_t it = r->first;
  if (!BSON_ITER_HOLDS_DOCUMENT(&it))
    return error_set(err, ERR_FailedToParse, "explain command requires a nested object");
  const char *verbosity = doc_str(r->body, "verbosity", "allPlansExecution");
  return explain_command(r, iter_child(r->op->arena, &it), verbosity, reply, err);
}
