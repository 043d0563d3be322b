// $shardedDataDistribution: how much of every sharded collection each shard owns, and how much is orphaned there.
#include <string.h>

#include "common/bson/doc.h"
#include "common/bson/doc_array.h"
#include "common/net/remote/realistic.h"
#include "mongos/reads/aggregate.h"

struct distribution_job {
  struct request *r;
  const struct shard_type *shards;
  size_t n_shards;
  bson_t *row; // {ns, shards: [...]}
};

// Targets every shard, because a shard without chunks may still have orphans.
static struct target *all_targets(struct arena *a, const struct placement *p, const struct distribution_job *j) {
  struct target *targets = arena_alloc(a, (j->n_shards + 1) * sizeof *targets);
  for (size_t i = 0; i < j->n_shards; i++) {
    const char *shard = j->shards[i].name;
    // A version would make a shard without chunks load the table, which needs a config majority here but not on MongoDB.
    bool needs_version = chunk_map_shard_count(p->routing->chunks, shard) > 0;
    targets[i] = needs_version ? target_shard(p, shard) : target_unversioned(shard);
  }
  return targets;
}

// The storageStats of a reply's only document.
static bool storage_stats(const bson_t *reply, bson_t *stats) {
  struct array_reader batch = array_at(reply, "cursor.firstBatch");
  bson_t row;
  return array_next_doc(&batch, &row) && doc_doc(&row, "storageStats", stats);
}

static void add_shard(struct bson_array *array, const char *shard, int64_t orphans, int64_t owned, double average) {
  bson_t *row = BSON_ARRAY_BEGIN_DOC(array);
  bson_append_utf8(row, "shardName", -1, shard, -1);
  doc_append_num(row, "numOrphanedDocs", orphans);
  doc_append_num(row, "numOwnedDocuments", owned);
  doc_append_num(row, "ownedSizeBytes", (int64_t)((double)owned * average));
  doc_append_num(row, "orphanedSizeBytes", (int64_t)((double)orphans * average));
  bson_array_end_doc(array, row);
}

[[nodiscard]] static bool distribution_attempt(struct operation *op, struct router *rt, const struct placement *p,
                                               void *ctx, struct error *err) {
  struct distribution_job *j = ctx;
  if (!placement_sharded(p)) return true; // dropped meanwhile
  struct aggregate_plan plan = {0};
  bson_t *stages = BCON_NEW("0", "{", "$collStats", "{", "storageStats", "{", "}", "}", "}");
  bson_t *body = arena_bson(op->arena), empty = BSON_INITIALIZER;
  bson_append_utf8(body, "aggregate", -1, strchr(p->ns, '.') + 1, -1);
  bson_append_document(body, "cursor", -1, &empty);
  plan.split.shards = doc_copy(op->arena, stages);
  plan.split.merger = arena_bson(op->arena);
  bson_destroy(stages);
  struct shard_call *calls = shard_calls_new(op->arena, all_targets(op->arena, p, j), j->n_shards,
                                             aggregate_for_shards(op->arena, body, &plan));
  for (size_t i = 0; i < j->n_shards; i++) {
    calls[i].db = p->db;
    calls[i].may_lack_collection = !calls[i].target.versioned; // the shard has no chunks
  }
  shard_calls_run(j->r, op, calls, j->n_shards, CALL_READ);
  if (!shard_calls_ok(rt, p, calls, j->n_shards, err)) return false;
  bson_append_utf8(j->row, "ns", -1, p->ns, -1);
  struct bson_array array = BSON_ARRAY_BEGIN(j->row, "shards");
  for (size_t i = 0; i < j->n_shards; i++) {
    bson_t stats;
    int64_t count = 0, orphans = 0;
    double average = 0;
    if (storage_stats(calls[i].reply, &stats)) {
      count = doc_i64(&stats, "count", 0);
      orphans = doc_i64(&stats, "numOrphanDocs", 0);
      average = doc_double(&stats, "avgObjSize", 0);
    }
    bool has_chunk = chunk_map_shard_count(p->routing->chunks, j->shards[i].name) > 0;
    if (has_chunk || orphans > 0) add_shard(&array, j->shards[i].name, orphans, count - orphans, average);
  }
  bson_array_end(j->row, &array);
  return true;
}

bool data_distribution(struct request *r, const bson_t ***rows, size_t *n, struct error *err) {
  struct router *rt = router_of(r);
  struct arena *a = r->op->arena;
  bson_t *filter = arena_bson(a), *sort = arena_bson(a);
  BCON_APPEND(filter, "unsplittable", "{", "$ne", BCON_BOOL(true), "}");
  bson_append_int32(sort, "_id", -1, 1);
  const bson_t **collections;
  size_t n_collections;
  struct distribution_job j = {.r = r};
  struct shard_type *shards;
  const char *primary; // MongoDB reads these collections from the config primary.
  if (realistic_failures && !replica_set_select(r->op, rt->config, READ_PRIMARY, NULL, &primary, err)) return false;
  if (!catalog_find(r->op, rt->config, "collections", filter, sort, 0, &collections, &n_collections, err) ||
      !shard_registry_all(r->op, rt->shards, false, &shards, &j.n_shards, err)) {
    return false;
  }
  j.shards = shards;
  *rows = arena_alloc(a, (n_collections + 1) * sizeof **rows);
  *n = 0;
  for (size_t i = 0; i < n_collections; i++) {
    const char *ns = doc_str(collections[i], "_id", NULL);
    if (ns == NULL || strchr(ns, '.') == NULL) continue;
    j.row = arena_bson(a);
    if (!routed_run(r->op, rt, ns, "$shardedDataDistribution", false, distribution_attempt, &j, err)) return false;
    if (!bson_empty(j.row)) (*rows)[(*n)++] = j.row;
  }
  return true;
}
