// Accounts for the memory that belongs to an arena, including memory outside it. Long-lived objects such as cursors use
// this.
#ifndef SHARDLET_BASE_ARENA_HELD_H
#define SHARDLET_BASE_ARENA_HELD_H

#include "common/base/arena.h"

// These functions add a counter or another arena to arena_held() until `a` is reset or freed. The counter or arena must
// live that long.
void arena_holds_bytes(struct arena *a, const size_t *bytes);
void arena_holds_arena(struct arena *a, const struct arena *other);
size_t arena_held(const struct arena *a); // Returns arena_bytes() plus the current size of these holdings.

// Returns an arena whose blocks do not count toward the memory limit of the running command. See cache_memory.h.
struct arena *arena_new_uncharged(void);

#endif
