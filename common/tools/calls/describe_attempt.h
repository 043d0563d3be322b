// Reduces a request and its reply to a struct call_attempt. Does not yield.
#ifndef SHARDLET_TOOLS_CALLS_DESCRIBE_ATTEMPT_H
#define SHARDLET_TOOLS_CALLS_DESCRIBE_ATTEMPT_H

#include "common/net/loop/trace.h"
#include "common/tools/calls/attempt.h"

// Sets all fields except `application`. The trace must be that of a request with a connection. `reply` is NULL while the request
// is running, and `code` is its reply_first_error(). Returns false for a command with which drivers clean up on their own.
bool describe_attempt(const struct trace *t, const bson_t *reply, int32_t code, int64_t now_us, struct call_attempt *a);

#endif
