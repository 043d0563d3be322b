// getShardVersion shows an entry of this router's cache, and flushRouterConfig clears the cache.
#include <string.h>

#include "common/bson/doc.h"
#include "common/bson/doc_array.h"
#include "mongos/ddl/ddl.h"
#include "mongos/routing/routing_cache.h"

// The size of the longest list of chunks that fits into a reply. A longer list is omitted.
enum { CHUNK_LIST_MAX_BYTES = 16 * 1024 * 1024 - 64 * 1024 };

struct chunk_list {
  const struct chunk_map *map;
  struct arena *arena;
  struct bson_array array;
  bool too_long;
};

static bool add_chunk(void *ctx, const struct chunk *c) {
  struct chunk_list *l = ctx;
  const bson_t *min, *max;
  if (l->array.bson->len > CHUNK_LIST_MAX_BYTES) {
    l->too_long = true;
    return false;
  }
  chunk_docs(l->map, l->arena, c, &min, &max);
  BCON_APPEND(l->array.bson, BCON_UTF8(bson_array_next_key(&l->array)), "[", BCON_DOCUMENT(min), BCON_DOCUMENT(max),
              "]");
  return true;
}

[[nodiscard]] static bool database_version(struct request *r, const char *db, bson_t *reply, struct error *err) {
  struct database_type found;
  bool exists;
  if (!routing_cache_database(r->op, router_of(r)->cache, db, &found, &exists, err)) return false;
  if (!exists) return error_set(err, ERR_NamespaceNotFound, "database %s not found", db);
  bson_append_utf8(reply, "primaryShard", -1, found.primary, -1);
  database_version_append(reply, "version", &found.version);
  return true;
}

// Shows the cached version, even if it is known to be stale. It loads the routing table only if none is cached and
// `cachedOnly` is not set.
[[nodiscard]] static bool run_get_shard_version(struct request *r, bson_t *reply, struct error *err) {
  struct router *rt = router_of(r);
  if (!BSON_ITER_HOLDS_UTF8(&r->first)) {
    return error_set(err, ERR_TypeMismatch, "getShardVersion takes a namespace as a string");
  }
  const char *ns = bson_iter_utf8(&r->first, NULL);
  if (strchr(ns, '.') == NULL) return database_version(r, ns, reply, err);
  struct placement p;
  struct routing *cached = routing_cache_peek(rt->cache, ns);
  if (cached == NULL && !doc_bool(r->body, "cachedOnly", false)) {
    if (!namespace_valid(ns, err) || !placement_get(r->op, rt, ns, false, &p, err)) return false;
    cached = p.routing;
  }
  if (cached == NULL || !cached->tracked) {
    return error_set(err, ERR_NamespaceNotFound, "Collection %s does not have a routing table.", ns);
  }
  struct chunk_version v = chunk_map_version(cached->chunks);
  doc_append_ts(reply, "version", chunk_version_lastmod(&v));
  bson_append_oid(reply, "versionEpoch", -1, &v.epoch);
  doc_append_ts(reply, "versionTimestamp", v.timestamp);
  if (!doc_bool(r->body, "fullMetadata", false)) return true;
  struct chunk_list l = {.map = cached->chunks, .arena = r->op->arena, .array.bson = arena_bson(r->op->arena)};
  chunk_map_all(cached->chunks, add_chunk, &l);
  if (l.too_long) {
    bson_append_bool(reply, "exceededSize", -1, true);
  } else {
    bson_append_array(reply, "chunks", -1, l.array.bson);
  }
  return true;
}

[[nodiscard]] static bool run_flush_router_config(struct request *r, bson_t *reply, struct error *err) {
  struct routing_cache *cache = router_of(r)->cache;
  const char *what = BSON_ITER_HOLDS_UTF8(&r->first) ? bson_iter_utf8(&r->first, NULL) : NULL;
  if (what == NULL) {
    routing_cache_forget_all(cache);
  } else if (strchr(what, '.') == NULL) {
    routing_cache_forget_database(cache, what);
  } else {
    routing_cache_forget(cache, what);
  }
  bson_append_bool(reply, "flushed", -1, true);
  return true;
}

const struct command router_cache_commands[] = {
    {"getShardVersion", NULL, CMD_READ | CMD_ADMIN_ONLY, run_get_shard_version,
     "Returns the cached placement version of a collection."},
    {"flushRouterConfig", "flushrouterconfig", CMD_READ | CMD_ADMIN_ONLY, run_flush_router_config,
     "Clears the cached routing tables."},
    {NULL, NULL, 0, NULL, NULL},
};
