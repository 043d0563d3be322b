// An _id for a document that has to be told by it before it is stored.
#ifndef SHARDLET_BSON_WITH_ID_H
#define SHARDLET_BSON_WITH_ID_H

#include "common/bson/doc.h"

// The document itself if it has one, else a copy in `a` that begins with a new ObjectId.
const bson_t *doc_with_id(struct arena *a, const bson_t *doc);

#endif
