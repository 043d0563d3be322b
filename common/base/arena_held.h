// How much memory goes with an arena, also outside of it: for what stays long, as a cursor does.
#ifndef SHARDLET_BASE_ARENA_HELD_H
#define SHARDLET_BASE_ARENA_HELD_H

#include "common/base/arena.h"

// Both count until `a` is reset or freed, and have to live as long.
void arena_holds_bytes(struct arena *a, const size_t *bytes);
void arena_holds_arena(struct arena *a, const struct arena *other);
size_t arena_held(const struct arena *a); // arena_bytes(), and those as they are now

// Returns an arena whose blocks do not count toward the memory limit of the running command. See cache_memory.h.
struct arena *arena_new_uncharged(void);

#endif
