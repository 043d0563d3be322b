// See analyze.h.
#include "mongos/analysis/analyze.h"

#include <math.h>

#include "common/bson/doc.h"
#include "common/bson/doc_array.h"
#include "common/workload/key_traits.h"
#include "mongos/analysis/distribution.h"
#include "mongos/analysis/key_sample.h"
#include "mongos/analysis/sampler.h"
#include "mongos/ddl/ddl.h"

enum { SAMPLE_SIZE = 10000000, COMMON_VALUES = 5 };

struct analysis {
  struct request *r;
  struct arena *arena;
  struct subject collection;
  struct shard_key key;
  const bson_t *stats; // the reply of collStats
  int64_t documents;   // without orphans
  struct key_sample sample;
};

[[nodiscard]] static const bson_t *ask(const struct analysis *x, bson_t *body, struct error *err) {
  if (x->r->has_read_preference) BSON_APPEND_DOCUMENT(body, "$readPreference", &x->r->read_preference);
  return own_command(x->r->op, router_of(x->r), x->collection.db, body, err);
}

// --- keyCharacteristics ---

static void add_new(struct bson_array *list, bson_t *doc) { // Destroys `doc`, which is from BCON_NEW().
  bson_array_add(list, doc);
  bson_destroy(doc);
}

// Builds a pipeline whose result is {documents, distinct, arrays, common: [{_id: [the key's values], n}]}.
static const bson_t *counting_pipeline(const struct analysis *x) {
  struct bson_array stages = {.bson = arena_bson(x->arena)}, values = {.bson = arena_bson(x->arena)};
  int64_t size = doc_i64(x->r->body, "sampleSize", SAMPLE_SIZE);
  double rate = doc_double(x->r->body, "sampleRate", (double)size / (double)x->documents);
  for (size_t i = 0; i < x->key.n; i++)
    add_new(&values,
            BCON_NEW("$ifNull", "[", BCON_UTF8(arena_printf(x->arena, "$%s", x->key.paths[i])), BCON_NULL, "]"));
  if (rate < 1) add_new(&stages, BCON_NEW("$match", "{", "$sampleRate", BCON_DOUBLE(rate), "}"));
  add_new(&stages, BCON_NEW("$group", "{", "_id", BCON_ARRAY(values.bson), "n", "{", "$sum", BCON_INT32(1), "}", "}"));
  bson_t *all = ARENA_BCON(x->arena, "_id", BCON_NULL, "documents", "{", "$sum", "$n", "}", "distinct", "{", "$sum",
                           BCON_INT32(1), "}");
  BCON_APPEND(all, "arrays", "{", "$max", "{", "$anyElementTrue", "{", "$map", "{", "input", "$_id", "in", "{",
              "$isArray", "$$this", "}", "}", "}", "}", "}");
  BCON_APPEND(all, "common", "{", "$topN", "{", "n", BCON_INT32(COMMON_VALUES), "sortBy", "{", "n", BCON_INT32(-1), "}",
              "output", "$$ROOT", "}", "}");
  add_new(&stages, BCON_NEW("$group", BCON_DOCUMENT(all)));
  return stages.bson;
}

static void append_common(const struct analysis *x, const bson_t *counts, bson_t *out) {
  struct bson_array list = {.bson = arena_bson(x->arena)};
  for (bson_iter_t it = doc_iter(part_at(x->arena, counts, "common")); bson_iter_next(&it);) {
    bson_t *value = arena_bson(x->arena);
    const bson_t *group = ITER_DOC(&it);
    bson_iter_t field = doc_iter(part_at(x->arena, group, "_id"));
    for (size_t i = 0; i < x->key.n && bson_iter_next(&field); i++) doc_append_iter(value, x->key.paths[i], &field);
    add_new(&list, BCON_NEW("value", BCON_DOCUMENT(value), "frequency", BCON_INT64(doc_i64(group, "n", 0))));
  }
  BSON_APPEND_ARRAY(out, "mostCommonValues", list.bson);
}

// Returns true if a unique index on exactly the key's fields exists.
static bool is_unique(const struct analysis *x, const bson_t *indexes) {
  for (bson_iter_t it = doc_iter(indexes); bson_iter_next(&it);) {
    const bson_t *spec = ITER_DOC(&it);
    if (key_is_unique_by_index(&x->key, spec)) return true;
  }
  return false;
}

static void append_monotonicity(const struct analysis *x, bson_t *out) {
  double correlation = x->key.hashed == 0 ? 0 : key_sample_correlation(x->arena, &x->sample);
  if (isnan(correlation))
    BCON_APPEND(out, "monotonicity", "{", "type", "unknown", "}");
  else
    BCON_APPEND(out, "monotonicity", "{", "recordIdCorrelationCoefficient", BCON_DOUBLE(correlation), "type",
                correlation_is_monotonic(correlation) ? "monotonic" : "not monotonic", "}");
}

[[nodiscard]] static bool append_characteristics(const struct analysis *x, bson_t *reply, struct error *err) {
  const char *coll = x->collection.coll;
  bson_t *body = BCON_NEW("aggregate", BCON_UTF8(coll), "pipeline", BCON_ARRAY(counting_pipeline(x)), "cursor", "{",
                          "}", "collation", "{", "locale", "simple", "}", "allowDiskUse", BCON_BOOL(true));
  const bson_t *counted = ask(x, body, err);
  const bson_t *indexes = counted ? ask(x, BCON_NEW("listIndexes", BCON_UTF8(coll)), err) : NULL;
  if (!indexes) return false;
  const bson_t *counts = part_at(x->arena, counted, "cursor.firstBatch.0");
  if (bson_empty(counts))
    return error_set(err, ERR_IllegalOperation, "No document was sampled: choose a larger sample");
  if (doc_bool(counts, "arrays", false)) return error_set(err, ERR_BadValue, "The shard key contains an array field");
  int64_t total = doc_i64(x->stats, "count", 0);
  bson_t *doc = DOC_BEGIN(reply, "keyCharacteristics");
  BSON_APPEND_INT64(doc, "numDocsTotal", total);
  if (doc_bool(x->stats, "sharded", false)) BSON_APPEND_INT64(doc, "numOrphanDocs", total - x->documents);
  BSON_APPEND_INT64(doc, "avgDocSizeBytes", doc_i64(x->stats, "avgObjSize", 0));
  BSON_APPEND_INT64(doc, "numDocsSampled", doc_i64(counts, "documents", 0));
  BSON_APPEND_BOOL(doc, "isUnique", is_unique(x, part_at(x->arena, indexes, "cursor.firstBatch")));
  BSON_APPEND_INT64(doc, "numDistinctValues", doc_i64(counts, "distinct", 0));
  append_common(x, counts, doc);
  append_monotonicity(x, doc);
  bson_append_document_end(reply, doc);
  return true;
}

// --- the command ---

[[nodiscard]] static bool check_options(const bson_t *body, struct error *err) {
  double rate = doc_double(body, "sampleRate", 1);
  if (!(rate > 0 && rate <= 1))
    return error_set(err, ERR_BadValue, "'sampleRate' must be greater than 0, and at most 1");
  if (doc_i64(body, "sampleSize", 1) <= 0) return error_set(err, ERR_BadValue, "'sampleSize' must be greater than 0");
  if (doc_has(body, "sampleRate") && doc_has(body, "sampleSize"))
    return error_set(err, ERR_InvalidOptions, "Cannot specify both 'sampleRate' and 'sampleSize'");
  return doc_bool(body, "keyCharacteristics", true) || doc_bool(body, "readWriteDistribution", true) ||
         error_set(err, ERR_InvalidOptions, "Cannot skip analyzing all metrics");
}

[[nodiscard]] static bool count_documents(struct analysis *x, struct error *err) {
  x->stats = ask(x, BCON_NEW("collStats", BCON_UTF8(x->collection.coll)), err);
  if (!x->stats) return false;
  x->documents = doc_i64(x->stats, "count", 0);
  for (bson_iter_t it = doc_iter(part_at(x->arena, x->stats, "shards")); bson_iter_next(&it);) {
    const bson_t *shard = ITER_DOC(&it);
    x->documents -= doc_i64(shard, "numOrphanDocs", 0);
  }
  return x->documents > 0 || error_set(err, ERR_IllegalOperation, "Cannot analyze a shard key for an empty collection");
}

[[nodiscard]] static bool check_index(const struct analysis *x, struct error *err) {
  const bson_t *reply = ask(x, BCON_NEW("listIndexes", BCON_UTF8(x->collection.coll)), err);
  bson_t spec;
  if (!reply) return false;
  for (struct array_reader all = array_at(part_at(x->arena, reply, "cursor"), "firstBatch");
       array_next_doc(&all, &spec);)
    if (shard_key_keeps_unique(&x->key, part_at(x->arena, &spec, "key")))
      return true; // the index starts with the key's fields
  return error_set(err, ERR_IllegalOperation,
                   "Cannot analyze a shard key that has no supporting index. Create an index on the key");
}

[[nodiscard]] static bool run_analyze(struct request *r, bson_t *reply, struct error *err) {
  struct analysis x = {.r = r, .arena = r->op->arena};
  const char *ns, *db, *coll;
  if (!namespace_argument(r, &ns, &db, &coll, err) || !check_options(r->body, err) ||
      !shard_key_parse(x.arena, part_at(x.arena, r->body, "key"), &x.key, err))
    return false;
  if (!subject_find(r->op, router_of(r), ns, &x.collection, err) || !count_documents(&x, err) ||
      !key_sample_take(r, &x.collection, &x.key, x.documents, &x.sample, err))
    return false;
  // The report's suggestions analyze keys without an index.
  bool distributes = doc_bool(r->body, "readWriteDistribution", true);
  if (!distributes && r->conn && !check_index(&x, err)) return false;
  if (doc_bool(r->body, "keyCharacteristics", true) && !append_characteristics(&x, reply, err)) return false;
  if (!distributes) return true;
  struct chunk_map *ranges = key_sample_ranges(x.arena, &x.sample, &x.key, err);
  if (!ranges) return false;
  bool ok = distribution_append(r, &x.collection, ranges, reply, err);
  chunk_map_unref(ranges);
  return ok;
}

const struct command router_analysis_commands[] = {
    {"analyzeShardKey", NULL, CMD_ADMIN_ONLY | CMD_READ, run_analyze,
     "Estimates how a shard key would distribute documents and queries."},
    {"configureQueryAnalyzer", NULL, CMD_ADMIN_ONLY | CMD_WRITE, run_configure_analyzer,
     "Configures the sampling of a collection's queries for analyzeShardKey."},
    {0},
};
