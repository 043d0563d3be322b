// The chunks of a collection that is resharded: from what reshardCollection asks for, and a sample of its keys.
#ifndef SHARDLET_SHARDING_DISTRIBUTION_H
#define SHARDLET_SHARDING_DISTRIBUTION_H

#include "common/sharding/initial_chunks.h"

enum { TOO_FEW_KEYS = 4952606 }; // MongoDB's code has no name

struct distribution {
  const struct shard_key *key;
  const struct shard_type *shards; // all of the cluster
  size_t n_shards;
  size_t n_chunks;        // numInitialChunks; 0 = 90
  size_t chunk_samples;   // numSamplesPerChunk; 0 = 10
  struct tag_type *zones; // in order, with full keys
  size_t n_zones;
  struct initial_chunk *wanted; // shardDistribution: all with bounds, in order, or all without
  size_t n_wanted;
  struct budget *budget; // for the work of distribution_chunks(), which yields if the budget does
};

// Reads numInitialChunks, numSamplesPerChunk, zones and shardDistribution of a command into *d, whose key and shards are set.
bool distribution_parse(struct arena *a, const bson_t *command, struct distribution *d, struct error *err);

// About how many keys of documents distribution_chunks() wants; 0: none.
size_t distribution_sample_size(const struct distribution *d);

// Returns how many chunks MongoDB can make from the sorted keys if it tries to make `chunks`.
size_t distribution_possible_chunks(const bson_t *const *sorted, size_t n, size_t chunks);

// In key order, covering everything. sample: keys as shard_key_of_document() makes them; it is reordered. err: too few
// different ones for numInitialChunks; no shard may have some range.
bool distribution_chunks(struct arena *a, const struct distribution *d, const bson_t **sample, size_t n_sample,
                         struct initial_chunk **out, size_t *n, struct error *err);

#endif
