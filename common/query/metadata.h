// The metadata that a query computes for a document, which expressions such as {$meta: 'textScore'} read.
//
// The variables of each pipeline or projection have one struct metadata. The source of the documents fills it for each
// document, so a stage that buffers documents must store their metadata with them.
#ifndef SHARDLET_QUERY_METADATA_H
#define SHARDLET_QUERY_METADATA_H

#include <bson/bson.h>

#include "common/base/arena.h"

enum metadata_kind { META_SCORE, META_DISTANCE, META_PLACE, META_SORT_KEY, META_INDEX_KEY, META_KINDS };

struct metadata {
  bool given[META_KINDS];         // the query provides this kind; an expression that asks for another kind is rejected
  bool asked[META_KINDS];         // an expression has asked for this kind
  bson_value_t value[META_KINDS]; // the current document's values; BSON_TYPE_EOD if it has none
};

// Returns a bit for each kind that an expression has asked for. `m` may be NULL.
static inline int metadata_asked(const struct metadata *m) {
  return m ? m->asked[META_SCORE] << META_SCORE | m->asked[META_DISTANCE] << META_DISTANCE |
                 m->asked[META_PLACE] << META_PLACE | m->asked[META_SORT_KEY] << META_SORT_KEY |
                 m->asked[META_INDEX_KEY] << META_INDEX_KEY
           : 0;
}
void metadata_forget(struct metadata *m); // Clears the values of the current document.

// Appends the requested kinds as fields, so that they can be stored or sent. The values that metadata_read() and
// metadata_take() restore point into the document.
void metadata_write(const struct metadata *m, bson_t *to);
// Returns a document with only those fields, or NULL if no kind is requested.
const bson_t *metadata_written(const struct metadata *m, struct arena *a);
void metadata_read(struct metadata *m, const bson_t *from); // Does nothing if `from` is NULL.
// Works like metadata_read(), and returns a document with the other fields.
const bson_t *metadata_take(struct metadata *m, struct arena *a, const bson_t *from);
bson_value_t metadata_field(const bson_t *from, enum metadata_kind kind);

#endif
