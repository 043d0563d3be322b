// Looks up one exact row of an index.
#ifndef SHARDLET_STORE_INDEX_ROW_H
#define SHARDLET_STORE_INDEX_ROW_H

#include "common/store/store.h"

// Returns true if the index has the key for the record `rid` of this file. Pending rows count. The cost does not depend
// on the number of documents with the key. Does not yield. An unreadable file has no rows (store_unread()).
bool store_index_has_row(struct collection *c, const struct index *i, uint32_t file, struct key key, int64_t rid);

#endif
