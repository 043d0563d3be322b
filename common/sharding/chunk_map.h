// The routing table, which maps ranges of the shard key to shards. No function here yields.
//
// A table is an immutable array of immutable, reference-counted blocks. A block holds the encoded upper bounds of 512
// chunks. A refresh copies only the blocks that it changes, whereas copying a flat array of a million chunks takes 15
// ms. The design targets are less than 100 bytes for a chunk, 1 us for a lookup, and 5 ms for a refresh after one
// migration.
//
// Invariant: each key has one owner. The chunks cover MinKey to MaxKey without gaps or overlaps, and chunk_map_update()
// rejects any other result.
#ifndef SHARDLET_SHARDING_CHUNK_MAP_H
#define SHARDLET_SHARDING_CHUNK_MAP_H

#include "common/bson/key.h"
#include "common/sharding/shard_key.h"
#include "common/sharding/version.h"

struct chunk_map;

struct chunk {         // a chunk that is read from a map points into that map
  struct key min, max; // encoded; the last chunk's max is the encoding of the all-MaxKey bound
  // These are set only in the input of chunk_map_make() and chunk_map_update(). min_doc may be NULL there, because only
  // error messages use it. For a chunk that was read from a map, call chunk_docs().
  const bson_t *min_doc, *max_doc;
  const char *shard;
  uint32_t major, minor;
  bool jumbo;
  uint16_t shard_number; // set only in a chunk that was read; see chunk_map_shard_number()
};

// Builds a map from all chunks of a collection, in any order. `generation` supplies the epoch and the timestamp. Fails
// with IncompatibleShardingMetadata (105), which names the gap or overlap.
[[nodiscard]] struct chunk_map *chunk_map_make(const bson_t *pattern, const struct chunk_version *generation,
                                               const struct chunk *chunks, size_t n, struct error *err);
// Returns a new map in which `changed` replaces the chunks that it overlaps. The old map is not modified.
[[nodiscard]] struct chunk_map *chunk_map_update(const struct chunk_map *old, const struct chunk *changed, size_t n,
                                                 struct error *err);
struct chunk_map *chunk_map_ref(struct chunk_map *m);
void chunk_map_unref(struct chunk_map *m);

const struct shard_key *chunk_map_key(const struct chunk_map *m);
struct chunk_version chunk_map_version(const struct chunk_map *m); // Returns the collection version.
// Returns the shard version. For a shard without chunks, this is 0|0 in the collection's generation.
struct chunk_version chunk_map_shard_version(const struct chunk_map *m, const char *shard);
size_t chunk_map_count(const struct chunk_map *m);
// Returns the number of chunks on the shard.
size_t chunk_map_shard_count(const struct chunk_map *m, const char *shard);
size_t chunk_map_memory(const struct chunk_map *m); // Returns the size in bytes.
// A map numbers its shards from 0, so that callers can index arrays by shard. chunk_map_shard_numbers() returns the
// count of numbers. chunk_map_shard_number() returns that count for an unknown shard.
size_t chunk_map_shard_numbers(const struct chunk_map *m);
size_t chunk_map_shard_number(const struct chunk_map *m, const char *shard);

void chunk_map_find(const struct chunk_map *m, struct shard_point at, struct chunk *out);
// Calls fn for the chunks that overlap [low, high], in order, until fn returns false. Both bounds are inclusive,
// because MongoDB targets $lt like $lte.
void chunk_map_each(const struct chunk_map *m, struct shard_point low, struct shard_point high,
                    bool (*fn)(void *ctx, const struct chunk *c), void *ctx);
void chunk_map_all(const struct chunk_map *m, bool (*fn)(void *ctx, const struct chunk *c), void *ctx);
// Returns the chunk's bounds as documents.
void chunk_docs(const struct chunk_map *m, struct arena *a, const struct chunk *c, const bson_t **min,
                const bson_t **max);
// Returns true if `shard` owns the point. A shard uses it to filter out orphans.
bool chunk_map_owned_by(const struct chunk_map *m, struct shard_point at, const char *shard);
// Calls fn for each shard that has a chunk, in name order.
void chunk_map_shards(const struct chunk_map *m, bool (*fn)(void *ctx, const char *shard), void *ctx);

struct owner_list { // an unordered set of shards, whose names point into the map
  const char **names;
  size_t n;
  bool *seen;
};
struct owner_list chunk_map_no_owners(const struct chunk_map *m, struct arena *a);
// Adds the owners of the chunks that overlap [low, high]. It works block by block, and stops when the list has all
// shards.
void chunk_map_add_owners(const struct chunk_map *m, struct shard_point low, struct shard_point high,
                          struct owner_list *l);

#endif
