// Lets the ranges of a draining shard return to shards that still have orphans in them. That is the usual case for a
// shard that was added a few minutes ago. Other recipients would avoid the wait too, but they would leave the data uneven.
#ifndef SHARDLET_CONFIGSVR_DRAIN_ORPHANS_H
#define SHARDLET_CONFIGSVR_DRAIN_ORPHANS_H

#include "configsvr/balancer/balancer_view.h"

// Ends the delay of the orphans that overlap a chunk of a draining shard. The delay protects the queries of secondaries,
// so it continues for a range that a secondary still reads. Returns true if it has ended a delay. The collection must be
// open. May yield.
bool drain_orphans_release(struct operation *op, const struct balancer_view *v, const struct collection_view *c,
                           struct remotes *remotes);
// Removes from c->orphans those whose delay drain_orphans_release() would end, and changes nothing on the shards.
// Returns true if it has removed any. May yield.
bool drain_orphans_rehearse(struct operation *op, const struct balancer_view *v, struct collection_view *c,
                            struct remotes *remotes);

#endif
