// Internal to chunk_map: the structure that chunk_map.c reads and chunk_map_build.c makes.
#ifndef SHARDLET_SHARDING_CHUNK_MAP_INTERNAL_H
#define SHARDLET_SHARDING_CHUNK_MAP_INTERNAL_H

#include "common/sharding/chunk_block.h"
#include "common/sharding/chunk_map.h"

// What all maps of one generation share: the key pattern, its outermost bounds, and the shards' names.
struct chunk_map_common {
  size_t refs;
  struct arena *arena; // names are only ever added, so a map's table of names stays valid
  struct shard_key key;
  struct key min, max; // encodings of the all-MinKey and the all-MaxKey bound
};

struct map_shard {
  const char *name;
  uint32_t major, minor; // the highest version of its chunks
  uint32_t count;
  // During a build: the block with that version was removed, and no added block has an equal or higher one.
  bool doubtful;
};

struct chunk_map {
  size_t refs;
  struct chunk_map_common *common;
  struct chunk_version version; // the collection version
  size_t count;
  struct block **blocks; // in key order
  uint64_t *prefixes;    // the key prefix of each block's last upper bound
  size_t n_blocks;
  struct map_shard *shards;  // indexed by the blocks' shard numbers; `count` is 0 for a shard without chunks
  uint16_t *by_name;         // indexes into `shards`, sorted by name
  size_t n_shards, n_owners; // n_owners counts the shards that have a chunk
};

void chunk_map_common_unref(struct chunk_map_common *c);
// Returns true if the map knows the name. Sets *at to its index in `by_name`, or to the index at which it would be
// inserted.
bool chunk_map_find_name(const struct chunk_map *m, const char *name, size_t *at);
size_t chunk_map_block_of(const struct chunk_map *m, struct key key); // Returns the block with the key's chunk.

#endif
