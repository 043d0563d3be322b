// Targeting: finding the shards that can have documents that match a filter. deploy/docs/sharding.md has examples.
#ifndef SHARDLET_SHARDING_TARGETING_H
#define SHARDLET_SHARDING_TARGETING_H

#include "common/sharding/chunk_map.h"

struct targets {
  const char **shards; // sorted, distinct names that point into the map
  size_t n;
  bool exact_key; // the filter has an equality on the full shard key
};

// Computes the targets, of which there is at least one. The filter should come from match_parse_for_targeting().
// Contradictory bounds target the first chunk's shard. If `simple_collation` is false, conditions on strings, objects and arrays do not restrict the targets. It may yield only
// through the filter's work budget.
[[nodiscard]] bool target_filter(struct arena *a, const struct chunk_map *m, const struct match *filter,
                                 bool simple_collation, struct targets *out, struct error *err);

#endif
