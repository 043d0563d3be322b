// An index of the cached documents of a $lookup, by the value that a later $match compares with a variable.
//
// The index only selects candidates, and the $match still tests each of them. The functions may yield through the work
// budget. They report no errors, because the $match meets the same errors if it gets all documents.
#ifndef SHARDLET_QUERY_LOOKUP_INDEX_H
#define SHARDLET_QUERY_LOOKUP_INDEX_H

#include "common/bson/key.h"
#include "common/query/pipeline/pipeline_internal.h"

enum { LOOKUP_INDEX_BYTES = 8 }; // for each document

struct lookup_index;

// Builds the index in `a`. `constants` are the variables that are the same for all input documents. Returns NULL unless
// the stage is a $match that requires an $eq or an $in between an expression of the document and one of the variables.
struct lookup_index *lookup_index_new(struct arena *a, const struct stage *match, struct variables *constants,
                                      const struct key *docs, size_t n);

struct candidates {
  const uint32_t *positions; // in ascending order; NULL = the first n documents
  size_t n;
};
// Sets *out to the documents that can pass the stage with its current variables. The stage's pipeline owns the list.
// Leaves *out unchanged if the index cannot select them.
void lookup_index_select(const struct lookup_index *x, const struct stage *match, struct candidates *out);

#endif
