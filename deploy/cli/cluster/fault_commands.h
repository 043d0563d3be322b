// The command line of delay, lag, hold, release, add-shard and remove-shard. Each function returns the exit code.
#ifndef SHARDLET_LAUNCHER_FAULT_COMMANDS_H
#define SHARDLET_LAUNCHER_FAULT_COMMANDS_H

#include "deploy/cli/command_line.h"

int command_on_target(const char *name, struct command_line *line); // the commands that take only a target
int command_slow_down(const char *name, struct command_line *line); // delay and lag
int command_hold(const char *name, struct command_line *line);
int command_release(const char *name, struct command_line *line);
int command_add_shard(const char *name, struct command_line *line);
int command_remove_shard(const char *name, struct command_line *line);

#endif
