// A draft is a collection that a transaction is going to create. It has options and indexes, but no file and no row in
// the catalog. Its documents exist only as the own writes of a view (view.h). It cannot be found by its name, but
// store_collection_by_uuid() finds it.
#ifndef SHARDLET_STORE_DRAFT_H
#define SHARDLET_STORE_DRAFT_H

#include "common/store/store.h"

// Creates a draft, which is dropped when `a` is freed. `file` is the id of the file that the collection will get. Like
// any collection, the result is valid until its next change unless the caller takes a reference.
struct collection *draft_new(struct arena *a, struct store *s, const uint8_t uuid[16], const char *ns,
                             const bson_t *options, uint32_t file);
// Adds an index that is ready at once. This creates a new generation of the draft.
void draft_add_index(struct collection *draft, uint32_t id, const bson_t *spec);
bool draft_was_written(const struct collection *draft); // Returns true if a record id has been allocated in the draft.
bool collection_is_draft(const struct collection *c);

#endif
