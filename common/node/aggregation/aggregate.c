// The aggregate command. A query plan executes the leading $match and $sort, and the pipeline runs the other stages.
#include "common/node/aggregation/collection_source.h"
#include "common/node/catalog/time_series_catalog.h"
#include "common/node/crud/crud.h"

#include <string.h>

#include "common/base/clock.h"
#include "common/base/invariant.h"
#include "common/bson/collation.h"
#include "common/bson/doc.h"
#include "common/node/catalog/expected_uuid.h"
#include "common/query/match/random_seed.h"
#include "common/query/pipeline/pipeline_part.h"
#include "common/query/sort_internal.h"
#include "common/service/aggregation/file_md5.h"
#include "common/service/logical_sessions.h"
#include "common/service/aggregation/foreign_reads.h"
#include "common/service/aggregation/spill_files.h"
#include "common/service/streams/spec.h"
#include "common/net/loop/work.h"
#include "common/node/aggregation/initial_stages.h"
#include "common/node/aggregation/member_writer.h"
#include "common/node/internal.h"
#include "common/node/plans/group_scan.h"
#include "common/node/plans/reading.h"
#include "common/node/sessions/cursors.h"
#include "common/node/streams/change_stream.h"
#include "common/node/transactions/creations.h"
#include "common/node/transactions/transaction.h"
#include "common/query/index/index_form.h"
#include "common/query/pipeline/demand.h"
#include "common/query/projection.h"
#include "common/query/variables.h"

struct aggregation {
  struct reading reading;
  const bson_t *command; // with the collection's collation
  struct variables *vars;
  struct pipeline *pipeline;
  const struct pipeline_host *host; // NULL unless the pipeline reads other collections
  struct operation *op;             // the operation of the command that is currently reading results
  bool own_source;                  // the first stage generates its own documents
  bson_iter_t made;                 // iterates over the generated documents
  struct arena *row;                // holds the current generated document
};

struct reading *aggregation_reading(struct aggregation *g) {
  return g->own_source ? NULL : &g->reading;
}

struct pipeline *aggregation_pipeline(struct aggregation *g) {
  return g->pipeline;
}

[[nodiscard]] static bool next_made(void *ctx, const bson_t **doc, struct error *err) {
  struct aggregation *g = ctx;
  arena_reset(g->row);
  *doc = bson_iter_next(&g->made) ? iter_child(g->row, &g->made) : NULL;
  return true;
}

static void aggregation_save(void *ctx) {
  reading_save(&((struct aggregation *)ctx)->reading);
}

bool aggregation_next(struct operation *op, void *ctx, const bson_t **doc, struct error *err) {
  struct aggregation *g = ctx;
  g->op = op;
  work_yields(op, pipeline_budget(g->pipeline), aggregation_save, g);
  return pipeline_next(g->pipeline, doc, err);
}

static void end_cursor(void *daemon, int64_t id) {
  cursor_end(daemon, id);
}

// Returns the host through which stages read other collections. It reads only this member's data, because a router runs
// such stages itself.
static const struct pipeline_host *own_collections(struct request *r, struct arena *a, const bson_t *command,
                                                   struct aggregation *g) {
  struct node *n = request_node(r);
  const struct foreign_reads_options o = {.dispatcher = n->dispatcher,
                                          .op = &g->op,
                                          .waits = aggregation_save,
                                          .ctx = g,
                                          .collated = command,
                                          .adopt_cursor = cursor_adopt,
                                          .end_cursor = end_cursor,
                                          .stopping = &n->own->stopping};
  return foreign_reads_new(a, r, &o);
}

bool file_md5_on_member(struct request *r, bson_t *reply, struct error *err) {
  struct node *n = request_node(r);
  const struct foreign_reads_options o = {.dispatcher = n->dispatcher,
                                          .op = &r->op,
                                          .adopt_cursor = cursor_adopt,
                                          .end_cursor = end_cursor,
                                          .stopping = &n->own->stopping};
  return file_md5_run(r, foreign_reads_new(r->op->arena, r, &o), reply, err);
}

// Opens a stage such as $collStats or $currentOp. These stages have few documents, so all are generated at once.
[[nodiscard]] static bool open_initial(struct request *r, struct arena *a, const char *ns, const char *stage,
                                       const bson_value_t *argument, struct variables *vars, struct aggregation *g,
                                       struct error *err) {
  bson_t *docs = arena_bson(a);
  if (r->transaction && strcmp(stage, "$documents") != 0)
    return error_set(err, ERR_OperationNotSupportedInTransaction,
                     "Stage not supported inside of a multi-document transaction: %s", stage);
  if (!initial_stage_documents(r, a, ns, stage, argument, vars, docs, err) || !expected_uuid_check_request(r, ns, err))
    return false;
  g->own_source = true;
  g->row = arena_child(a);
  bson_iter_init(&g->made, docs);
  pipeline_start(g->pipeline, (struct doc_source){.next = next_made, .ctx = g});
  return true;
}

// Returns the field from which $geoNear measures distances. It is the field of the only 2d index, or else of the only
// 2dsphere index.
[[nodiscard]] static const char *field_of_places(const struct collection *c, struct error *err) {
  static const char *const types[] = {"2d", "2dsphere"};
  for (size_t t = 0; t < sizeof types / sizeof *types; t++) {
    const struct index *found = NULL;
    for (size_t i = 0; i < c->n_indexes; i++) {
      const struct index *x = c->indexes[i];
      if (!x->form->type || strcmp(x->form->type->name, types[t]) != 0) continue;
      if (found)
        return error_null(err, ERR_IndexNotFound,
                          "There is more than one %s index on %s; unsure which to use for $geoNear", types[t], c->ns);
      found = x;
    }
    bson_iter_t it;
    for (bool more = found && bson_iter_init(&it, found->key); more && bson_iter_next(&it);) {
      if (BSON_ITER_HOLDS_UTF8(&it)) return bson_iter_key(&it);
    }
  }
  return error_null(err, ERR_IndexNotFound, "$geoNear requires a 2d or 2dsphere index, but none were found");
}

[[nodiscard]] static const bson_t *leading_filter(struct arena *a, const struct request *r, const char *ns,
                                                  struct pipeline *p, struct error *err) {
  const char *key;
  if (!pipeline_is_near(p, &key)) {
    const bson_t *filter = pipeline_take_match(p);
    return filter ? filter : arena_bson(a);
  }
  const struct collection *c = request_collection(r, ns);
  if (!c) return arena_bson(a);
  if (!key) key = field_of_places(c, err);
  return key ? pipeline_near_filter(p, key) : NULL;
}

// $geoNear needs no index for a measurement field of a time series. Without an index, the query sorts by distance.
[[nodiscard]] static bool allow_near_scan(struct arena *a, const struct collection *c, const char *key, struct query *q,
                                          struct error *err) {
  struct time_series series;
  struct plan plan;
  struct error unplanned = {0};
  if (!key || !collection_time_series(c, &series) || time_series_is_meta(&series, key) ||
      plan_choose(a, c, q, NULL, &plan, &unplanned))
    return true;
  bson_t *nearest_first = ARENA_BCON(a, "distance", "{", "$meta", SORT_NEAREST_FIRST, "}");
  q->near_may_scan = true;
  return query_parse_sort(a, nearest_first, q, err);
}

[[nodiscard]] static bool open_collection(struct request *r, struct arena *a, const bson_t *command, const char *ns,
                                          const bson_t *let, const struct collation *collation, struct aggregation *g,
                                          struct error *err) {
  struct query *q = &g->reading.query;
  q->options =
      (struct match_options){.let = let, .collation = collation, .budget = arena_zalloc(a, sizeof(struct budget))};
  q->options.now_ms = g->vars->now_ms;
  q->options.metadata = pipeline_metadata(g->pipeline);
  q->filter = leading_filter(a, r, ns, g->pipeline, err);
  if (!q->filter) return false;
  q->options.let = random_seed_add(a, q->filter, let);
  // The parser may yield, because `command` is the aggregation's own copy.
  work_yields(r->op, q->options.budget, NULL, NULL);
  q->match = match_parse(a, q->filter, &q->options, err);
  work_rests(q->options.budget);
  if (!q->match || !query_parse_hint(a, command, q, err)) return false;
  const char *key;
  if (pipeline_is_near(g->pipeline, &key)) {
    pipeline_measure(g->pipeline, q->match);
    if (!allow_near_scan(a, request_collection(r, ns), key, q, err)) return false;
  }
  const bson_t *sort;
  int64_t limit = 0;
  // The keys and the text score are computed from the whole document, as it comes out of the sort.
  const bool *asked = q->options.metadata->asked;
  bool needs_keys = asked[META_SORT_KEY] || asked[META_INDEX_KEY];
  bool skips_groups = group_scan_prepare(a, request_collection(r, ns), g->pipeline, q);
  if (!skips_groups && pipeline_leading_sort(g->pipeline, &sort, &limit)) {
    if (!query_parse_sort(a, sort, q, err)) return false;
    const bson_t *needed = q->sort ? pipeline_drop_leading_sort(g->pipeline) : NULL;
    if (needed && !asked[META_SCORE] && !needs_keys)
      q->sort_keeps = projection_parse(a, needed, false, NULL, NULL, NULL);
  }
  struct pipeline_demand demand = pipeline_demand(a, g->pipeline);
  q->needs = needs_keys ? NULL : demand.paths;
  if (!skips_groups) q->distinct = demand.first_of;
  q->sample = pipeline_leading_sample(g->pipeline);
  // The query may return empty documents for the $skip stage to discard. They would have no metadata.
  q->skip = metadata_asked(q->options.metadata) ? 0 : demand.skip;
  INVARIANT(!limit || limit > q->skip); // the limit of a sort includes the skipped documents
  q->limit = limit ? limit - q->skip : demand.limit;
  if (!reading_open(r, a, ns, &g->reading, err)) return false;
  uint64_t snapshot = node_snapshot_time(r, g->reading.access);
  if (g->host && snapshot) foreign_reads_set_snapshot(a, g->host, snapshot);
  if (g->reading.executor && q->sort) executor_limit(g->reading.executor, limit);
  pipeline_start(g->pipeline, collection_source(a, &g->reading, &g->op, &demand));
  return true;
}

[[nodiscard]] static bool parse_aggregation(struct request *r, struct arena *a, const bson_t *command, const char *ns,
                                            struct aggregation **out, struct error *err) {
  struct aggregation *g = *out = arena_zalloc(a, sizeof *g);
  const bson_t *stages, *let;
  const struct collation *collation;
  command = query_inherit(a, r, ns, command);
  if (!optional_doc(a, command, "pipeline", true, &stages, err) || !optional_doc(a, command, "let", false, &let, err) ||
      !collation_of(a, command, &collation, err)) {
    return false;
  }
  if (!stages)
    return error_set(err, ERR_IDLFailedToParse, "BSON field 'aggregate.pipeline' is missing but a required field");
  if (!let_evaluate(a, let, &let, err)) return false;
  struct variables *vars = variables_new(a, let, clock_wall_ms(), err);
  if (!vars) return false;
  variables_collate(vars, collation);
  work_yields(r->op, variables_budget(vars), NULL, NULL); // lets the expressions of the first stage yield
  g->pipeline = (r->has_shard_version ? pipeline_parse_part : pipeline_parse)(a, stages, vars, err);
  if (!g->pipeline) return false;
  pipeline_set_spilling(g->pipeline, spill_files_for(request_node(r)->spill_files, command));
  struct time_series series;
  const struct collection *c = request_collection(r, ns);
  struct optimize_options o = {.knows_collation = true, .has_plain_ids = c && !collection_time_series(c, &series)};
  if (!pipeline_optimize(g->pipeline, o, err)) return false;
  if (pipeline_reads_others(g->pipeline)) {
    // Open the transaction's view now, because only this request specifies its snapshot time.
    if (r->transaction && !transaction_view(r->transaction, r, err)) return false;
    g->host = own_collections(r, a, command, g);
    pipeline_set_host(g->pipeline, g->host);
  }
  g->command = command;
  g->vars = vars;
  return true;
}

[[nodiscard]] static bool open_source(struct request *r, struct arena *a, const char *ns, struct aggregation *g,
                                      struct error *err) {
  bson_value_t argument;
  const char *stage = pipeline_initial_stage(g->pipeline, &argument);
  bool of_records = stage && !strcmp(stage, "$listSessions"); // this stage only filters the stored session records
  if (of_records && strcmp(ns, "config." SESSIONS_COLLECTION) != 0) return sessions_only_there(err);
  if (stage && !of_records) return open_initial(r, a, ns, stage, &argument, g->vars, g, err);
  if (strstr(ns, ".$cmd.aggregate")) {
    return error_set(err, ERR_InvalidNamespace, "{aggregate: 1} is not valid here: a collection is required");
  }
  return open_collection(r, a, g->command, ns, g->vars->let, g->vars->collation, g, err);
}

bool aggregation_open(struct request *r, struct arena *a, const bson_t *command, const char *ns,
                      struct aggregation **out, struct error *err) {
  return parse_aggregation(r, a, command, ns, out, err) && open_source(r, a, ns, *out, err);
}

// Returns the namespace of the `aggregate` field. Its value is a collection name, or 1 for stages that need none.
const char *aggregate_namespace(const struct request *r, const bson_iter_t *first, struct arena *a, struct error *err) {
  if (BSON_ITER_HOLDS_UTF8(first)) {
    const char *ns = arena_printf(a, "%s.%s", r->db, bson_iter_utf8(first, NULL));
    return namespace_valid(ns, err) ? ns : NULL;
  }
  if (iter_is_number(first) && iter_i64(first) == 1) return arena_printf(a, "%s.$cmd.aggregate", r->db);
  return error_null(err, ERR_BadValue,
                    "Invalid command format: the 'aggregate' field must specify a collection name or 1");
}

bool aggregate_run(struct request *r, bson_t *reply, struct error *err) {
  struct node *n = request_node(r);
  const char *ns = aggregate_namespace(r, &r->first, r->op->arena, err);
  if (!ns) return false;
  int64_t from = clock_mono_us(), batch_size;
  bson_t stages;
  bson_value_t stream;
  if (doc_doc(r->body, "pipeline", &stages) && stream_stage_of(&stages, &stream))
    return change_stream_run(r, ns, &stages, reply, err);
  if (!cursor_batch_size(r->body, true, &batch_size, err)) return false;
  struct cursor *c = cursor_new(r, ns);
  struct aggregation *g;
  if (!parse_aggregation(r, c->arena, c->command, ns, &g, err)) return false;
  g->op = r->op;
  const struct writing_stage *w = pipeline_writes(g->pipeline);
  if (w) return pipeline_write(r, w, &MEMBER_WRITER, own_collections(r, c->arena, g->command, g), reply, err);
  if (!open_source(r, c->arena, ns, g, err)) return false;
  c->next = aggregation_next;
  c->save = aggregation_save;
  c->ctx = g;
  c->work = "PlanExecutor error during aggregation";
  c->at_cluster_time = node_snapshot_time(r, g->reading.access);
  struct collection *there = g->own_source ? NULL : g->reading.collection;
  uint8_t uuid[16];
  if (there) memcpy(uuid, there->uuid, sizeof uuid);
  // A router may have to run the rest of the pipeline, so it needs the collection's default collation.
  if (there && r->has_shard_version && there->collation_spec)
    BSON_APPEND_DOCUMENT(reply, "$defaultCollation", there->collation_spec);
  if (!cursor_reply(r, c, batch_size, false, reply, err)) return false;
  if (there) usage_count(n, uuid, USAGE_READ, clock_mono_us() - from);
  return true;
}
