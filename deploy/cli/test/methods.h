// Validates the choice between --chaos, --errors and --outage, and sets the defaults of the last two.
#ifndef SHARDLET_CLI_TEST_METHODS_H
#define SHARDLET_CLI_TEST_METHODS_H

#include "deploy/cli/command_line.h"

// Returns true with --errors or --outage.
bool methods_fail_operations(const struct options *o);
// Fails with BadValue if the options contradict each other. With --errors or --outage, it makes a plain set of one member
// the default, unless an option asks for shards or the data directory already has a cluster.
[[nodiscard]] bool methods_select(struct command_line *line, struct error *err);

#endif
