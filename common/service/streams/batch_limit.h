// Ends a batch of a change stream on time although the stream has a backlog of events that its client does not get. The
// batch then carries a later resume token, so a client with a socket timeout still makes progress.
#ifndef SHARDLET_SERVICE_STREAM_BATCH_LIMIT_H
#define SHARDLET_SERVICE_STREAM_BATCH_LIMIT_H

#include <stdint.h>

struct batch_limit {
  int64_t until_ms; // the loop time at which the batch is due
  int64_t skipped;  // the events that were read for this batch, less those that the client gets
};

// Returns true if the batch must end before the next event. A short backlog is always read whole, so that a short
// maxAwaitTimeMS or a busy machine does not make tryNext() miss an event.
static inline bool batch_limit_is_reached(const struct batch_limit *l, int64_t now_ms) {
  enum { LEAST_SKIPPED = 256 };
  return l->skipped >= LEAST_SKIPPED && now_ms >= l->until_ms;
}

#endif
