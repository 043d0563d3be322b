// Ports of clusters on this machine.
#ifndef SHARDLET_LAUNCHER_PORTS_H
#define SHARDLET_LAUNCHER_PORTS_H

#include "common/base/error.h"

// Takes `n` neighbouring ports from `port` on, on loopback and on `bind`. While this process lives no other launcher
// gets them, also between the check and the moment when a daemon listens, or while a killed one is down.
[[nodiscard]] bool ports_take(int port, int n, struct error *err);
// Returns true if a launcher has taken the port.
bool ports_is_taken(int port);
// The first of `n` free neighbours, taken; 0 = none found. Below the ports that outgoing connections get.
int ports_find(int n);

#endif
