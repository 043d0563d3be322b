// Handles the orphans that injected migrations leave. A range cannot return to a shard that has orphans in it, and a
// shard normally keeps them for orphanCleanupDelaySecs. Both functions yield.
#ifndef SHARDLET_MONGOS_CHAOS_ORPHANS_H
#define SHARDLET_MONGOS_CHAOS_ORPHANS_H

#include "mongos/router.h"

// Returns true if the shard has a range deletion that overlaps [min, max), or if the shard does not reply.
bool orphans_overlap(struct operation *op, struct router *rt, const char *shard, const char *ns, const bson_t *min,
                     const bson_t *max);
// Ends the delay of each range deletion of the collection, unless a member of its shard still reads the range. After an
// error, the orphans are deleted at the usual time.
void orphans_release(struct operation *op, struct router *rt, const char *ns);

#endif
