// The router's cache of each database's primary shard and each collection's routing table. Only the functions that take
// an operation may yield.
//
// Routers are not notified of changes. An entry stays valid until a shard reports that it is stale. The router then
// invalidates the entry, and the next operation that needs it refreshes it incrementally from the config servers. One
// refresh runs for a namespace at a time, and other operations wait for it. A refresh that began before an invalidation
// does not satisfy that invalidation.
#ifndef SHARDLET_MONGOS_ROUTING_CACHE_H
#define SHARDLET_MONGOS_ROUTING_CACHE_H

#include "common/sharding/catalog_client.h"

struct routing_cache;

struct routing_cache *routing_cache_new(struct loop *l, struct replica_set *config);
void routing_cache_free(struct routing_cache *c);
// Makes the cache reload the list of shards after each refresh, so that the list is never older than a routing table.
// This is necessary because another replica set can take the name of a removed shard.
void routing_cache_follow(struct routing_cache *c, struct shard_registry *shards);

// Loads the tables of all tracked collections and their databases, as MongoDB's router does at its start. Stops at the
// first failure, because the missing entries are loaded at their first use.
void routing_cache_preload(struct operation *op, struct routing_cache *c);
// Gets the collection's routing table, and refreshes a missing or invalidated entry first. The caller owns a reference.
[[nodiscard]] bool routing_cache_get(struct operation *op, struct routing_cache *c, const char *ns,
                                     struct routing **out, struct error *err);
// Sets the placement time of the cached table to 0, so that older transactions may use it. Refreshes keep that time
// until a chunk migrates or the collection is replaced.
void routing_cache_ignore_placement(struct routing_cache *c, const char *ns);
// Returns the cached table, even if it is invalidated, or NULL. It takes no reference.
struct routing *routing_cache_peek(struct routing_cache *c, const char *ns);
// Returns true if the next operation on the collection will refresh its cached table first.
bool routing_cache_is_invalidated(const struct routing_cache *c, const char *ns);
// Invalidates the entry if it still holds `seen`, which means that no refresh has replaced it. If `seen` is NULL, it
// invalidates any entry. `wanted` is the version that the shard reported, or NULL. As an exception to the rule above, a
// running refresh that returns this version satisfies the invalidation.
void routing_cache_invalidate(struct routing_cache *c, const char *ns, const struct routing *seen,
                              const struct chunk_version *wanted);

// Copies the database's primary shard and version into op's arena. *exists is false if the database does not exist.
[[nodiscard]] bool routing_cache_database(struct operation *op, struct routing_cache *c, const char *db,
                                          struct database_type *out, bool *exists, struct error *err);
// Like routing_cache_database(), for a database that was just found not to exist. Calls create() and reads the result.
// If another fiber is already creating the database, waits briefly for its result first.
[[nodiscard]] bool routing_cache_create_database(struct operation *op, struct routing_cache *c, const char *db,
                                                 bool (*create)(struct operation *op, void *ctx, const char *db,
                                                                struct error *err),
                                                 void *ctx, struct database_type *out, bool *exists, struct error *err);
void routing_cache_invalidate_database(struct routing_cache *c, const char *db, const struct database_version *seen);

// Remove a collection, a database with its collections, or all entries from the cache (flushRouterConfig).
void routing_cache_forget(struct routing_cache *c, const char *ns);
void routing_cache_forget_database(struct routing_cache *c, const char *db);
void routing_cache_forget_all(struct routing_cache *c);
// Like routing_cache_forget_database(), but keeps the entries of untracked collections, which a drop does not change.
void routing_cache_drop_database(struct routing_cache *c, const char *db);

void routing_cache_count_stale(struct routing_cache *c); // Counts a StaleConfig error.
// Appends the catalogCache section of serverStatus.
void routing_cache_status(const struct routing_cache *c, bson_t *out);

#endif
