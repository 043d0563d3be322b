// Finds the collection to which a change of a document belongs. The entry itself has that information (change.h),
// because the first change of each collection names it.
#ifndef SHARDLET_STORE_CHANGE_NAMES_H
#define SHARDLET_STORE_CHANGE_NAMES_H

#include "common/store/change.h"

struct change_names { // The collection that the entry has named last. Zero it first, and do not copy it.
  uint8_t uuid[16];
  const char *ns;
  bool time_series;
  bool keyed;
  bson_t shard_key; // a view that is valid if `keyed` is set; otherwise the shard key is _id, or there is none
};

// Finds the collection of a change. Call it for each put and delete of an entry, in order. Entries of older releases
// have no names, so the catalog is used, and the function returns false if the collection no longer exists. The strings
// point into the entry or live in `a`.
bool change_names_find(struct change_names *n, struct store *s, struct arena *a, const struct change *c);
// Appends the document key of a put or a delete as `field`. It has the shard key's fields and the _id from before the
// change.
void change_names_append_key(const struct change_names *n, const struct change *c, const char *field, bson_t *to);
// Works like changes_each(), but reports each document that change_orphans() lists as a delete.
void changes_each_told(const bson_t *entry, bool (*fn)(void *ctx, const struct change *c), void *ctx);

#endif
