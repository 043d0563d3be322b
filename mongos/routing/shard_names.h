// A client may name a shard by its connection string or by the address of a member. Other daemons know only its name.
#ifndef SHARDLET_MONGOS_SHARD_NAMES_H
#define SHARDLET_MONGOS_SHARD_NAMES_H

#include "mongos/router.h"

// Replaces the value of the request's `field` by the name of the shard that it refers to. If the field is an array,
// does so with the field `shard` of each element. A value that refers to no shard is left for the command to reject.
// May yield, and fails only if the list of shards cannot be read.
[[nodiscard]] bool shard_name_resolve(struct request *r, const char *field, struct error *err);

#endif
