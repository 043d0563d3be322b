// A draft is a collection that a transaction is going to create: it has options and indexes, but no file and no place
// in the catalog. Its documents are the own writes of a view (view.h). Nobody finds it by its name;
// store_collection_by_uuid() does, for who knows that.
#ifndef SHARDLET_STORE_DRAFT_H
#define SHARDLET_STORE_DRAFT_H

#include "common/store/store.h"

// It is dropped when `a` goes. file: the id of the one that its creation will make. The result is valid as any
// collection is: referenced, or until its next change.
struct collection *draft_new(struct arena *a, struct store *s, const uint8_t uuid[16], const char *ns,
                             const bson_t *options, uint32_t file);
void draft_add_index(struct collection *draft, uint32_t id, const bson_t *spec); // ready at once: a new generation
bool draft_was_written(const struct collection *draft);                          // a document has got a rid in it
bool collection_is_draft(const struct collection *c);

#endif
