// Sets the chunk size, and explains what the balancer does with an added or a draining shard.
#ifndef SHARDLET_LAUNCHER_BALANCING_H
#define SHARDLET_LAUNCHER_BALANCING_H

#include "deploy/cli/cluster/fleet.h"

// Reaches a cluster with or without a launcher.
struct cluster_access {
  // Runs a command on a router if `set` is NULL, and otherwise on the primary of that shard or of "config". May yield.
  bool (*call)(struct operation *op, void *ctx, const char *set, const char *db, const bson_t *body,
               const bson_t **reply, struct error *err);
  void *ctx;
};

// Stores --chunkSize in config.settings, if it was given. May yield.
[[nodiscard]] bool balancing_set_chunk_size(struct operation *op, struct fleet *f, struct error *err);
// Returns the balancer's forecast for the first few collections. Each line begins with a newline. Call it after a shard
// was added. May yield.
const char *balancing_forecast(struct operation *op, const struct cluster_access *c);
// Fails if the balancer will move none of the chunks on a draining shard, and names the cause. May yield.
[[nodiscard]] bool balancing_check_draining(struct operation *op, const struct cluster_access *c, const char *shard,
                                            struct error *err);
// Returns a sentence that names the balancing window, with a space before it, or "" if there is none. May yield.
const char *balancing_window_note(struct operation *op, const struct cluster_access *c);

#endif
