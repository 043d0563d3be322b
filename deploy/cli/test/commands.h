// The commands for testing applications. Each returns its exit code. `name` is the name of the command.
#ifndef SHARDLET_LAUNCHER_TESTING_COMMANDS_H
#define SHARDLET_LAUNCHER_TESTING_COMMANDS_H

#include "deploy/cli/command_line.h"

int command_test(const char *name, struct command_line *line);
int command_report(const char *name, struct command_line *line);
int command_between_tests(const char *name, struct command_line *line); // label, reset and expire

// Sends a request for a router command to the launcher in `folder`. Returns the router's result, or NULL after an error.
[[nodiscard]] const bson_t *request_through_launcher(struct arena *a, const char *folder, bson_t *request,
                                                     struct error *err);

#endif
