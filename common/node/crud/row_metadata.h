// The values of $meta and of returnKey for a document that a read has found.
#ifndef SHARDLET_NODE_ROW_METADATA_H
#define SHARDLET_NODE_ROW_METADATA_H

#include "common/node/plans/reading.h"

// Returns the index key by which the plan found the document, in `a`. It is empty unless the plan scans one index whose
// keys are values or hashes of the document's fields.
const bson_t *row_index_key(const struct reading *x, struct arena *a, const bson_t *doc);
// Computes the metadata that the query's expressions use. The values point into `a` and `doc`.
void row_describe(const struct reading *x, struct arena *a, const bson_t *doc);

#endif
