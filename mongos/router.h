// The state of a router process.
//
// A router stores no data, and no other router depends on its state. It holds a cache of the catalog, open cursors, the
// participants of transactions, and counters. Only the event loop's thread accesses this state.
#ifndef SHARDLET_MONGOS_ROUTER_H
#define SHARDLET_MONGOS_ROUTER_H

#include "common/net/cluster_time.h"
#include "common/service/requests/command.h"
#include "common/service/cursors/cursor_memory.h"
#include "common/service/parameters/parameters.h"
#include "common/service/daemon.h"
#include "common/net/remote/remote.h"
#include "common/net/remote/replica_set.h"
#include "common/net/server/server.h"
#include "common/service/topology.h"
#include "common/sharding/catalog_client.h"

struct routing_cache;
struct router_cursors;
struct transactions;
struct own_sessions;
struct view;

// The dimensions of shardingStatistics.numHostsTargeted: the kind of command, and the number of shards that it reached.
enum targeted_family { TARGETED_FIND, TARGETED_INSERT, TARGETED_UPDATE, TARGETED_DELETE, TARGETED_AGGREGATE };
enum targeted_width { TARGETED_ALL, TARGETED_MANY, TARGETED_ONE, TARGETED_UNSHARDED };
enum { TARGETED_FAMILIES = 5, TARGETED_WIDTHS = 4 };

// The counters of serverStatus.opcounters. Writes count statements, and the others count commands.
enum opcounter { OPS_INSERT, OPS_QUERY, OPS_UPDATE, OPS_DELETE, OPS_GETMORE, OPS_COMMAND };
enum { OPCOUNTERS = 6 };

// An attempt to reload the list of shards (routing/shard_list.h).
struct list_reload {
  int64_t began_ms; // loop time; 0 = none has begun since the list was last current
  bool is_first;    // no attempt has failed since then
};

struct router {
  const struct router_hooks *hooks; // router_hooks.h
  struct loop *loop;
  struct remotes *remotes;
  struct replica_set *config; // the config servers
  struct shard_registry *shards;
  struct {
    int64_t outdated_ms; // loop time
    struct list_reload reload;
  } shard_list; // routing/shard_list.c
  struct routing_cache *cache;
  struct spill_files *spill_files;
  struct router_cursors *cursors;
  struct cursor_memory cursor_memory;
  struct map *cursor_kills; // by host (cursors/shard_stream.c)
  struct transactions *transactions;
  struct own_sessions *own_sessions; // the sessions of internal transactions; NULL until the first one
  struct logical_sessions *sessions;
  struct dispatcher *dispatcher;
  struct auth *auth;
  struct server *server;
  struct cluster_clock clock;
  struct topology topology; // the topology version of hello, which changes only at shutdown
  struct {
    bson_t *write, *read;    // the default concerns, in the form of a command's fields; NULL = none
  } defaults;                // rw_defaults.c
  int64_t chunk_bytes;       // the chunk size of config.settings, only for serverStatus; 0 = not read yet
  const char *config_string; // --configdb as given
  char *host_port;           // this router's name in config.mongos
  int64_t started_ms;        // wall clock
  const struct options *command_line;
  struct parameters parameters;
  int64_t cursor_timeout_ms;   // parameter cursorTimeoutMillis
  int64_t load_balancer_port;  // parameter loadBalancerPort; 0 = none
  int64_t query_stats_rate;    // parameter internalQueryStatsRateLimit
  int64_t default_max_time_ms; // the cluster parameter defaultMaxTimeMS, for reads
  struct sampler *sampler;     // analysis/sampler.h
  struct chaos *chaos;         // tools/chaos/chaos.h
  struct testing *testing;     // tools/testing/testing.h
  struct arena *arena;         // lives as long as the router
  bool stopping;
  struct view *view; // tools/live_view/live_view.h
  bool watched;      // a browser or `shardlet watch` uses the live view
  int64_t ops[OPCOUNTERS];
  int64_t targeted[TARGETED_FAMILIES][TARGETED_WIDTHS];
};

// Returns the router that serves the request.
static inline struct router *router_of(const struct request *r) {
  return r->daemon;
}

// Starts the fibers that update this router's document in config.mongos and the records of its sessions.
void uptime_start(struct router *rt);
// Adds these replica sets as shards unless they already are. The list ends with NULL. Waits for sets that are not
// ready.
[[nodiscard]] bool add_shards(struct operation *op, struct router *rt, const char *const *connection_strings,
                              struct error *err);

extern const struct session_hooks router_session_hooks; // common/service/session_commands.h

// Command tables, each of which ends with name == NULL. Other tables are declared in the header of their subject.
// main.c has the complete list.
extern const struct command router_read_commands[];        // find getMore killCursors count distinct aggregate explain
extern const struct command router_write_commands[];       // insert update delete findAndModify bulkWrite
extern const struct command router_database_commands[];    // enableSharding dropDatabase listDatabases movePrimary ...
extern const struct command router_shard_key_commands[];   // reshardCollection refineCollectionShardKey ...
extern const struct command router_collection_commands[];  // shardCollection create drop renameCollection collMod ...
extern const struct command router_index_commands[];       // createIndexes dropIndexes listIndexes
extern const struct command router_stats_commands[];       // collStats dbStats dataSize serverStatus ...
extern const struct command router_chunk_commands[];       // split mergeChunks clearJumboFlag moveChunk moveRange ...
extern const struct command router_balancer_commands[];    // balancerStart ...
extern const struct command router_zone_commands[];        // addShardToZone ...
extern const struct command router_shard_commands[];       // addShard removeShard listShards getShardMap
extern const struct command router_cache_commands[];       // getShardVersion flushRouterConfig
extern const struct command router_diagnostic_commands[];  // hello ping buildInfo ...
extern const struct command router_operation_commands[];   // currentOp killOp
extern const struct command router_transaction_commands[]; // commitTransaction abortTransaction

#endif
