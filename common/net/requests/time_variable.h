// $$CLUSTER_TIME has one value for a whole command, on all shards: the daemon that a client asks writes it into the
// command's `let`, with which it goes wherever variables do.
#ifndef SHARDLET_NET_TIME_VARIABLE_H
#define SHARDLET_NET_TIME_VARIABLE_H

#include "common/net/cluster_time.h"
#include "common/net/requests/command.h"

// Replaces r->body if the command mentions the variable and has no value for it yet.
void time_variable_bind(struct request *r, const struct cluster_clock *clock);

#endif
