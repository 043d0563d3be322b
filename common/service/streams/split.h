// Splits change events that exceed the maximum size of a document, for $changeStreamSplitLargeEvent.
#ifndef SHARDLET_SERVICE_SPLIT_H
#define SHARDLET_SERVICE_SPLIT_H

#include "common/base/buf.h"
#include "common/bson/doc.h"
#include "common/service/streams/resume_token.h"

// An event may exceed the size of a document, so that every insert can be delivered. A reply may exceed that size by
// 16 KiB, and it needs the rest for its other fields.
enum { EVENT_MAX_BYTES = DOC_MAX_BYTES + 15 * 1024 };

bool event_is_too_large(const bson_t *event);
// Distributes the event's fields over as many fragments as needed, with the small fields first. Each fragment is {_id,
// splitEvent: {fragment, of}, ...}. Fails with BSONObjectTooLarge if a single field is too large.
[[nodiscard]] bool event_split(struct arena *a, const bson_t *event, const bson_t ***fragments, uint32_t *n,
                               struct error *err);

// A shard sends such an event to a router in slices of its bytes, so that the client's stages see the whole event. A
// stream that resumes after any slice but the last receives all slices again.
#define STREAM_SLICE "$_slice"
// Returns slice `i`, counted from 0, of the event at the place `at`. Returns NULL if there is no such slice.
const bson_t *event_slice(struct arena *a, const bson_t *event, struct stream_place at, uint32_t i);
// Appends a slice to `bytes`, and returns NULL unless it is the last one. After the last slice, returns the event,
// allocated from `a`, and leaves `bytes` empty.
const bson_t *event_join(struct arena *a, struct buf *bytes, const bson_t *slice);

#endif
