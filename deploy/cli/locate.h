// Selects the cluster that a command works on, and finds its routers. Every command uses the first that applies:
//
//   1. The cluster that --uri, --data or --port names
//   2. The one in CLUSTER_VARIABLE
//   3. The one in ./shardlet-data if that directory exists, even if the cluster is stopped
//   4. The only one that was started from the working directory
//   5. The user's only cluster, if the command changes nothing or runs in a container of the image
//   6. In a container without a launcher, the Compose or Helm cluster, or the container's own daemons
#ifndef SHARDLET_CLI_LOCATE_H
#define SHARDLET_CLI_LOCATE_H

#include "deploy/cli/command_line.h"
#include "deploy/cli/uri.h"

// `shardlet test` sets this variable to its cluster's data directory, for the commands that the test suite runs. In a
// game day, it can also hold a connection string, or name the container's cluster.
#define CLUSTER_VARIABLE "SHARDLET_CLUSTER"
// This variable is set in a game day's script, where CLUSTER_VARIABLE also applies to `up` and `ready`.
#define GAME_DAY_VARIABLE "SHARDLET_GAME_DAY"
// A launcher writes the directory from which it was started to this file in its data directory.
#define ORIGIN_FILE "cluster.origin"

// Selects the cluster for the rest of the process, and names it in the commands that the process prints. It must precede
// the other functions.
void locate_select(const struct command_line *line, bool changes);
// Makes the selected cluster the default of every command that this process's children run.
void locate_pass_to_game_day(const struct command_line *line);
// Gives `up` the watched cluster's directory if it runs in a game day and names none. Needs no locate_select(). Fails with
// BadValue if the directory is unknown.
[[nodiscard]] bool locate_default_for_up(const struct command_line *line, struct error *err);
// Returns the selected data directory, or NULL with the reason. Its cluster may be stopped.
[[nodiscard]] const char *selected_folder(struct error *err);
// Like selected_folder(), but fails if the cluster is stopped.
[[nodiscard]] const char *running_cluster(struct error *err);
// Returns words such as "in shardlet-data" or "at 127.0.0.1:27017".
const char *locate_describe(const struct command_line *line);
// Returns true if the command has --uri, or if it runs without a launcher in a daemon's container or under Compose.
bool locate_bypasses_launcher(const struct command_line *line);
// The result is allocated from the command line's arena.
[[nodiscard]] bool locate_routers(const struct command_line *line, struct uri *uri, struct error *err);
// Like locate_routers(), but under Compose the config servers follow the routers, because they run fault commands too.
[[nodiscard]] bool locate_controllers(const struct command_line *line, struct uri *uri, struct error *err);
// Returns true if no option selects a cluster.
bool locate_is_implicit(const struct command_line *line);
// Returns false unless the command addresses the compose file's cluster.
bool locate_config_servers(const struct command_line *line, struct uri *uri);

#endif
