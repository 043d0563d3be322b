// Sends a command to a router or to the primary of a replica set, without going through a launcher.
#ifndef SHARDLET_CLI_PRIMARY_H
#define SHARDLET_CLI_PRIMARY_H

#include "deploy/cli/uri.h"

// Works like direct_command(). If a member rejects the command because it is not the primary, searches for the primary
// for 15 seconds and sends the command again. A command that members accept must therefore be idempotent.
[[nodiscard]] const bson_t *primary_command(struct arena *a, const struct uri *uri, const bson_t *command,
                                            struct error *err);

#endif
