// Follows the collections' change streams and replays the events on a second copy of the documents' versions.
//
// A round with an even seed uses one stream for the whole cluster, and a round with an odd seed uses one stream per
// collection. The watcher often closes a stream and resumes it on either router.
#ifndef SHARDLET_COMBINATIONS_STREAM_H
#define SHARDLET_COMBINATIONS_STREAM_H

#include "tests/chaos/combinations/model.h"

struct watcher;

// Creates a watcher whose streams start after the last operation of `creator`, when the collections are still empty.
struct watcher *watcher_new(const struct actor *creator);
void watcher_free(struct watcher *w);
// Reads and checks one batch of each stream.
void watcher_turn(struct watcher *w);
// Waits for the remaining events and compares the replayed documents with the model. No client may be writing.
// `last_write` is a cluster time at or after the clients' last write.
void watcher_check(struct watcher *w, uint64_t last_write);

#endif
