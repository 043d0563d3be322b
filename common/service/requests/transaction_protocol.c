// Classifies the errors of transactions for clients, routers and members. See transaction_protocol.h.
#include "common/service/requests/transaction_protocol.h"

bool transaction_statement_is_lost(const struct request *r, const struct error *err) {
  if (!err || !r->autocommit_given || r->transaction || !r->conn || !r->command) return false;
  return !(r->command->flags & CMD_ENDS_TRANSACTION) &&
         (err->code == r->op->killed || err->code == ERR_ExceededMemoryLimit);
}

bool transaction_plan_was_killed(const struct request *r, const struct error *err) {
  return err->code == ERR_QueryPlanKilled && r->autocommit_given && !(r->command->flags & CMD_ENDS_TRANSACTION);
}

bool transaction_is_undone(int32_t code) {
  return code == ERR_NoSuchTransaction || code == ERR_WriteConflict;
}

static bool is_conflict(int32_t code) {
  return code == ERR_LockTimeout || code == ERR_PreparedTransactionInProgress || code == ERR_SnapshotTooOld ||
         code == ERR_SnapshotUnavailable || code == ERR_MigrationConflict || code == ERR_StaleChunkHistory ||
         error_is_stale(code);
}

const char *transaction_error_label(const struct command *c, int32_t code) {
  static const char transient[] = "TransientTransactionError";
  bool ends = c->flags & CMD_ENDS_TRANSACTION;
  if (transaction_is_undone(code)) return transient;
  // A failed commit may be labelled transient only if the transaction has certainly not committed and never will.
  if (is_conflict(code)) return ends ? "RetryableWriteError" : transient;
  if (!error_is_retriable(code) && code != ERR_FailedToSatisfyReadPreference) return NULL;
  return ends ? "RetryableWriteError" : transient;
}
