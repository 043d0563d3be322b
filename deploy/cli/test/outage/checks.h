// Runs the command of --check again and again. The runs may overlap, because a check may hang during an outage.
#ifndef SHARDLET_CLI_TEST_OUTAGE_CHECKS_H
#define SHARDLET_CLI_TEST_OUTAGE_CHECKS_H

#include "common/base/arena.h"
#include "deploy/cli/test/outage/history.h"

struct checks;

// The output of the checks goes to files in `run`. The history's checks are allocated from `a` too.
struct checks *checks_new(struct arena *a, const char *command, const char *run);
// Records the checks that have ended, kills the overdue ones, and starts a new one if it is due. Does not wait.
void checks_advance(struct checks *c, struct outage_history *h);
// Kills the running checks, and waits for them.
void checks_stop(struct checks *c);
// Returns indented lines about the last failed check, with the end of its output. Returns NULL if none has failed.
const char *checks_last_failure(const struct checks *c);

#endif
