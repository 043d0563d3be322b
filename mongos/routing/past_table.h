// The routing table of a collection at the time of a snapshot (common/sharding/chunk_moves.h).
//
// It is loaded only if the placement has changed since that time. The current routing table caches the last few, which
// share all unchanged blocks with it.
//
// The router targets the owners of the snapshot's time, and it sends each shard its moves along with the current shard
// version. The shard undoes the same moves in the table by which it filters orphans. If it has already deleted the
// range, its MVCC view supplies the documents (common/store/mvcc/departure.h). Writes always use the current table.
#ifndef SHARDLET_MONGOS_PAST_TABLE_H
#define SHARDLET_MONGOS_PAST_TABLE_H

#include "mongos/router.h"

struct past_table {
  struct chunk_map *chunks; // the owners at that time; requests still carry the versions of the current table
  const bson_t *moves;      // the moves since that time
};

// Gets the table of a tracked collection at `time`. The result lives as long as op's arena and `routing`. Fails with
// StaleChunkHistory or SnapshotUnavailable if the owners at that time are unknown, and with StaleEpoch if `routing` is
// outdated. May yield.
[[nodiscard]] bool past_table_get(struct operation *op, struct router *rt, struct routing *routing, uint64_t time,
                                  struct past_table *out, struct error *err);

#endif
