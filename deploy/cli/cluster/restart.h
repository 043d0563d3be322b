// Starts the routers, and restarts daemons on request and for --restart.
#ifndef SHARDLET_LAUNCHER_RESTART_H
#define SHARDLET_LAUNCHER_RESTART_H

#include "deploy/cli/cluster/fleet.h"

// Reads the configuration of the config servers for the routers' command lines. Returns false if a router could not
// read a current catalog from any of them. If they need an election first, waits up to election_limit_ms(). May yield.
bool routers_can_start(struct operation *op, struct fleet *f);
// Returns the condition for which the routers wait, such as "cfg has a primary". Does not yield.
const char *routers_wait_text(struct arena *a, struct fleet *f);
// Starts all routers, and waits until they respond. The first one adds the shards before the others start. May yield.
[[nodiscard]] bool routers_start(struct operation *op, struct fleet *f, struct error *err);
// Starts a daemon that has exited, and waits until it responds or for 30 seconds. Fails if it exits again. Does not
// wait for a router that has no config server to read from. May yield.
[[nodiscard]] bool member_revive(struct operation *op, struct fleet *f, struct member *m, struct error *err);
// Returns true if `restart` or --restart is about to bring back a daemon, so that an outage will end by itself.
bool fleet_is_restarting(const struct fleet *f);
// Restarts a failed daemon in a fiber of its own. The delay grows if the daemon fails repeatedly.
void member_restart_later(struct fleet *f, struct member *m);
// Revives a killed primary in a fiber of its own, after the election that set_unsettle() has begun to follow.
void member_revive_after_election(struct member *m);

#endif
