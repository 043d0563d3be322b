// Finds the daemons of a cluster through control connections. It needs no primary, and no injected cut hinders it.
//
// It contacts only the hosts that the cluster's own metadata names. The functions may yield. A daemon that does not
// reply costs two seconds.
#ifndef SHARDLET_CONTROL_DISCOVERY_H
#define SHARDLET_CONTROL_DISCOVERY_H

#include "common/base/map.h"
#include "common/service/control/roster.h"

struct discovery_seeds {
  const char *config;   // the connection string of the config servers
  const bson_t *shards; // {NAME: connection string}, in case no config server replies; may be NULL
  bool with_routers;
  const char *own_router;        // the id of this process if it is a router, and otherwise NULL
  struct dispatcher *dispatcher; // of that router
};

// The `source` of each daemon.
struct discovered {
  const bson_t *faults; // the reply of _shardletFaults, or an empty document
  const bson_t *config; // the configuration of its replica set, or NULL
  struct map *cut_from; // a set of ids
};

// Returns a roster in op's arena. Returns NULL only if the operation has ended.
struct roster *discover_cluster(struct operation *op, const struct discovery_seeds *seeds, struct error *err);
// Updates the states of the members of a set that have responded so far.
void discover_again(struct operation *op, const struct roster *r, const char *set);

#endif
