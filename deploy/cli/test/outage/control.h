// Compares a run with its control run, in which the service meets no outage. The requests of a single run cannot show
// whether an outage has ended some work, or whether that work has reached its own limit. These functions are pure.
//
// If the service has exited with 0, the test fails if the control run lasts longer. If the control run ends too, the
// test passes if the service had recovered from the real stop, and otherwise proves nothing. Without a usable control
// run, the test fails if the service exited during an outage or before the interrupted work had succeeded again.
//
// A correct job may sleep after an error and then find that its time is up, so it looks like a dead job. The result
// depends on how long after the outage the job would have finished:
//
//   within its longest earlier pause, plus 6 seconds   the job is untested, and the exit code is 0
//   within --recoveryTime, plus 6 seconds              the run proves nothing
//   later or never                                     the outage has broken the job
//
// If the control run does not repeat the work, that work fails the test unless it kept its usual pace after the stop.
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
