// Pipeline stages that make their own documents. See initial_stages.h.
#include "common/node/aggregation/initial_stages.h"

#include <string.h>

#include "common/base/clock.h"
#include "common/bson/doc.h"
#include "common/bson/doc_array.h"
#include "common/node/catalog/time_series_catalog.h"
#include "common/node/transactions/creations.h"
#include "common/service/aggregation/catalog_listing.h"
#include "common/service/logical_sessions.h"
#include "common/service/profiling/current_op.h"
#include "common/service/profiling/profile.h"
#include "common/service/profiling/query_stats.h"
#include "common/node/catalog/virtual.h"
#include "common/node/diagnostics/current_op.h"
#include "common/node/diagnostics/maintenance.h"
#include "common/node/diagnostics/stats.h"
#include "common/node/catalog/views.h"
#include "common/node/internal.h"
#include "common/sharding/version.h"
#include "common/store/catalog/description.h"

struct stage_request {
  struct request *r;
  struct arena *arena;
  const char *ns;
  bool collectionless;
  const bson_t *argument; // {} unless it is a document
  const bson_value_t *value;
  struct variables *vars;
  struct bson_array docs;
};

static void append_doc(struct stage_request *s, const bson_t *doc) {
  bson_array_add(&s->docs, doc);
}

[[nodiscard]] static bool needs_collection(const struct stage_request *s, const char *stage, struct error *err) {
  if (!s->collectionless) return true;
  return error_set(err, ERR_InvalidNamespace, "{aggregate: 1} is not valid for '%s'; a collection is required.", stage);
}

[[nodiscard]] static bool needs_database(const struct stage_request *s, const char *stage, struct error *err) {
  if (s->collectionless) return true;
  return error_set(err, ERR_InvalidNamespace, "%s must be run against a database: {aggregate: 1}", stage);
}

// --- $collStats ---

// Returns true if the collection exists although the store lacks it. $shardedDataDistribution also queries shards that
// have never had a chunk of a sharded collection.
static bool exists_outside_store(const struct stage_request *s) {
  struct chunk_version version;
  struct error ignored;
  if (!strcmp(s->ns, "local.oplog.rs") || virtual_exists(request_node(s->r), s->ns)) return true;
  return s->r->has_shard_version && chunk_version_parse(&s->r->shard_version, &version, &ignored) &&
         !chunk_version_is_unsharded(&version);
}

[[nodiscard]] static bool coll_stats_part(struct stage_request *s, const struct collection *c, const bson_iter_t *part,
                                          bson_t *out, struct error *err) {
  struct node *n = request_node(s->r);
  const char *name = bson_iter_key(part);
  const bson_t *options = iter_child(s->arena, part);
  if (!c && strcmp(name, "latencyStats") != 0 && !exists_outside_store(s))
    return error_set(err, ERR_NamespaceNotFound,
                     "Unable to retrieve %s in $collStats stage :: caused by :: Collection [%s] not found.", name,
                     s->ns);
  if (!strcmp(name, "storageStats")) {
    int64_t scale;
    if (!stats_scale(options, &scale, err)) return false;
    bson_t *doc = DOC_BEGIN(out, name);
    if (!c && virtual_is(s->ns))
      virtual_storage_stats(n, s->ns, scale, doc);
    else
      storage_stats_append(n, c, scale, doc);
    bson_append_document_end(out, doc);
  } else if (!strcmp(name, "latencyStats")) {
    static const uint8_t nobody[16];
    bson_t *doc = DOC_BEGIN(out, name);
    usage_latency_stats(n, c ? c->uuid : nobody, doc_bool(options, "histograms", false), doc);
    bson_append_document_end(out, doc);
  } else if (!strcmp(name, "count")) {
    struct collection_stats stats = {0};
    if (!c && virtual_is(s->ns)) {
      doc_append_num(out, "count", virtual_count(n, s->ns));
      return true;
    }
    if (c) collection_stats(c, &stats);
    doc_append_num(out, "count", stats.count);
  } else { // queryExecStats, the only other option that the pipeline's parser accepts
    int64_t total = c ? usage_index_ops(n, c->uuid, USAGE_SCANS) : 0;
    bson_t *doc = DOC_BEGIN(out, name);
    BCON_APPEND(doc, "collectionScans", "{", "total", BCON_INT64(total), "nonTailable",
                BCON_INT64(total ? total - usage_index_ops(n, c->uuid, USAGE_TAILS) : 0), "}");
    bson_append_document_end(out, doc);
  }
  return true;
}

[[nodiscard]] static bool coll_stats(struct stage_request *s, struct error *err) {
  struct node *n = request_node(s->r);
  struct access *access;
  if (!needs_collection(s, "$collStats", err) || !node_enter(s->r, s->arena, s->ns, false, &access, err)) return false;
  bool reads_storage = bson_count_keys(s->argument) > (doc_has(s->argument, "latencyStats") ? 1U : 0U);
  if (reads_storage && !namespace_allows(n->store, s->ns, FEATURE_STORAGE, err)) return false;
  const struct collection *c = request_collection(s->r, s->ns);
  bson_t *doc = arena_bson(s->arena);
  BSON_APPEND_UTF8(doc, "ns", s->ns);
  BSON_APPEND_UTF8(doc, "host", n->host_port);
  BSON_APPEND_DATE_TIME(doc, "localTime", clock_wall_ms());
  for (bson_iter_t it = doc_iter(s->argument); bson_iter_next(&it);)
    if (!coll_stats_part(s, c, &it, doc, err)) return false;
  append_doc(s, doc);
  return true;
}

// --- $indexStats ---

[[nodiscard]] static bool index_stats(struct stage_request *s, struct error *err) {
  struct node *n = request_node(s->r);
  struct access *access;
  if (!needs_collection(s, "$indexStats", err) || !node_enter(s->r, s->arena, s->ns, false, &access, err)) return false;
  if (!views_redirect(s->arena, n->store, s->ns, err)) return false;
  const struct collection *c = request_collection(s->r, s->ns);
  for (size_t i = 0; c && i < c->n_indexes; i++) {
    const struct index *x = c->indexes[i];
    if (index_is_internal(c, x)) continue;
    bson_t *doc = arena_bson(s->arena);
    BSON_APPEND_UTF8(doc, "name", x->name);
    BSON_APPEND_DOCUMENT(doc, "key", x->key);
    BSON_APPEND_UTF8(doc, "host", n->host_port);
    BCON_APPEND(doc, "accesses", "{", "ops", BCON_INT64(usage_index_ops(n, c->uuid, x->id)), "since",
                BCON_DATE_TIME(n->own->started_wall_ms), "}");
    BSON_APPEND_DOCUMENT(doc, "spec", x->spec);
    if (!x->ready) BSON_APPEND_BOOL(doc, "building", true);
    append_doc(s, doc);
  }
  return true;
}

// --- $currentOp, sessions, $documents ---

[[nodiscard]] static bool current_op(struct stage_request *s, struct error *err) {
  if (!needs_database(s, "$currentOp", err)) return false;
  if (strcmp(s->r->db, "admin")) {
    return error_set(err, ERR_InvalidNamespace,
                     "$currentOp must be run against the 'admin' database with {aggregate: 1}");
  }
  if (!current_op_check_options(s->value, err)) return false;
  struct current_ops_wanted wanted = {.internal = doc_bool(s->argument, "idleConnections", false),
                                      .idle_cursors = doc_bool(s->argument, "idleCursors", false),
                                      .idle_sessions = doc_bool(s->argument, "idleSessions", true)};
  return current_ops(s->r, &wanted, s->docs.bson, err);
}

[[nodiscard]] static bool query_stats(struct stage_request *s, struct error *err) {
  return query_stats_list(dispatcher_profile(request_node(s->r)->dispatcher)->queries, s->r, s->value, s->docs.bson,
                          err);
}

[[nodiscard]] static bool local_sessions(struct stage_request *s, struct error *err) {
  if (!needs_database(s, "$listLocalSessions", err)) return false;
  logical_sessions_append(request_node(s->r)->sessions, s->docs.bson);
  return true;
}

// Returns no documents, because there is no plan cache. It only checks that the collection exists.
[[nodiscard]] static bool plan_cache_stats(struct stage_request *s, struct error *err) {
  enum { NO_COLLECTION = 50933 };
  struct access *access;
  if (!needs_collection(s, "$planCacheStats", err) || !node_enter(s->r, s->arena, s->ns, false, &access, err))
    return false;
  return store_collection(request_node(s->r)->store, s->ns) ||
         error_set(err, NO_COLLECTION, "collection '%s' does not exist", s->ns);
}

[[nodiscard]] static bool documents(struct stage_request *s, struct error *err) {
  if (!needs_database(s, "$documents", err)) return false;
  struct expression *e = expression_parse(s->arena, s->value, s->vars, err);
  bson_t *nothing = arena_bson(s->arena);
  bson_value_t list;
  if (!e || !expression_eval(e, s->arena, nothing, &list, err)) return false;
  if (list.value_type != BSON_TYPE_ARRAY) return error_set(err, 5858203, "an array is expected");
  for (bson_iter_t it = doc_iter(value_child(s->arena, &list)); bson_iter_next(&it);) {
    if (!BSON_ITER_HOLDS_DOCUMENT(&it)) return error_set(err, 40228, "$documents needs an array of objects");
    append_doc(s, iter_child(s->arena, &it));
  }
  return true;
}

[[nodiscard]] static bool cluster_catalog(struct stage_request *s, struct error *err) {
  struct node *n = request_node(s->r);
  struct catalog_listing l = {.r = s->r, .dispatcher = n->dispatcher, .rows = {.bson = s->docs.bson}};
  if (node_cluster_role(n, s->arena))
    return error_set(err, ERR_CommandNotSupported, "In a sharded cluster, send $listClusterCatalog to a router");
  return needs_database(s, "$listClusterCatalog", err) && catalog_listing_run(&l, s->value, err);
}

struct initial_stage {
  const char *name;
  bool (*run)(struct stage_request *s, struct error *err);
};

static const struct initial_stage stages[] = {
    {"$collStats", coll_stats},   {"$indexStats", index_stats},           {"$currentOp", current_op},
    {"$queryStats", query_stats}, {"$listLocalSessions", local_sessions}, {"$listClusterCatalog", cluster_catalog},
    {"$documents", documents},    {"$planCacheStats", plan_cache_stats},
};

bool initial_stage_documents(struct request *r, struct arena *a, const char *ns, const char *stage,
                             const bson_value_t *argument, struct variables *vars, bson_t *docs, struct error *err) {
  struct stage_request s = {.r = r, .arena = a, .ns = ns, .value = argument, .vars = vars, .docs.bson = docs};
  s.collectionless = strstr(ns, ".$cmd.aggregate") != NULL;
  s.argument = value_child(a, argument);
  for (size_t i = 0; i < sizeof stages / sizeof *stages; i++)
    if (!strcmp(stages[i].name, stage)) return stages[i].run(&s, err);
  return error_set(err, ERR_CommandNotSupported, "pipeline stage %s is not supported on a %s", stage,
                   request_node(r)->program);
}
