// The gate at which writes wait while the primary is stalled (common/service/faults/write_stall.h).
//
// A write waits before it evaluates its next change, and never between a check and its proposal. An interrupted write
// therefore leaves nothing in the log that could be applied later (rule F1). Entries that were proposed before the stall
// still commit.
//
// The log itself continues. Majority and causal reads need its empty entries, and an operator must be able to reconfigure
// the set. A migration, a DDL command or a two-phase commit may also log an outcome that it has reached.
#ifndef SHARDLET_REPL_STALL_H
#define SHARDLET_REPL_STALL_H

#include "common/repl/repl.h"

// Returns true if a stall is set and this member is primary. A leader that is still stepping up is not stalled.
bool repl_is_stalled(const struct repl *r);
// Waits for the end of a stall, and does not yield if there is none. Fails if the operation is interrupted, and with
// InterruptedDueToReplStateChange if the member steps down. repl_await_resume() and write_wait() include this wait.
[[nodiscard]] bool repl_await_stall(struct operation *op, struct repl *r, struct error *err);

#endif
