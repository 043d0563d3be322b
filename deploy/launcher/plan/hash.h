// Fast hashes for sketches and sampling. They are unrelated to the hash of a hashed shard key. They have no random seed,
// so the same input always gives the same report.
#ifndef SHARDLET_LAUNCHER_PLAN_HASH_H
#define SHARDLET_LAUNCHER_PLAN_HASH_H

#include <stdint.h>
#include <string.h>

// This is the output function of the SplitMix64 generator.
static inline uint64_t hash_number(uint64_t x) {
  x += UINT64_C(0x9e3779b97f4a7c15);
  x = (x ^ x >> 30) * UINT64_C(0xbf58476d1ce4e5b9);
  x = (x ^ x >> 27) * UINT64_C(0x94d049bb133111eb);
  return x ^ x >> 31;
}

static inline uint64_t hash_memory(uint64_t seed, const uint8_t *data, size_t len) {
  uint64_t hash = seed << 32 ^ len, word = 0;
  if (len < sizeof word) {
    for (size_t i = 0; i < len; i++) word = word << 8 | data[i];
    return hash_number(hash_number(hash) ^ word);
  }
  hash *= UINT64_C(0x9e3779b97f4a7c15);
  for (size_t at = 0; at + sizeof word < len; at += sizeof word) {
    memcpy(&word, data + at, sizeof word);
    hash = hash_number(hash ^ word);
  }
  memcpy(&word, data + len - sizeof word, sizeof word);
  return hash_number(hash ^ word);
}

#endif
