// Sorts many encoded keys.
#ifndef SHARDLET_BSON_KEY_ORDER_H
#define SHARDLET_BSON_KEY_ORDER_H

#include <endian.h>
#include <string.h>

#include "common/bson/key.h"

// Returns the first 8 bytes of a key as a number. If the prefixes of two keys differ, they have the order of the keys.
static inline uint64_t key_prefix(struct key k) {
  uint64_t prefix = 0;
  if (k.len >= sizeof prefix)
    memcpy(&prefix, k.data, sizeof prefix);
  else if (k.len)
    memcpy(&prefix, k.data, k.len);
  return be64toh(prefix);
}

struct ordered_key {
  uint64_t prefix;
  size_t position; // in the given array
};

// Returns the n positions in ascending order of their keys. Equal keys keep their order. The caller releases the result
// with memory_free(). Does not yield.
struct ordered_key *keys_order(const struct key *keys, size_t n);

#endif
