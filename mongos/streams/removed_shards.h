// A change stream that is behind may still need the log of a shard that has been removed. The config servers therefore
// keep a document {_id, name, host, emptySince, memberAt} for each such shard in config.removedShards.
//
//   `_id` is the time of the removal. No event of the shard is later than `emptySince`, and `memberAt` is a time at
//   which the replica set was a shard.
#ifndef SHARDLET_MONGOS_REMOVED_SHARDS_H
#define SHARDLET_MONGOS_REMOVED_SHARDS_H

#include "mongos/router.h"

struct removed_shard {
  const char *name;
  struct replica_set *set; // lives as long as the router
  uint64_t member_at;      // if the log at this address begins later, it belongs to another replica set
};

// Lists the removed shards that may have events at or after `time`, in the order of their removal. The list lives in
// the operation's arena.
[[nodiscard]] bool removed_shards_since(struct operation *op, struct router *rt, uint64_t time,
                                        struct removed_shard **out, size_t *n, struct error *err);
// Turns *err, the reason why a removed shard cannot be read, into ChangeStreamHistoryLost.
void removed_shard_is_lost(const char *name, struct error *err);

#endif
