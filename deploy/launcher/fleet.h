// The daemons of one cluster: children of this process, which end with it however it ends.
#ifndef SHARDLET_LAUNCHER_FLEET_H
#define SHARDLET_LAUNCHER_FLEET_H

#include <sys/types.h>

#include "common/net/remote/remote.h"
#include "deploy/launcher/settings.h"

struct member {
  const char *name; // "sh1-1"; "sh1" in a set of one; "mongos"
  struct set *set;
  const char *host;        // "127.0.0.1:27019"
  const char *const *argv; // ends with NULL; [0] is the program's path
  int port;
  pid_t pid; // 0 = it does not run
  int how;   // the wait status of the last end; -1 = it never ended
  bool cut;  // off the network
};

struct client; // control.c

// A replica set, and what is known of its primary. The router is a set of its own.
struct set {
  struct fleet *fleet;
  const char *name;
  const struct member *leader; // as last seen; NULL = none, or not asked yet
  int64_t since_us;            // of the last thing that may have changed it
  int64_t after_ms;            // that it took until the leader was there
  bool settling;               // somebody asks for it now
  struct event settled;
  const char *outcome; // in words, of the last time
};

struct fleet {
  struct loop *loop;
  struct arena *arena; // for as long as the process lives
  struct settings settings;
  struct remotes *remotes;
  const char *config;     // "cfg/host,host"
  const char *uri;        // the connection string, which names every router
  struct member *members; // the config servers, shard after shard, the routers
  size_t n;
  struct event ended; // a daemon has
  struct set *sets;   // the same order
  size_t n_sets;
  bool up, stopping;
  uv_pipe_t *control;
  struct client *clients;
  void (*stop)(struct fleet *f); // begins the orderly end
};

void fleet_plan(struct fleet *f); // who belongs to it, from the settings
bool member_start(struct fleet *f, struct member *m, struct error *err);
// Takes note of every child that has ended. on_end: for each.
void fleet_reap(struct fleet *f, void (*on_end)(struct fleet *f, struct member *m));
// The router first, then all others at once. What does not end within half a minute is killed.
void fleet_end(struct operation *op, struct fleet *f);

struct member *fleet_next(struct fleet *f, struct member *m, const struct set *set); // m NULL: its first
struct member *fleet_router(struct fleet *f);                                        // returns the first router
bool is_router(const struct member *m);
bool member_paused(const struct member *m); // stopped by a signal, also by hand

#endif
