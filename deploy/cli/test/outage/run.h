// Takes a service through the outages of `shardlet test --outage`. README.md describes the design.
#ifndef SHARDLET_CLI_TEST_OUTAGE_RUN_H
#define SHARDLET_CLI_TEST_OUTAGE_RUN_H

#include "deploy/cli/test/outage/history.h"
#include "deploy/cli/test/test_cluster.h"

// Validates --outage, --check and --recoveryTime. Fails with BadValue.
[[nodiscard]] bool outage_check_options(const struct command_line *line, struct error *err);

// The state that the first run leaves for the control run. It starts as zeros.
struct outage_test {
  struct outage_history first, control;
  bool needs_control;
};

// Runs the command on a started cluster, prints the progress and the verdict, and stops the command and its children.
// `run` is the run's directory. Returns the exit code. If it sets test->needs_control, there is no verdict yet, and the
// caller must call it again with a new cluster.
int outage_run(struct outage_test *test, const struct command_line *line, const struct test_cluster *cluster,
               const char *run);

#endif
