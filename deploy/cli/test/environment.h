// The environment variables in which the command of `shardlet test` finds the cluster.
#ifndef SHARDLET_LAUNCHER_ENVIRONMENT_H
#define SHARDLET_LAUNCHER_ENVIRONMENT_H

#include "deploy/cli/test/test_cluster.h"

[[nodiscard]] bool environment_check(const struct command_line *line,
                                     struct error *err); // Validates the values of --env.
void environment_set(const struct command_line *line, const struct test_cluster *cluster); // Changes this process.

char **environment_copy(struct arena *a);
void environment_restore(char **copy); // A copy can be restored only once.

#endif
