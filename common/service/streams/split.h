// Events that are larger than a document may be, in parts: $changeStreamSplitLargeEvent.
#ifndef SHARDLET_SERVICE_SPLIT_H
#define SHARDLET_SERVICE_SPLIT_H

#include "common/base/buf.h"
#include "common/bson/doc.h"
#include "common/service/streams/resume_token.h"

// An event may exceed the size of a document, so that every insert can be delivered. A reply may exceed that size by
// 16 KiB, and it needs the rest for its other fields.
enum { EVENT_MAX_BYTES = DOC_MAX_BYTES + 15 * 1024 };

bool event_is_too_large(const bson_t *event);
// The event's fields in as many documents as it takes, each {_id, splitEvent: {fragment, of}, ...}, the small fields
// first. err BSONObjectTooLarge: one field alone is too large.
bool event_split(struct arena *a, const bson_t *event, const bson_t ***fragments, uint32_t *n, struct error *err);

// From a shard to a router such an event goes in slices of its bytes, so that the client's stages see all of it. A
// stream that goes on behind a slice has them all again, but behind the last one.
#define STREAM_SLICE "$_slice"
// Slice i, from 0, of the event at that place. NULL: there are no more.
const bson_t *event_slice(struct arena *a, const bson_t *event, struct stream_place at, uint32_t i);
// Adds a slice to those before. With the last one returns the event, in `a`, and leaves `bytes` empty; else NULL.
const bson_t *event_join(struct arena *a, struct buf *bytes, const bson_t *slice);

#endif
