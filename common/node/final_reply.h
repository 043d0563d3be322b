// Orders requests after the commands that have already replied.
//
// F1. Once a client has a reply, its command is done, abandoned, or ordered before every later request that changes the
//     same data. This includes the replies after wtimeout, maxTimeMS and killOp. A client that has disconnected has no
//     reply, so its write may continue (common/net/server/disconnects.h).
//
// A command that replies early can leave three things behind:
//
// - A proposal that is not applied yet (common/repl/writes/unawaited.h). Commands read only applied data, so a later
//   command or transaction waits for that proposal before it starts. A batch of writes postpones this wait while its locks
//   suffice (`unawaited_ts` in crud/batch_view.h). A new primary applies its whole log before it admits a command.
//   With the parameter rollbacks, a write can read the proposal instead (rule U7 in common/repl/overlay/overlay.h).
// - A router's request that is running or unread on a shard. The router closes that connection before it replies, and
//   the shard ends the request before it admits a later one. This requires that the network does not deliver the later
//   request before the close. The router cannot wait for a confirmation, because the shard may be frozen.
// - A prepared transaction. Later requests wait for its decision (transactions/prepared_wait.h).
//
// DDL coordinators run in operations of their own, which rule F2 covers (shardd/ddl/ddl_run.h). An index build also
// continues, but the entry that declares its index orders it.
#ifndef SHARDLET_NODE_FINAL_REPLY_H
#define SHARDLET_NODE_FINAL_REPLY_H

#include "common/node/node.h"

// Enforces the rule before a command runs. Fails if a disconnect has killed it, if the wait is interrupted, or if this
// member steps down. The command has then had no effect. May yield.
[[nodiscard]] bool final_reply_admit(struct request *r, struct error *err);

#endif
