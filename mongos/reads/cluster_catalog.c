// $listClusterCatalog on a router, which adds the placement of each collection.
#include <string.h>

#include "common/bson/doc.h"
#include "common/service/aggregation/catalog_listing.h"
#include "mongos/reads/aggregate.h"
#include "mongos/routing/shard_call.h"

struct defaults {
  int64_t chunk_mb;         // applies to a collection without its own chunk size
  const char *db, *primary; // the database that is being listed, and its primary shard
};

// Reads the document with this _id from a collection in `config`, and sets *row to NULL if there is none. It bypasses
// the router's cache, which may not show moves that were made through other routers.
[[nodiscard]] static bool config_row(struct request *r, const char *collection, const char *id, const bson_t **row,
                                     struct error *err) {
  bson_t *filter = arena_bson(r->op->arena);
  const bson_t **docs;
  size_t n;
  BSON_APPEND_UTF8(filter, "_id", id);
  if (!catalog_find(r->op, router_of(r)->config, collection, filter, NULL, 1, &docs, &n, err)) return false;
  *row = n > 0 ? docs[0] : NULL;
  return true;
}

// Appends the shards that store the collection. If `tracked` is NULL, that is the database's primary shard.
[[nodiscard]] static bool append_shards(struct catalog_listing *l, const char *primary, const bson_t *tracked,
                                        bson_t *row, struct error *err) {
  struct operation *op = l->r->op;
  bson_t *body = arena_bson(op->arena), *one = arena_bson(op->arena), query, values;
  const bson_t *reply;
  uint8_t uuid[16];
  if (tracked == NULL || !doc_uuid(tracked, "uuid", uuid)) {
    BSON_APPEND_UTF8(one, "0", primary);
    BSON_APPEND_ARRAY(row, "shards", one);
    return true;
  }
  BSON_APPEND_UTF8(body, "distinct", "chunks");
  BSON_APPEND_UTF8(body, "key", "shard");
  BSON_APPEND_DOCUMENT_BEGIN(body, "query", &query);
  doc_append_uuid(&query, "uuid", uuid);
  bson_append_document_end(body, &query);
  if (!config_call(op, router_of(l->r), "config", body, true, &reply, err)) return false;
  if (doc_doc(reply, "values", &values)) BSON_APPEND_ARRAY(row, "shards", &values);
  return true;
}

static void append_balancing(const struct defaults *d, const bson_t *tracked, bson_t *row) {
  enum { MEGABYTE = 1024 * 1024 };
  bool enabled = !doc_bool(tracked, "noBalance", false);
  bool allowed = doc_bool(tracked, "allowMigrations", true) && doc_bool(tracked, "permitMigrations", true);
  int64_t own = doc_i64(tracked, "maxChunkSizeBytes", 0);
  BSON_APPEND_BOOL(row, "balancingEnabled", enabled && allowed);
  BCON_APPEND(row, "balancingEnabledReason", "{", "enableBalancing", BCON_BOOL(enabled), "allowMigrations",
              BCON_BOOL(allowed), "}");
  BSON_APPEND_BOOL(row, "autoMergingEnabled", doc_bool(tracked, "enableAutoMerge", true));
  doc_append_num(row, "chunkSize", own > 0 ? own / MEGABYTE : d->chunk_mb);
}

[[nodiscard]] static bool find_primary(struct request *r, const char *db, struct defaults *d, struct error *err) {
  const bson_t *database = NULL;
  if (d->db != NULL && strcmp(d->db, db) == 0) return true;
  if (!database_is_on_config(db) && !config_row(r, "databases", db, &database, err)) return false;
  d->db = db;
  d->primary = database != NULL ? doc_str(database, "primary", "") : "config";
  return true;
}

[[nodiscard]] static bool append_placement(struct catalog_listing *l, const char *db, const char *ns, bson_t *row,
                                           struct error *err) {
  struct defaults *d = l->ctx;
  const bson_t *tracked;
  bson_t key;
  if (!find_primary(l->r, db, d, err) || !config_row(l->r, "collections", ns, &tracked, err)) return false;
  bool sharded = tracked != NULL && !doc_bool(tracked, "unsplittable", false);
  BSON_APPEND_BOOL(row, "sharded", sharded);
  if (l->tracked) BSON_APPEND_BOOL(row, "tracked", tracked != NULL);
  if (sharded && doc_doc(tracked, "key", &key)) BSON_APPEND_DOCUMENT(row, "shardKey", &key);
  if (l->shards && !append_shards(l, d->primary, tracked, row, err)) return false;
  if (l->balancing && sharded) append_balancing(d, tracked, row);
  return true;
}

bool cluster_catalog(struct request *r, const bson_value_t *options, bson_t *array, struct error *err) {
  struct defaults d = {.chunk_mb = 128};
  struct catalog_listing l = {.r = r,
                              .dispatcher = router_of(r)->dispatcher,
                              .append_placement = append_placement,
                              .ctx = &d,
                              .rows = {.bson = array}};
  const bson_t *size;
  if (!config_row(r, "settings", "chunksize", &size, err)) return false;
  if (size != NULL) d.chunk_mb = doc_i64(size, "value", d.chunk_mb);
  return catalog_listing_run(&l, options, err);
}
