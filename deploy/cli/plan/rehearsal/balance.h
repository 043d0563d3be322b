// Shards a loaded collection with the script's commands, and waits for the balancer.
#ifndef SHARDLET_CLI_PLAN_BALANCE_H
#define SHARDLET_CLI_PLAN_BALANCE_H

#include "deploy/cli/plan/rehearsal/session.h"

// Sets the collection's chunk size and its numbers of chunks, and leaves the balancer stopped. Yields.
[[nodiscard]] bool shard_and_balance(struct session *s, struct rehearsed_collection *c, struct error *err);

#endif
