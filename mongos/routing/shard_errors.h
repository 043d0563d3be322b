// With realisticFailures, a router treats a shard's retryable errors as MongoDB's router does. It repeats the command
// itself, and it then reports the shard's error without the label RetryableWriteError, so that the driver does not retry too.
// tests/recorded/shard-errors has MongoDB's replies.
#ifndef SHARDLET_MONGOS_SHARD_ERRORS_H
#define SHARDLET_MONGOS_SHARD_ERRORS_H

#include "common/net/remote/replica_set.h"

// Works like replica_set_call() for an idempotent command. If the call is for a client, it also repeats the command after a
// retryable writeConcernError, and after the retryable errors that do not mean a lost member. May yield.
[[nodiscard]] bool shard_call_with_retries(struct operation *op, struct replica_set *set, enum read_mode mode,
                                           const bson_t *preference, const struct remote_command *cmd,
                                           const bson_t **reply, const char **host, struct error *err);

// Returns true if a client must get this retryable code without the label RetryableWriteError. Does not yield.
bool retry_label_is_withheld(int32_t code);

#endif
