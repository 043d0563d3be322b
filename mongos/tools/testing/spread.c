// Spreading a collection with a ranged key over the shards. A test's collections are far too small for the balancer,
// so they would otherwise stay on one shard and hide every mistake.
//
// The write that adds the deciding document waits for the spreading. A sequential test therefore never meets the
// migrations or their orphans, and it sees the same placement in every run.
#include <string.h>

#include "common/base/log.h"
#include "common/bson/doc.h"
#include "common/workload/names.h"
#include "mongos/tools/chaos/orphans.h"
#include "mongos/cursors/router_cursor.h"
#include "mongos/routing/routing_cache.h"
#include "mongos/tools/testing/internal.h"

enum { MIN_VALUES = 4, MAX_VALUES = 100, SCANNED_DOCUMENTS = 10000 };

struct spread {
  uint8_t uuid[16];
  int64_t written, next_attempt; // documents
  bool running, done;
};

static const struct routing *routing_with_one_chunk(const struct testing *t, const char *ns) {
  const struct routing *routing = routing_cache_peek(t->rt->cache, ns);
  bool sharded = routing != NULL && routing->tracked && !routing->collection.unsplittable;
  return sharded && chunk_map_count(routing->chunks) == 1 ? routing : NULL;
}

// Returns up to MAX_VALUES evenly spaced key values in ascending order, as an array of {f0, f1, ...}.
[[nodiscard]] static const bson_t *distinct_values(struct request *r, const char *ns, const struct shard_key *key,
                                                   struct error *err) {
  struct arena *a = r->op->arena;
  bson_t *values = arena_bson(a), *stages = arena_bson(a);
  for (size_t i = 0; i < key->n; i++) {
    bson_t *value = arena_bson(a);
    const char *name = arena_printf(a, "f%zu", i);
    BCON_APPEND(value, "$ifNull", "[", BCON_UTF8(arena_printf(a, "$%s", key->paths[i])), BCON_NULL, "]");
    if ((int)i == key->hashed)
      BCON_APPEND(values, BCON_UTF8(name), "{", "$toHashedIndexKey", BCON_DOCUMENT(value), "}");
    else
      BSON_APPEND_DOCUMENT(values, name, value);
  }
  BCON_APPEND(stages, "0", "{", "$limit", BCON_INT32(SCANNED_DOCUMENTS), "}");
  BCON_APPEND(stages, "1", "{", "$group", "{", "_id", BCON_DOCUMENT(values), "}", "}");
  BCON_APPEND(stages, "2", "{", "$bucketAuto", "{", "groupBy", "$_id", "buckets", BCON_INT32(MAX_VALUES), "}", "}");
  BCON_APPEND(stages, "3", "{", "$replaceWith", "$_id.min", "}");
  bson_t *body = BCON_NEW("aggregate", BCON_UTF8(namespace_collection(ns)), "pipeline", BCON_ARRAY(stages), "cursor",
                          "{", "}", "collation", "{", "locale", "simple", "}");
  const bson_t *reply = command_on(r->op, router_of(r), ns, body, err);
  return reply != NULL ? part_at(a, reply, "cursor.firstBatch") : NULL;
}

static const bson_t *bound_at(struct arena *a, const struct shard_key *key, const bson_t *values, size_t position) {
  bson_t *bound = arena_bson(a);
  bson_iter_t it = doc_iter(part_at(a, values, arena_printf(a, "%zu", position)));
  for (size_t i = 0; i < key->n && bson_iter_next(&it); i++) doc_append_iter(bound, key->paths[i], &it);
  return bound;
}

// The first part stays where it is, and each other shard gets one part. moveRange splits the chunk itself.
[[nodiscard]] static bool move_parts(struct request *r, const struct placement *p, const bson_t *values, bool *done,
                                     struct error *err) {
  struct arena *a = r->op->arena;
  const struct shard_key *key = placement_key(p);
  struct shard_type *shards;
  struct target *owner;
  size_t n_shards, n_values = bson_count_keys(values), part = 0;
  if (!shard_registry_all(r->op, router_of(r)->shards, true, &shards, &n_shards, err)) return false;
  if (n_values < MIN_VALUES || (n_values < n_shards && n_values < MAX_VALUES / 2)) return true;
  size_t parts = n_shards < n_values ? n_shards : n_values;
  placement_all(a, p, &owner);
  for (size_t i = 0; i < n_shards && part + 1 < parts; i++) {
    if (strcmp(shards[i].name, owner->shard) == 0) continue;
    part++;
    if (shards[i].draining) continue;
    const bson_t *min = bound_at(a, key, values, part * n_values / parts);
    const bson_t *max =
        part + 1 < parts ? bound_at(a, key, values, (part + 1) * n_values / parts) : shard_key_global_max(key, a);
    bson_t *body = BCON_NEW("moveRange", BCON_UTF8(p->ns), "toShard", BCON_UTF8(shards[i].name), "min",
                            BCON_DOCUMENT((bson_t *)min), "max", BCON_DOCUMENT((bson_t *)max));
    append_majority(body); // does not wait for delayed secondaries
    if (own_command(r->op, router_of(r), "admin", body, err) == NULL) return false;
  }
  *done = true;
  return true;
}

// The last lookup refreshes the cache, so that the next transaction does not start with a stale version.
[[nodiscard]] static bool spread(struct request *r, const char *ns, bool *done, struct error *err) {
  struct placement p;
  if (!placement_get(r->op, router_of(r), ns, false, &p, err)) return false;
  if (!placement_sharded(&p) || chunk_map_count(p.routing->chunks) > 1) return true;
  const bson_t *values = distinct_values(r, ns, placement_key(&p), err);
  if (values == NULL) return false;
  bool moved = move_parts(r, &p, values, done, err);
  if (!moved || *done) (void)orphans_release(r->op, router_of(r), ns);
  return moved && placement_get(r->op, router_of(r), ns, false, &p, err);
}

static struct spread *state_of(struct testing *t, const struct routing *routing) {
  struct spread *s = map_gets(t->spreads, routing->ns);
  if (s == NULL) {
    s = object_new(sizeof *s);
    map_puts(t->spreads, routing->ns, s);
  }
  if (!s->running && memcmp(s->uuid, routing->collection.uuid, sizeof s->uuid) != 0) {
    *s = (struct spread){.next_attempt = MIN_VALUES};
    memcpy(s->uuid, routing->collection.uuid, sizeof s->uuid);
  }
  return s;
}

void spread_after_write(struct request *r, const char *ns, int64_t n) {
  struct testing *t = testing_of(r);
  const struct routing *routing = routing_with_one_chunk(t, ns);
  bool is_default;
  const bson_t *key = routing != NULL ? rule_for(r->op->arena, t, ns, &is_default) : NULL;
  if (key == NULL || !shard_key_equal_patterns(key, routing->collection.key)) return;
  struct spread *s = state_of(t, routing);
  s->written += n;
  if (s->running || s->done || s->written < s->next_attempt) return;
  if (transactions_are_open(t)) { // a migration would abort them
    transaction_defer(r, ns, false);
    return;
  }
  if (router_cursors_read(t->rt, ns)) return; // they would keep the orphans from being deleted
  struct error err;
  s->running = true;
  if (!spread(r, ns, &s->done, &err))
    log_info("SHARDING", "A collection with a shard key rule was not spread", "namespace:s error:e", ns, &err);
  s->running = false;
  s->next_attempt = s->written + 1 + s->written / 4;
}

struct growth {
  struct request *r;
  const char *ns;
  int64_t n;
};

static void flush(struct growth *g) {
  if (g->n > 0) spread_after_write(g->r, g->ns, g->n);
  g->n = 0;
}

static bool count_growth(void *ctx, const struct statement *s) {
  struct growth *g = ctx;
  if (s->method != METHOD_INSERT && !s->upsert) return true;
  if (s->ns != g->ns) flush(g);
  g->ns = s->ns;
  g->n++;
  return true;
}

void spread_after_command(struct request *r) {
  struct growth g = {.r = r};
  if (r->ns != NULL && routing_with_one_chunk(testing_of(r), r->ns) == NULL) return;
  (void)statements_each(r, count_growth, &g);
  flush(&g);
}
