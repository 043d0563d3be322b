// Timeout errors that name the condition for which the operation was waiting.
#ifndef SHARDLET_NET_WAIT_REASON_H
#define SHARDLET_NET_WAIT_REASON_H

#include "common/net/loop/operation.h"

// Appends " while waiting for <condition>" to a timeout error. Leaves other errors unchanged, and also a timeout that
// names a condition already. If the operation's deadline has passed, later errors of op_check() name the same condition,
// also in the parent operations. `err` may be NULL. Returns false and does not yield.
bool wait_failed(struct operation *op, struct error *err, const char *condition, ...)
    __attribute__((cold, format(printf, 3, 4)));
// Keeps the condition that another daemon's timeout error names for later errors of op_check(). Returns false.
bool wait_failed_elsewhere(struct operation *op, const struct error *err);

#endif
