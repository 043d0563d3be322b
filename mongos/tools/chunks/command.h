// The command behind `shardlet chunks`. It uses no cached routing table, and it refreshes none.
//
// {_shardletChunks: NAMESPACE} describes one collection, and {_shardletChunks: 1} describes all sharded ones. With a
// namespace, the document `find` selects the chunks of a shard key or of its prefix. The reply's `collections` have the
// format of deploy/npm/formats.d.ts. If the reply has `next`, the caller repeats the command with that field to get the
// remaining chunks. A collection that continues in this way has its orphans and incoming ranges only in its first part.
//
// With `balancerOnly: true`, the collections have only the fields `ns` and `balancer`, and no documents are counted.
#ifndef SHARDLET_MONGOS_CHUNKS_COMMAND_H
#define SHARDLET_MONGOS_CHUNKS_COMMAND_H

#include "mongos/router.h"

extern const struct command router_chunk_list_commands[];

#endif
