// What `shardlet up` is told: by its command line, and by the data folder that a cluster was begun in.
#ifndef SHARDLET_LAUNCHER_SETTINGS_H
#define SHARDLET_LAUNCHER_SETTINGS_H

#include "deploy/cli/cluster/access.h"
#include "deploy/cli/cluster/growth_files.h"
#include "deploy/cli/option_tables.h"
#include "deploy/cli/cluster/server_parameters.h"
#include "deploy/cli/cluster/shape.h"

struct settings {
  const char *data;      // absolute; the process works in there
  const char *shown;     // the same as the user wrote it
  const char *programs;  // the result of programs_find()
  const char *bind;      // addresses of the daemons that serve clients, with commas
  const char *advertise; // the host that the members report to drivers, or NULL if it depends on the client
  const char *down_hint; // how this cluster is ended and its members are revived, as its user would type it
  const char *revive_hint;
  struct access_settings access;
  struct server_parameters parameters;
  const bson_t *configure; // the shardletConfigure command, or NULL
  int port; // of the first router. The replica sets use the ports above it, and further routers the ports below it.
  int router_port; // replaces `port` for the first router; 0 if it does not
  int shards, members, routers;
  int skipped[MAX_SHARDS + 1]; // the ports that add-shard found taken and left out before each shard
  // The name of a plain replica set, or NULL for a sharded cluster. A plain set has 0 shards and 0 routers, and its
  // members use the ports from `port` on.
  const char *plain_set;
  const char *regions, *former_regions; // lists such as "us,eu" for this start and for the last one, or NULL
  int chunk_mb;                         // 0 keeps the stored chunk size
  int64_t failover_ms;                  // 0 = as fast as possible
  int oplog_mb, max_connections;        // 0 keeps the daemons' default
  struct growth growth;
  struct cluster_shape former; // of the existing cluster; its port is 0 if it is unknown
  bool moves;                  // the members get other ports, or the sets grow
  bool resumes;                // an earlier start has left a change of ports or a growth unfinished
  bool needs_check;            // change_check() must precede any change of the directory
  long with;                   // the process that the cluster ends with; 0 = none
  bool temporary;              // the folder goes with the cluster
  bool first;                  // the folder keeps no cluster yet
  bool inferred;               // cluster.shape was missing or damaged, and only a successful start confirms the shape
  bool long_periods;           // the members wake up less often while they are idle
  bool detach, restart, json, demo, view_forwarded, realistic, rollbacks, noscripting;
  int lock; // held on the folder's cluster.pid for as long as the process lives
};

// Checks everything, makes the folder, takes it and the ports. err says what to do.
[[nodiscard]] bool settings_read(struct arena *a, struct options *o, struct settings *s, struct error *err);
// Reads --failoverTime, and sets *ms to 0 if it is absent. Fails with BadValue.
[[nodiscard]] bool settings_failover_time(const struct options *o, int64_t *ms, struct error *err);
// Returns the number of daemons, each of which uses one port.
int settings_ports(const struct settings *s);
// Returns the number of those ports that are below s->port.
int settings_ports_below(const struct settings *s);
// Returns the shape that the settings describe.
static inline struct cluster_shape settings_shape(const struct settings *s) {
  return (struct cluster_shape){s->port, s->members, s->shards, s->routers, s->plain_set};
}
// Returns the port of the first member of a shard. The shards are numbered from 1.
int settings_shard_port(const struct settings *s, int number);
// Sets and stores the number of ports that are left out before the next shard.
[[nodiscard]] bool settings_skip_ports(struct settings *s, int n, struct error *err);
// Writes down what the folder is bound to. Forgotten again when the first start has failed.
[[nodiscard]] bool settings_keep_shape(const struct settings *s, struct error *err);

#endif
