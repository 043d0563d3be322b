// `shardlet ready`, the readiness probe of a daemon.
#ifndef SHARDLET_CLI_READY_H
#define SHARDLET_CLI_READY_H

#include "deploy/cli/command_line.h"

extern const struct option_group ready_group;

// Returns the exit code, which is 0 if every selected daemon is ready. Otherwise prints the reason.
int command_ready(const char *name, struct command_line *line);

#endif
