// The fault kinds that abort the first transaction of each shape, so that the application must run it again.
//
// `retries` aborts it at its commit. The retry then starts from the state that a complete attempt has left in the
// application's memory. `conflicts` aborts it at its first write, so the error passes through the application's code.
//
// For `retries`, the shape consists of the namespaces, methods, filter shapes and source lines of the writes. For
// `conflicts`, it consists of the transaction's start and its first write, with their source lines.
#ifndef SHARDLET_WORKLOAD_TESTING_FORCED_RETRIES_H
#define SHARDLET_WORKLOAD_TESTING_FORCED_RETRIES_H

#include "common/tools/tracker/injector.h"

// Aborts the request's transaction if a fault is due. Returns true and sets *err in that case, and yields only then.
// Under SURVEY_STATEMENTS, a fault is due at the first occurrence of each statement and of the commit.
[[nodiscard]] bool force_retry(struct injector *in, struct request *r, struct error *err);
// Records the request's transaction as a possible cause of a failed test. Does not yield.
void suspect_retry(const struct request *r);

#endif
