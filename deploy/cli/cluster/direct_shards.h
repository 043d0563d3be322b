// The commands add-shard and remove-shard for a cluster without a launcher. They run with the user's own privileges.
#ifndef SHARDLET_CLI_DIRECT_SHARDS_H
#define SHARDLET_CLI_DIRECT_SHARDS_H

#include "deploy/cli/command_line.h"

// Runs the control request "add-shard", or one step of "remove-shard", in an event loop of its own. `progress` is the
// text of the preceding step, or "". Returns the launcher's reply in the command line's arena, or NULL after an error.
[[nodiscard]] const bson_t *direct_shards_run(const struct command_line *line, const bson_t *request,
                                              const char *progress, struct error *err);

#endif
