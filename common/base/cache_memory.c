// See cache_memory.h.
#include "common/base/cache_memory.h"

#include <stdatomic.h>

#include "common/base/arena_held.h"
#include "common/base/memory_shares.h"

enum { SMALL_BYTES = 256 << 10, STEP_BYTES = 1 << 20 };

static _Atomic size_t booked_by_all;

static void free_cache(void *arg) {
  struct cache_memory *c = arg;
  booked_by_all -= c->booked;
  arena_free(c->arena);
}

struct cache_memory *cache_memory_new(struct arena *owner) {
  struct cache_memory *c = arena_alloc(owner, sizeof *c);
  *c = (struct cache_memory){.arena = arena_new_uncharged()};
  arena_on_free(owner, free_cache, c);
  return c;
}

bool cache_memory_admits(struct cache_memory *c, size_t bytes) {
  size_t wanted = arena_bytes(c->arena) + bytes;
  if (wanted <= c->booked + SMALL_BYTES) return true;
  size_t more = wanted - c->booked + STEP_BYTES;
  if (booked_by_all + more > memory_for_buffer(SIZE_MAX) || memory_spare().usual < (int64_t)more) return false;
  booked_by_all += more;
  c->booked += more;
  return true;
}

void cache_memory_clear(struct cache_memory *c) {
  booked_by_all -= c->booked;
  c->booked = 0;
  arena_reset(c->arena);
}
