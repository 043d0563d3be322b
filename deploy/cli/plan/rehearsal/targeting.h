// Asks the router which shards the logged queries reach. Each filter is sent as the explain of a find, with the
// verbosity queryPlanner, so no logged operation is executed.
#ifndef SHARDLET_CLI_PLAN_TARGETING_H
#define SHARDLET_CLI_PLAN_TARGETING_H

#include "deploy/cli/plan/rehearsal/session.h"

// Sets the measured shares of the queries, unless the input has none that can be routed. Yields.
[[nodiscard]] bool measure_targeting(struct session *s, struct rehearsed_collection *c, struct error *err);

#endif
