// Supplies a pipeline with the results of a query.
//
// The source copies each document, because a stage may yield while it uses the document. If the document is large, the
// copy has only the needed fields. If the pipeline reads all documents anyway, a long scan is read in batches.
#ifndef SHARDLET_NODE_COLLECTION_SOURCE_H
#define SHARDLET_NODE_COLLECTION_SOURCE_H

#include "common/node/plans/reading.h"
#include "common/query/pipeline/demand.h"

// Returns a source that lives in `a`. The reading must be open. *op is the operation that currently runs the pipeline.
// The source may yield.
struct doc_source collection_source(struct arena *a, struct reading *x, struct operation *const *op,
                                    const struct pipeline_demand *demand);

#endif
