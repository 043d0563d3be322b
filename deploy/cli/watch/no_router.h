// Explains why no router is available.
#ifndef SHARDLET_CLI_WATCH_NO_ROUTER_H
#define SHARDLET_CLI_WATCH_NO_ROUTER_H

#include "deploy/cli/command_line.h"
#include "common/net/loop/operation.h"

#define ROUTER_START_TEXT "A router that starts does not listen until it can read from a config server."

// Returns a sentence if the command addresses its own container, and a router there is still waiting to start or a
// member is still opening its data. Returns NULL otherwise. Does not yield.
const char *starting_daemon_text(const struct command_line *line);
// Fails with that sentence if there is one. Does not yield.
[[nodiscard]] bool check_daemon_has_started(const struct command_line *line, struct error *err);
// Adds the cause to an error of feed_open(), as far as the container or the compose file's config servers reveal it.
// May yield.
void explain_no_router(struct operation *op, const struct command_line *line, struct error *err);

#endif
