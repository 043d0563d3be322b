// collStats and dbStats.
#include "common/node/diagnostics/stats.h"

#include <string.h>
#include <sys/statvfs.h>

#include "common/bson/doc_array.h"
#include "common/node/catalog/time_series_catalog.h"
#include "common/node/transactions/creations.h"
#include "common/service/requests/known_fields.h"
#include "common/node/commands.h"
#include "common/node/crud/capped.h"
#include "common/node/diagnostics/maintenance.h"
#include "common/node/internal.h"
#include "common/node/plans/reading.h"
#include "common/store/catalog/description.h"
#include "common/store/catalog/successor.h"

bool stats_scale(const bson_t *doc, int64_t *scale, struct error *err) {
  bson_iter_t it;
  *scale = 1;
  if (!doc_get(doc, "scale", &it) || BSON_ITER_HOLDS_NULL(&it)) return true;
  if (!iter_is_number(&it)) return error_set(err, ERR_TypeMismatch, "BSON field 'scale' must be a number");
  *scale = iter_i64(&it);
  return *scale >= 1 || field_below(err, "scale", 1, *scale);
}

static void append_index_sizes(const struct collection *c, int64_t scale, bson_t *out) {
  bson_t sizes;
  struct bson_array building = BSON_ARRAY_BEGIN(out, "indexBuilds");
  for (size_t i = 0; i < c->n_indexes; i++) {
    if (c->indexes[i]->ready) continue;
    bson_array_add_str(&building, c->indexes[i]->name);
  }
  bson_array_end(out, &building);
  BSON_APPEND_DOCUMENT_BEGIN(out, "indexDetails", &sizes);
  for (size_t i = 0; i < c->n_indexes; i++)
    if (!index_is_internal(c, c->indexes[i]))
      BCON_APPEND(&sizes, BCON_UTF8(c->indexes[i]->name), "{", "type", "sqlite", "}");
  bson_append_document_end(out, &sizes);
  BSON_APPEND_DOCUMENT_BEGIN(out, "indexSizes", &sizes);
  for (size_t i = 0; i < c->n_indexes; i++) {
    if (index_is_internal(c, c->indexes[i])) continue;
    doc_append_num(&sizes, c->indexes[i]->name, collection_index_bytes(c, c->indexes[i]) / scale);
  }
  bson_append_document_end(out, &sizes);
}

// Tools recognize a time series collection by this section. There are no buckets to count.
static void append_time_series(const struct collection *c, bson_t *out) {
  struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
  BCON_APPEND(out, "timeseries", "{", "bucketsNs", BCON_UTF8(arena_printf(a, "%s.system.buckets.%s", c->db, c->name)),
              "}");
}

void storage_stats_append(struct node *n, const struct collection *c, int64_t scale, bson_t *out) {
  struct collection_stats s = {0};
  if (c) collection_stats(c, &s);
  doc_append_num(out, "size", s.bytes / scale);
  doc_append_num(out, "count", s.count);
  if (s.count) doc_append_num(out, "avgObjSize", s.bytes / s.count);
  if (n->hooks.collection_stats && c)
    n->hooks.collection_stats(n->hooks.ctx, c, out);
  else
    BSON_APPEND_INT32(out, "numOrphanDocs", 0);
  doc_append_num(out, "storageSize", s.storage_bytes / scale);
  doc_append_num(out, "freeStorageSize", 0);
  struct capped_limits most;
  bool capped = c && capped_limits(c, &most);
  BSON_APPEND_BOOL(out, "capped", capped);
  if (capped) {
    doc_append_num(out, "max", most.documents == INT64_MAX ? 0 : most.documents);
    doc_append_num(out, "maxSize", most.bytes / scale);
  }
  if (c && c->kind == COLLECTION_TIME_SERIES) append_time_series(c, out);
  BSON_APPEND_INT32(out, "nindexes", c ? collection_public_indexes(c) : 0);
  if (c) {
    append_index_sizes(c, scale, out);
  } else {
    BSON_APPEND_DOCUMENT(out, "indexDetails", &(bson_t)BSON_INITIALIZER);
    BSON_APPEND_DOCUMENT(out, "indexSizes", &(bson_t)BSON_INITIALIZER);
  }
  doc_append_num(out, "totalIndexSize", s.index_bytes / scale);
  doc_append_num(out, "totalSize", (s.storage_bytes + s.index_bytes) / scale);
  doc_append_num(out, "scaleFactor", scale);
}

bool coll_stats_run(struct request *r, bson_t *reply, struct error *err) {
  struct node *n = request_node(r);
  int64_t scale;
  struct access *access;
  if (!request_needs_collection(r, err) || !stats_scale(r->body, &scale, err) ||
      !node_enter(r, r->op->arena, r->ns, false, &access, err)) {
    return false;
  }
  if (!namespace_allows(n->store, r->ns, FEATURE_STORAGE, err)) return false;
  BSON_APPEND_UTF8(reply, "ns", r->ns);
  if (virtual_is(r->ns))
    virtual_storage_stats(n, r->ns, scale, reply);
  else
    storage_stats_append(n, request_collection(r, r->ns), scale, reply);
  return true;
}

// --- dbStats ---

struct database_totals {
  const char *db;
  int64_t collections, views, objects, bytes, storage, indexes, index_bytes;
  struct bson_array with_files; // the namespaces of the collections that have files of their own
};

static bool add_collection(void *ctx, struct collection *c) {
  struct database_totals *t = ctx;
  if (strcmp(c->db, t->db) || namespace_is_aside(c->ns)) return true;
  if (!c->traits->stored) {
    t->views++;
    return true;
  }
  struct collection_stats s;
  collection_stats(c, &s);
  if (!c->internal) bson_array_add_str(&t->with_files, c->ns);
  t->collections++;
  t->objects += s.count;
  t->bytes += s.bytes;
  t->storage += s.storage_bytes;
  t->indexes += collection_public_indexes(c);
  t->index_bytes += s.index_bytes;
  return true;
}

static void append_file_system(const struct node *n, int64_t scale, bson_t *reply) {
  struct statvfs fs;
  const char *dbpath = n->own->dbpath;
  if (statvfs(dbpath, &fs)) return;
  double total = (double)fs.f_blocks * (double)fs.f_frsize, unused = (double)fs.f_bfree * (double)fs.f_frsize;
  BSON_APPEND_DOUBLE(reply, "fsUsedSize", (total - unused) / (double)scale);
  BSON_APPEND_DOUBLE(reply, "fsTotalSize", total / (double)scale);
}

// Documents and indexes share their files, so no free page belongs to an index. May yield.
[[nodiscard]] static bool append_free_storage(struct request *r, const bson_t *namespaces, double scale, bson_t *reply,
                                              struct error *err) {
  int64_t bytes = 0;
  for (bson_iter_t it = doc_iter(namespaces); bson_iter_next(&it);) {
    struct collection *c = store_collection(request_node(r)->store, bson_iter_utf8(&it, NULL));
    if (c && !maintenance_add_unused_bytes(r->op, collection_hold(r->op->arena, c), &bytes, err)) return false;
  }
  BSON_APPEND_DOUBLE(reply, "freeStorageSize", (double)bytes / scale);
  BSON_APPEND_DOUBLE(reply, "indexFreeStorageSize", 0);
  BSON_APPEND_DOUBLE(reply, "totalFreeStorageSize", (double)bytes / scale);
  return true;
}

bool db_stats_run(struct request *r, bson_t *reply, struct error *err) {
  struct node *n = request_node(r);
  int64_t scale;
  if (!stats_scale(r->body, &scale, err)) return false;
  struct database_totals t = {.db = r->db, .with_files.bson = arena_bson(r->op->arena)};
  store_each_collection(n->store, add_collection, &t);
  double by = (double)scale;
  BSON_APPEND_UTF8(reply, "db", r->db);
  BSON_APPEND_INT64(reply, "collections", t.collections);
  BSON_APPEND_INT64(reply, "views", t.views);
  BSON_APPEND_INT64(reply, "objects", t.objects);
  BSON_APPEND_DOUBLE(reply, "avgObjSize", t.objects ? (double)t.bytes / (double)t.objects : 0);
  BSON_APPEND_DOUBLE(reply, "dataSize", (double)t.bytes / by);
  BSON_APPEND_DOUBLE(reply, "storageSize", (double)t.storage / by);
  BSON_APPEND_INT64(reply, "indexes", t.indexes);
  BSON_APPEND_DOUBLE(reply, "indexSize", (double)t.index_bytes / by);
  BSON_APPEND_DOUBLE(reply, "totalSize", (double)(t.storage + t.index_bytes) / by);
  if (doc_bool(r->body, "freeStorage", false) && !append_free_storage(r, t.with_files.bson, by, reply, err))
    return false;
  BSON_APPEND_INT64(reply, "scaleFactor", scale);
  append_file_system(n, scale, reply);
  return true;
}

const struct command node_stats_commands[] = {
    {"collStats", "collstats", CMD_READ | CMD_VERSIONED, coll_stats_run,
     "Returns the sizes and counts of a collection."},
    {"dbStats", "dbstats", CMD_READ, db_stats_run, "Returns the sizes and counts of a database."},
    {"dataSize", "datasize", CMD_READ | CMD_VERSIONED, data_size_run, "Returns the size of a range of documents."},
    {"validate", NULL, CMD_READ, validate_run, "Checks a collection and its indexes."},
    {"serverStatus", NULL, CMD_ANY_STATE, server_status_run, "Returns the state and the counters of this process."},
    {0},
};
