// The checkers of a sequence and of a job queue, on which all workers compete for the same documents.
#ifndef SHARDLET_CHAOS_CHECK_CONTENTION_H
#define SHARDLET_CHAOS_CHECK_CONTENTION_H

#include "tests/chaos/history.h"

// A sequence is a counter whose document also has the unique value of its last increment. The history has only answered
// operations. OP_WRITE has made `version` with `value`, and has replaced `expected`. OP_READ has seen `version` with
// `value`. Checks that each version has one value and each value one version, and that no operation returns an older
// version than one that had been reported before its call.
bool check_sequence(const struct history *h, struct verdict *v);

// In the history of a queue, `expected` is the number of a job. OP_APPEND has learned that the job exists, OP_CAS has claimed
// it with the unique `value`, and OP_CAS_MISSED has found no job to claim. The final state is an OP_READ for each job, whose
// `value` is 0 if it is unclaimed. Checks that all these jobs and claims have survived, that no claim has two jobs, and that
// no claim has overlooked a job that stayed unclaimed.
bool check_queue(const struct history *h, struct verdict *v);

#endif
