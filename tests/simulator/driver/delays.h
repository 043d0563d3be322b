// An operator who changes the secondaryDelaySecs of the shards' members while the faults last. Only the driver's main thread
// may call these functions.
#ifndef SHARDLET_SIMULATOR_DELAYS_H
#define SHARDLET_SIMULATOR_DELAYS_H

#include "tests/simulator/driver/driver.h"

void delays_start(struct run *run);
// Stops the operator, heals the cluster and removes all delays.
void delays_finish(void);

#endif
