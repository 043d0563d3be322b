// The old versions that all read-only views (view.h) of a collection share. No function here yields.
//
// A shared part indexes the collection's records in the history (history.h) without copying their documents. Each
// version holds from the end of the previous one until its own `until`, so one part serves views at different times. A
// record is thus indexed once, and not once for each read.
//
// Two rules keep a document with many versions from slowing the reads at the majority commit point:
//
// - A version that begins after the *horizon*, which is the latest time of any reader, waits outside the part.
// - A row that has ended before the horizon is retired when a search meets it, and only older views still search it.
//
// A part is only a cache, and no view keeps a pointer into it while it yields. It can therefore be discarded at any time.
#ifndef SHARDLET_STORE_SHARED_VERSIONS_H
#define SHARDLET_STORE_SHARED_VERSIONS_H

#include <stdint.h>

struct store;
struct view_collection;

// Returns the part of the collection with this number, with all versions that a view at `time` needs. The history must
// reach back to that time. May discard the part that an earlier call has returned.
struct view_collection *shared_part(struct store *s, uint32_t number, uint64_t time);
// Discards each part if no view can need the records from which it was first built. Call it periodically.
void shared_parts_trim(struct store *s);
void shared_parts_free(struct store *s);

#endif
