// Fast hash functions and seeded random numbers. None of them is cryptographic, and none is the hash of a hashed shard
// key. Their results must never change, because data files, resume tokens, baselines and chaos seeds depend on them.
#ifndef SHARDLET_BASE_FAST_HASH_H
#define SHARDLET_BASE_FAST_HASH_H

#include <stddef.h>
#include <stdint.h>

#define FNV1A_64_BASIS UINT64_C(0xcbf29ce484222325)
#define GOLDEN_RATIO_64 UINT64_C(0x9e3779b97f4a7c15)

// Adds the bytes to an FNV-1a hash. The first call passes FNV1A_64_BASIS or a seed.
static inline uint64_t fnv1a_64(uint64_t hash, const void *data, size_t len) {
  for (size_t i = 0; i < len; i++) hash = (hash ^ ((const uint8_t *)data)[i]) * UINT64_C(0x100000001b3);
  return hash;
}

static inline uint32_t fnv1a_32(const void *data, size_t len) {
  uint32_t hash = UINT32_C(0x811c9dc5);
  for (size_t i = 0; i < len; i++) hash = (hash ^ ((const uint8_t *)data)[i]) * UINT32_C(0x01000193);
  return hash;
}

// Spreads the bits of a word with one multiplication.
static inline uint64_t hash_mix(uint64_t word) {
  word *= GOLDEN_RATIO_64;
  return word ^ word >> 32;
}

// Advances the state of a SplitMix64 generator, and returns its next number. Any value is a valid seed. See Steele, Lea
// and Flood, "Fast splittable pseudorandom number generators".
static inline uint64_t splitmix64(uint64_t *state) {
  uint64_t z = *state += GOLDEN_RATIO_64;
  z = (z ^ z >> 30) * UINT64_C(0xbf58476d1ce4e5b9);
  z = (z ^ z >> 27) * UINT64_C(0x94d049bb133111eb);
  return z ^ z >> 31;
}

#endif
