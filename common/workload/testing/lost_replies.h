// The fault kind `lost-replies`, which fails a write after it was applied. No function here yields.
#ifndef SHARDLET_WORKLOAD_TESTING_LOST_REPLIES_H
#define SHARDLET_WORKLOAD_TESTING_LOST_REPLIES_H

#include "common/workload/testing/injector.h"
#include "common/workload/testing/retries.h"

// Returns whether the request retries a write or a commit for which remember_loss() was called.
bool has_lost_reply(const struct injector *in, const struct request *r);
void remember_loss(struct injector *in, const struct request *r);
// Replaces a reply with an error. If `retryable` is set, the error has the label RetryableWriteError.
void replace_lost_reply(bson_t *reply, bool retryable);
// Injects the fault into a request that the driver retries.
void lose_retried_reply(struct injector *in, const struct request *r, bson_t *reply);
// Injects the fault into any other write, and records the finding. The caller must send no reply.
void lose_connection(struct injector *in, const struct request *r);
// Returns true for the 1st, 10th, 100th and so on non-idempotent write of a command on a collection. Such a write may
// be rare in a suite, so it does not wait for the schedule.
bool hits_risky_write(struct injector *in, const struct request *r, const bson_t *reply);
// Returns whether a write that could lose its reply must keep it.
bool spare_write(struct injector *in, const struct request *r, const bson_t *reply, enum write_risk risk);
// Returns the code of a command's error or of its first write error, or 0.
int32_t first_error_code(const bson_t *reply, const struct error *err);

#endif
