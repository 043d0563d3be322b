// Reads with the read concern "snapshot" outside of transactions. All shards read at the same cluster time.
#ifndef SHARDLET_MONGOS_SNAPSHOT_H
#define SHARDLET_MONGOS_SNAPSHOT_H

#include "mongos/routing/placement.h"

// Returns the time for a snapshot that begins now. It is not earlier than any write that this router has acknowledged.
uint64_t snapshot_time(struct router *rt, const struct request *r);

// Runs a read command. With the level "snapshot", it sends the same time to every shard and reports it in the reply.
// That time is the client's, or else the router chooses it. The router chooses again if a shard cannot serve its time.
// It also does so once if a shard has later writes, because another router may have acknowledged them.
[[nodiscard]] bool snapshot_read(struct request *r, bool (*run)(struct request *r, bson_t *reply, struct error *err),
                                 bson_t *reply, struct error *err);

// Like routed_run() for the request's namespace. If the request reads a snapshot, fn targets the shards that owned the
// chunks at the snapshot's time. Fails with StaleChunkHistory or SnapshotUnavailable if these are unknown.
[[nodiscard]] bool snapshot_routed_run(struct request *r, const char *what, routed_fn fn, void *ctx, struct error *err);
// Checks a transaction's call that was routed by the current table. Fails with MigrationConflict if the shard has
// received a chunk since the transaction's snapshot, because the transaction reads that chunk on its donor. May yield.
[[nodiscard]] bool snapshot_may_write(const struct request *r, struct operation *op, const struct target *t,
                                      struct error *err);

#endif
