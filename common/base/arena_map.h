// Maps that live as long as an arena.
#ifndef SHARDLET_BASE_ARENA_MAP_H
#define SHARDLET_BASE_ARENA_MAP_H

#include "common/base/arena.h"
#include "common/base/map.h"

// Returns an empty map that is freed with the arena. The caller owns its values. Does not yield.
struct map *map_in_arena(struct arena *a);

#endif
