// See explain.h.
#include <string.h>

#include "common/bson/doc.h"
#include "common/bson/doc_array.h"
#include "common/query/pipeline/pipeline_explain.h"
#include "common/service/profiling/query_stats.h"
#include "common/service/aggregation/spill_files.h"
#include "mongos/reads/explain.h"

static const char *name_of(const struct shard_call *c) {
  return c->target.shard != NULL ? c->target.shard : "config";
}

static const char *connection_string(struct request *r, const struct shard_call *c) {
  struct router *rt = router_of(r);
  if (c->target.shard == NULL) return replica_set_string(rt->config);
  struct error ignored;
  struct replica_set *set = shard_registry_get(r->op, rt->shards, c->target.shard, &ignored);
  return set != NULL ? replica_set_string(set) : c->host;
}

static void append_planner(struct request *r, const char *stage, const struct shard_call *calls, size_t n,
                           bson_t *reply) {
  bson_t *planner = DOC_BEGIN(reply, "queryPlanner");
  bson_t *plan = DOC_BEGIN(planner, "winningPlan");
  bson_append_utf8(plan, "stage", -1, stage, -1);
  struct bson_array shards = BSON_ARRAY_BEGIN(plan, "shards");
  for (size_t i = 0; i < n; i++) {
    bson_t inner;
    bson_t *shard = BSON_ARRAY_BEGIN_DOC(&shards);
    doc_append_field(shard, NULL, calls[i].reply, "explainVersion");
    bson_append_utf8(shard, "shardName", -1, name_of(&calls[i]), -1);
    bson_append_utf8(shard, "connectionString", -1, connection_string(r, &calls[i]), -1);
    doc_append_field(shard, NULL, calls[i].reply, "serverInfo");
    if (doc_doc(calls[i].reply, "queryPlanner", &inner)) bson_concat(shard, &inner);
    bson_array_end_doc(&shards, shard);
  }
  bson_array_end(plan, &shards);
  bson_append_document_end(planner, plan);
  bson_append_document_end(reply, planner);
}

struct totals {
  int64_t returned, keys, docs, child_millis;
};

static struct totals add_up(const struct shard_call *calls, size_t n) {
  struct totals t = {0};
  for (size_t i = 0; i < n; i++) {
    bson_t stats;
    if (!doc_doc(calls[i].reply, "executionStats", &stats)) continue;
    t.returned += doc_i64(&stats, "nReturned", 0);
    t.keys += doc_i64(&stats, "totalKeysExamined", 0);
    t.docs += doc_i64(&stats, "totalDocsExamined", 0);
    t.child_millis += doc_i64(&stats, "executionTimeMillis", 0);
  }
  return t;
}

static void append_totals(bson_t *to, const struct totals *t, int64_t millis) {
  doc_append_num(to, "nReturned", t->returned);
  doc_append_num(to, "executionTimeMillis", millis);
  doc_append_num(to, "totalKeysExamined", t->keys);
  doc_append_num(to, "totalDocsExamined", t->docs);
}

static void append_shard_stats(const struct shard_call *calls, size_t n, bson_t *stages) {
  static const char *const fields[] = {"executionSuccess",  "errorMessage",        "errorCode",
                                       "nReturned",         "executionTimeMillis", "totalKeysExamined",
                                       "totalDocsExamined", "executionStages",     "allPlansExecution"};
  struct bson_array shards = BSON_ARRAY_BEGIN(stages, "shards");
  for (size_t i = 0; i < n; i++) {
    bson_t stats;
    bson_t *shard = BSON_ARRAY_BEGIN_DOC(&shards);
    bson_append_utf8(shard, "shardName", -1, name_of(&calls[i]), -1);
    if (doc_doc(calls[i].reply, "executionStats", &stats)) {
      for (size_t f = 0; f < sizeof fields / sizeof *fields; f++) doc_append_field(shard, NULL, &stats, fields[f]);
    }
    bson_array_end_doc(&shards, shard);
  }
  bson_array_end(stages, &shards);
}

static void append_all_plans(const struct shard_call *calls, size_t n, bson_t *stats) {
  bson_t one, plans;
  if (n == 0 || !doc_doc(calls[0].reply, "executionStats", &one) || !doc_has(&one, "allPlansExecution")) return;
  struct bson_array list = BSON_ARRAY_BEGIN(stats, "allPlansExecution");
  for (size_t i = 0; i < n; i++) {
    bson_t *shard = BSON_ARRAY_BEGIN_DOC(&list);
    bson_append_utf8(shard, "shardName", -1, name_of(&calls[i]), -1);
    if (doc_doc(calls[i].reply, "executionStats", &one) && doc_doc(&one, "allPlansExecution", &plans)) {
      bson_append_array(shard, "allPlans", -1, &plans);
    }
    bson_array_end_doc(&list, shard);
  }
  bson_array_end(stats, &list);
}

void explain_append_query(struct request *r, const char *stage, const struct shard_call *calls, size_t n,
                          int64_t millis, bson_t *reply) {
  append_planner(r, stage, calls, n, reply);
  if (n == 0 || !doc_has(calls[0].reply, "executionStats")) return;
  struct totals t = add_up(calls, n);
  bson_t *stats = DOC_BEGIN(reply, "executionStats");
  append_totals(stats, &t, millis);
  bson_t *stages = DOC_BEGIN(stats, "executionStages");
  bson_append_utf8(stages, "stage", -1, stage, -1);
  append_totals(stages, &t, millis);
  bson_append_int64(stages, "totalChildMillis", -1, t.child_millis);
  append_shard_stats(calls, n, stages);
  bson_append_document_end(stats, stages);
  append_all_plans(calls, n, stats);
  bson_append_document_end(reply, stats);
}

// Appends the descriptions of the router's stages. They follow a first stage that represents its reading of the shards'
// cursors.
static void add_stages(struct bson_array *to, const bson_t *stages) {
  bson_iter_t field;
  for (bson_iter_t it = doc_iter(stages); bson_iter_next(&it);) {
    bson_t *stage = BSON_ARRAY_BEGIN_DOC(to);
    if (bson_iter_recurse(&it, &field) && bson_iter_next(&field))
      stage_describe_spec(bson_iter_key(&field), bson_iter_value(&field), stage);
    bson_array_end_doc(to, stage);
  }
}

static void append_split(const struct pipeline_split *split, bson_t *out) {
  struct bson_array shards = BSON_ARRAY_BEGIN(out, "shardsPart");
  add_stages(&shards, split->shards);
  bson_array_end(out, &shards);
  struct bson_array merger = BSON_ARRAY_BEGIN(out, "mergerPart");
  bson_t *stage = BSON_ARRAY_BEGIN_DOC(&merger);
  bson_t *inside = DOC_BEGIN(stage, "$mergeCursors");
  if (split->merge_sort != NULL) BSON_APPEND_DOCUMENT(inside, "sort", split->merge_sort);
  bson_append_document_end(stage, inside);
  bson_array_end_doc(&merger, stage);
  add_stages(&merger, split->merger);
  bson_array_end(out, &merger);
}

void explain_append_pipeline(struct request *r, const struct aggregate_plan *plan, const struct shard_call *calls,
                             size_t n, bson_t *reply) {
  if (plan != NULL) {
    bson_append_utf8(reply, "mergeType", -1, "mongos", -1);
    bson_t *split = DOC_BEGIN(reply, "splitPipeline");
    append_split(&plan->split, split);
    bson_append_document_end(reply, split);
  } else {
    bson_append_null(reply, "splitPipeline", -1);
  }
  bson_t *shards = DOC_BEGIN(reply, "shards");
  for (size_t i = 0; i < n; i++) {
    static const char *const fields[] = {"explainVersion", "stages", "queryPlanner", "executionStats"};
    bson_t *shard = DOC_BEGIN(shards, name_of(&calls[i]));
    bson_append_utf8(shard, "host", -1, calls[i].host, -1);
    for (size_t f = 0; f < sizeof fields / sizeof *fields; f++)
      doc_append_field(shard, NULL, calls[i].reply, fields[f]);
    bson_append_document_end(shards, shard);
  }
  bson_append_document_end(reply, shards);
}

void explain_append_common(struct request *r, const bson_t *inner, bson_t *reply) {
  struct router *rt = router_of(r);
  const char *colon = strrchr(rt->host_port, ':');
  bson_t *info = DOC_BEGIN(reply, "serverInfo");
  bson_append_utf8(info, "host", -1, rt->host_port, (int)(colon - rt->host_port));
  bson_append_int32(info, "port", -1, server_port(rt->server));
  bson_append_utf8(info, "version", -1, shardlet_version, -1);
  bson_append_utf8(info, "gitVersion", -1, shardlet_own_version, -1);
  bson_append_document_end(reply, info);
  bson_t *parameters = DOC_BEGIN(reply, "serverParameters");
  spill_files_describe(rt->spill_files, parameters);
  bson_append_document_end(reply, parameters);
  query_stats_append_hash(r, inner, reply);
  bson_t *command = DOC_BEGIN(reply, "command");
  bson_concat(command, inner);
  if (!doc_has(inner, "$db")) bson_append_utf8(command, "$db", -1, r->db, -1);
  bson_append_document_end(reply, command);
}
