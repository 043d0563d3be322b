// See series_names.h. The config servers translate the names of zones, because zones can precede their collection.
#include "mongos/chunks/series_names.h"

#include <string.h>

#include "common/base/string_list.h"
#include "common/bson/doc.h"
#include "common/bson/doc_array.h"
#include "common/query/buckets.h"
#include "mongos/routing/placement.h"
#include "mongos/routing/routing_cache.h"

static void append_bounds(struct arena *a, const bson_t *series, const bson_t *bounds, bson_t *to) {
  struct bson_array list = BSON_ARRAY_BEGIN(to, "bounds");
  for (bson_iter_t it = doc_iter(bounds); bson_iter_next(&it);) {
    const bson_t *bound = ITER_DOC(&it);
    bson_array_add(&list, buckets_key_of_series(a, series, bound));
  }
  bson_array_end(to, &list);
}

static const bson_t *translated(const struct request *r, const char *ns, const bson_t *series) {
  static const char *const keys[] = {"middle", "find", "min", "max", "keyPattern", NULL};
  struct arena *a = r->op->arena;
  bson_t *body = arena_bson(a);
  bson_iter_t it;
  BSON_APPEND_UTF8(body, r->name, ns);
  for (bool more = bson_iter_init(&it, r->body) && bson_iter_next(&it); more && bson_iter_next(&it);) {
    const char *field = bson_iter_key(&it);
    if (BSON_ITER_HOLDS_DOCUMENT(&it) && string_in_list(field, keys))
      BSON_APPEND_DOCUMENT(body, field, buckets_key_of_series(a, series, ITER_DOC(&it)));
    else if (BSON_ITER_HOLDS_ARRAY(&it) && strcmp(field, "bounds") == 0)
      append_bounds(a, series, ITER_DOC(&it), body);
    else
      doc_append_iter(body, NULL, &it);
  }
  return body;
}

bool series_names_admit(struct request *r, struct error *err) {
  static const char *const commands[] = {"split",
                                         "splitVector",
                                         "moveChunk",
                                         "moveRange",
                                         "mergeChunks",
                                         "mergeAllChunksOnShard",
                                         "clearJumboFlag",
                                         "dataSize",
                                         "getShardVersion",
                                         "setAllowMigrations",
                                         "balancerCollectionStatus",
                                         "configureCollectionBalancing",
                                         NULL};
  const char *ns = r->coll != NULL ? buckets_series_namespace(r->op->arena, r->coll) : NULL;
  if (ns == NULL || !string_in_list(r->command->name, commands) || !namespace_valid(ns, NULL)) return true;
  struct placement p;
  routing_cache_invalidate(router_of(r)->cache, ns, NULL, NULL);
  if (!placement_get(r->op, router_of(r), ns, false, &p, err)) return false;
  if (!placement_sharded(&p) || p.routing->collection.time_series == NULL) return true;
  r->body = translated(r, ns, p.routing->collection.time_series);
  r->coll = ns;
  return doc_get(r->body, r->name, &r->first);
}
