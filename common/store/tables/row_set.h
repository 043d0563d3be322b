// An ordered set of index rows in memory. Rows are ordered by key and then by record id. No function here yields.
// All sets share their memory, so only the event loop's thread may use them. It returns to the system when all are empty.
//
// An in-memory SQLite table would have the same order, but an insert into it costs as much as the insert into the index
// that the set postpones.
#ifndef SHARDLET_STORE_ROW_SET_H
#define SHARDLET_STORE_ROW_SET_H

#include "common/bson/key.h"

enum { ROW_SET_KEY_BYTES = 1024 }; // the longest key

struct index_row {
  struct key key;
  int64_t rid;
};

int index_row_compare(struct index_row a, struct index_row b); // Compares like memcmp().

struct row_set;

struct row_set *row_set_new(void);
void row_set_free(struct row_set *set); // Accepts NULL.
size_t row_set_count(const struct row_set *set);
bool row_set_has(const struct row_set *set, struct index_row row);
// Copies a row into the set. Returns false if the set already has it. Invalidates all cursors and returned keys.
bool row_set_add(struct row_set *set, struct index_row row);
// Returns false if the set does not have the row. Invalidates all cursors, but the keys of other rows stay valid.
bool row_set_remove(struct row_set *set, struct index_row row);

struct row_cursor {
  const struct row_set *set;
  size_t leaf, slot; // the gap before this row
  bool backward;
};

// Returns a cursor for the rows after `start`, or for those before it if `backward` is true.
struct row_cursor row_set_seek(const struct row_set *set, struct index_row start, bool backward);
// Returns the next row, or false at the end. The key belongs to the set.
bool row_cursor_next(struct row_cursor *c, struct index_row *row);

#endif
