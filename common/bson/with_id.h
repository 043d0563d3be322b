// Adds an _id to a document that must be identified before it is stored.
#ifndef SHARDLET_BSON_WITH_ID_H
#define SHARDLET_BSON_WITH_ID_H

#include "common/bson/doc.h"

// Returns the document itself if it has an _id, and otherwise a copy in `a` that begins with a new ObjectId.
const bson_t *doc_with_id(struct arena *a, const bson_t *doc);

#endif
