// Finds the daemons of a cluster through control connections. It needs no primary, and no injected cut hinders it.
//
// It contacts only the hosts that the cluster's own metadata names. The functions may yield. A daemon that does not
// reply costs two seconds.
#ifndef SHARDLET_CONTROL_DISCOVERY_H
#define SHARDLET_CONTROL_DISCOVERY_H

#include "common/base/map.h"
#include "common/tools/control/roster.h"

struct discovery_seeds {
  const char *config;   // the connection string of the config servers, or NULL for a plain replica set
  const bson_t *shards; // {NAME: connection string}, used unless a config server replies; may be NULL
  bool with_routers;
  const char *own_router;        // the id of this process if it is a router, and otherwise NULL
  struct dispatcher *dispatcher; // of that router
};

// The `source` of each daemon.
struct discovered {
  const bson_t *status; // its result of replSetGetStatus, or NULL
  const bson_t *config; // the configuration of its replica set, or NULL
  struct map *cut_from; // a set of ids
};

// Returns a roster in op's arena. Returns NULL only if the operation has ended.
[[nodiscard]] struct roster *discover_cluster(struct operation *op, const struct discovery_seeds *seeds,
                                              struct error *err);
// Does the same, but visits only one shard if the target is one of seeds->shards or a role in it. That list is required.
[[nodiscard]] struct roster *discover_for_target(struct operation *op, const struct discovery_seeds *seeds,
                                                 const char *target, struct error *err);
// Remembers a daemon while it is cut off, so that later rosters have it even if it leaves the cluster. Does not yield.
void discovery_note_cut(const struct roster_daemon *d, bool isolated);
// Updates the states of the members of a set that have responded so far.
void discover_again(struct operation *op, const struct roster *r, const char *set);

// Returns "SET/host,host" for the configuration of a replica set, or NULL if `config` is NULL. Does not yield.
const char *discovery_connection_string(struct arena *a, const bson_t *config);

enum catalog_list { CATALOG_SHARDS, CATALOG_ROUTERS };
// Reads config.shards, or the newest rows of config.mongos, from one config server. Returns the reply of `find`, or NULL.
const bson_t *discovery_read_catalog(struct operation *op, const char *host, enum catalog_list list);
// Returns true if a reply of _shardletRouterState names none of the config servers in `config`. The address of a former
// router may belong to another cluster by now. Does not yield.
bool router_serves_other_cluster(struct arena *a, const char *config, const bson_t *state);

#endif
