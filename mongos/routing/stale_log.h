// Logs the requests that shards reject because of a stale version, and adds the versions to the request's trace.
// Rejections beyond ten per second are only counted in the log. No function here yields.
#ifndef SHARDLET_MONGOS_STALE_LOG_H
#define SHARDLET_MONGOS_STALE_LOG_H

#include "mongos/routing/shard_call.h"

// Examines the result of a call to a shard. `op` is the operation that has made the call.
void stale_log_call_ends(struct operation *op, const struct request *r, const struct shard_call *call,
                         enum call_kind kind);

// Returns true if a shard has rejected the request as stale, and its record does not name the chunk of its key yet.
// `op` may be NULL.
bool stale_log_lacks_chunk(const struct operation *op);
// Adds the chunk to the rejections by other shards than its owner, so that a page can find the migration of the request's key.
void stale_log_note_chunk(struct operation *op, const struct chunk *c);
// Identifies a chunk by its lower bound. A record must contain no value from a document, so this is a hash.
uint32_t stale_log_chunk_id(struct key min);

#endif
