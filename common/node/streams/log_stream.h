// A change stream over this member's log: what is applied here, committed by a majority, in the order of the log; for a
// router with transactions at the time of their decision (late_commits.h).
//
// It keeps nothing but its place: a stream that nobody reads costs nothing, and where nobody watches nothing is done.
#ifndef SHARDLET_NODE_LOG_STREAM_H
#define SHARDLET_NODE_LOG_STREAM_H

#include "common/service/streams/spec.h"
#include "common/node/node.h"

struct log_stream;

// Lives in `a`; spec must live as long. Without a start it begins behind what is applied now.
struct log_stream *log_stream_new(struct arena *a, struct node *n, struct stream_spec *spec);
// The next event, valid until the next call; NULL: there is none now. err ChangeStreamHistoryLost: the log does not
// reach back so far. As an event_source (streams/output.h).
bool log_stream_next(struct operation *op, void *ctx, const bson_t **event, struct error *err);
// Everything before this place has been given.
struct stream_place log_stream_reached(const void *ctx);

#endif
