// Commands about databases: enableSharding, dropDatabase, listDatabases.
#include <stdlib.h>
#include <string.h>

#include "common/bson/doc.h"
#include "common/bson/doc_array.h"
#include "common/net/loop/coordinated_work.h"
#include "common/net/loop/work.h"
#include "common/sharding/catalog_client.h"
#include "mongos/ddl/ddl.h"
#include "mongos/routing/body.h"
#include "mongos/routing/client_call.h"
#include "mongos/routing/forward.h"
#include "mongos/routing/routing_cache.h"
#include "mongos/routing/shard_names.h"

[[nodiscard]] static bool run_enable_sharding(struct request *r, bson_t *reply, struct error *err) {
  const char *db;
  if (!shard_name_resolve(r, "primaryShard", err)) return false;
  if (!request_required_str(r, r->name, &db, err)) return false;
  bson_t *body = doc_of_str(r->op->arena, "_configsvrCreateDatabase", db);
  const char *primary = doc_str(r->body, "primaryShard", NULL);
  if (primary != NULL) bson_append_utf8(body, "primaryShardId", -1, primary, -1);
  append_majority_concern(body, r);
  const bson_t *ignored;
  COORDINATED_WORK(r->op, call_is_for_client(r->op) ? "creation" : NULL, db);
  bool ok = config_call(r->op, router_of(r), "admin", body, true, &ignored, err);
  routing_cache_invalidate_database(router_of(r)->cache, db, NULL);
  return ok;
}

[[nodiscard]] static bool run_drop_database(struct request *r, bson_t *reply, struct error *err) {
  struct router *rt = router_of(r);
  if (database_is_on_config(r->db)) {
    return error_set(err, ERR_InvalidOptions, "Cannot drop '%s' database via mongos", r->db);
  }
  bson_t *body = doc_of_int32(r->op->arena, "_shardsvrDropDatabase", 1);
  append_majority_concern(body, r);
  const bson_t *answer;
  bool ok = primary_call(r, r->db, NULL, false, body, &answer, err);
  forward_concern_error(reply, answer);
  routing_cache_drop_database(rt->cache, r->db);
  return ok;
}

[[nodiscard]] static bool run_move_primary(struct request *r, bson_t *reply, struct error *err) {
  const char *db, *to;
  if (!shard_name_resolve(r, "to", err)) return false;
  if (!request_required_str(r, r->name, &db, err) || !request_required_str(r, "to", &to, err)) return false;
  if (database_is_on_config(db)) return error_set(err, ERR_InvalidOptions, "Can't move primary for %s database", db);
  bson_t *body = doc_of_str(r->op->arena, "_shardsvrMovePrimary", db);
  bson_append_utf8(body, "to", -1, to, -1);
  append_majority_concern(body, r);
  const bson_t *answer;
  bool ok = primary_call(r, db, "admin", false, body, &answer, err);
  forward_concern_error(reply, answer);
  routing_cache_invalidate_database(router_of(r)->cache, db, NULL);
  return ok && (answer || error_set(err, ERR_NamespaceNotFound, "Database %s not found", db));
}

// --- listDatabases ---

struct database_size {
  const char *name;
  int64_t bytes;
  bson_t *shards; // {<shard>: bytes}
};

struct database_list {
  struct database_size *items;
  size_t n, cap;
};

static struct database_size *size_of(struct arena *a, struct database_list *list, const char *name) {
  for (size_t i = 0; i < list->n; i++) {
    if (strcmp(list->items[i].name, name) == 0) return &list->items[i];
  }
  list->items = array_grow(list->items, &list->cap, list->n + 1, sizeof *list->items);
  struct database_size *d = &list->items[list->n++];
  *d = (struct database_size){.name = arena_strdup(a, name), .shards = arena_bson(a)};
  return d;
}

static bool hidden(const char *name, bool from_config) {
  if (strcmp(name, "local") == 0) return true;
  return !from_config && (strcmp(name, "admin") == 0 || strcmp(name, "config") == 0);
}

static void add_databases(struct arena *a, struct database_list *list, const struct shard_call *call) {
  bool from_config = call->target.shard == NULL;
  for (bson_iter_t it = doc_children(call->reply, "databases"); bson_iter_next(&it);) {
    const bson_t *entry = ITER_DOC(&it);
    const char *name = doc_str(entry, "name", "");
    if (hidden(name, from_config)) continue;
    // Only admin and config on the config servers belong to the cluster. Skip their other databases.
    if (from_config && strcmp(name, "admin") != 0 && strcmp(name, "config") != 0) continue;
    struct database_size *d = size_of(a, list, name);
    int64_t bytes = doc_i64(entry, "sizeOnDisk", 0);
    d->bytes += bytes;
    bson_append_int64(d->shards, from_config ? "config" : call->target.shard, -1, bytes);
  }
}

static int compare_names(const void *a, const void *b) {
  return strcmp(((const struct database_size *)a)->name, ((const struct database_size *)b)->name);
}

static bool passes(const struct match *filter, const struct database_size *d) {
  if (filter == NULL) return true;
  __attribute__((cleanup(bson_destroy))) bson_t row = BSON_INITIALIZER;
  bson_append_utf8(&row, "name", -1, d->name, -1);
  bson_append_int64(&row, "sizeOnDisk", -1, d->bytes);
  bson_append_bool(&row, "empty", -1, d->bytes == 0);
  return match_doc(filter, &row);
}

static void reply_databases(const struct database_list *list, const struct match *filter, bool name_only,
                            bson_t *reply) {
  int64_t total = 0;
  struct bson_array array = BSON_ARRAY_BEGIN(reply, "databases");
  for (size_t i = 0; i < list->n; i++) {
    const struct database_size *d = &list->items[i];
    if (!passes(filter, d)) continue;
    bson_t *row = BSON_ARRAY_BEGIN_DOC(&array);
    bson_append_utf8(row, "name", -1, d->name, -1);
    if (!name_only) {
      bson_append_int64(row, "sizeOnDisk", -1, d->bytes);
      bson_append_bool(row, "empty", -1, d->bytes <= 1);
      bson_append_document(row, "shards", -1, d->shards);
    }
    bson_array_end_doc(&array, row);
    total += d->bytes;
  }
  bson_array_end(reply, &array);
  if (name_only) return;
  BSON_APPEND_INT64(reply, "totalSize", total);
  BSON_APPEND_INT64(reply, "totalSizeMb", total / (1024 * 1024));
}

// Fails if the config servers have lost their data, because they then reject reads of config.databases (cluster_id.h).
[[nodiscard]] static bool check_empty_catalog(struct request *r, struct error *err) {
  const bson_t **rows;
  size_t n;
  return catalog_find(r->op, router_of(r)->config, "databases", arena_bson(r->op->arena), NULL, 1, &rows, &n, err);
}

[[nodiscard]] static bool run_list_databases(struct request *r, bson_t *reply, struct error *err) {
  struct router *rt = router_of(r);
  struct arena *a = r->op->arena;
  struct shard_type *shards;
  size_t n;
  bson_t filter_doc;
  struct match_options options = {.budget = work_yielding(r->op)};
  const struct match *filter = NULL;
  if (!body_document(r, "filter", &filter_doc, err)) return false;
  if (!bson_empty(&filter_doc) && (filter = match_parse_without_where(a, &filter_doc, &options, err)) == NULL)
    return false;
  if (!client_await_config_primary(r->op, rt, "listing of databases", NULL, err)) return false;
  if (!shard_registry_all(r->op, rt->shards, true, &shards, &n, err)) return false;
  if (n == 0 && !check_empty_catalog(r, err)) return false;
  struct target *targets = arena_alloc(a, (n + 1) * sizeof *targets);
  for (size_t i = 0; i < n; i++) targets[i] = target_unversioned(shards[i].name);
  targets[n] = target_config();
  bson_t *body = doc_of_int32(a, "listDatabases", 1);
  struct shard_call *calls = shard_calls_new(a, targets, n + 1, body);
  for (size_t i = 0; i <= n; i++) calls[i].db = "admin";
  n = shard_calls_survey(r, calls, n + 1);
  struct placement none = {.kind = PLACE_NOWHERE, .ns = "admin", .db = "admin"};
  if (!shard_calls_ok(rt, &none, calls, n, err)) return false;
  struct database_list list = {0};
  for (size_t i = 0; i < n; i++) add_databases(a, &list, &calls[i]);
  (void)size_of(a, &list, "admin"); // MongoDB lists it even before it has a user
  qsort(list.items, list.n, sizeof *list.items, compare_names);
  reply_databases(&list, filter, doc_bool(r->body, "nameOnly", false), reply);
  free(list.items);
  return filter == NULL || match_ok(filter, err);
}

const struct command router_database_commands[] = {
    {"enableSharding", "enablesharding", CMD_WRITE | CMD_ADMIN_ONLY, run_enable_sharding,
     "Creates a database and assigns its primary shard."},
    {"dropDatabase", NULL, CMD_WRITE, run_drop_database, "Drops a database and all of its collections."},
    {"listDatabases", NULL, CMD_READ | CMD_ADMIN_ONLY, run_list_databases,
     "Lists the databases and their sizes on each shard."},
    {"movePrimary", "moveprimary", CMD_WRITE | CMD_ADMIN_ONLY, run_move_primary,
     "Changes the primary shard of a database."},
    {"changePrimary", NULL, CMD_WRITE | CMD_ADMIN_ONLY, run_not_supported, "This command is not supported."},
    {NULL, NULL, 0, NULL, NULL},
};
