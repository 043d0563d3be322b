// Reads at one time on all shards: readConcern {level: "snapshot"} outside of transactions.
#ifndef SHARDLET_MONGOS_SNAPSHOT_H
#define SHARDLET_MONGOS_SNAPSHOT_H

#include "mongos/router.h"

// The time of a snapshot that begins now, after whatever this router has acknowledged.
uint64_t snapshot_time(struct router *rt, const struct request *r);

// Runs a reading command. With the level snapshot every shard is told the same time, the client's or one that is chosen
// here, and the reply says it. A chosen one is replaced when a shard cannot serve it (any more), and once when a shard
// has later writes, which another router may have acknowledged.
bool snapshot_read(struct request *r, bool (*run)(struct request *r, bson_t *reply, struct error *err), bson_t *reply,
                   struct error *err);

#endif
