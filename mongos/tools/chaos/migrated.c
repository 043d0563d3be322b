#include "mongos/tools/chaos/migrated.h"

#include <stdlib.h>

#include "common/base/memory.h"
#include "mongos/routing/routing_cache.h"

// A suite may create any number of collections. Most of them have been dropped when the router reaches this limit.
enum { MAX_COLLECTIONS = 10000 };

const bson_oid_t *cached_epoch(struct router *rt, const char *ns) {
  const struct routing *routing = routing_cache_peek(rt->cache, ns);
  return routing && routing->tracked ? &routing->collection.epoch : NULL;
}

void migrated_add(struct migrated_collections *m, const bson_oid_t *epoch, const char *description) {
  if (m->descriptions && map_count(m->descriptions) == MAX_COLLECTIONS) migrated_clear(m);
  if (!m->descriptions) m->descriptions = map_new();
  free(map_put(m->descriptions, epoch, sizeof *epoch, string_new("%s", description)));
}

const char *migrated_find(const struct migrated_collections *m, struct router *rt, const char *ns) {
  const bson_oid_t *epoch = m->descriptions ? cached_epoch(rt, ns) : NULL;
  return epoch ? map_get(m->descriptions, epoch, sizeof *epoch) : NULL;
}

void migrated_clear(struct migrated_collections *m) {
  if (m->descriptions) map_free(m->descriptions, free);
  m->descriptions = NULL;
}
