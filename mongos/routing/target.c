// Builds the targets of requests. A target names a shard and the versions that the request carries.
#include "mongos/routing/placement.h"

#include "common/sharding/chunk_moves.h"

struct target target_config(void) {
  return (struct target){0};
}

struct target target_unversioned(const char *shard) {
  return (struct target){.shard = shard};
}

struct target target_primary(const struct placement *p) {
  return (struct target){.shard = p->primary,
                         .versioned = true,
                         .version = chunk_version_unsharded(),
                         .db_versioned = true,
                         .db_version = p->db_version,
                         // After a movePrimary, the timestamp is the time of the move.
                         .placed_at = p->db_version.last_mod > 1 ? p->db_version.timestamp : 0};
}

struct target target_database(const struct placement *p) {
  return (struct target){.shard = p->primary, .db_versioned = true, .db_version = p->db_version};
}

struct target target_shard(const struct placement *p, const char *shard) {
  return (struct target){.shard = shard,
                         .versioned = true,
                         .version = chunk_map_shard_version(p->routing->chunks, shard),
                         .placed_at = p->routing->placed_at,
                         .routing = p->routing,
                         .moves = p->past != NULL ? p->past->moves : NULL};
}

void target_append_versions(const struct target *t, bson_t *body) {
  if (t->versioned) chunk_version_append(body, "shardVersion", &t->version);
  if (t->db_versioned) database_version_append(body, "databaseVersion", &t->db_version);
  if (t->moves != NULL) chunk_moves_append_for(t->moves, t->shard, body);
}
