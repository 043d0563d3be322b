// The limit that a client's wtimeout puts on the wait for a majority.
//
// The limit expires if the set has committed nothing for wtimeout. A write is applied only after its commit, so a command
// can be waiting in two situations at that time:
//
// - It has proposed its last entry, and its result is known. The entry keeps its locks, so the result stays true unless
//   the entry is lost. The command replies with that result and a writeConcernError (node_commit_last()).
// - It cannot continue before an entry commits. For example, it needs the lock of an earlier write, or it has to confirm
//   that a statement matches nothing. The operation is killed with WriteConcernFailed (concern_limit_tick()). It ends
//   as it would after killOp, and its reply contains no result.
//
// With the parameter rollbacks, a published entry ends these waits. overlay_conclude() then waits for the commit, and it
// keeps the command's result if the operation is killed (common/repl/overlay/overlay.h).
//
// Only the operation of a connection has a limit. Decided DDL commands, index builds, migrations and the delivery of a
// commit decision run in operations of their own, and they continue.
#ifndef SHARDLET_NODE_CONCERN_LIMIT_H
#define SHARDLET_NODE_CONCERN_LIMIT_H

#include "common/node/node.h"
#include "common/repl/writes/limited.h"

// Sets the operation's concern_state, and the implicit default write concern. Call it after the
// cluster's default has been applied. Does not yield.
void concern_limit_admit(struct request *r);
// Adds the writeConcernError to the reply of a command whose wait has ended early. `err` is NULL on success. Does not
// yield.
void concern_limit_finish(struct request *r, bson_t *reply, const struct error *err);

// Commits the last changes of a command, like write_commit(). It also succeeds if the client's wait ends early, and then
// marks the operation as unconfirmed. The caller must therefore not read these changes, and it must end with
// node_write_concern().
[[nodiscard]] bool node_commit_last(struct operation *op, struct write *w, bool retryable, struct error *err);

// Kills the waiting operations whose limit the stall has reached. Call it every `period_ms`. Does not yield.
void concern_limit_tick(struct node *n, struct commit_stall *stall, int64_t period_ms);

#endif
