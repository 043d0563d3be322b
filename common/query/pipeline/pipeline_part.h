// Parses the halves that pipeline_split() returns.
#ifndef SHARDLET_QUERY_PIPELINE_PART_H
#define SHARDLET_QUERY_PIPELINE_PART_H

#include "common/query/pipeline/pipeline.h"

// Works like pipeline_parse(), but allows more stages. A half can be longer than the client's pipeline, because it has
// the stages that others stand for, as well as those that the split adds.
[[nodiscard]] struct pipeline *pipeline_parse_part(struct arena *a, const bson_t *stages, struct variables *vars,
                                                   struct error *err);

#endif
