#include "deploy/cli/option_tables.h"

#include <limits.h>
#include <string.h>

#include "common/net/security/security.h"
#include "deploy/cli/option_rows.h"

static const struct option cluster_options[] = {
    NUMBER(
        "shards", "N", 0, MAX_SHARDS,
        "Number of shards, up to 99 (default: 2). 0 starts a plain replica set, without a router or config servers."),
    NUMBER("members", "N", 1, MAX_MEMBERS,
           "Number of members in each replica set, from 1 to 7 (default: 1, or 3 with --chaos or --shards 0)."),
    NUMBER("routers", "N", 1, MAX_ROUTERS, "Number of routers, from 1 to 16 (default: 1)."),
    LIST("regions", "LIST",
         "Regions to which the members of each replica set and the routers are dealt in turn, such as us,eu,ap. The "
         "primaries start in the first one. The cluster keeps them."),
    NUMBER("chunkSize", "MB", 1, 1024, "Chunk size in megabytes, up to 1024. The cluster keeps it (default: 128)."),
    NUMBER("oplogSize", "MB", 1, 1 << 20,
           "Size of the log that each member keeps for change streams, in megabytes (default: 256)."),
    NUMBER("maxConns", "N", 5, 1000000,
           "Maximum number of client connections to each router, or to each member of a plain set, at least 5. The "
           "cluster's own connections do not count."),
    STRING("storageEngine", "wiredTiger", "Has no effect, because every member reports this engine name."),
    FLAG("realistic", "Make a failure look to a client as it does on MongoDB, with its waits and its errors."),
    FLAG("rollbacks", "Let a primary without a majority acknowledge writes with w: 1, which a failover can then roll "
                      "back, as on MongoDB. Implies --realistic."),
    STRING("failoverTime", "TIME",
           "Time in which a replica set replaces a failed primary, from 1s to 10m. MongoDB needs about 10s (default: "
           "as fast as possible, or 10s with --realistic)."),
    NUMBER("port", "N", 0, 65000,
           "Port of the first router, or of the first member of a plain set. The other daemons use neighboring ports. "
           "0 finds free ports (default: 27017 for up, 0 for test)."),
    STRING("bind", "LIST",
           "Addresses on which the routers or the members of a plain set listen, separated by commas (default: "
           "127.0.0.1)."),
    STRING("advertise", "HOST",
           "Host that the members of a plain set report to all drivers (default: the address at which a client on the "
           "same network has reached them, and otherwise 127.0.0.1)."),
    STRING("data", "DIR", "Directory for data and logs (default: shardlet-data for up, a temporary one for test)."),
    LIST("setParameter", "NAME=VALUE", "Set a server parameter on the daemons that have it. May be repeated."),
    FLAG("noscripting", "Reject server-side JavaScript: $where, $function, $accumulator and mapReduce."),
    FLAG("forgetSettings", "Use the defaults instead of the mode, limits and parameters that the data directory has "
                           "stored."),
    FLAG("liveViewForwarded", "Serve the live view through a forwarded port too, as a container needs."),
    STRING("programs", "DIR", "Directory that contains mongos, configsvr and shardd."),
    {0},
};

static const struct option up_options[] = {
    FLAG("temporary", "Use a temporary data directory, and delete it when the cluster stops."),
    FLAG("detach", "Continue in the background when the cluster is ready, and print to cluster.log."),
    FLAG("restart", "Restart a daemon that dies unexpectedly. The delay starts at 1s, and doubles up to 30s if the "
                    "daemon dies again within a minute."),
    NUMBER("with", "PID", 1, INT_MAX, "Stop the cluster when this process exits. In a shell script, use --with $$."),
    FLAG("json", "Print the cluster's description and then each event as a line of JSON."),
    FLAG("demo", NULL),                        // for `shardlet demo`
    NUMBER("routerPort", "N", 1, 65535, NULL), // for the servers that a suite starts; see test/own_servers.h
    FLAG("as-fixture", NULL),                  // for the npm package; see access_check_root()
    FLAG("as-make", NULL),                     // makes hints name `make` commands; see deploy/local-cluster.sh
    {0},
};

#define SELECT_BY_DATA STRING("data", "DIR", "Select the cluster that uses this data directory.")
#define SELECT_BY_PORT                                                                                                 \
  NUMBER("port", "N", 0, 65535,                                                                                        \
         "Select the cluster whose first router has this port, or the plain set with a member there.")

static const struct option selection_options[] = {
    SELECT_BY_DATA,
    SELECT_BY_PORT,
    FLAG("json", "Print the result as JSON."),
    {0},
};

static const struct option router_options[] = {
    STRING("uri", "URI", "Select the cluster by the connection string of a router or a replica set."),
    {0},
};

static const struct option logs_options[] = {
    SELECT_BY_DATA,
    SELECT_BY_PORT,
    {"follow", 'f', OPTION_FLAG, NULL, NULL, "Keep printing new lines. The short form is -f."},
    {0},
};

static const struct option link_options[] = {
    LIST("from", "TARGET",
         "Change only the links to these daemons, to all applications (clients), or to the application with this "
         "appName (app:NAME). May be repeated."),
    {0},
};

static const struct option close_options[] = {
    FLAG("close", "Close the connections of --from clients or --from app:NAME. By default they fall silent."),
    {0},
};

static const struct option clean_options[] = {
    FLAG("clean", "Stop the daemon with SIGTERM instead, as in a planned shutdown. It stays down until it is revived."),
    {0},
};

static const struct option timer_options[] = {
    STRING("for", "TIME", "End the fault after this time, such as 10s. The command does not wait for that."),
    {0},
};

static const struct option delay_options[] = {
    LIST("from", "TARGET",
         "Delay all messages between the target and these daemons, including replication. May be repeated."),
    STRING("jitter", "TIME", "Vary the delay of each reply at random, by up to this time in either direction."),
    {0},
};

static const struct option hold_options[] = {
    {"wait", 0, OPTION_FLAG, NULL, NULL, "Return only when an operation has stopped at the step."},
    {0},
};

static const struct option release_options[] = {
    {"next", 0, OPTION_FLAG, NULL, NULL, "Let the held operation run only until its next step."},
    {0},
};

static const struct option config_options[] = {
    STRING("config", "FILE", "Read options and shard key rules from a YAML file. The command line takes precedence."),
    {0},
};

static const struct option help_options[] = {
    {"help", 'h', OPTION_FLAG, NULL, NULL, "Print this help and exit."},
    {0},
};

// A group without a title continues the section before it.
const struct option_group up_group = {NULL, up_options, true}, selection_group = {NULL, selection_options, false},
                          router_group = {NULL, router_options, false}, logs_group = {NULL, logs_options, false},
                          link_group = {NULL, link_options, false}, close_group = {NULL, close_options, false},
                          timer_group = {NULL, timer_options, false}, delay_group = {NULL, delay_options, false},
                          hold_group = {NULL, hold_options, false}, release_group = {NULL, release_options, false},
                          config_group = {NULL, config_options, true}, help_group = {NULL, help_options, false},
                          clean_group = {NULL, clean_options, false},
                          cluster_group = {"Cluster", cluster_options, true},
                          security_group = {"Security", security_options, true};

// --port and --data have no variable, because Kubernetes sets SHARDLET_PORT for a service that is named shardlet.
const struct option_variable option_variables[] = {
    {"config", "SHARDLET_CONFIG"},
    {"advertise", "SHARDLET_ADVERTISE"},
    {"routers", "SHARDLET_ROUTERS"},
    {"regions", "SHARDLET_REGIONS"},
    {"setParameter", "SHARDLET_SET_PARAMETER"},
    {"shardAll", "SHARDLET_SHARD_ALL"},
    {"shardKey", "SHARDLET_SHARD_KEY"},
    {"strict", "SHARDLET_STRICT"},
    {"chaos", "SHARDLET_CHAOS"},
    {"seed", "SHARDLET_SEED"},
    {"reject", "SHARDLET_REJECT"},
    {"record", "SHARDLET_RECORD"},
    {"report", "SHARDLET_REPORT"},
    {"failOn", "SHARDLET_FAIL_ON"},
    {"baseline", "SHARDLET_BASELINE"},
    {"saveKeys", "SHARDLET_SAVE_KEYS"},
    {"chunkSize", "SHARDLET_CHUNK_SIZE"},
    {"failoverTime", "SHARDLET_FAILOVER_TIME"},
    {"realistic", "SHARDLET_REALISTIC"},
    {"rollbacks", "SHARDLET_ROLLBACKS"},
    {"oplogSize", "SHARDLET_OPLOG_SIZE"},
    {"storageEngine", "SHARDLET_STORAGE_ENGINE"},
    {"maxConns", "SHARDLET_MAX_CONNS"},
    {"noscripting", "SHARDLET_NOSCRIPTING"},
    {0},
};

const struct option *option_find(const struct option_group *const *groups, const char *name) {
  for (; *groups; groups++) {
    for (const struct option *x = (*groups)->options; x->name; x++) {
      if (!strcmp(x->name, name) || (x->letter && name[0] == x->letter && !name[1])) return x;
    }
  }
  return NULL;
}
