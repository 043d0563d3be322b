// The distances between the regions of a run. They come from the real command `delay`, so the daemons hold their messages
// themselves. Only the driver's main thread may call these functions.
#ifndef SHARDLET_SIMULATOR_REGIONS_H
#define SHARDLET_SIMULATOR_REGIONS_H

#include "tests/simulator/driver/driver.h"

// Sets, changes or ends the delay of a random region. A command that meets another fault may fail.
void regions_change_delay(struct fleet *f, struct rng *rng);
// Heals the cluster and ends all delays. It is a violation if the daemons do not agree on the delays before that, or if
// one of them keeps a delay afterwards.
void regions_end_delays(struct fleet *f);

#endif
