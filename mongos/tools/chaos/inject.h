// Carries out the faults that involve other daemons. Each function blocks until its fault is over.
#ifndef SHARDLET_MONGOS_CHAOS_INJECT_H
#define SHARDLET_MONGOS_CHAOS_INJECT_H

#include "mongos/router.h"

// Moves a range of a sharded collection to another shard, without telling this router's routing cache. `random` is the
// state for random_below(). Unless `keep_orphans` is set, the shards delete the collection's orphans that no cursor reads.
// Sets *route to a text such as "sh1 to sh2", in the operation's arena.
[[nodiscard]] bool inject_migration(struct operation *op, struct router *rt, const char *ns, uint64_t *random,
                                    bool keep_orphans, const char **route, struct error *err);
// Makes the primary step down, and waits until this router knows the new one. The daemon is not killed, because its
// cursors would be lost and no driver retries getMore. Fails unless the other members are a healthy majority.
[[nodiscard]] bool inject_failover(struct operation *op, struct router *rt, struct replica_set *set, struct error *err);
// Stops the primary's process for less than an election timeout. Fails under the same condition.
[[nodiscard]] bool inject_pause(struct operation *op, struct router *rt, struct replica_set *set, struct error *err);

#endif
