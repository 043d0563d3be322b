// A sample of a few thousand values of a key, from random documents on every shard. That is enough to tell whether the
// key is monotonic, and where its ranges would be split.
#ifndef SHARDLET_MONGOS_ANALYSIS_KEY_SAMPLE_H
#define SHARDLET_MONGOS_ANALYSIS_KEY_SAMPLE_H

#include "common/sharding/chunk_map.h"
#include "mongos/analysis/subject.h"

struct key_sample {
  struct sampled_key *keys; // in the key's order
  size_t n, cap, shards;
};

// Takes the sample, which lives in the request's arena. `documents` is the collection's document count. Fails with
// BadValue if a value is an array.
[[nodiscard]] bool key_sample_take(struct request *r, const struct subject *c, const struct shard_key *key,
                                   int64_t documents, struct key_sample *out, struct error *err);
// Returns the correlation between key order and insertion order, from -1 to 1, or NAN if it cannot be determined. It is
// computed for each shard, and the results are averaged by their sample sizes.
double key_sample_correlation(struct arena *a, const struct key_sample *s);
// Divides the sample into up to 100 chunks of about equal size, and uses each chunk's number as its shard name. The
// caller owns a reference to the result. Fails if the sample has too few keys for 100 chunks.
[[nodiscard]] struct chunk_map *key_sample_ranges(struct arena *a, const struct key_sample *s,
                                                  const struct shard_key *key, struct error *err);

#endif
