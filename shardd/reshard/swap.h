// The last step of a shard key change on each shard.
//
// The log entry that changes the collection also removes the critical section (rule S2 of switch.h). The change
// therefore happens once, and no member serves a request between the two.
#ifndef SHARDLET_SHARDD_RESHARD_SWAP_H
#define SHARDLET_SHARDD_RESHARD_SWAP_H

#include "shardd/shard.h"

// Ends the critical section of the attempt `id`, if this shard has logged it. May yield. If `outcome` is NULL, the
// collection stays unchanged. Otherwise its fields specify the change:
//
//   replace: true                       The collection gets a temporary name. The copy, if it exists here, takes its
//   name. shardKey: {...}                     The collection gets this key.
//   onlyOn: shard                       All other shards drop the collection.
//   event: {shard, type, uuid, about}   That shard logs the event for change streams.
[[nodiscard]] bool swap_finish(struct operation *op, struct shard *sh, const char *ns, const uint8_t id[16],
                               const bson_t *outcome, struct error *err);

#endif
