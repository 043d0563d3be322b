// See seeded_hash.h.
#include "common/base/seeded_hash.h"

#include <string.h>

#include "common/base/clock.h"
#include "common/base/fast_hash.h"

static uint64_t seed;

__attribute__((constructor)) static void choose_seed(void) {
  seed = random_u64();
}

uint32_t seeded_hash(const void *bytes, size_t len) {
  const unsigned char *at = bytes;
  uint64_t h = hash_mix(len ^ seed), word;
  for (; len >= sizeof word; len -= sizeof word, at += sizeof word) {
    memcpy(&word, at, sizeof word);
    h = hash_mix(hash_mix(h ^ word));
  }
  for (word = 0; len; len--) word = word << 8 | *at++;
  return (uint32_t)hash_mix(hash_mix(h ^ word));
}
