// $listClusterCatalog: the collections and views of a database, or on admin of all, and where they are.
#include <string.h>

#include "common/bson/doc.h"
#include "common/bson/doc_array.h"
#include "mongos/reads/aggregate.h"
#include "mongos/routing/shard_call.h"

struct catalog_listing {
  struct request *r;
  bool shards, tracked, balancing; // wanted
  int64_t chunk_mb;                // where a collection has no size of its own
  const char *primary;             // of the database that is being listed
  struct bson_array rows;
};

static bool read_options(const bson_t *options, struct catalog_listing *l, struct error *err) {
  bson_iter_t it;
  for (bool more = bson_iter_init(&it, options); more && bson_iter_next(&it);) {
    const char *name = bson_iter_key(&it);
    bool *wanted = !strcmp(name, "shards")                   ? &l->shards
                   : !strcmp(name, "tracked")                ? &l->tracked
                   : !strcmp(name, "balancingConfiguration") ? &l->balancing
                                                             : NULL;
    if (wanted == NULL)
      return error_set(err, ERR_IDLUnknownField, "BSON field '$listClusterCatalog.%s' is an unknown field.", name);
    if (!BSON_ITER_HOLDS_BOOL(&it))
      return error_set(err, ERR_TypeMismatch, "Field '%s' should be a boolean value", name);
    *wanted = bson_iter_bool(&it);
  }
  return true;
}

// The row with this _id of a collection of `config`; *row NULL: there is none. Read anew, for a router's cache may not
// know yet what others have moved.
static bool config_row(struct request *r, const char *collection, const char *id, const bson_t **row,
                       struct error *err) {
  bson_t *filter = arena_bson(r->op->arena);
  const bson_t **docs;
  size_t n;
  BSON_APPEND_UTF8(filter, "_id", id);
  if (!catalog_find(r->op, router_of(r)->config, collection, filter, NULL, 1, &docs, &n, err)) return false;
  *row = n > 0 ? docs[0] : NULL;
  return true;
}

// tracked NULL: it is on the database's primary shard.
static bool append_shards(struct catalog_listing *l, const bson_t *tracked, bson_t *row, struct error *err) {
  struct operation *op = l->r->op;
  bson_t *body = arena_bson(op->arena), *one = arena_bson(op->arena), query, values;
  const bson_t *reply;
  uint8_t uuid[16];
  if (tracked == NULL || !doc_uuid(tracked, "uuid", uuid)) {
    BSON_APPEND_UTF8(one, "0", l->primary);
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

static void append_balancing(const struct catalog_listing *l, const bson_t *tracked, bson_t *row) {
  enum { MEGABYTE = 1024 * 1024 };
  bool enabled = !doc_bool(tracked, "noBalance", false);
  bool allowed = doc_bool(tracked, "allowMigrations", true) && doc_bool(tracked, "permitMigrations", true);
  int64_t own = doc_i64(tracked, "maxChunkSizeBytes", 0);
  bson_t reason;
  BSON_APPEND_BOOL(row, "balancingEnabled", enabled && allowed);
  BSON_APPEND_DOCUMENT_BEGIN(row, "balancingEnabledReason", &reason);
  BSON_APPEND_BOOL(&reason, "enableBalancing", enabled);
  BSON_APPEND_BOOL(&reason, "allowMigrations", allowed);
  bson_append_document_end(row, &reason);
  BSON_APPEND_BOOL(row, "autoMergingEnabled", doc_bool(tracked, "enableAutoMerge", true));
  doc_append_num(row, "chunkSize", own > 0 ? own / MEGABYTE : l->chunk_mb);
}

// listed: as listCollections shows it.
static bool append_collection(struct catalog_listing *l, const char *db, const bson_t *listed, struct error *err) {
  static const char *const fields[] = {"type", "options", "info", "idIndex"};
  const char *ns = arena_printf(l->r->op->arena, "%s.%s", db, doc_str(listed, "name", ""));
  const bson_t *tracked;
  bson_t *row = arena_bson(l->r->op->arena), key;
  bson_iter_t it;
  if (!config_row(l->r, "collections", ns, &tracked, err)) return false;
  bool sharded = tracked != NULL && !doc_bool(tracked, "unsplittable", false);
  BSON_APPEND_UTF8(row, "ns", ns);
  BSON_APPEND_UTF8(row, "db", db);
  for (size_t i = 0; i < sizeof fields / sizeof *fields; i++)
    if (doc_get(listed, fields[i], &it)) doc_append_iter(row, NULL, &it);
  BSON_APPEND_BOOL(row, "sharded", sharded);
  if (l->tracked) BSON_APPEND_BOOL(row, "tracked", tracked != NULL);
  if (sharded && doc_doc(tracked, "key", &key)) BSON_APPEND_DOCUMENT(row, "shardKey", &key);
  if (l->shards && !append_shards(l, tracked, row, err)) return false;
  if (l->balancing && sharded) append_balancing(l, tracked, row);
  bson_array_add(&l->rows, row);
  return true;
}

// Runs a command of this router's own whose answer is a list, which has to come as a whole.
static bool own_list(struct request *r, const char *db, const bson_t *body, const char *path, bson_iter_t *list,
                     struct error *err) {
  bson_t *reply = arena_bson(r->op->arena);
  bson_iter_t it;
  if (!dispatch_local(router_of(r)->dispatcher, r->op, db, body, reply, err)) return false;
  bool whole = !bson_iter_init(&it, reply) || !bson_iter_find_descendant(&it, "cursor.id", &it) || !iter_i64(&it);
  return (whole && bson_iter_init(&it, reply) && bson_iter_find_descendant(&it, path, &it) &&
          bson_iter_recurse(&it, list)) ||
         error_set(err, ERR_BSONObjectTooLarge, "$listClusterCatalog: %s has too many collections to be listed", db);
}

static bool list_database(struct catalog_listing *l, const char *db, struct error *err) {
  bson_t *body = arena_bson(l->r->op->arena), options, listed;
  const bson_t *database = NULL;
  bson_iter_t it;
  BSON_APPEND_INT32(body, "listCollections", 1);
  BSON_APPEND_DOCUMENT_BEGIN(body, "cursor", &options);
  BSON_APPEND_INT32(&options, "batchSize", INT32_MAX);
  bson_append_document_end(body, &options);
  if (!database_is_on_config(db) && !config_row(l->r, "databases", db, &database, err)) return false;
  l->primary = database != NULL ? doc_str(database, "primary", "") : "config";
  if (!own_list(l->r, db, body, "cursor.firstBatch", &it, err)) return false;
  while (bson_iter_next(&it)) {
    iter_doc(&listed, &it);
    if (!append_collection(l, db, &listed, err)) return false;
  }
  return true;
}

bool cluster_catalog(struct request *r, const bson_t *options, bson_t *array, struct error *err) {
  struct catalog_listing l = {.r = r, .rows = {.bson = array}, .chunk_mb = 128};
  bson_t *body = arena_bson(r->op->arena), database;
  const bson_t *size;
  bson_iter_t it;
  if (!read_options(options, &l, err) || !config_row(r, "settings", "chunksize", &size, err)) return false;
  if (size != NULL) l.chunk_mb = doc_i64(size, "value", l.chunk_mb);
  if (strcmp(r->db, "admin") != 0) return list_database(&l, r->db, err);
  BSON_APPEND_INT32(body, "listDatabases", 1);
  BSON_APPEND_BOOL(body, "nameOnly", true);
  if (!own_list(r, "admin", body, "databases", &it, err)) return false;
  while (bson_iter_next(&it)) {
    iter_doc(&database, &it);
    if (!list_database(&l, doc_str(&database, "name", ""), err)) return false;
  }
  return true;
}
