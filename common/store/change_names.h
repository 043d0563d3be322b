// Whose documents the changes of an entry are of, as the entry itself says it (change.h): the first change of a
// collection names it.
#ifndef SHARDLET_STORE_CHANGE_NAMES_H
#define SHARDLET_STORE_CHANGE_NAMES_H

#include "common/store/change.h"

struct change_names { // of the collection that was named last in this entry; zero before it. Not to be copied
  uint8_t uuid[16];
  const char *ns;
  bool time_series;
  bool keyed;
  bson_t shard_key; // a view, when `keyed`; else it is _id, or there is none
};

// To be called for each put and delete of an entry, in order. Entries of older versions name nothing: of them only the
// catalog knows, while the collection is there. false: it is not known. Strings live as the entry, or in `a`.
bool change_names_find(struct change_names *n, struct store *s, struct arena *a, const struct change *c);
// field: the shard key's fields and the _id of the document that this put or delete is of, as they were before.
void change_names_append_key(const struct change_names *n, const struct change *c, const char *field, bson_t *to);
// As changes_each(), but each document that change_orphans() names comes as a deletion.
void changes_each_told(const bson_t *entry, bool (*fn)(void *ctx, const struct change *c), void *ctx);

#endif
