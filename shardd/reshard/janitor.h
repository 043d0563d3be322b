// What changes of shard keys leave behind on a shard: parts whose leader is gone, copies that will not take over, and
// replaced collections once nobody reads them.
#ifndef SHARDLET_SHARDD_RESHARD_JANITOR_H
#define SHARDLET_SHARDD_RESHARD_JANITOR_H

#include "shardd/shard.h"

// The primary's worker. It rests while there is none of these; when it is killed all parts end.
void janitor_run(struct operation *op, void *shard);

#endif
