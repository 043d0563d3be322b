// Where a change stream begins that names no start.
#ifndef SHARDLET_MONGOS_START_TIME_H
#define SHARDLET_MONGOS_START_TIME_H

#include "mongos/router.h"

// A cluster time by which all had happened that was acknowledged before the request, through whichever router. The
// shards are asked, for this router's own clock knows only what passed through it: a new stream would be told of a drop
// that was long before, and end. One that does not answer soon is left out. The log of each shard is then made to
// reach that time, so that every later write has a later time, also after a failover.
//
// But while a write to the collection is under way here it is the router's clock, as in MongoDB: programs call watch()
// and write without waiting for the stream to be open, their driver may send the write first, and they expect its
// event.
uint64_t present_time(struct request *r);

#endif
