// Describes the least input that a pipeline needs, for the code that plans its source. Supplying more is always
// correct.
#ifndef SHARDLET_QUERY_DEMAND_H
#define SHARDLET_QUERY_DEMAND_H

#include "common/query/pipeline/pipeline.h"

struct pipeline_demand {
  const bson_t *paths;               // its field names are the paths that are needed; NULL = whole documents
  int64_t limit;                     // the pipeline reads at most this many documents; 0 = all
  int64_t skip;                      // it discards this many documents first, without reading their fields
  const char *first_of;              // only the first document for each value of this path; NULL = all
  const struct field_subset *fields; // the top-level fields of `paths`; NULL = all
  bool takes_all;                    // it reads all documents before it returns a result
};

// Returns the demand of the stages that the caller has not taken over.
struct pipeline_demand pipeline_demand(struct arena *a, const struct pipeline *p);

#endif
