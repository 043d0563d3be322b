// Implements the control requests "add-shard" and "remove-shard" (control.h). Each function appends the fields of the
// reply.
#ifndef SHARDLET_LAUNCHER_SHARDS_H
#define SHARDLET_LAUNCHER_SHARDS_H

#include "deploy/cli/cluster/balancing.h"

[[nodiscard]] bool shard_add(struct operation *op, struct fleet *f, const bson_t *request, bson_t *reply,
                             struct error *err);
[[nodiscard]] bool shard_remove(struct operation *op, struct fleet *f, const bson_t *request, bson_t *reply,
                                struct error *err);

// The remaining functions are the parts that need no launcher.

// Runs {COMMAND: name} on a router.
[[nodiscard]] bool shards_command(struct operation *op, const struct cluster_access *c, const char *command,
                                  const char *name, const bson_t **result, struct error *err);
// Adds a running replica set as a shard.
[[nodiscard]] bool shard_add_set(struct operation *op, const struct cluster_access *c, const char *name,
                                 const char *address, bson_t *reply, struct error *err);
// Starts or advances the removal of a shard. `progress` is the text of the preceding step's reply, or NULL.
[[nodiscard]] bool shard_drain(struct operation *op, const struct cluster_access *c, const char *name,
                               const char *progress, bson_t *reply, struct error *err);
int64_t shard_drain_pause_ms(const bson_t *reply); // Returns the time to wait between this reply and the next step.

#endif
