// Makes the launcher the controller of the fault commands. It cuts through signals and shared memory, so that a cut or a
// repair also reaches a paused daemon.
#ifndef SHARDLET_CLUSTER_FLEET_CONTROLLER_H
#define SHARDLET_CLUSTER_FLEET_CONTROLLER_H

#include "common/tools/control/controller.h"
#include "deploy/cli/cluster/fleet.h"

// Returns a controller with the current states of all daemons, in op's arena. May yield.
struct controller fleet_controller(struct operation *op, struct fleet *f);
// Returns a controller with a given roster of the fleet. Does not yield.
struct controller fleet_controller_of(struct fleet *f, struct roster *roster);

#endif
