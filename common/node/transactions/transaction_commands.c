// commitTransaction and abortTransaction on a member. decisions.h chooses the step for each message.
#include "common/bson/doc.h"
#include "common/node/internal.h"
#include "common/node/sessions/sessions.h"
#include "common/node/transactions/creations.h"
#include "common/node/transactions/internal.h"
#include "common/repl/writes/confirm.h"
#include "common/service/profiling/client.h"
#include "common/service/requests/concern_error.h"

[[nodiscard]] static bool commit_changes(struct request *r, struct transaction *t, uint64_t *index, struct error *err) {
  // If the command is interrupted, its client may already have a reply from the router (rule F1).
  if (!op_check(r->op, err) || !creations_claim(t, err)) {
    transaction_end(t, TRANSACTION_ABORTED);
    return false;
  }
  transaction_add_commit_record(t, 0);
  bool ok = transaction_propose(r, t, index, err);
  t->awaits_majority = *index != 0;
  return ok;
}

// Commits a read-only transaction. Its reads are valid only if this member is still primary in the transaction's term.
[[nodiscard]] static bool commit_reads(struct request *r, struct transaction *t, struct error *err) {
  const struct repl *repl = t->node->repl;
  t->awaits_majority = true;
  bool ok = repl_confirm(r->op, t->node->repl, err);
  if (ok && t->term != repl_term(repl)) ok = error_set(err, ERR_NotWritablePrimary, "not primary");
  transaction_end(t, ok ? TRANSACTION_COMMITTED : TRANSACTION_ABORTED);
  t->committed_read_only = ok;
  return ok;
}

// Returns true if a router queries the outcome (statements: 0) of a transaction that has only read on this member. The
// local commit must not be reported, because the shards that have written may still have aborted.
static bool outcome_is_elsewhere(const struct request *r) {
  const struct transaction *t = transaction_find(request_node(r), r->lsid);
  return doc_i64(r->body, "statements", -1) == 0 && t && t->txn_number == r->txn_number && t->committed_read_only;
}

// Handles a commit. `time` is the commit time in a coordinator's decision, and otherwise 0. *index becomes the index of
// the last proposed entry, and it stays 0 if there is none.
[[nodiscard]] static bool handle_commit(struct request *r, uint64_t time, uint64_t *index, struct error *err) {
  enum transaction_message m = time ? MESSAGE_DECIDED_COMMIT : MESSAGE_COMMIT;
  struct transaction *t = transaction_check_out(r, err);
  if (!t && err->code == ERR_TransactionCommitted && !outcome_is_elsewhere(r)) return true;
  if (!t && (!transaction_is_gone(err) || (err->code == ERR_TransactionTooOld && !time))) return false;
  enum transaction_step step = transaction_step(r, t, m);
  bool ok = false;
  if (step == STEP_NOT_YET) (void)transaction_reject_as_prepared(r, err);
  if (step == STEP_DO && time) ok = transaction_commit_prepared(r, t, time, index, err);
  if (step == STEP_DO && !time) ok = transaction_wrote(t) ? commit_changes(r, t, index, err) : commit_reads(r, t, err);
  if (step == STEP_LOG && t) transaction_end(t, TRANSACTION_ABORTED);
  if (t) transaction_check_in(t);
  return step == STEP_LOG ? transaction_outcome_from_log(r, m, NULL, &time, err) : ok;
}

// Reports an expired maxTimeMS as a write concern error if the commit only lacks a majority, because MongoDB has committed
// locally by then. Returns false if the error stands. A router needs the error, because it records the outcome.
static bool report_as_concern_error(const struct request *r, bson_t *reply, const struct error *err) {
  const struct transaction *t = transaction_find(request_node(r), r->lsid);
  if (err->code != ERR_MaxTimeMSExpired || client_is_daemon(r)) return false;
  if (!t || t->txn_number != r->txn_number || !t->awaits_majority) return false;
  concern_error_append_code(reply, r->has_write_concern ? &r->write_concern : NULL, err->code);
  return true;
}

[[nodiscard]] static bool commit_run(struct request *r, bson_t *reply, struct error *err) {
  uint64_t index = 0, time = 0;
  (void)doc_timestamp(r->body, "commitTimestamp", &time);
  if (!handle_commit(r, time, &index, err)) return report_as_concern_error(r, reply, err);
  if (!index) session_note_event(r, -1); // the commit is repeated, or the transaction has only read
  node_write_concern(r, index ? index : repl_last_applied(request_node(r)->repl).index, reply);
  return true;
}

[[nodiscard]] static bool abort_run(struct request *r, bson_t *reply, struct error *err) {
  enum transaction_message m = doc_bool(r->body, "decided", false) ? MESSAGE_DECIDED_ABORT : MESSAGE_ABORT;
  struct transaction *t = transaction_check_out(r, err);
  if (!t && !transaction_is_gone(err)) return false;
  enum transaction_step step = transaction_step(r, t, m);
  bool ok = t && step != STEP_NOT_YET;
  if (t && step == STEP_NOT_YET) (void)transaction_reject_as_prepared(r, err);
  if (t && step == STEP_DO && t->state == TRANSACTION_PREPARED)
    ok = transaction_abort_prepared(r, t, err);
  else if (ok)
    transaction_end(t, TRANSACTION_ABORTED);
  if (t) transaction_check_in(t);
  if (step == STEP_END) transaction_fence(r);
  // If the log still has the prepare record, the sender repeats the abort for the restored transaction.
  if (step == STEP_END && !t && prepared_has_record(r) && transaction_await_log(r, err) &&
      transaction_recover_prepared(r))
    return transaction_reject_as_prepared(r, err);
  return ok;
}

const struct command node_transaction_commands[] = {
    {"commitTransaction", NULL, CMD_WRITE | CMD_ADMIN_ONLY | CMD_ENDS_TRANSACTION, commit_run,
     "Commits a transaction."},
    {"abortTransaction", NULL, CMD_WRITE | CMD_ADMIN_ONLY | CMD_ENDS_TRANSACTION, abort_run, "Aborts a transaction."},
    {"prepareTransaction", NULL, CMD_WRITE | CMD_ADMIN_ONLY | CMD_ENDS_TRANSACTION | CMD_INTERNAL, prepare_run,
     "Prepares a transaction for a two-phase commit."},
    {0},
};
