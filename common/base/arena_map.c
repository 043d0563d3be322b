// See arena_map.h.
#include "common/base/arena_map.h"

static void free_map(void *map) {
  map_free(map, NULL);
}

struct map *map_in_arena(struct arena *a) {
  struct map *m = map_new();
  arena_on_free(a, free_map, m);
  return m;
}
