// The config server's commands, beside those every node has.
#include "configsvr/commands.h"

#include "common/sharding/catalog_client.h"
#include "configsvr/catalog/catalog_read.h"
#include "configsvr/catalog/setup.h"

enum { WRITE = CMD_WRITE | CMD_ADMIN_ONLY | CMD_INTERNAL };

static bool get_shard_map(struct request *r, bson_t *reply, struct error *err) {
  struct arena *a = r->op->arena;
  struct shard_type *shards;
  size_t n;
  if (!catalog_read_shards(config_of(r), a, &shards, &n, err)) return false;
  shard_map_append(a, shards, n, config_connection_string(a, config_of(r)), reply);
  return true;
}

static bool sharding_state(struct request *r, bson_t *reply, struct error *err) {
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
    {"getShardMap", NULL, CMD_READ | CMD_ADMIN_ONLY, get_shard_map, "which host belongs to which shard"},
    {"shardingState", NULL, CMD_READ | CMD_ADMIN_ONLY, sharding_state, "which cluster this is"},
    {"_configsvrAddShard", NULL, WRITE, config_add_shard, "makes a replica set a shard"},
    {"_configsvrRemoveShard", NULL, WRITE, config_remove_shard, "drains a shard, then removes it"},
    {"_configsvrCreateDatabase", NULL, WRITE, config_create_database,
     "creates a database's entry, on the least loaded shard"},
    {"_configsvrCommitMovePrimary", NULL, WRITE, config_commit_move_primary, "gives a database another primary shard"},
    {"_configsvrCommitDropDatabase", NULL, WRITE, config_commit_drop_database, "removes a database's entry"},
    {"_configsvrCommitCreateCollection", NULL, WRITE, config_commit_create_collection,
     "registers a collection and its first chunks"},
    {"_configsvrCommitDropCollection", NULL, WRITE, config_commit_drop_collection,
     "removes a collection, its chunks and zones"},
    {"_configsvrCommitRenameCollection", NULL, WRITE, config_commit_rename_collection,
     "gives a collection another name"},
    {"_configsvrCommitReshardCollection", NULL, WRITE, config_commit_reshard_collection,
     "gives a collection another UUID, shard key, chunks and zones"},
    {"_configsvrCommitRefineCollectionShardKey", NULL, WRITE, config_commit_refine_shard_key,
     "adds fields to a shard key, its chunks and zones"},
    {"_configsvrConfigureCollectionBalancing", NULL, WRITE, config_configure_collection_balancing,
     "sets how a collection is balanced"},
    {"_configsvrSetAllowMigrations", NULL, WRITE, config_set_allow_migrations,
     "allows or forbids moving a collection's chunks"},
    {"_configsvrCommitChunkSplit", NULL, WRITE, config_commit_chunk_split, "cuts a chunk in several"},
    {"_configsvrCommitChunksMerge", NULL, WRITE, config_commit_chunks_merge, "merges neighbouring chunks of a shard"},
    {"_configsvrCommitMergeAllChunksOnShard", NULL, WRITE, config_commit_merge_all_chunks_on_shard,
     "merges all mergeable chunks of a shard"},
    {"_configsvrCommitChunkMigration", NULL, WRITE, config_commit_chunk_migration,
     "gives a range to the recipient of a migration"},
    {"_configsvrEnsureChunkVersionIsGreaterThan", NULL, WRITE, config_ensure_chunk_version_is_greater_than,
     "raises a chunk's version, so that an older commit cannot succeed"},
    {"_configsvrGetChunkMoves", NULL, WRITE, config_get_chunk_moves, "lists a collection's migrations since a time"},
    {"_configsvrClearJumboFlag", NULL, WRITE, config_clear_jumbo_flag, "takes the jumbo flag from a chunk"},
    {"_configsvrMoveRange", NULL, WRITE, config_move_range, "has a range moved to another shard"},
    {"_configsvrSetShardHosts", NULL, WRITE, config_set_shard_hosts, "a shard's members are others now"},
    {"_configsvrAddShardToZone", NULL, WRITE, config_add_shard_to_zone, "puts a shard into a zone"},
    {"_configsvrRemoveShardFromZone", NULL, WRITE, config_remove_shard_from_zone, "takes a shard out of a zone"},
    {"_configsvrUpdateZoneKeyRange", NULL, WRITE, config_update_zone_key_range,
     "gives a range of the shard key to a zone"},
    {"_configsvrBalancerStart", NULL, WRITE, config_balancer_start, "lets the balancer run"},
    {"_configsvrBalancerStop", NULL, WRITE, config_balancer_stop, "stops the balancer after its round"},
    {"_configsvrBalancerStatus", NULL, WRITE, config_balancer_status, "tells what the balancer does"},
    {"_configsvrBalancerCollectionStatus", NULL, WRITE, config_balancer_collection_status,
     "tells whether a collection is balanced"},
    {0},
};
