// Keeps faults and their consequences away from the transactions that chaos spares.
#ifndef SHARDLET_MONGOS_CHAOS_SHELTER_H
#define SHARDLET_MONGOS_CHAOS_SHELTER_H

#include "mongos/tools/chaos/gate.h"

// Prepares a request of such a transaction. May wait for a running fault, and fails if the request is killed meanwhile.
[[nodiscard]] bool shelter_admit(struct gate *g, struct request *r, struct error *err);

#endif
