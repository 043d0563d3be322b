// What a query says of a document besides its fields: {$meta: 'textScore'} and the like.
//
// One of these goes with the variables of a pipeline or projection. Whoever gives the documents fills it for each; so a
// stage that holds documents back keeps their metadata with them.
#ifndef SHARDLET_QUERY_METADATA_H
#define SHARDLET_QUERY_METADATA_H

#include <bson/bson.h>

#include "common/base/arena.h"

enum metadata_kind { META_SCORE, META_DISTANCE, META_PLACE, META_SORT_KEY, META_INDEX_KEY, META_KINDS };

struct metadata {
  bool given[META_KINDS];         // the query has it: expressions that ask for another one are refused
  bool asked[META_KINDS];         // some expression asked
  bson_value_t value[META_KINDS]; // of the present document; BSON_TYPE_EOD: it has none
};

// A bit for each kind that is asked for; m may be NULL.
static inline int metadata_asked(const struct metadata *m) {
  return m ? m->asked[META_SCORE] << META_SCORE | m->asked[META_DISTANCE] << META_DISTANCE |
                 m->asked[META_PLACE] << META_PLACE | m->asked[META_SORT_KEY] << META_SORT_KEY |
                 m->asked[META_INDEX_KEY] << META_INDEX_KEY
           : 0;
}
void metadata_forget(struct metadata *m); // the present document has none

// Those that are asked for as fields, to be kept or sent. What is read borrows from the document.
void metadata_write(const struct metadata *m, bson_t *to);
const bson_t *metadata_written(const struct metadata *m, struct arena *a); // by themselves; NULL: none is asked for
void metadata_read(struct metadata *m, const bson_t *from);                // from NULL: does nothing
const bson_t *metadata_take(struct metadata *m, struct arena *a, const bson_t *from); // reads; gives the other fields
bson_value_t metadata_field(const bson_t *from, enum metadata_kind kind);

#endif
