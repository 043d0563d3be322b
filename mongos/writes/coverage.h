// Tracks the finished ranges of a multi-document statement. Some shards may execute the statement while others reject
// it as stale. Those get it again under a newer placement, in which ranges may have moved between the shards.
//
// Invariant: a shard that has executed the statement has reached every document of the ranges that it owned in that
// round's routing table, because shardd/metadata/long_writes.h keeps them there meanwhile. Each range is therefore
// processed by exactly one shard, even if its owner or the shard key changes later.
#ifndef SHARDLET_MONGOS_COVERAGE_H
#define SHARDLET_MONGOS_COVERAGE_H

#include "common/sharding/chunk_map.h"
#include "mongos/writes/write_batch.h"

struct coverage;

// Records that `shard` has executed the statement under the routing table `m`. If *c is NULL, creates the coverage in
// `a`.
void coverage_add(struct coverage **c, struct arena *a, struct chunk_map *m, const char *shard);
// Removes the targets that have no unfinished range. If only some of a target's ranges in `m` are unfinished, lists
// them in batch_targeting.only. `m` is NULL if the collection is no longer tracked.
void coverage_restrict(const struct coverage *c, struct arena *a, const struct chunk_map *m, struct batch_targeting *t);

#endif
