// The process that a cluster belongs to: `shardlet up`.
#ifndef SHARDLET_LAUNCHER_LAUNCHER_H
#define SHARDLET_LAUNCHER_LAUNCHER_H

#include "deploy/launcher/fleet.h"

int launcher_run(int argc, char **argv); // returns the exit code

#endif
