// The demonstrations of the balancer. Each replaces its own collection in VIEW_DB, and then observes the cluster's real
// balancer. They change no setting of the cluster, so they fail if the balancer is stopped. After a failure, they try to
// drop their collection. Both functions yield.
#ifndef SHARDLET_MONGOS_LIVE_VIEW_DEMO_BALANCER_H
#define SHARDLET_MONGOS_LIVE_VIEW_DEMO_BALANCER_H

#include "mongos/tools/live_view/internal.h"

// Loads a collection on one shard, and waits until the balancer has distributed it.
[[nodiscard]] bool demo_balancer(struct operation *op, struct view *v, struct error *err);
// Waits until the balancer marks a chunk as jumbo, and then resolves it by refining the shard key.
[[nodiscard]] bool demo_jumbo(struct operation *op, struct view *v, struct error *err);

#endif
