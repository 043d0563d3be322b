// The daemons of one cluster. They are children of this process, and the kernel kills them if it exits.
#ifndef SHARDLET_LAUNCHER_FLEET_H
#define SHARDLET_LAUNCHER_FLEET_H

#include <stdlib.h>
#include <string.h>
#include <sys/types.h>

#include "common/net/remote/cluster_id.h"
#include "common/net/remote/remote.h"
#include "common/tools/control/election.h"
#include "deploy/cli/cluster/settings.h"

struct member {
  const char *name; // "sh1-1"; "sh1" in a set of one; "mongos"
  struct set *set;
  const char *host; // "127.0.0.1:27019"
  int port;
  pid_t pid;                              // 0 if the daemon is not running
  int how;                                // the wait status of its last exit; -1 if it never exited
  bool cut;                               // off the network
  bool kill_requested;                    // a client has asked the launcher to kill the running process
  int stop_signal;                        // the signal with which the launcher stops the running process, or 0
  bool failed;                            // it has died without being told to, and has not been revived since
  int64_t restarted_ms, restart_delay_ms; // of the last automatic restart
  bool created;                           // this launcher has created the member's directory
  bool removed;                           // the configuration of its replica set no longer lists it
  struct member_facts facts;
  const char *listed_as;     // while its set is moving: its host in the configuration, or "" if it has none
  const char *configured_as; // at other times: its host in the configuration, or NULL if none is known
  bool empty;                // it had no data at the last survey (survey.h)
  bool external;             // a user has started it and added it to the set, so it has no pid
  bool silent;               // of an external member: it did not reply to the last probe
  bson_t *recorded;          // its last row in process_records.c, or NULL
  int64_t expected_us;       // see process_records_expect(); 0 after the change
  const char *muted_events;  // the events, separated by spaces, that one event about its region replaces, or NULL
  const char *killed_with, *paused_with; // the region whose command has set the timer of that fault, or NULL
  pid_t probed_pid;                      // of the last process that replied to a probe

  struct cluster_id cluster; // in its reply to the last probe
};

struct client; // control.c

enum set_kind { SET_OF_CONFIG_SERVERS, SET_OF_SHARD, SET_OF_ROUTERS, SET_PLAIN };

// A replica set, and what the launcher knows about its primary. The routers form a set too.
struct set {
  struct fleet *fleet;
  const char *name;
  enum set_kind kind;
  const struct member *leader; // the primary as last seen; NULL if there is none or it is unknown
  int64_t since_us;            // the time of the last fault or repair
  bool settling;               // an operation is waiting for the primary
  struct event settled;
  struct election outcome; // of the last fault or repair
  const char *progress;    // the last event of remove-shard, or NULL
  bool removed;            // the shard was removed from the cluster
  bool registered;         // config.shards listed the set when the launcher last read it
  int64_t config_version;  // of the newest configuration that the launcher has read
  uint64_t adoptions;      // counts the calls of membership_adopt()
  struct member *external; // the members of that configuration that the launcher did not start
  size_t n_external;
  const bson_t *config; // that configuration; NULL if the set still has the members of its first start
  bool votes_unsettled; // a vote of that configuration may still be pending
  bool moving;          // the members may run at other addresses than the configured ones
  bool isolated;        // the members are started so that they contact no other set
  bool unfinished;      // a change of ports or members waits for this set (port_change.h)
};

struct fleet {
  struct loop *loop;
  struct arena *arena; // for as long as the process lives
  struct settings settings;
  struct remotes *remotes;
  const char *uri;        // the connection string, which names every daemon of `entry`
  struct member *members; // the config servers, the shards, the routers, and then the shards of add-shard
  size_t n;
  struct event ended; // signalled when a daemon exits
  struct set *sets;   // the same order
  size_t n_sets;
  struct set *config, *routers; // both are NULL for a plain replica set, which is then the only set
  struct set *entry;            // the daemons that clients connect to: the routers, or the plain set
  // The replica sets of the start come first in `sets`, and their members in `members`. These point behind them.
  struct set *initial_sets_end;
  struct member *initial_members_end;
  bool up, stopping;
  bool checking;            // the members run only for change_check()
  bool config_is_read_only; // the config servers could not elect a primary when a router last started
  bool routers_wait;        // the routers cannot start until the config servers are repaired
  bool restarting;          // a request "restart" is running
  struct link_row *links;   // a row for each member (cut_links.h); NULL if the table could not be created
  int links_fd;
  size_t n_cut_links;
  uv_pipe_t *control;
  struct set_page *page; // set_page.h; NULL unless the launcher serves the live view
  struct client *clients;
  void (*stop)(struct fleet *f); // begins a clean shutdown
};

// Creates the members from the settings, without starting them.
void fleet_plan(struct fleet *f);
// Creates the members of one more shard without starting them, reserves their ports, and records the new size in the
// data directory. Returns NULL after an error.
[[nodiscard]] struct set *fleet_add_shard(struct fleet *f, struct error *err);
[[nodiscard]] bool member_start(struct fleet *f, struct member *m, struct error *err);
// Collects the children that have exited, and calls on_end() for each.
void fleet_reap(struct fleet *f, void (*on_end)(struct fleet *f, struct member *m));
enum { MEMBER_STOP_MS = 30000 };
// Stops a daemon with SIGTERM, or with SIGINT to skip its quiesce mode. Waits for its exit, and kills it after MEMBER_STOP_MS.
void member_stop(struct operation *op, struct fleet *f, struct member *m, int signal);
// Stops the routers first, and then all other daemons at once. Kills a daemon that has not exited after 30 seconds.
void fleet_end(struct operation *op, struct fleet *f);

// Runs a command on a daemon, as remote_call() does. `reply` may be NULL.
[[nodiscard]] bool member_call(struct operation *op, const struct member *m, const char *db, const bson_t *body,
                               int64_t timeout_ms, const bson_t **reply, struct error *err);
// Runs {<command>: 1} on the database admin of a daemon.
[[nodiscard]] bool member_ask(struct operation *op, const struct member *m, const char *command, int64_t timeout_ms,
                              const bson_t **reply, struct error *err);

struct member *fleet_next(struct fleet *f, struct member *m, const struct set *set); // m NULL: its first
struct member *fleet_router(struct fleet *f); // returns the first router, or NULL
struct member *fleet_entry(struct fleet *f);  // returns the first daemon of f->entry
// Returns the launcher's daemon that has this address, or NULL.
const struct member *fleet_daemon_at(const struct fleet *f, const char *host);
// Returns the addresses of the launcher's members of the set, separated by commas.
const char *set_own_hosts(struct arena *a, const struct set *set);
bool is_router(const struct member *m);
bool set_is_shard(const struct set *set);
bool member_reachable(const struct member *m); // running, not paused and not cut off
bool member_paused(const struct member *m);    // stopped by a signal, also by hand

// Returns 0 if the host has no port.
static inline int port_of_host(const char *host) {
  const char *colon = strrchr(host, ':');
  return colon ? (int)strtol(colon + 1, NULL, 10) : 0;
}

#endif
