// Records the requests that shards reject because of a stale version. Each rejection is logged at once, and the most
// recent ones are kept for the live view. Rejections beyond ten per second are only counted. No function here yields.
#ifndef SHARDLET_MONGOS_STALE_LOG_H
#define SHARDLET_MONGOS_STALE_LOG_H

#include "mongos/routing/shard_call.h"

struct stale_log *stale_log_new(struct loop *l);
void stale_log_free(struct stale_log *log); // Accepts NULL. The router's operations must have ended.

// The router reports every call to a shard and the end of every request. `err` is NULL if the request succeeded.
void stale_log_call_begins(struct stale_log *log, const struct request *r, const struct target *target);
void stale_log_call_ends(struct stale_log *log, const struct request *r, const struct shard_call *call,
                         enum call_kind kind);
void stale_log_request_ends(struct stale_log *log, const struct request *r, const struct error *err);

// Appends the records whose `id` is above `after` to an empty array. The ids also increase across restarts. A record is
// {id, time, error, command, ns, shard, sent, wanted, reason, retriedOn, failure}, where the versions and `failure` are
// optional, or {id, time, omitted}. It becomes visible after half a second, or after two if its request is still running.
// If that request has not been retried yet, the record also has `waiting: true`. When the request ends, a second record
// repeats the first with the outcome, with the first one's id as `outcomeOf`, and with the time since `time` as `afterMs`.
void stale_log_append(struct stale_log *log, int64_t after, bson_t *array);

#endif
