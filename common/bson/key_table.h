// A hash table of entries that begin with their key. It lives in an arena, and it cannot remove an entry.
//
// The table uses open addressing and allocates nothing for an entry, so a search misses the processor's cache less often
// than one in common/base/map.h. No function here yields.
#ifndef SHARDLET_BSON_KEY_TABLE_H
#define SHARDLET_BSON_KEY_TABLE_H

#include "common/base/arena.h"
#include "common/bson/key.h"

// A zeroed struct is an empty table.
struct key_table {
  struct key_slot *slots;
  size_t n, capacity;
};

// Returns the entry with this key, or NULL.
void *key_table_get(const struct key_table *t, struct key key);
// Adds an entry whose first member is a `struct key` that the table does not contain. The entry must outlive the table,
// and `a` must be the same arena in every call.
void key_table_add(struct key_table *t, struct arena *a, void *entry);
// Returns the bytes that the table would allocate for one further entry.
size_t key_table_growth(const struct key_table *t);

#endif
