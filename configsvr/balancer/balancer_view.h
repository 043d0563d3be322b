// The balancer's view of the cluster, which it reads over the network once in each round. Internal to the balancer's
// files.
#ifndef SHARDLET_CONFIGSVR_BALANCER_VIEW_H
#define SHARDLET_CONFIGSVR_BALANCER_VIEW_H

#include "common/base/map.h"
#include "common/sharding/catalog_client.h"
#include "common/sharding/balancer_policy.h"
#include "configsvr/balancer/balancer_thread.h"
#include "configsvr/catalog/settings.h"

struct balancer_term {
  size_t refs;
  struct balancer_thread *thread;
  int64_t number;
  struct replica_set *config; // the config set, this node included
  struct shard_registry *shards;
  struct map *routings;  // ns -> struct routing; cached, so that a round reads only the changed chunks
  int64_t last_merge_ms; // when the auto-merger last ran (or the term began)
  int64_t last_batch_ms; // when migrations were last started
  int64_t last_full_ms;  // when a round last read all collections
  struct buf drained_ns; // the collection of which the last round has drained a chunk, or empty
  struct failed_moves *failures;
  // Determines the order of the shards and of the collections. It changes after each batch of migrations, so that all
  // take turns. It stays the same otherwise, so that a forecast finds the order of the next round.
  uint64_t turn;
  const struct ordered_move *batch; // the migrations that the running round has chosen
  size_t n_batch;
  // Reports an array of obstacles to the daemon, in place of the previous one.
  void (*report_obstacles)(struct balancer_thread *t, const bson_t *obstacles);
  int64_t hindered_ms; // the monotonic time since which each round has found obstacles, or 0
  int64_t failing_ms;  // the monotonic time since which each round has failed, or 0
  bool drain_blocked;  // the last round has found a setting or a flag that blocks a drain
  bool stopped;        // the settings have forbidden migrations in the last round
  bool selecting;      // a round is running but has started no migration, so it may be interrupted
};

struct running_migration { // `ns` is NULL if there is none
  const char *ns, *from, *to;
  const bson_t *min, *max; // NULL until the donor has determined both
};

struct balancer_view {
  struct balancer_settings settings;
  int64_t throttling_ms, interval_ms, merge_interval_ms; // the node's parameters
  bool classic;
  struct policy_shard *shards; // in the order of the term's turn, which breaks ties
  struct replica_set **sets;   // in the same order as `shards`
  size_t n_shards;
  bool impatient; // view_read_sizes() gives up on a shard within seconds, because a user is waiting
  // view_read_sizes() sets these fields.
  struct running_migration *donations; // for each shard, the migration that it is sending, even a user's
  const char *silent_shard;            // the shard that has made it fail, or NULL
};

// A range that a shard cannot receive, because it still has orphans there.
struct orphaned_range {
  size_t shard; // an index into the view's `shards`
  uint8_t task[16];
  const bson_t *min, *max;
  int64_t until_ms; // the wall time at which orphanCleanupDelaySecs ends, or 0 if only a reader keeps the orphans
};

struct collection_view {
  struct collection_type type;
  int64_t *sizes;          // by shard, in the view's order
  struct routing *routing; // a reference; NULL until view_open()
  struct tag_type *tags;
  struct policy_zone *zones;
  size_t n_zones;
  struct orphaned_range *orphans;
  size_t n_orphans, orphans_capacity;
  // Only a rehearsal (selection.h) sets the remaining fields.
  struct routing *kept;          // the table with the rehearsed splits, which view_open() uses; op's arena owns it
  bool splits, releases_orphans; // the balancer will do this before it migrates a chunk
  bool settled;                  // a further round would only repeat the last one
  struct policy_move prevented;
};

[[nodiscard]] bool view_read_settings(struct operation *op, struct balancer_term *term, struct balancer_view *v,
                                      struct error *err);
[[nodiscard]] bool view_read_shards(struct operation *op, struct balancer_term *term, struct balancer_view *v,
                                    struct error *err);
// Reads up to `most` collections in the order of their names, from `ns` on. If `ns` is NULL, reads all in the order of
// the term's turn.
[[nodiscard]] bool view_read_collections(struct operation *op, struct balancer_term *term, const char *ns, int64_t most,
                                         struct collection_view **out, size_t *n, struct error *err);
bool view_in_window(const struct balancer_view *v);
bool view_may_balance(const struct balancer_view *v);   // Returns false if the settings forbid migrations now.
bool view_is_balanced(const struct collection_view *c); // Returns false if the collection's flags exempt it.
// Asks every shard for the sizes and the orphans of these collections.
[[nodiscard]] bool view_read_sizes(struct operation *op, struct balancer_view *v, struct collection_view *list,
                                   size_t n, struct error *err);
// Loads the collection's chunks and zones. view_close() releases the routing table.
[[nodiscard]] bool view_open(struct operation *op, struct balancer_term *term, struct collection_view *c,
                             struct error *err);
void view_close(struct collection_view *c);
// Discards a cached table whose chunks have changed without a new version.
void view_forget(struct balancer_term *term, const char *ns);
struct policy_input view_input(struct balancer_view *v, const struct collection_view *c);
int64_t view_chunk_bytes(const struct balancer_view *v, const struct collection_view *c);
// Returns the block that element i of c->orphans causes.
struct policy_block view_orphan_block(struct arena *a, const struct balancer_view *v, const struct collection_view *c,
                                      size_t i);
// Returns true if the jumbo flag has caused the policy's `prevented` migration, and false if a block has.
bool view_jumbo_prevents(const struct balancer_view *v, const struct policy_move *m);
// Returns the orphans that block the migration longest, or NULL.
const struct orphaned_range *view_blocking_orphans(struct arena *a, const struct balancer_view *v,
                                                   const struct collection_view *c, const struct policy_move *m);
// Run a command on a shard or on the config servers.
[[nodiscard]] bool view_shard_call(struct operation *op, struct balancer_term *term, const char *shard, const char *db,
                                   const bson_t *body, int64_t timeout_ms, const bson_t **reply, struct error *err);
[[nodiscard]] bool view_config_call(struct operation *op, struct balancer_term *term, const char *db,
                                    const bson_t *body, const bson_t **reply, struct error *err);

enum { VIEW_CALL_TIMEOUT_MS = 30000 };

#endif
