// Reads at one time on all shards: readConcern {level: "snapshot"} outside of transactions.
#ifndef SHARDLET_MONGOS_SNAPSHOT_H
#define SHARDLET_MONGOS_SNAPSHOT_H

#include "mongos/routing/placement.h"

// The time of a snapshot that begins now, after whatever this router has acknowledged.
uint64_t snapshot_time(struct router *rt, const struct request *r);

// Runs a reading command. With the level snapshot every shard is told the same time, the client's or one that is chosen
// here, and the reply says it. A chosen one is replaced when a shard cannot serve it (any more), and once when a shard
// has later writes, which another router may have acknowledged.
bool snapshot_read(struct request *r, bool (*run)(struct request *r, bson_t *reply, struct error *err), bson_t *reply,
                   struct error *err);

// Like routed_run() for the request's namespace. If the request reads a snapshot, fn targets the shards that owned the
// chunks at the snapshot's time. Fails with StaleChunkHistory or SnapshotUnavailable if these are unknown.
bool snapshot_routed_run(struct request *r, const char *what, routed_fn fn, void *ctx, struct error *err);
// Checks a transaction's call that was routed by the current table. Fails with MigrationConflict if the shard has
// received a chunk since the transaction's snapshot, because the transaction reads that chunk on its donor. May yield.
bool snapshot_may_write(const struct request *r, struct operation *op, const struct target *t, struct error *err);

#endif
