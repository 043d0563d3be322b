// Merges several sorted streams of documents with a heap of their next keys.
//
// The heap stores only keys and stream numbers. Equal keys come out in the order of their stream numbers, so that
// merging the same streams always gives the same order.
#ifndef SHARDLET_QUERY_MERGE_H
#define SHARDLET_QUERY_MERGE_H

#include "common/base/arena.h"
#include "common/bson/key.h"

struct merge;

struct merge *merge_new(struct arena *a, size_t n_streams);
// Adds a stream's next key, whose bytes must stay valid until it is taken. A stream may have only one key in the heap.
void merge_put(struct merge *m, size_t stream, struct key key);
size_t merge_count(const struct merge *m);
// Returns the stream whose document comes next. The merge must not be empty.
size_t merge_first(const struct merge *m);
// Removes that stream's key. The caller then adds the key of the stream's next document.
void merge_take(struct merge *m);

#endif
