// Runs a command on the primary of one of the launcher's replica sets.
#ifndef SHARDLET_LAUNCHER_PRIMARY_CALL_H
#define SHARDLET_LAUNCHER_PRIMARY_CALL_H

#include "deploy/cli/cluster/fleet.h"

struct primary_call {
  const bson_t *body; // an idempotent command for the database admin
  int64_t timeout_ms; // of each attempt
  // A successful call sets these. The reply is in the operation's arena.
  const struct member *primary;
  const bson_t *reply;
};

// Waits for an election if one is possible, and repeats the command after a failover. May yield.
[[nodiscard]] bool primary_call_run(struct operation *op, struct set *set, struct primary_call *call,
                                    struct error *err);

#endif
