// See tuning.h.
#include "tests/chaos/tuning.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/tunables.h"

enum { AUTOMATIC_FACTOR = 64 }; // limits the draws of a tunable whose default lets the daemon choose

// Uses integers only, because the results of exp() can differ between machines.
int64_t draw_magnitude(struct rng *r, int64_t least, int64_t most) {
  int low = 64 - __builtin_clzll((uint64_t)least | 1), high = 64 - __builtin_clzll((uint64_t)most | 1);
  int bits = rng_between(r, low, high);
  int64_t from = bits == low ? least : INT64_C(1) << (bits - 1), to = bits == high ? most : (INT64_C(1) << bits) - 1;
  return from + (int64_t)(rng_next(r) % (uint64_t)(to - from + 1));
}

static void append(char arguments[TUNING_BYTES], const char *name, int64_t value) {
  size_t n = strlen(arguments), room = TUNING_BYTES - n;
  if ((size_t)snprintf(arguments + n, room, " --setParameter %s=%lld", name, (long long)value) >= room) abort();
}

void tuning_draw(struct tuning *t, uint64_t seed, int percent) {
  *t->members = *t->routers = '\0';
  for (const struct tunable *row = tunable_table; row->name; row++) {
    struct rng r = rng_stream(seed, row->name); // a new row then leaves the other draws unchanged
    if (!rng_chance(&r, percent)) continue;
    int64_t most = row->initial < row->min ? row->min * AUTOMATIC_FACTOR : row->initial;
    // The smaller of two draws is used, because only a small value changes the path that a test takes.
    int64_t first = draw_magnitude(&r, row->min, most), second = draw_magnitude(&r, row->min, most);
    int64_t value = first < second ? first : second;
    append(t->members, row->name, value);
    if (row->value) append(t->routers, row->name, value);
  }
}
