// Chooses the start time of a change stream that does not specify one.
#ifndef SHARDLET_MONGOS_START_TIME_H
#define SHARDLET_MONGOS_START_TIME_H

#include "mongos/router.h"

// Returns a cluster time that is not earlier than any write that was acknowledged before the request, through any
// router. It asks the shards, because this router's clock reflects only its own traffic. With an old time, a new stream
// could report a drop from long ago and end. A shard that does not reply soon is ignored. Each shard's log is then made
// to reach the time, so that every later write has a later time, even after a failover.
//
// If a write to the collection is running on this router, the result is the router's clock instead, as in MongoDB.
// Programs call watch() and then write without waiting for the stream to open. Their driver may send the write first,
// and they still expect its event.
uint64_t present_time(struct request *r);

#endif
