// A table that keeps a number for each of the most recent keys. A key is a collection's UUID and an id within that
// collection. All zero is the empty table. No function here yields.
#ifndef SHARDLET_NODE_RECENT_H
#define SHARDLET_NODE_RECENT_H

#include <stddef.h>
#include <stdint.h>

enum { RECENT_KEYS = 256 };

struct recent {
  struct {
    uint8_t uuid[16];
    uint32_t id;
    uint64_t value;
  } rows[RECENT_KEYS];
  size_t added;
};

// Adds a key. If the table is full, the key replaces the oldest one.
void recent_put(struct recent *r, const uint8_t uuid[16], uint32_t id, uint64_t value);
// Returns the newest value of the key, or 0 if the table does not have the key.
uint64_t recent_get(const struct recent *r, const uint8_t uuid[16], uint32_t id);

#endif
