// Handles the orphans that the migrations of chaos and of shard key rules leave. A shard normally keeps them for
// orphanCleanupDelaySecs. Until then they count in statistics, index builds read them, and their range cannot return.
// All functions yield.
#ifndef SHARDLET_MONGOS_CHAOS_ORPHANS_H
#define SHARDLET_MONGOS_CHAOS_ORPHANS_H

#include "mongos/router.h"

// Returns true if the shard has a range deletion that overlaps [min, max), or if the shard does not reply.
bool orphans_overlap(struct operation *op, struct router *rt, const char *shard, const char *ns, const bson_t *min,
                     const bson_t *max);
// Deletes the collection's orphans, except for the ranges that a member still reads. Returns whether it has deleted a
// range. After an error, the orphans are deleted at the usual time.
bool orphans_release(struct operation *op, struct router *rt, const char *ns);
// Deletes the orphans of all collections, including those that a cursor could still return. Call it only after all
// documents were deleted, because it may delete the other documents of these collections too.
[[nodiscard]] bool orphans_purge(struct operation *op, struct router *rt, struct error *err);

#endif
