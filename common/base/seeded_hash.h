// The hash function of tables whose keys a client can choose.
#ifndef SHARDLET_BASE_SEEDED_HASH_H
#define SHARDLET_BASE_SEEDED_HASH_H

#include <stddef.h>
#include <stdint.h>

// Returns a hash that depends on a random seed of the process, so that a client cannot choose keys that collide.
uint32_t seeded_hash(const void *bytes, size_t len);

#endif
