// Administrative commands of a shard: _addShard, the cached versions, cache flushes and cleanupOrphaned.
#include <string.h>

#include "common/bson/doc.h"
#include "common/bson/doc_array.h"
#include "common/node/diagnostics/maintenance.h"
#include "shardd/identity.h"
#include "shardd/metadata/cache_writer.h"
#include "shardd/metadata/critical_section.h"
#include "shardd/metadata/metadata.h"
#include "shardd/ranges/range_deleter.h"
#include "shardd/stream_options.h"

[[nodiscard]] static bool add_shard(struct request *r, bson_t *reply, struct error *err) {
  enum { NOT_A_SHARD_SERVER = 50876 };
  bson_t identity;
  if (node_has_no_role(&shard_of(r)->node))
    return error_set(err, NOT_A_SHARD_SERVER,
                     "Cannot run addShard on a node started without --shardsvr. Restart the set's members with that "
                     "option, and keep their --port");
  return request_required_doc(r, "shardIdentity", &identity, err) && identity_give(r->op, shard_of(r), &identity, err);
}

// --- versions ---

struct own_chunks {
  struct arena *a;
  const struct chunk_map *map;
  const char *shard;
  struct bson_array *out;
};

static bool append_own_chunk(void *ctx, const struct chunk *c) {
  struct own_chunks *x = ctx;
  const bson_t *min, *max;
  if (strcmp(c->shard, x->shard) != 0) return true;
  chunk_docs(x->map, x->a, c, &min, &max);
  BCON_APPEND(x->out->bson, BCON_UTF8(bson_array_next_key(x->out)), "[", BCON_DOCUMENT(min), BCON_DOCUMENT(max), "]");
  return true;
}

static void append_metadata(struct operation *op, const struct shard *sh, const struct ns_metadata *n, bson_t *reply) {
  bson_t *out = DOC_BEGIN(reply, "metadata");
  const struct routing *r = n ? n->routing : NULL;
  if (r && r->tracked) {
    struct chunk_version v = chunk_map_version(r->chunks);
    doc_append_ts(out, "collVersion", chunk_version_lastmod(&v));
    BSON_APPEND_OID(out, "collVersionEpoch", &v.epoch);
    doc_append_ts(out, "collVersionTimestamp", v.timestamp);
    doc_append_ts(out, "shardVersion", chunk_version_lastmod(&n->version));
    BSON_APPEND_OID(out, "shardVersionEpoch", &n->version.epoch);
    doc_append_ts(out, "shardVersionTimestamp", n->version.timestamp);
    BSON_APPEND_DOCUMENT(out, "keyPattern", r->collection.key);
    struct bson_array chunks = BSON_ARRAY_BEGIN(out, "chunks");
    struct own_chunks x = {.a = op->arena, .map = r->chunks, .shard = sh->name, .out = &chunks};
    chunk_map_all(r->chunks, append_own_chunk, &x);
    bson_array_end(out, &chunks);
  }
  bson_append_document_end(reply, out);
}

[[nodiscard]] static bool get_shard_version(struct request *r, bson_t *reply, struct error *err) {
  const struct shard *sh = shard_of(r);
  if (!shard_require_identity(sh, err)) return false;
  if (!r->coll) return error_set(err, ERR_InvalidNamespace, "Invalid namespace specified");
  const struct ns_metadata *n = metadata_find_ns(sh->metadata, r->coll);
  BSON_APPEND_UTF8(reply, "configServer", sh->config_string);
  if (n && n->routing)
    doc_append_ts(reply, "global", chunk_version_lastmod(&n->version));
  else
    BSON_APPEND_UTF8(reply, "global", "UNKNOWN");
  if (doc_bool(r->body, "fullMetadata", false)) append_metadata(r->op, sh, n, reply);
  return true;
}

static bool append_version(void *ctx, struct ns_metadata *n) {
  if (!n->routing || !n->routing->tracked) return true;
  bson_t *version = DOC_BEGIN(ctx, n->ns);
  doc_append_ts(version, "placementVersion", chunk_version_lastmod(&n->version));
  doc_append_ts(version, "timestamp", n->version.timestamp);
  bson_append_document_end(ctx, version);
  return true;
}

[[nodiscard]] static bool sharding_state(struct request *r, bson_t *reply, struct error *err) {
  struct shard *sh = shard_of(r);
  BSON_APPEND_BOOL(reply, "enabled", shard_enabled(sh));
  if (!shard_enabled(sh)) return true;
  BSON_APPEND_UTF8(reply, "configServer", sh->config_string);
  BSON_APPEND_UTF8(reply, "shardName", sh->name);
  BSON_APPEND_OID(reply, "clusterId", &sh->cluster_id);
  bson_t *versions = DOC_BEGIN(reply, "versions");
  metadata_each(sh->metadata, append_version, versions);
  bson_append_document_end(reply, versions);
  return true;
}

[[nodiscard]] static bool get_database_version(struct request *r, bson_t *reply, struct error *err) {
  const struct shard *sh = shard_of(r);
  if (!shard_require_identity(sh, err)) return false;
  const struct db_metadata *d = r->coll ? metadata_database(sh->metadata, r->coll) : NULL;
  if (d && d->exists) {
    database_version_append(reply, "dbVersion", &d->version);
    BSON_APPEND_BOOL(reply, "isPrimaryShardForDb", !strcmp(d->primary, sh->name));
  } else {
    BSON_APPEND_DOCUMENT(reply, "dbVersion", arena_bson(r->op->arena));
  }
  return true;
}

// --- caches ---

// Invalidates the cached metadata of `name`, which is a namespace ("db.coll") or a database ("db").
static void forget(struct shard *sh, const char *name) {
  if (strchr(name, '.'))
    metadata_invalidate(sh->metadata, name);
  else
    metadata_invalidate_database(sh->metadata, name);
}

[[nodiscard]] static bool flush_router_config(struct request *r, bson_t *reply, struct error *err) {
  struct shard *sh = shard_of(r);
  if (r->coll)
    forget(sh, r->coll);
  else
    metadata_invalidate_everything(sh->metadata);
  BSON_APPEND_BOOL(reply, "flushed", true);
  return true;
}

[[nodiscard]] static bool flush_collection(struct request *r, bson_t *reply, struct error *err) {
  struct shard *sh = shard_of(r);
  if (!shard_require_identity(sh, err)) return false;
  if (!r->coll) return error_set(err, ERR_InvalidNamespace, "Invalid namespace specified");
  if (!section_wait(r->op, metadata_ns(sh->metadata, r->coll), true, err)) return false;
  bool from_config = doc_bool(r->body, "syncFromConfig", true);
  return (!from_config || metadata_refresh(r->op, sh->metadata, r->coll, err)) && cache_flush(r->op, sh, r->coll, err);
}

[[nodiscard]] static bool flush_database(struct request *r, bson_t *reply, struct error *err) {
  struct shard *sh = shard_of(r);
  if (!shard_require_identity(sh, err)) return false;
  if (!r->coll) return error_set(err, ERR_InvalidNamespace, "Invalid database name");
  for (bool written = false; !written;) {
    if (!metadata_wait_database(r->op, sh->metadata, r->coll, err) ||
        !metadata_refresh_database(r->op, sh->metadata, r->coll, err) ||
        !cache_flush_database(r->op, sh, r->coll, &written, err))
      return false;
  }
  return true;
}

[[nodiscard]] static bool invalidate(struct request *r, bson_t *reply, struct error *err) {
  if (!r->coll) return error_set(err, ERR_InvalidNamespace, "Invalid namespace specified");
  forget(shard_of(r), r->coll);
  return true;
}

// --- orphans, shards ---

[[nodiscard]] static bool cleanup_orphaned(struct request *r, bson_t *reply, struct error *err) {
  struct shard *sh = shard_of(r);
  if (!r->coll) return error_set(err, ERR_InvalidNamespace, "Invalid namespace specified");
  const struct collection *c;
  bool waits = !doc_bool(r->body, "justLook", false); // another shard sets justLook to check without waiting
  if (waits) range_deleter_wake(sh->deleter); // orphanCleanupDelaySecs may have been lowered while the deleter slept
  while ((c = store_collection(sh->node.store, r->coll)) && range_deleter_has_any(sh->deleter, c->uuid)) {
    if (!waits) return error_set(err, ERR_OrphanedRangeCleanUpFailed, "%s still has orphans here", r->coll);
    if (!range_deleter_wait_change(r->op, sh->deleter, err)) return false;
  }
  return true;
}

[[nodiscard]] static bool get_shard_map(struct request *r, bson_t *reply, struct error *err) {
  const struct shard *sh = shard_of(r);
  if (!shard_enabled(sh)) return error_set(err, ERR_ShardingStateNotInitialized, "Sharding is not enabled");
  return shard_registry_map(r->op, sh->shards, false, reply, err);
}

const struct command shardd_admin_commands[] = {
    {"_addShard", NULL, CMD_WRITE | CMD_ADMIN_ONLY | CMD_INTERNAL, add_shard, "Makes this replica set a shard."},
    {"getShardVersion", NULL, CMD_READ | CMD_ADMIN_ONLY, get_shard_version,
     "Returns the cached placement version of a collection."},
    {"shardingState", NULL, CMD_READ | CMD_ADMIN_ONLY, sharding_state,
     "Returns the identity of this member in the sharded cluster."},
    {"getDatabaseVersion", NULL, CMD_READ | CMD_ADMIN_ONLY, get_database_version,
     "Returns the cached version of a database."},
    {"flushRouterConfig", NULL, CMD_READ | CMD_ADMIN_ONLY, flush_router_config, "Clears the cached routing tables."},
    {"_flushRoutingTableCacheUpdates", "forceRoutingTableRefresh", CMD_WRITE | CMD_ADMIN_ONLY | CMD_INTERNAL,
     flush_collection, "Refreshes a collection's metadata and writes it for secondaries."},
    {"_flushRoutingTableCacheUpdatesWithWriteConcern", NULL, CMD_WRITE | CMD_ADMIN_ONLY | CMD_INTERNAL,
     flush_collection, "Is an alias of _flushRoutingTableCacheUpdates."},
    {"_flushDatabaseCacheUpdates", NULL, CMD_WRITE | CMD_ADMIN_ONLY | CMD_INTERNAL, flush_database,
     "Refreshes a database's metadata and writes it for secondaries."},
    {"_flushDatabaseCacheUpdatesWithWriteConcern", NULL, CMD_WRITE | CMD_ADMIN_ONLY | CMD_INTERNAL, flush_database,
     "Is an alias of _flushDatabaseCacheUpdates."},
    {"_shardsvrInvalidate", NULL, CMD_READ | CMD_ADMIN_ONLY | CMD_INTERNAL, invalidate,
     "Clears the cached metadata of a collection or a database."},
    {"_shardsvrRefreshStreamOptions", NULL, CMD_WRITE | CMD_ADMIN_ONLY | CMD_INTERNAL, stream_options_refresh_run,
     "Copies the cluster parameter changeStreamOptions from the config servers."},
    {"cleanupOrphaned", NULL, CMD_WRITE | CMD_ADMIN_ONLY, cleanup_orphaned,
     "Waits until the orphaned documents of a collection have been deleted."},
    {"getShardMap", NULL, CMD_READ | CMD_ADMIN_ONLY, get_shard_map, "Returns the hosts of each shard."},
    {0},
};
