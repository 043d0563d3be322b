// Change streams over the whole cluster: what the shards give, in one order.
//
// Each shard gives its events in the order of its log, and says up to which time it was read. An event goes out when
// every other shard has been read beyond it. Those that have nothing to say are asked to get there (_reachTime), which
// costs an idle one an empty entry: so an event waits for some milliseconds, not for the next write of somebody else.
//
// The config servers are one more source, for the list of shards: one that is added is read from that time on, and one
// that is removed up to it (removed_shards.h).
//
// invariant: a source is read without a gap and without a repetition, whoever leads it: what follows its last place is
// asked for anew when its cursor is lost.
#ifndef SHARDLET_MONGOS_CHANGE_STREAM_H
#define SHARDLET_MONGOS_CHANGE_STREAM_H

#include "common/service/requests/command.h"

bool run_change_stream(struct request *r, const bson_t *stages, bson_t *reply, struct error *err);

#endif
