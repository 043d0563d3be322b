// The shard's additions to serverStatus and to collection statistics.
#ifndef SHARDLET_SHARDD_STATUS_H
#define SHARDLET_SHARDD_STATUS_H

#include "shardd/shard.h"

void status_hooks(struct shard *sh, struct node_hooks *hooks); // Sets server_status and collection_stats.

#endif
