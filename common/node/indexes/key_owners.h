// Finds all documents that have a key in an index. No function here yields.
//
// store_find_unique() returns only one such document, and it may return a different one each time. Code that has to
// consider duplicates uses these functions instead.
#ifndef SHARDLET_NODE_KEY_OWNERS_H
#define SHARDLET_NODE_KEY_OWNERS_H

#include "common/store/change.h"
#include "common/store/reads/scan.h"

// Opens a scan of the rows with this key in all active files, including pending rows. `c` must be current.
struct scan *key_owners_scan(struct arena *a, struct collection *c, const struct index *i, struct key key);

// Returns true if the document `rid` shares the key with another document, or if two other documents have the key. Sets
// *other to a document with the key that is not `rid`. `c` may be an earlier version of the collection.
bool key_is_duplicated(const struct collection *c, const struct index *i, struct key key, int64_t rid,
                       struct document_place *other);

#endif
