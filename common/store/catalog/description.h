// Queries about a collection's kind and about its _id keys. None of these functions yields.
//
// Code that encodes, compares or locks an _id must use collection_id_key(), so that it agrees with the _id index.
#ifndef SHARDLET_STORE_DESCRIPTION_H
#define SHARDLET_STORE_DESCRIPTION_H

#include "common/store/reads/scan.h"

// Returns whether the collection's kind allows the feature. If it does not, sets MongoDB's error.
[[nodiscard]] bool collection_allows(const struct collection *c, enum collection_feature feature, struct error *err);
// Does the same for the collection or view named `ns`. A namespace that does not exist allows everything.
[[nodiscard]] bool namespace_allows(struct store *s, const char *ns, enum collection_feature feature,
                                    struct error *err);

// Returns the collection's default collation, or NULL for the simple collation. It is valid as long as `c` is.
const struct collation *collection_collation(const struct collection *c);
// Appends the key under which the _id index stores `id`. Two _ids are equal if their keys are equal.
void collection_id_key(const struct collection *c, struct buf *to, const bson_value_t *id);
// Returns false if several documents can have the same _id, as in a time series collection. store_find_id() then finds
// only one of them.
bool collection_id_is_unique(const struct collection *c);
// Opens a scan of the documents with this _id. `file` has the meaning of scan_spec.only_file.
struct scan *collection_scan_id(struct arena *a, struct collection *c, const bson_value_t *id, uint32_t file);
// Returns whether documents with equal _ids always have equal shard keys, and are therefore in the same range.
bool collection_id_fixes_range(const struct collection *c);

#endif
