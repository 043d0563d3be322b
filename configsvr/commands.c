// The config server's own commands, in addition to those of every node.
#include "configsvr/commands.h"

#include "common/sharding/catalog_client.h"
#include "configsvr/catalog/catalog_read.h"
#include "configsvr/catalog/setup.h"

enum { WRITE = CMD_WRITE | CMD_ADMIN_ONLY | CMD_INTERNAL };

[[nodiscard]] static bool get_shard_map(struct request *r, bson_t *reply, struct error *err) {
  struct arena *a = r->op->arena;
  struct shard_type *shards;
  size_t n;
  if (!catalog_read_shards(config_of(r), a, &shards, &n, err)) return false;
  shard_map_append(a, shards, n, config_connection_string(a, config_of(r)), reply);
  return true;
}

[[nodiscard]] static bool sharding_state(struct request *r, bson_t *reply, struct error *err) {
  bson_oid_t cluster;
  bool enabled = setup_cluster_id(config_of(r), &cluster);
  BSON_APPEND_BOOL(reply, "enabled", enabled);
  if (!enabled) return true;
  const char *set = config_connection_string(r->op->arena, config_of(r));
  BCON_APPEND(reply, "configServer", BCON_UTF8(set), "shardName", "config", "clusterId", BCON_OID(&cluster), "versions",
              "{", "}");
  return true;
}

const struct command config_commands[] = {
    {"getShardMap", NULL, CMD_READ | CMD_ADMIN_ONLY, get_shard_map, "Returns the hosts of each shard."},
    {"shardingState", NULL, CMD_READ | CMD_ADMIN_ONLY, sharding_state,
     "Returns the identity of this member in the sharded cluster."},
    {"_configsvrAddShard", NULL, WRITE, config_add_shard, "Adds a replica set to the cluster as a shard."},
    {"_configsvrRemoveShard", NULL, WRITE, config_remove_shard, "Drains a shard and then removes it."},
    {"_configsvrCreateDatabase", NULL, WRITE, config_create_database,
     "Registers a database on the least loaded shard."},
    {"_configsvrCommitMovePrimary", NULL, WRITE, config_commit_move_primary,
     "Records the new primary shard of a database."},
    {"_configsvrCommitDropDatabase", NULL, WRITE, config_commit_drop_database, "Removes a database from the catalog."},
    {"_configsvrCommitCreateCollection", NULL, WRITE, config_commit_create_collection,
     "Registers a collection and its initial chunks."},
    {"_configsvrCommitDropCollection", NULL, WRITE, config_commit_drop_collection,
     "Removes a collection, its chunks and its zones from the catalog."},
    {"_configsvrCommitRenameCollection", NULL, WRITE, config_commit_rename_collection,
     "Renames a collection in the catalog."},
    {"_configsvrCommitReshardCollection", NULL, WRITE, config_commit_reshard_collection,
     "Replaces the UUID, shard key, chunks and zones of a collection."},
    {"_configsvrCommitRefineCollectionShardKey", NULL, WRITE, config_commit_refine_shard_key,
     "Adds fields to a shard key, its chunks and its zones."},
    {"_configsvrConfigureCollectionBalancing", NULL, WRITE, config_configure_collection_balancing,
     "Sets the balancer's options for a collection."},
    {"_configsvrSetAllowMigrations", NULL, WRITE, config_set_allow_migrations,
     "Allows or forbids the migrations of a collection."},
    {"_configsvrCommitChunkSplit", NULL, WRITE, config_commit_chunk_split, "Splits a chunk."},
    {"_configsvrCommitChunksMerge", NULL, WRITE, config_commit_chunks_merge, "Merges adjacent chunks of a shard."},
    {"_configsvrCommitMergeAllChunksOnShard", NULL, WRITE, config_commit_merge_all_chunks_on_shard,
     "Merges all mergeable chunks of a shard."},
    {"_configsvrCommitChunkMigration", NULL, WRITE, config_commit_chunk_migration,
     "Assigns a range to the recipient of a migration."},
    {"_configsvrEnsureChunkVersionIsGreaterThan", NULL, WRITE, config_ensure_chunk_version_is_greater_than,
     "Raises the version of a chunk, so that an older commit cannot succeed."},
    {"_configsvrGetChunkMoves", NULL, WRITE, config_get_chunk_moves,
     "Lists the migrations of a collection since a given time."},
    {"_configsvrClearJumboFlag", NULL, WRITE, config_clear_jumbo_flag, "Clears the jumbo flag of a chunk."},
    {"_configsvrMoveRange", NULL, WRITE, config_move_range, "Requests the migration of a range."},
    {"_configsvrSetShardHosts", NULL, WRITE, config_set_shard_hosts, "Records the current members of a shard."},
    {"_configsvrAddShardToZone", NULL, WRITE, config_add_shard_to_zone, "Adds a shard to a zone."},
    {"_configsvrRemoveShardFromZone", NULL, WRITE, config_remove_shard_from_zone, "Removes a shard from a zone."},
    {"_configsvrUpdateZoneKeyRange", NULL, WRITE, config_update_zone_key_range,
     "Assigns a range of the shard key to a zone, or removes the assignment."},
    {"_configsvrBalancerStart", NULL, WRITE, config_balancer_start, "Starts the balancer."},
    {"_configsvrBalancerStop", NULL, WRITE, config_balancer_stop, "Stops the balancer after its current round."},
    {"_configsvrBalancerStatus", NULL, WRITE, config_balancer_status, "Returns the state of the balancer."},
    {"_configsvrBalancerCollectionStatus", NULL, WRITE, config_balancer_collection_status,
     "Reports whether a collection is balanced."},
    {0},
};
