// Orders a router's writes after the drops and renames whose clients have disconnected.
//
// With realisticFailures, such a command continues. While it waits for an unavailable shard, MongoDB blocks its
// collection, but shardlet's coordinator does not. The command could therefore remove a write that its client has sent
// after giving up. The router prevents that by making later writes wait for the command.
//
// A command that hangs on a replaced primary has not reached its coordinator. As on MongoDB, it blocks nothing.
#ifndef SHARDLET_MONGOS_DEPARTED_DROPS_H
#define SHARDLET_MONGOS_DEPARTED_DROPS_H

#include "mongos/routing/shard_call.h"

// Waits for those commands if they could undo the request. If the request is itself a drop or a rename, registers it
// until its operation ends. Fails if the wait is interrupted. A statement of a transaction fails with LockTimeout
// instead of waiting. May yield.
[[nodiscard]] bool departed_drops_admit(struct request *r, struct error *err);
// Notes the running call to the coordinator if the operation is registered. Pass NULL when that call has ended. Does not
// yield.
void departed_drops_note_call(struct operation *op, const struct shard_call *call);

#endif
