// Orders the attempts of a retryable write whose document a router chooses among several shards.
//
// A client can retry such a write, perhaps through another router, while the first attempt is still running. Each
// attempt has a number, and later attempts have higher numbers. An attempt begins by asking every shard for its record
// of the statement (mongos/writes/two_phase.h).
// Invariant: a shard executes the statement only for the latest attempt that has begun on it. Once an attempt has begun
// on every shard and has found no record, no earlier attempt can therefore change a document. Such an attempt gets an
// error and begins again.
//
// The attempts are kept only in memory. After a failover or an overflow of the table, an unknown attempt is rejected
// too, which only makes it begin again.
#ifndef SHARDLET_NODE_ATTEMPTS_H
#define SHARDLET_NODE_ATTEMPTS_H

#include "common/node/node.h"

struct attempts;

struct attempts *attempts_new(void);
void attempts_free(struct attempts *x); // NULL is allowed

// The fields {attempt: number, attemptBegins: true} of a command. `number` is 0 if the command has no attempt, and such
// a command is never rejected.
struct attempt {
  int64_t number;
  bool begins;
};
struct attempt attempt_of(const struct request *r);
// Checks that the attempt is the latest one. Call it in the step that acts, under the session's lock, if the statement
// has no record. Fails with WriteConflict, which has the extra field newerAttempt.
[[nodiscard]] bool attempt_check(struct attempts *x, const struct request *r, const struct attempt *a, int32_t stmt_id,
                                 struct error *err);

#endif
