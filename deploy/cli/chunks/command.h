// `shardlet chunks`. A router collects the data (mongos/tools/chunks/command.h), so the command needs no access to the
// shards or their files.
#ifndef SHARDLET_CLI_CHUNKS_COMMAND_H
#define SHARDLET_CLI_CHUNKS_COMMAND_H

#include "deploy/cli/command_line.h"

extern const struct option_group chunks_group;

// Returns the exit code, which is 0 even if a shard or a router does not respond.
int command_chunks(const char *name, struct command_line *line);

#endif
