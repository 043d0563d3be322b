// Compares a run with its control run, in which the service meets no outage. The requests of a single run cannot show
// whether an outage has ended some work, or whether that work has reached its own limit. These functions are pure.
#ifndef SHARDLET_CLI_TEST_OUTAGE_CONTROL_H
#define SHARDLET_CLI_TEST_OUTAGE_CONTROL_H

#include "deploy/cli/test/outage/history.h"

enum control_result {
  CONTROL_NOT_NEEDED,
  CONTROL_PENDING,    // the control run must begin or continue
  CONTROL_CONTINUES,  // the end does not occur without an outage
  CONTROL_ENDS,       // the end occurs by design
  CONTROL_ENDS_LATER, // the end occurs by design only if the work backs off for longer than it was ever seen to
  CONTROL_DIFFERS,    // the control run has not repeated the first run, so it proves nothing
};

// Judges the end of `w`, which is one of the works of `h`, at the outage with that number. The outage must have ended.
enum control_result control_judge_work(const struct outage_history *h, const struct work *w, size_t outage);
// Judges the exit of the service of `h`, whose exit code must be 0.
enum control_result control_judge_exit(const struct outage_history *h);

#endif
