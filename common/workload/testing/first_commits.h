// The fault kind `retries`, which aborts the first transaction of each shape at its commit. The application's retry then
// starts from the state that a complete attempt has left in its memory, and that is where retries lose writes.
#ifndef SHARDLET_WORKLOAD_TESTING_FIRST_COMMITS_H
#define SHARDLET_WORKLOAD_TESTING_FIRST_COMMITS_H

#include "common/workload/testing/injector.h"

// Aborts the request's transaction if a fault is due. Returns true and sets *err in that case, and yields only then.
// Under SURVEY_STATEMENTS, a fault is due at the first occurrence of each statement and of the commit.
bool force_retry(struct injector *in, struct request *r, struct error *err);
// Records the request's transaction as a possible cause of a failed test. Does not yield.
void suspect_retry(const struct request *r);
// Follows a transaction that the described fault has aborted. Yields if `other_routers` is set.
void follow_aborted(struct injector *in, const struct request *r, const bson_t *reply, const char *fault,
                    bool was_target, bool other_routers);

#endif
