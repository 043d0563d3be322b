// What is done of a statement that changes many documents, when some shards executed it and others have to be asked
// again by newer placement, in which ranges may have moved between them.
//
// Invariant: a shard that executed the statement has reached each document of the ranges that were its own by the
// routing table of that round (shardd/metadata/long_writes.h keeps them there meanwhile). So each range is done by one
// shard, whoever has it later, and whatever the shard key is by then.
#ifndef SHARDLET_MONGOS_COVERAGE_H
#define SHARDLET_MONGOS_COVERAGE_H

#include "common/sharding/chunk_map.h"
#include "mongos/writes/write_batch.h"

struct coverage;

// `shard` executed the statement, routed by m. *c NULL: the first one. Lives in `a`.
void coverage_add(struct coverage **c, struct arena *a, struct chunk_map *m, const char *shard);
// Leaves out the targets that have nothing left to do, and says of the others what is left (batch_targeting.only),
// where that is not all that they have by m. m NULL: the collection is not tracked any more.
void coverage_restrict(const struct coverage *c, struct arena *a, const struct chunk_map *m, struct batch_targeting *t);

#endif
