// Logs the requests that shards reject because of a stale version, and adds the versions to the request's trace.
// Rejections beyond ten per second are only counted in the log. No function here yields.
#ifndef SHARDLET_MONGOS_STALE_LOG_H
#define SHARDLET_MONGOS_STALE_LOG_H

#include "mongos/routing/shard_call.h"

// Examines the result of a call to a shard. `op` is the operation that has made the call.
void stale_log_call_ends(struct operation *op, const struct request *r, const struct shard_call *call,
                         enum call_kind kind);

#endif
