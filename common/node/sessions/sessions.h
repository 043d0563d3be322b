// Retryable writes: each statement of {lsid, txnNumber} runs once.
//
// The record {lsid, txnNumber, stmtId, reply} is in the same log entry as the statement's effects. A repeated statement
// therefore returns the recorded reply, even after a failover.
// A statement looks for its record in the step that acts, under the session's lock. If another command of the session
// is executing the same statement, it holds that lock until its entry is applied.
#ifndef SHARDLET_NODE_SESSIONS_H
#define SHARDLET_NODE_SESSIONS_H

#include "common/node/node.h"

// Fails with TransactionTooOld if the session has begun a higher transaction number.
[[nodiscard]] bool session_txn_is_current(const struct request *r, struct error *err);
// Returns the recorded reply of statement `stmt_id`, or NULL if the statement has not been executed.
const bson_t *session_answer(const struct request *r, struct arena *a, int32_t stmt_id);
// Notes the time at which the statement took effect as the event time of the request (common/net/loop/event_time.h).
// Statement -1 is the commit of a transaction. Does nothing if the statement has no record.
void session_note_event(const struct request *r, int32_t stmt_id);

// Returns true if the statement was executed here, but its document has migrated since. The new owner also has the
// record, and only that shard may report it. Otherwise a broadcast statement would be counted twice.
bool session_moved_away(const struct request *r, const struct access *x, struct arena *a, int32_t stmt_id);

// The statement ids of a command. They are its stmtIds if it has any, and otherwise they count up from stmtId or 0.
struct statement_ids {
  const int32_t *given;
  size_t n_given;
  int32_t first;
};
void session_statement_ids(struct arena *a, const bson_t *command, struct statement_ids *out);
int32_t session_statement_id(const struct statement_ids *ids, size_t i);

#endif
