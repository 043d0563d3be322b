// A skip list of (key, rid) pairs with values. A view uses it in place of the rows of an index.
#ifndef SHARDLET_STORE_ORDERED_H
#define SHARDLET_STORE_ORDERED_H

#include "common/base/arena.h"
#include "common/bson/key.h"

struct ordered;

struct ordered_row {
  struct key key;
  int64_t rid;
  const void *value;
  const struct ordered_row *older; // the row as it was before the last ordered_put(), or NULL
};

struct ordered *ordered_new(struct arena *a);
// Returns a negative number, 0 or a positive number if the row is before, at or after (key, rid).
int ordered_compare(const struct ordered_row *row, struct key key, int64_t rid);
// Adds a row or changes the value of one that is there. The key is not copied.
void ordered_put(struct ordered *o, struct key key, int64_t rid, const void *value);
// Removes the row if it exists. Its memory stays in the arena.
void ordered_remove(struct ordered *o, struct key key, int64_t rid);
// Returns the first row at or after (key, rid), or with `backward` the last row at or before it. Returns NULL if there
// is none.
const struct ordered_row *ordered_find(struct ordered *o, struct key key, int64_t rid, bool backward);

#endif
