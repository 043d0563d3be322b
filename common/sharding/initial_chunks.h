// Chooses the initial chunks of a collection.
#ifndef SHARDLET_SHARDING_INITIAL_CHUNKS_H
#define SHARDLET_SHARDING_INITIAL_CHUNKS_H

#include "common/sharding/catalog_types.h"
#include "common/sharding/shard_key.h"

struct initial_chunk {
  const bson_t *min, *max; // full keys
  const char *shard;
};

struct initial_chunks_spec {
  const struct shard_key *key;
  bool empty;                 // the collection has no documents
  bool unsplittable;          // one chunk, on the shard `primary`
  bool presplit_hashed_zones; // presplitHashedZones
  const char *primary;        // the database's primary shard (or the shard an unsplittable collection is created on)
  const struct shard_type *shards; // config.shards in natural order
  size_t n_shards;
  const struct tag_type *zones; // the collection's zones, sorted by min, with full keys
  size_t n_zones;
};

// Returns chunks that cover the whole key space, in key order. Chunk i gets the version 1|i. Fails with
// CannotCreateChunkDistribution, InvalidOptions or ShardNotFound.
[[nodiscard]] bool initial_chunks(struct arena *a, const struct initial_chunks_spec *spec, struct initial_chunk **out,
                                  size_t *n, struct error *err);

const bson_t *initial_chunks_array(struct arena *a, const struct initial_chunk *chunks,
                                   size_t n); // [{min, max, shard}]

// Computes the n-1 ascending points that divide the space of hashes into n equal parts.
void hashed_split_points(size_t n, int64_t *points);
// Returns a bound that has the values of `like` before the hashed field, `hash` in that field, and MinKey after it.
const bson_t *hashed_bound(struct arena *a, const struct shard_key *key, const bson_t *like, int64_t hash);
// Computes the order in which MongoDB assigns chunks to n shards. It is fixed, because MongoDB shuffles with a constant
// seed. order[i] is an index into the list of shards.
void initial_shard_order(size_t n, size_t *order);

#endif
