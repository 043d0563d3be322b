// Chooses the chunks of a resharded collection from the arguments of reshardCollection and a sample of its keys.
#ifndef SHARDLET_SHARDING_DISTRIBUTION_H
#define SHARDLET_SHARDING_DISTRIBUTION_H

#include "common/sharding/initial_chunks.h"

enum { TOO_FEW_KEYS = 4952606 }; // MongoDB's code has no name

struct distribution {
  const struct shard_key *key;
  const struct shard_type *shards; // all shards of the cluster
  size_t n_shards;
  size_t n_chunks;        // numInitialChunks; 0 = 90
  size_t chunk_samples;   // numSamplesPerChunk; 0 = 10
  struct tag_type *zones; // in order, with full keys
  size_t n_zones;
  struct initial_chunk *wanted; // shardDistribution; either all entries have bounds and are sorted, or none has
  size_t n_wanted;
  struct budget *budget; // for the work of distribution_chunks(), which yields if the budget does
};

// Parses a command's numInitialChunks, numSamplesPerChunk, zones and shardDistribution into *d. The caller must have
// set its key and shards.
[[nodiscard]] bool distribution_parse(struct arena *a, const bson_t *command, struct distribution *d,
                                      struct error *err);

// Returns the approximate number of sampled keys that distribution_chunks() needs, or 0 if it needs none.
size_t distribution_sample_size(const struct distribution *d);

// Returns how many chunks MongoDB can make from the sorted keys if it tries to make `chunks`.
size_t distribution_possible_chunks(const bson_t *const *sorted, size_t n, size_t chunks);

// Returns chunks that cover the whole key space, in key order. `sample` has keys from shard_key_of_document(), and the
// function reorders it. Fails if the sample has too few distinct keys for numInitialChunks, or if no shard may own one
// of the ranges.
[[nodiscard]] bool distribution_chunks(struct arena *a, const struct distribution *d, const bson_t **sample,
                                       size_t n_sample, struct initial_chunk **out, size_t *n, struct error *err);

#endif
