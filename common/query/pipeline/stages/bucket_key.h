// The _id of the $group that a $bucket stands for.
//
// Explain and the shards get a $switch with a branch for each bucket, as in MongoDB. A $group recognizes that form, and
// runs a binary search instead. Both functions may yield through the work budget. If that ends, the result is incomplete,
// and the caller's next use of the budget fails.
#ifndef SHARDLET_QUERY_BUCKET_KEY_H
#define SHARDLET_QUERY_BUCKET_KEY_H

#include "common/query/pipeline/pipeline_internal.h"

struct bucket_key {
  bson_value_t group_by, otherwise; // `otherwise` is missing if there is no default
  bson_value_t *bounds;             // in ascending order
  size_t n;
};

// Returns the $switch, which lives in the pipeline's arena.
bson_value_t bucket_key_switch(const struct pipeline *p, const struct bucket_key *b);
// Returns an equivalent search if `id` is such a $switch, and `id` itself otherwise.
bson_value_t bucket_key_search(const struct pipeline *p, bson_value_t id);

#endif
