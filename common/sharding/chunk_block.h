// Internal to chunk_map: a block of up to 512 chunks in one allocation, immutable once built, shared by reference
// count.
//
// A block stores only upper bounds, because a chunk begins where its predecessor ends, which may be in the previous
// block. Each bound is stored twice: encoded for comparisons, and as values for display. The values form a document
// with empty field names, because the key pattern has the names. The first 8 bytes of each encoding are in a separate
// array, so that a search touches few cache lines.
#ifndef SHARDLET_SHARDING_CHUNK_BLOCK_H
#define SHARDLET_SHARDING_CHUNK_BLOCK_H

#include <stddef.h>
#include <stdint.h>

#include "common/bson/key.h"

enum { BLOCK_CHUNKS = 512 };

struct block_item { // a chunk to add to a block, or a view of a chunk in a block
  struct key max;
  const uint8_t *values; // document with empty names
  uint32_t values_len;
  uint32_t major, minor;
  uint16_t shard; // position in the map's table of names
  bool jumbo;
};

struct block_shard { // a summary of one shard's chunks in a block
  uint16_t shard;
  uint16_t count;
  uint32_t major, minor; // the highest version
};

struct block {
  size_t refs, bytes;
  uint32_t n, n_shards;
  uint64_t *prefixes;   // first 8 bytes of each encoded upper bound, big-endian, zero-padded
  uint32_t *key_ends;   // the end offset of each bound in `keys`
  uint32_t *value_ends; // the end offset of each bound in `values`
  uint32_t *majors, *minors;
  struct block_shard *shards;
  uint16_t *shard_of;
  uint8_t *jumbo;
  uint8_t *keys, *values;
};

struct block *block_make(const struct block_item *items, size_t n); // 1 <= n <= BLOCK_CHUNKS; one reference
struct block *block_ref(struct block *b);
void block_unref(struct block *b);
struct key block_max(const struct block *b, size_t i);
struct block_item block_item_at(const struct block *b, size_t i); // Returns a view into the block.
// Returns the index of the first chunk whose upper bound is above `key`, or b->n if there is none. If `after` is false,
// an upper bound equal to `key` also qualifies.
size_t block_search(const struct block *b, struct key key, uint64_t prefix, bool after);

#endif
