// The changes to an index that follow from a change to one document. They require a write transaction and do not yield.
#ifndef SHARDLET_STORE_INDEX_WRITE_H
#define SHARDLET_STORE_INDEX_WRITE_H

#include "common/store/tables/table.h"

enum { ROW_OVERHEAD = 16 }; // the estimated bytes of a row in addition to its key or document

void index_add_keys(struct table *t, struct table_index *i, const struct index_keys *keys, int64_t rid);
void index_erase_key(struct table *t, struct table_index *i, struct key k, int64_t rid); // Ignores a missing row.
// Deletes the keys that only `old` has, and adds those that only `new` has. Both lists must be sorted.
void index_change_keys(struct table *t, struct table_index *i, const struct index_keys *old,
                       const struct index_keys *new, int64_t rid);

#endif
