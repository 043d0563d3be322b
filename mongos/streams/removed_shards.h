// A stream that is behind still needs the log of a shard that was removed since. The config servers remember where it
// was:
//
//   config.removedShards {_id: time of the removal, name, host, emptySince: no event of it is later,
//                         memberAt: a time at which it was a shard}
#ifndef SHARDLET_MONGOS_REMOVED_SHARDS_H
#define SHARDLET_MONGOS_REMOVED_SHARDS_H

#include "mongos/router.h"

struct removed_shard {
  const char *name;
  struct replica_set *set; // lives as long as the router
  uint64_t member_at;      // a replica set whose log begins later is another one at the same address
};

// Those that may have events of this time or later, the one first that was removed first; in the operation's arena.
bool removed_shards_since(struct operation *op, struct router *rt, uint64_t time, struct removed_shard **out, size_t *n,
                          struct error *err);
// Such a one cannot be read, for the reason in *err: that becomes ChangeStreamHistoryLost.
void removed_shard_is_lost(const char *name, struct error *err);

#endif
