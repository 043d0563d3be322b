// Writes the pieces of JSON of which an event consists.
#ifndef SHARDLET_LIVE_VIEW_JSON_H
#define SHARDLET_LIVE_VIEW_JSON_H

#include "common/base/buf.h"
#include "common/bson/doc.h"

// Appends a quoted string, or null if `text` is NULL.
void json_text(struct buf *to, const char *text);
// Appends a document as relaxed extended JSON.
void json_doc(struct buf *to, const bson_t *doc);
// Appends `,"name":value` for each field of a document.
void json_fields(struct buf *to, const bson_t *fields);

#endif
