// Random values for the daemons' tunables, so that a small workload takes the code paths of a large one.
#ifndef SHARDLET_CHAOS_TUNING_H
#define SHARDLET_CHAOS_TUNING_H

#include "tests/chaos/rng.h"

enum { TUNING_BYTES = 6144 };

struct tuning { // command line arguments, each with a leading space
  char members[TUNING_BYTES], routers[TUNING_BYTES];
};

// Gives each tunable, with the probability `percent`, a value between its minimum and its default.
void tuning_draw(struct tuning *t, uint64_t seed, int percent);
// Returns a number from `least` to `most`. Each order of magnitude is equally likely.
int64_t draw_magnitude(struct rng *r, int64_t least, int64_t most);

#endif
