// Decides the next step of `shardlet test --outage`, and its verdict. The decision is a pure function of the history.
//
// A run has these phases. read_times() in run.c sets their durations.
// 1. The run learns until no new kind of work has appeared for 18 seconds, but for at most a minute. A kind is regular
//    if it has succeeded in each third of the last 18 seconds. A duplicate key counts as a success.
// 2. For each of the first six regular kinds, an outage begins with its next request. The outage is skipped if that
//    request does not arrive within 20 seconds.
// 3. Every regular kind must then succeed twice, a second apart, within --recoveryTime. A missing kind gets only a note
//    if its last request succeeded, or if new regular work uses its collection.
// 4. After the real stop, each kind that had returned must return again. It must still run 14 seconds after the
//    restart, because dying work can send its waiting requests and a last write. A missing kind gets only a note if it
//    was 6 seconds overdue before the stop, or if it was replaced.
// 5. If any other kind has ended, or if the service has exited with 0, a control run decides (control.h).
//
// If a kind of work ends, the remaining outages still test the other kinds. They are omitted if the service exits, or
// if its requests or the check keep failing.
#ifndef SHARDLET_CLI_TEST_OUTAGE_VERDICT_H
#define SHARDLET_CLI_TEST_OUTAGE_VERDICT_H

#include "common/base/arena.h"
#include "deploy/cli/test/outage/control.h"

enum outage_step {
  STEP_STARTING, // the service has not connected, or the check has not passed
  STEP_LEARNING,
  STEP_ORDER, // the caller must add a round for `target`, with the history's present time
  STEP_AIMING,
  STEP_OUTAGE,
  STEP_RECOVERING, // from injected errors or from the real stop
  STEP_PLAN_STOP,  // the caller must set stop.planned_ms to the history's present time
  STEP_SETTLING,   // the stop waits, because some work is late and may have finished
  STEP_KILL,       // the caller must kill the daemons, and set stop.began_ms to the history's present time
  STEP_STOPPED,
  STEP_REVIVE,  // the caller must start the daemons, and then set stop.ended_ms
  STEP_CONTROL, // the caller must run the service again without outages, and record that run in `control`
  // The remaining values end the run.
  VERDICT_RECOVERED,
  VERDICT_NOT_RECOVERED, // work has stopped, or the check keeps failing
  VERDICT_EXITED,        // with an error after an outage had begun, or with 0 because of an outage
  // These results prove nothing.
  UNPROVEN_NO_CONNECTION,
  UNPROVEN_NO_PASSED_CHECK,
  UNPROVEN_NO_REGULAR_WORK,
  UNPROVEN_EARLY_EXIT,
  UNPROVEN_CLEAN_EXIT,
  UNPROVEN_NO_OUTAGE,  // no regular work sent another request
  UNPROVEN_NO_RETURN,  // all regular work has ended without an error
  UNPROVEN_SILENT_JOB, // a finite job has either died or backed off until its end
};

// The state of a regular kind of work after the last outage that it has met.
enum work_fate {
  FATE_UNTESTED, // no outage has begun
  FATE_RETURNED,
  FATE_STOPPED,  // it is missing, and an outage has interrupted it
  FATE_FINISHED, // it is missing, and its last request succeeded or it also ends in the control run
  FATE_REPLACED, // it is missing, and new regular work uses its collection
};

struct work_result {
  bool is_regular; // when the learning ended; the other fields are set only for such work
  bool was_aimed_at, began_outage;
  int64_t period_ms; // the longest time between two successes in the last window of the learning
  enum work_fate fate;
  size_t outage;         // the number of the outage to which the fate refers
  int64_t return_ms;     // the longest time from the end of an outage to the first success
  int32_t last_code;     // for FATE_STOPPED; 0 if no daemon has seen the work fail
  bool failed_to_resume; // for FATE_STOPPED; the last request was a resumption that met an injected error
  size_t replacement;    // for FATE_REPLACED; an index into the history's works
  bool is_suspect;       // it has ended at that outage, so a control run may correct its fate
  enum control_result control;
};

struct outage_decision {
  enum outage_step step;
  size_t target;                    // for STEP_ORDER; an index into the history's works
  struct work_result *results;      // one for each of the history's works
  size_t n_regular, n_outages;      // n_outages counts the rounds whose errors have begun
  bool check_fails;                 // for VERDICT_NOT_RECOVERED
  enum control_result exit_control; // for an exit with 0 after an outage has begun
};

// Allocates the results from `a`.
struct outage_decision outage_decide(struct arena *a, const struct outage_history *h);
// Returns false if irregular work seems to belong to the service's start.
bool outage_is_background(const struct outage_history *h, const struct work *w);
// Returns 0 for a recovery, 1 for a failure, and 2 for a result that proves nothing. The step must end the run.
int outage_exit_code(enum outage_step step);

static inline bool outage_step_is_final(enum outage_step step) {
  return step >= VERDICT_RECOVERED;
}

#endif
