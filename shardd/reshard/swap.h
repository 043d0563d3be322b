// The end of a change of a shard key on each shard.
//
// Invariant: what changes here, changes in the entry that takes the critical section out of the log. So it happens
// once, and nobody is served in between, on no member.
#ifndef SHARDLET_SHARDD_RESHARD_SWAP_H
#define SHARDLET_SHARDD_RESHARD_SWAP_H

#include "shardd/shard.h"

// Ends the section of attempt `id`, if it is there. outcome NULL: nothing else changes. Otherwise its fields say what:
//   replace: true     the collection steps aside, and the copy, where there is one, takes its name
//   shardKey: {...}   it gets this key
//   onlyOn: shard     all others drop it
//   event: {shard, type, uuid, about}   that shard tells change streams
bool swap_finish(struct operation *op, struct shard *sh, const char *ns, const uint8_t id[16], const bson_t *outcome,
                 struct error *err);

#endif
