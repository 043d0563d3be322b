// Tells the ranges in config.tags that take effect from those that are only stored.
//
// MongoDB shards the buckets of a time series, so it applies the zones of system.buckets.NAME, and ignores those of NAME.
// shardlet's metadata has only the name NAME. Once the series is sharded, both kinds of range are therefore stored under
// that name, and the second kind has the field `ignored`.
#ifndef SHARDLET_SHARDING_ZONE_ROWS_H
#define SHARDLET_SHARDING_ZONE_ROWS_H

#include "common/sharding/catalog_types.h"

// Returns the filter for a collection's ranges that take effect, or for its ignored ones. It is allocated in `a`.
bson_t *zone_rows_filter(struct arena *a, const char *ns, bool ignored);
// Returns the document of a range, allocated in `a`.
const bson_t *zone_row_doc(struct arena *a, const struct tag_type *range, bool ignored);
// Returns the range whose lower bound is `min`, including its field names, or NULL.
const struct tag_type *zone_starting_at(const struct tag_type *ranges, size_t n, const bson_t *min);

#endif
