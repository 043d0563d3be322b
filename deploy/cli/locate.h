// Finds the routers of the cluster that a command line selects.
#ifndef SHARDLET_CLI_LOCATE_H
#define SHARDLET_CLI_LOCATE_H

#include "deploy/cli/command_line.h"
#include "deploy/cli/uri.h"

// Returns true if the command has --uri, or if it runs without a launcher in a daemon's container or under Compose.
bool locate_bypasses_launcher(const struct command_line *line);
// The result is allocated from the command line's arena.
bool locate_routers(const struct command_line *line, struct uri *uri, struct error *err);
// Like locate_routers(), but under Compose the config servers follow the routers, because they run fault commands too.
bool locate_controllers(const struct command_line *line, struct uri *uri, struct error *err);
// Returns true if no option selects a cluster.
bool locate_is_implicit(const struct command_line *line);
// Returns false unless the command addresses the compose file's cluster.
bool locate_config_servers(const struct command_line *line, struct uri *uri);

#endif
