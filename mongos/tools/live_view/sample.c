// Creates the collections of the demonstrations.
#include <math.h>
#include <string.h>

#include "common/base/clock.h"
#include "common/bson/doc_array.h"
#include "mongos/routing/routing_cache.h"
#include "mongos/tools/live_view/narration.h"

enum {
  ORDERS = 20000,
  RANGES = 6,
  CUSTOMERS = RANGES * SAMPLE_RANGE,
  NOTE_BYTES = 60,
};

#define RUN(db, ...) demo_command(op, v, db, NULL, err, __VA_ARGS__)

// Large totals are rare, so that the results of a sort by the total differ visibly.
static int32_t random_total(void) {
  enum { MEAN = 1000, STEPS = 1 << 30 };
  return (int32_t)(MEAN * log((double)STEPS / (double)(1 + random_u64() % STEPS)));
}

bool sample_insert_orders(struct operation *op, struct view *v, int64_t first, int customer, struct error *err) {
  static const char *const states[] = {"open", "paid", "sent"};
  bson_t *body = arena_bson(op->arena);
  char note[NOTE_BYTES + 1] = {0};
  memset(note, '-', NOTE_BYTES);
  BSON_APPEND_UTF8(body, "insert", "orders");
  struct bson_array documents = BSON_ARRAY_BEGIN(body, "documents");
  for (int i = 0; i < SAMPLE_BATCH; i++) {
    bson_t *order = BSON_ARRAY_BEGIN_DOC(&documents);
    BSON_APPEND_INT64(order, "_id", first + i);
    BSON_APPEND_INT32(order, "customerId", customer >= 0 ? customer : (int32_t)(random_u64() % CUSTOMERS));
    BSON_APPEND_UTF8(order, "status", states[random_u64() % 3]);
    BSON_APPEND_DATE_TIME(order, "orderDate", clock_wall_ms() - (int64_t)(random_u64() % 5000000000));
    BSON_APPEND_INT32(order, "total", random_total());
    BSON_APPEND_UTF8(order, "note", note);
    bson_array_end_doc(&documents, order);
  }
  bson_array_end(body, &documents);
  BSON_APPEND_BOOL(body, "ordered", false);
  return dispatch_local(v->rt->dispatcher, op, VIEW_DB, body, arena_bson(op->arena), err);
}

// Zones say where the first ranges go, and are taken away afterwards.
[[nodiscard]] static bool zone_ranges(struct operation *op, struct view *v, const struct shard_type *shards, size_t n,
                                      bool there, struct error *err) {
  for (size_t i = 0; i < n && there; i++)
    if (!RUN("admin", "{'addShardToZone':'%s','zone':'live view %s'}", shards[i].name, shards[i].name)) return false;
  for (int i = 0; i < RANGES; i++) {
    const char *min = i ? arena_printf(op->arena, "%d", i * SAMPLE_RANGE) : "{'$minKey':1}";
    const char *max = i < RANGES - 1 ? arena_printf(op->arena, "%d", (i + 1) * SAMPLE_RANGE) : "{'$maxKey':1}";
    const char *zone = arena_printf(op->arena, "'live view %s'", shards[(size_t)i * n / RANGES].name);
    if (!RUN("admin",
             "{'updateZoneKeyRange':'" VIEW_ORDERS "','min':{'customerId':%s},'max':{'customerId':%s},'zone':%s}", min,
             max, there ? zone : "null"))
      return false;
  }
  for (size_t i = 0; i < n && !there; i++)
    if (!RUN("admin", "{'removeShardFromZone':'%s','zone':'live view %s'}", shards[i].name, shards[i].name))
      return false;
  return true;
}

// Sets `uuid` if the collection is sharded. Asks the config servers, so that this router's own table stays as it is.
[[nodiscard]] static bool is_sharded(struct operation *op, struct view *v, const char *ns, bool *sharded,
                                     uint8_t uuid[16], struct error *err) {
  struct routing *r = routing_cache_peek(v->rt->cache, ns);
  bool incremental;
  // Reads and writes need no config server if the routing table is cached.
  bool loads = !r || !r->tracked || replica_set_primary(v->rt->config);
  if (loads && !catalog_load_routing(op, v->rt->config, ns, NULL, &r, &incremental, err)) return false;
  *sharded = r->tracked;
  if (r->tracked) memcpy(uuid, r->collection.uuid, sizeof r->collection.uuid);
  if (loads) routing_unref(r);
  return true;
}

[[nodiscard]] static bool await_writer(struct operation *op, struct view *v, struct error *err) {
  int64_t until_ms = loop_now_ms(op->loop) + WRITER_PATIENCE_MS;
  while (writer_is_inserting(v->writer)) {
    if (loop_now_ms(op->loop) > until_ms)
      return error_set(err, ERR_ExceededTimeLimit, "The writer is still waiting for a shard.");
    if (!op_sleep(op, WRITER_POLL_MS, err)) return false;
  }
  return true;
}

[[nodiscard]] static bool shard_orders(struct operation *op, struct view *v, struct error *err) {
  struct shard_type *shards;
  size_t n;
  if (!shard_registry_all(op, v->rt->shards, true, &shards, &n, err)) return false;
  if (!sample_claim(op, v, "orders", err)) return false;
  bool ok = zone_ranges(op, v, shards, n, true, err) &&
            RUN("admin", "{'shardCollection':'" VIEW_ORDERS "','key':{'customerId':1}}") &&
            RUN("admin", "{'configureCollectionBalancing':'" VIEW_ORDERS
                         "','chunkSize':1,'enableBalancing':false,'enableAutoMerger':false}");
  struct error ignored;
  return zone_ranges(op, v, shards, n, false, ok ? err : &ignored) && ok;
}

[[nodiscard]] static bool make_orders(struct operation *op, struct view *v, bool replaces, struct error *err) {
  bool sharded;
  writer_suspend(v->writer, true);
  bool ok = (!replaces ||
             (await_writer(op, v, err) && sample_claim(op, v, "orders", err) && RUN(VIEW_DB, "{'drop':'orders'}"))) &&
            shard_orders(op, v, err) && is_sharded(op, v, VIEW_ORDERS, &sharded, v->own_orders, err);
  writer_suspend(v->writer, false);
  int64_t first = clock_wall_ms() << 20;
  for (int i = 0; ok && i < ORDERS; i += SAMPLE_BATCH) ok = sample_insert_orders(op, v, first + i, -1, err);
  return ok;
}

bool sample_have_orders(struct operation *op, struct view *v, struct error *err) {
  bool sharded;
  uint8_t uuid[16];
  if (!is_sharded(op, v, VIEW_ORDERS, &sharded, uuid, err) ||
      !(sharded ? sample_recognize_orders(op, v, uuid, err) : make_orders(op, v, false, err)))
    return false;
  // Another router may have sharded the collection. The writer would take the cached entry for a drop.
  const struct routing *cached = routing_cache_peek(v->rt->cache, VIEW_ORDERS);
  if (cached && !cached->tracked) routing_cache_forget(v->rt->cache, VIEW_ORDERS);
  narration_show(v, VIEW_ORDERS);
  return true;
}

bool sample_renew_orders(struct operation *op, struct view *v, struct error *err) {
  return make_orders(op, v, true, err) && sample_have_orders(op, v, err);
}

bool sample_have_hashed(struct operation *op, struct view *v, struct error *err) {
  bool sharded;
  uint8_t uuid[16];
  if (!sample_claim(op, v, "hashed", err) || !is_sharded(op, v, VIEW_HASHED, &sharded, uuid, err)) return false;
  if (!sharded && (!RUN("admin", "{'shardCollection':'" VIEW_HASHED "','key':{'customerId':'hashed'}}") ||
                   !RUN("admin", "{'configureCollectionBalancing':'" VIEW_HASHED "','chunkSize':1}")))
    return false;
  narration_show(v, VIEW_HASHED);
  return true;
}
