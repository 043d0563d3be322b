// Reads the sharding metadata from the config servers, for the refreshes of routers and shards. Only the functions that
// take an operation may yield. They fail with the error of the config server or the network. Their results live in op's
// arena, except routing tables and replica sets.
#ifndef SHARDLET_SHARDING_CATALOG_CLIENT_H
#define SHARDLET_SHARDING_CATALOG_CLIENT_H

#include "common/net/remote/replica_set.h"
#include "common/sharding/catalog_types.h"
#include "common/sharding/chunk_map.h"

// The routing table of a namespace. It is immutable and reference counted.
struct routing {
  char *ns;
  struct collection_type collection; // valid if `tracked` is set; its pointers live as long as this struct
  bool tracked;                      // if false, the collection is on the database's primary shard
  struct chunk_map *chunks;          // NULL if the collection is untracked
  uint64_t placed_at;                // the cluster time of the last change of ownership; set by catalog_load_routing()
  struct past_tables *past;          // a router's cache of the tables of earlier times; NULL = none
  struct arena *arena;
  size_t refs;
};
// Returns the table of an untracked collection. The caller owns its only reference.
struct routing *routing_new(const char *ns);
struct routing *routing_ref(struct routing *r);
void routing_unref(struct routing *r);

// Loads a routing table that includes every change committed before this call. The caller owns a reference to *out. If
// `known` has the current generation, only the chunks from its version on are read, and *incremental is set. `known` may
// be NULL. If a concurrent change makes the result inconsistent, the read is attempted up to three times.
[[nodiscard]] bool catalog_load_routing(struct operation *op, struct replica_set *config, const char *ns,
                                        struct routing *known, struct routing **out, bool *incremental,
                                        struct error *err);
// Applies a commit to `known`, which must have the version that preceded the commit. `row` and `chunks` are the documents
// of config.collections and config.chunks from the commit's reply. Fails if they do not form a valid table.
[[nodiscard]] bool catalog_routing_after(const struct routing *known, const bson_t *row, const bson_t *chunks,
                                         struct routing **out, struct error *err);
// Reads a document of config.databases. Clears *exists if there is none.
[[nodiscard]] bool catalog_load_database(struct operation *op, struct replica_set *config, const char *db,
                                         struct database_type *out, bool *exists, struct error *err);
[[nodiscard]] bool catalog_load_shards(struct operation *op, struct replica_set *config, struct shard_type **out,
                                       size_t *n, struct error *err);
// Runs a find on a collection of the database `config`, and reads all its batches.
[[nodiscard]] bool catalog_find(struct operation *op, struct replica_set *config, const char *collection,
                                const bson_t *filter, const bson_t *sort, int64_t limit, const bson_t ***docs,
                                size_t *n, struct error *err);

// Writes a document to config.changelog, or to config.actionlog if `what` is an event of the balancer. A failure is only
// logged. `shard` is the name of the caller's shard, or "config".
void catalog_log_change(struct operation *op, struct replica_set *config, const char *server, const char *shard,
                        const char *what, const char *ns, const bson_t *details);
// Writes several such documents (changelog.h) to a collection of `config` in one insert.
void catalog_log_rows(struct operation *op, struct replica_set *config, const char *collection,
                      const bson_t *const *rows, size_t n);

// Maps the names of shards to the monitors of their replica sets. The registry owns the monitors.
struct shard_registry;
struct shard_registry *shard_registry_new(struct loop *l, struct remotes *r, struct replica_set *config);
void shard_registry_free(struct shard_registry *g);
// Returns NULL if the name is not in the loaded list. Does not yield.
struct replica_set *shard_registry_find(const struct shard_registry *g, const char *shard);
// Reloads the list if the name is unknown. Fails with ShardNotFound (70) if it is still unknown.
[[nodiscard]] struct replica_set *shard_registry_get(struct operation *op, struct shard_registry *g, const char *shard,
                                                     struct error *err);
// Returns the monitor for a connection string, even if that replica set is no longer a shard.
[[nodiscard]] struct replica_set *shard_registry_at(struct shard_registry *g, const char *host, struct error *err);
// Appends the state of the config servers and of each shard that is being monitored, for connPoolStats.
void shard_registry_append_status(const struct shard_registry *g, bson_t *out);
[[nodiscard]] bool shard_registry_reload(struct operation *op, struct shard_registry *g, struct error *err);
// Like shard_registry_reload(), but transfers the list only if a shard was added or removed.
[[nodiscard]] bool shard_registry_follow(struct operation *op, struct shard_registry *g, struct error *err);
// Returns all shards, sorted by name. If `reload` is set, it reloads the list first.
[[nodiscard]] bool shard_registry_all(struct operation *op, struct shard_registry *g, bool reload,
                                      struct shard_type **out, size_t *n, struct error *err);
// Returns all shards for a broadcast, including those that another router has just added. If the config servers have no
// primary or do not reply within half a second, it returns the known shards, so that diagnosis works in an outage.
[[nodiscard]] bool shard_registry_latest(struct operation *op, struct shard_registry *g, struct shard_type **out,
                                         size_t *n, struct error *err);
// Appends the fields map, hosts and connStrings of getShardMap. The config servers appear as "config".
[[nodiscard]] bool shard_registry_map(struct operation *op, struct shard_registry *g, bool reload, bson_t *reply,
                                      struct error *err);
// Appends the same fields for a given list of shards.
void shard_map_append(struct arena *a, const struct shard_type *shards, size_t n, const char *config, bson_t *reply);

#endif
