// Commands that the config servers carry out: balancer, zones, shards. Forwarded under their internal names.
#include "common/bson/doc_array.h"
#include "mongos/ddl/ddl.h"
#include "mongos/routing/body.h"
#include "mongos/routing/forward.h"
#include "mongos/routing/routing_cache.h"
#include "mongos/routing/shard_names.h"
#include "mongos/rw_defaults.h"

// Forwards the whole command; the reply's fields go to the client unless `reply` is NULL.
[[nodiscard]] static bool forward_as(struct request *r, const char *name, bson_t *reply, struct error *err) {
  static const char *const own[] = {"writeConcern", NULL};
  bson_t *body = forward_renamed(r, name, NULL, own);
  append_majority_concern(body, r);
  bool ok = config_forward(r, "admin", body, reply != NULL ? reply : arena_bson(r->op->arena), err);
  if (!ok) name_unsupported(r, err);
  return ok;
}

// --- balancer ---

[[nodiscard]] static bool run_balancer_start(struct request *r, bson_t *reply, struct error *err) {
  return forward_as(r, "_configsvrBalancerStart", NULL, err);
}

[[nodiscard]] static bool run_balancer_stop(struct request *r, bson_t *reply, struct error *err) {
  return forward_as(r, "_configsvrBalancerStop", NULL, err);
}

[[nodiscard]] static bool run_balancer_status(struct request *r, bson_t *reply, struct error *err) {
  return forward_as(r, "_configsvrBalancerStatus", reply, err);
}

[[nodiscard]] static bool run_balancer_collection_status(struct request *r, bson_t *reply, struct error *err) {
  return forward_as(r, "_configsvrBalancerCollectionStatus", reply, err);
}

[[nodiscard]] static bool run_configure_balancing(struct request *r, bson_t *reply, struct error *err) {
  return forward_as(r, "_configsvrConfigureCollectionBalancing", NULL, err);
}

[[nodiscard]] static bool run_set_allow_migrations(struct request *r, bson_t *reply, struct error *err) {
  bool ok = forward_as(r, "_configsvrSetAllowMigrations", NULL, err);
  if (BSON_ITER_HOLDS_UTF8(&r->first)) {
    routing_cache_invalidate(router_of(r)->cache, bson_iter_utf8(&r->first, NULL), NULL, NULL);
  }
  return ok;
}

const struct command router_balancer_commands[] = {
    {"balancerStart", NULL, CMD_WRITE | CMD_ADMIN_ONLY, run_balancer_start, "Starts the balancer."},
    {"balancerStop", NULL, CMD_WRITE | CMD_ADMIN_ONLY, run_balancer_stop,
     "Stops the balancer after its current round."},
    {"balancerStatus", NULL, CMD_READ | CMD_ADMIN_ONLY, run_balancer_status, "Returns the state of the balancer."},
    {"balancerCollectionStatus", NULL, CMD_READ | CMD_ADMIN_ONLY, run_balancer_collection_status,
     "Reports whether a collection is balanced, and the reason if it is not."},
    {"setDefaultRWConcern", NULL, CMD_WRITE | CMD_ADMIN_ONLY, run_set_rw_defaults,
     "Sets the default read concern and write concern."},
    {"getDefaultRWConcern", NULL, CMD_READ | CMD_ADMIN_ONLY, run_get_rw_defaults,
     "Returns the default read concern and write concern."},
    {"configureCollectionBalancing", NULL, CMD_WRITE | CMD_ADMIN_ONLY, run_configure_balancing,
     "Sets the chunk size of a collection and the merging of its chunks."},
    {"setAllowMigrations", NULL, CMD_WRITE | CMD_ADMIN_ONLY, run_set_allow_migrations,
     "Allows or forbids the migrations of a collection."},
    {NULL, NULL, 0, NULL, NULL},
};

// --- zones ---

[[nodiscard]] static bool run_add_to_zone(struct request *r, bson_t *reply, struct error *err) {
  if (!shard_name_resolve(r, bson_iter_key(&r->first), err)) return false;
  return forward_as(r, "_configsvrAddShardToZone", NULL, err);
}

[[nodiscard]] static bool run_remove_from_zone(struct request *r, bson_t *reply, struct error *err) {
  if (!shard_name_resolve(r, bson_iter_key(&r->first), err)) return false;
  return forward_as(r, "_configsvrRemoveShardFromZone", NULL, err);
}

[[nodiscard]] static bool run_update_zone(struct request *r, bson_t *reply, struct error *err) {
  return forward_as(r, "_configsvrUpdateZoneKeyRange", NULL, err);
}

const struct command router_zone_commands[] = {
    {"addShardToZone", NULL, CMD_WRITE | CMD_ADMIN_ONLY, run_add_to_zone, "Adds a shard to a zone."},
    {"removeShardFromZone", NULL, CMD_WRITE | CMD_ADMIN_ONLY, run_remove_from_zone, "Removes a shard from a zone."},
    {"updateZoneKeyRange", NULL, CMD_WRITE | CMD_ADMIN_ONLY, run_update_zone,
     "Assigns a range of the shard key to a zone, or removes the assignment."},
    {NULL, NULL, 0, NULL, NULL},
};

// --- shards ---

[[nodiscard]] static bool run_add_shard(struct request *r, bson_t *reply, struct error *err) {
  bool ok = forward_as(r, "_configsvrAddShard", reply, err);
  struct error ignored; // The change is stored, and uptime_run() reloads the list again later.
  if (ok) (void)shard_registry_reload(r->op, router_of(r)->shards, &ignored);
  return ok;
}

[[nodiscard]] static bool run_remove_shard(struct request *r, bson_t *reply, struct error *err) {
  if (!shard_name_resolve(r, bson_iter_key(&r->first), err)) return false;
  bool ok = forward_as(r, "_configsvrRemoveShard", reply, err);
  struct error ignored; // The change is stored, and uptime_run() reloads the list again later.
  if (ok) (void)shard_registry_reload(r->op, router_of(r)->shards, &ignored);
  return ok;
}

[[nodiscard]] static bool run_list_shards(struct request *r, bson_t *reply, struct error *err) {
  bson_t filter;
  if (!body_document(r, "filter", &filter, err)) return false;
  const bson_t **docs;
  size_t n;
  if (!catalog_find(r->op, router_of(r)->config, "shards", &filter, NULL, 0, &docs, &n, err)) return false;
  struct bson_array array = BSON_ARRAY_BEGIN(reply, "shards");
  for (size_t i = 0; i < n; i++) bson_array_add(&array, docs[i]);
  bson_array_end(reply, &array);
  return true;
}

[[nodiscard]] static bool run_get_shard_map(struct request *r, bson_t *reply, struct error *err) {
  return shard_registry_map(r->op, router_of(r)->shards, true, reply, err);
}

const struct command router_shard_commands[] = {
    {"addShard", "addshard", CMD_WRITE | CMD_ADMIN_ONLY, run_add_shard,
     "Adds a replica set to the cluster as a shard."},
    {"removeShard", "removeshard", CMD_WRITE | CMD_ADMIN_ONLY, run_remove_shard, "Drains a shard and then removes it."},
    {"listShards", "listshards", CMD_READ | CMD_ADMIN_ONLY, run_list_shards, "Lists the shards of the cluster."},
    {"getShardMap", NULL, CMD_READ | CMD_ADMIN_ONLY, run_get_shard_map, "Returns the hosts of each shard."},
    {NULL, NULL, 0, NULL, NULL},
};
