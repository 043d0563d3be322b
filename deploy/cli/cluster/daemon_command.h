// The command lines of the launcher's daemons.
#ifndef SHARDLET_LAUNCHER_DAEMON_COMMAND_H
#define SHARDLET_LAUNCHER_DAEMON_COMMAND_H

#include "deploy/cli/cluster/fleet.h"

// Returns the program's path and its arguments, followed by NULL. A router's arguments depend on the last known
// configuration of the config servers. Does not yield.
const char *const *daemon_command(struct arena *a, struct member *m);
// Writes a command line to NAME.command, so that a user can read it or start the daemon by hand.
void daemon_command_write(struct arena *a, const struct member *m, const char *const *argv);

#endif
