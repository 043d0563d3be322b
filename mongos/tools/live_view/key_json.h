// Writes shard key values into the JSON of an event.
#ifndef SHARDLET_MONGOS_LIVE_VIEW_KEY_JSON_H
#define SHARDLET_MONGOS_LIVE_VIEW_KEY_JSON_H

#include "common/bson/key.h"
#include "common/tools/live_view/json.h"

// Appends a key or a bound as [its encoding in hex, its text, its number if it begins with one]. The encodings sort as
// the keys do.
void json_key(struct buf *to, struct arena *a, const bson_t *key);
// Appends `,"min":KEY` and `,"max":KEY` for each of these fields that the document has.
void json_bounds(struct buf *to, struct arena *a, const bson_t *doc);
// Returns the range between the same two fields, such as "[100, Max)".
const char *bounds_text(struct arena *a, const bson_t *doc);
void json_place(struct buf *to, struct arena *a, struct key encoded, const bson_value_t *first);

#endif
