// Change streams on a router, which merge the events of all shards into one order.
//
// Each shard returns its events in log order, and reports the time up to which it has read. The router emits an event
// when every other shard has read past the event's time. It asks idle shards to advance with _reachTime, which costs
// each of them an empty log entry. An event therefore waits a few milliseconds, and not until the next write on those
// shards. With realisticFailures, a client's stream does wait for that write or for the shard's periodic no-op, as on MongoDB.
//
// The config servers are another source, which reports changes to the list of shards. A new shard is read from the time
// of its addition, and a removed shard is read up to the time of its removal (removed_shards.h).
//
// Invariant: each source is read without gaps or repetitions, even across a failover. If the cursor on a source is
// lost, the router opens a new one after the last position.
#ifndef SHARDLET_MONGOS_CHANGE_STREAM_H
#define SHARDLET_MONGOS_CHANGE_STREAM_H

#include "common/service/requests/command.h"

// Opens a change stream and appends its first batch to the reply. May yield.
[[nodiscard]] bool run_change_stream(struct request *r, const bson_t *stages, bson_t *reply, struct error *err);

#endif
