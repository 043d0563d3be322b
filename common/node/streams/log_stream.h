// A change stream over this member's log. It returns the applied, majority-committed entries in log order. For a
// router, it places each transaction at the time of its decision (late_commits.h).
//
// A stream keeps only its position. It therefore costs nothing while it is not read, and a member without streams does
// no work for them.
#ifndef SHARDLET_NODE_LOG_STREAM_H
#define SHARDLET_NODE_LOG_STREAM_H

#include "common/service/streams/batch_limit.h"
#include "common/service/streams/spec.h"
#include "common/node/node.h"

struct log_stream;

// Creates a stream that lives in `a`. `spec` and `limit` must live as long. If the spec has no start, the stream begins
// after the last applied entry. The stream counts each event as skipped, so the caller subtracts those that it delivers.
struct log_stream *log_stream_new(struct arena *a, struct node *n, struct stream_spec *spec, struct batch_limit *limit);
// Implements an event_source (streams/output.h). Sets *event to the next event, which is valid until the next call, or
// to NULL if there is none yet or if the batch is due. Fails with ChangeStreamHistoryLost
// if the log no longer has the stream's position.
[[nodiscard]] bool log_stream_next(struct operation *op, void *ctx, const bson_t **event, struct error *err);
// Returns a place before which all events have been returned.
struct stream_place log_stream_reached(const void *ctx);

#endif
