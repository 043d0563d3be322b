// Names the mistake that has ended a Node.js service, with the hooks of --errors.
#ifndef SHARDLET_CLI_TEST_OUTAGE_CRASH_H
#define SHARDLET_CLI_TEST_OUTAGE_CRASH_H

#include "common/base/arena.h"

// Set for the command of --check, so that hooks/preload.cjs does not observe its errors.
#define CHECK_VARIABLE "SHARDLET_CHECK"

// Returns whole lines about the last uncaught error that has ended a process of the service, or NULL if the hooks have
// seen none. `run` is the run's directory. The text is safe for a terminal.
const char *crash_text(struct arena *a, const char *run);

#endif
