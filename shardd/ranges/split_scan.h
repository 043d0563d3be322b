// Finds split points in a range of a local collection. It scans the shard key index, and common/sharding/split_points.h
// chooses the points.
#ifndef SHARDLET_SHARDD_SPLIT_SCAN_H
#define SHARDLET_SHARDD_SPLIT_SCAN_H

#include "common/sharding/shard_key.h"
#include "common/sharding/split_points.h"
#include "shardd/shard.h"

struct split_result {
  const bson_t *const *points; // ascending, in op's arena
  size_t n;
  int64_t records;   // the documents counted, which are all of the range unless a limit ended the scan
  bool continuation; // there are more points, but the reply would have become too large
};

// Scans the range between `min` and `max`, which must have all fields of the shard key. Sets spec->records and
// spec->bytes from the collection. Fails with IndexNotFound (27) if no index supports the key. May yield.
[[nodiscard]] bool split_scan(struct operation *op, struct collection *c, const struct shard_key *k, const bson_t *min,
                              const bson_t *max, struct split_spec *spec, struct split_result *out, struct error *err);

#endif
