// The location of a namespace according to the router's cache, and the retries after a shard reports a stale version. A
// function may yield only if it takes an operation, directly or in a filter_spec.
#ifndef SHARDLET_MONGOS_PLACEMENT_H
#define SHARDLET_MONGOS_PLACEMENT_H

#include "common/query/match/match.h"
#include "mongos/router.h"
#include "mongos/routing/past_table.h"

enum placement_kind {
  PLACE_NOWHERE, // the database does not exist
  PLACE_CONFIG,  // the databases config and admin, which are on the config servers and have no versions
  PLACE_PRIMARY, // an untracked collection, which is on the database's primary shard
  PLACE_CHUNKS,  // a tracked collection, which is on the shards that own its chunks (one if it is unsplittable)
};

struct placement {
  enum placement_kind kind;
  const char *ns, *db;
  const char *primary; // the database's primary shard; NULL for PLACE_NOWHERE and PLACE_CONFIG
  struct database_version db_version;
  struct routing *routing;       // set for PLACE_PRIMARY and PLACE_CHUNKS; lives as long as the operation's arena
  const struct past_table *past; // the table that routes a snapshot read; NULL = the current one
};

// The destination of a request, with the versions that the request carries.
struct target {
  const char *shard; // NULL = the config servers
  bool versioned, db_versioned;
  struct chunk_version version;
  struct database_version db_version;
  uint64_t placed_at;      // the placement time of the routing table that chose the shard; 0 = no table did
  struct routing *routing; // that table, if the collection is tracked
  const bson_t *moves;     // the moves since the time of a snapshot read; NULL = it was routed by the current table
};

enum { STALE_RETRIES = 10 };

// Returns true for config and admin. The router forwards commands on these databases unchanged to the config servers.
bool database_is_on_config(const char *db);

// Gets the placement from the cache, and refreshes an invalidated entry first. If `create` is set, it creates a missing
// database. Fails with IllegalOperation for the database `local`, which is private to each daemon.
[[nodiscard]] bool placement_get(struct operation *op, struct router *rt, const char *ns, bool create,
                                 struct placement *out, struct error *err);
// Like placement_get(), but for a database. The kind is PLACE_NOWHERE, PLACE_CONFIG, or PLACE_PRIMARY without
// `routing`.
[[nodiscard]] bool placement_get_database(struct operation *op, struct router *rt, const char *db, bool create,
                                          struct placement *out, struct error *err);

bool placement_sharded(const struct placement *p); // Returns true if the collection is tracked and splittable.
const struct shard_key *placement_key(const struct placement *p); // Requires PLACE_CHUNKS.

struct target target_config(void);
struct target target_primary(const struct placement *p); // For PLACE_PRIMARY. Carries both versions.
// For DDL on the primary shard. Carries only the database version.
struct target target_database(const struct placement *p);
// For PLACE_CHUNKS. Carries that shard's version.
struct target target_shard(const struct placement *p, const char *shard);
struct target target_unversioned(const char *shard);
void target_append_versions(const struct target *t, bson_t *body);

// A filter and its context in a command or statement.
struct filter_spec {
  const bson_t *filter;
  const bson_t *options; // the document whose `collation` applies; NULL = none
  const bson_t *command; // the document whose `let` applies; NULL = none
  struct operation *op;  // the operation that yields during a long analysis of the filter
};

// Computes the shards that a filter targets. *exact is set if the filter has an equality on the full shard key. Every
// kind except PLACE_NOWHERE has at least one target. PLACE_CONFIG always gives target_config().
[[nodiscard]] bool placement_targets(struct arena *a, const struct placement *p, const struct filter_spec *f,
                                     struct target **out, size_t *n, bool *exact, struct error *err);
// Returns every shard that has a chunk, or the one shard that has an untracked collection.
size_t placement_all(struct arena *a, const struct placement *p, struct target **out);

// Counts a routed command in shardingStatistics.numHostsTargeted.
void placement_count(struct router *rt, enum targeted_family family, const struct placement *p, size_t n_targets);

// routed_run() calls fn with the namespace's placement. If fn fails with a stale version, it refreshes the placement
// and retries, up to STALE_RETRIES times. fn must have no effect when it fails in that way. `what` is the command's
// name, for the error message after the last retry.
typedef bool (*routed_fn)(struct operation *op, struct router *rt, const struct placement *p, void *ctx,
                          struct error *err);
[[nodiscard]] bool routed_run(struct operation *op, struct router *rt, const char *ns, const char *what, bool create,
                              routed_fn fn, void *ctx, struct error *err);
[[nodiscard]] bool routed_run_database(struct operation *op, struct router *rt, const char *db, const char *what,
                                       bool create, routed_fn fn, void *ctx, struct error *err);

// Invalidates the cache entry that a stale version error has proved wrong.
void stale_learn(struct router *rt, const struct placement *p, const struct error *err);
// Returns true if the error calls for a retry with a refreshed placement.
bool stale_is(const struct error *err);
// Returns false if the stale version error must fail the request's transaction instead. Accepts NULL for `r`.
bool stale_may_retry(const struct request *r, const struct error *err);
// Sleeps before retry number n, which starts at 1. The first delays are short.
[[nodiscard]] bool stale_pause(struct operation *op, int n, struct error *err);
// Replaces a stale version error after the last retry.
[[nodiscard]] bool stale_give_up(struct error *err, const char *what, const char *ns);

#endif
