// The fault kind `lost-replies`, which fails a write after it was applied. Only three functions here yield.
//
// An aimed loss hits the first retryable write and the first successful commit of each shape. The shape consists of the
// collection, the method, the filter's fields and the source line. A commit has the shape of its transaction's start.
// A driver retries only once, so a retry keeps its reply. After an election, so does the first write of each session.
// Writes with w: 0 have no reply to lose, and a standalone server has no retryable writes.
#ifndef SHARDLET_WORKLOAD_TESTING_LOST_REPLIES_H
#define SHARDLET_WORKLOAD_TESTING_LOST_REPLIES_H

#include "common/tools/tracker/injector.h"
#include "common/tools/tracker/retries.h"

// Returns whether the request retries a write or a commit for which remember_loss() was called.
bool has_lost_reply(const struct injector *in, const struct request *r);
// Does the same, and also recognizes a retry by its reply, because the first attempt may have used another daemon.
bool is_retried_write(const struct injector *in, const struct request *r, const bson_t *reply);
void remember_loss(struct injector *in, const struct request *r);
// Replaces a reply with an error. If `retryable` is set, the error has the label RetryableWriteError.
void replace_lost_reply(bson_t *reply, bool retryable);
// Injects the fault into a request that the driver retries, and notifies the other routers. If `subject` is NULL, the
// event describes the request. May yield.
void lose_retried_reply(struct injector *in, const struct request *r, const bson_t *subject, bson_t *reply);
// Injects the fault into any other write, and records the finding. The caller must send no reply.
void lose_connection(struct injector *in, const struct request *r);
// Returns true for the 1st, 10th, 100th and so on non-idempotent write of a command on a collection. Such a write may
// be rare in a suite, so it does not wait for the schedule.
bool hits_risky_write(struct injector *in, const struct request *r, const bson_t *reply);
// Returns whether a write that could lose its reply must keep it.
bool spare_write(const struct request *r);
// Returns the code of a command's error or of its first write error, or 0.
int32_t first_error_code(const bson_t *reply, const struct error *err);

// Notes the arrival of a retry in the history.
void losses_admit(struct injector *in, const struct request *r);
// Looks at an application's finished request, and returns true if it has replaced the reply. May yield in that case.
bool lose_first_reply(struct injector *in, const struct request *r, bson_t *reply, const struct error *err);
// Looks at a successful write of the class RETRY_NEVER_WRITE, if no schedule loses replies. Returns true if it has closed
// the connection. May yield.
bool lose_risky_reply(struct injector *in, const struct request *r, const bson_t *reply);
[[nodiscard]] bool run_chaos_loss(struct request *r, bson_t *reply,
                                  struct error *err); // Remembers the loss on another router.

#endif
