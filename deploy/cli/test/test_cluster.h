// Runs a launcher as a child process. The launcher watches this process, so the cluster stops even if this process is
// killed.
#ifndef SHARDLET_LAUNCHER_TEST_CLUSTER_H
#define SHARDLET_LAUNCHER_TEST_CLUSTER_H

#include <sys/types.h>

#include "deploy/cli/command_line.h"

struct test_cluster {
  struct arena *arena;
  struct options *options;
  const bson_t *configure; // the shardletConfigure command; NULL for a plain set without a report
  const char *run;         // the value of RUN_VARIABLE for the daemons; a relative path is inside the data directory
  const char *stand_in;    // the value of STAND_IN_VARIABLE, or NULL
  // test_cluster_start() sets these.
  pid_t launcher;
  const bson_t *description;
  const char *data;
};

// Returns 0 if the cluster is ready, and otherwise an exit code. Calls child_catch_signals().
[[nodiscard]] int test_cluster_start(struct test_cluster *c);
// Returns the launcher's reply to "status", or an empty document after an error.
const bson_t *test_cluster_status(const struct test_cluster *c);
// Ends the injected faults, because the report would wait for them. Does nothing if `status` shows no fault. Ignores
// errors, and waits only if no daemon that can write the report is running.
void test_cluster_repair(const struct test_cluster *c, const bson_t *status);
// Stops chaos and returns the report, or NULL after an error.
[[nodiscard]] const bson_t *test_cluster_report(const struct test_cluster *c, struct error *err);
void test_cluster_stop(const struct test_cluster *c);

#endif
