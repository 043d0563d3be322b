// Takes a service through the outages of `shardlet test --outage`. README.md describes the design.
#ifndef SHARDLET_CLI_TEST_OUTAGE_RUN_H
#define SHARDLET_CLI_TEST_OUTAGE_RUN_H

#include "deploy/cli/test/test_cluster.h"

// Validates --outage, --check and --recoveryTime. Fails with BadValue.
bool outage_check_options(const struct command_line *line, struct error *err);
// Runs the command on a started cluster, prints the progress and the verdict, and stops the command and its children.
// `run` is the run's directory. Returns the exit code.
int outage_run(const struct command_line *line, const struct test_cluster *cluster, const char *run);

#endif
