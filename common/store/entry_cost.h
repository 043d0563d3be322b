// Estimates whether applying a log entry can take long although the entry is small.
#ifndef SHARDLET_STORE_ENTRY_COST_H
#define SHARDLET_STORE_ENTRY_COST_H

#include "common/store/store.h"

// Returns true if the entry may write or delete so many index keys that the caller should use store_apply_long(), or if it
// may need lookahead_entries(). It reads no file, and judges by the sizes of the documents and the counters of the indexes.
bool store_may_take_long(struct store *s, const bson_t *entry);

#endif
