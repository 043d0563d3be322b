// Events are text: pieces of JSON.
#ifndef SHARDLET_LIVE_VIEW_JSON_H
#define SHARDLET_LIVE_VIEW_JSON_H

#include "common/base/buf.h"
#include "common/bson/key.h"

void json_text(struct buf *to, const char *text); // quoted; NULL: null
// A key, or a bound, of the shard key's space: ["its encoding in hex, which sorts as the keys do", "as people read it",
// its number if it begins with one].
void json_key(struct buf *to, struct arena *a, const bson_t *key);
// Appends `,"min":KEY` and `,"max":KEY` for each of these fields that the document has.
void json_bounds(struct buf *to, struct arena *a, const bson_t *doc);
void json_place(struct buf *to, struct arena *a, struct key encoded, const bson_value_t *first);
void json_doc(struct buf *to, const bson_t *doc); // relaxed extended JSON

#endif
