// config.chunkMoves, the recent migrations of all collections. Routers use it to route snapshot reads
// (common/sharding/chunk_moves.h). The field `history` of a chunk is not sufficient, because a merge discards it.
//
// A document is {_id: commit time, uuid, min, max, from, to}. Each migration deletes some documents that are older than
// minSnapshotHistoryWindowInSeconds. The document {_id: "deleted", upTo} has the time of the last deleted one.
#ifndef SHARDLET_CONFIGSVR_MOVE_HISTORY_H
#define SHARDLET_CONFIGSVR_MOVE_HISTORY_H

#include "common/sharding/catalog_types.h"
#include "configsvr/catalog/commit.h"

#define MOVE_HISTORY_NS "config.chunkMoves"

// Adds the migration of `moved` from the shard `from` to a commit that has locked MOVE_HISTORY_NS. Does not yield.
[[nodiscard]] bool move_history_add(struct commit *c, const struct chunk_type *moved, const char *from,
                                    struct error *err);

#endif
