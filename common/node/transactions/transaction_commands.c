// commitTransaction and abortTransaction.
#include "common/bson/doc.h"
#include "common/node/internal.h"
#include "common/node/sessions/sessions.h"
#include "common/node/transactions/creations.h"
#include "common/node/transactions/internal.h"

static bool commit_changes(struct request *r, struct transaction *t, uint64_t *index, struct error *err) {
  if (!creations_claim(t, err)) {
    transaction_end(t, TRANSACTION_ABORTED);
    return false;
  }
  transaction_record(t, 0);
  return transaction_propose(r, t, index, err);
}

// What only read has to make sure that it read from the primary, in the term in which it began.
static bool commit_reads(struct request *r, struct transaction *t, struct error *err) {
  const struct repl *repl = t->node->repl;
  bool ok = repl_barrier(r->op, t->node->repl, err);
  if (ok && t->term != repl_term(repl)) ok = error_set(err, ERR_NotWritablePrimary, "not primary");
  transaction_end(t, ok ? TRANSACTION_COMMITTED : TRANSACTION_ABORTED);
  t->confirmed = ok;
  return ok;
}

// A router that asks what became of a transaction, of which it has seen nothing (statements: 0).
// invariant: who only read cannot say that it was committed.
static bool cannot_tell(const struct request *r) {
  const struct transaction *t = transaction_find(request_node(r), r->lsid);
  return doc_i64(r->body, "statements", -1) == 0 && t && t->txn_number == r->txn_number && t->confirmed;
}

// Carries out one message about the end of the request's transaction, which it takes and gives back. *index: of the
// last entry, 0 when there is none.
static bool commit_message(struct request *r, uint64_t time, uint64_t *index, struct error *err) {
  enum transaction_message m = time ? MESSAGE_DECIDED_COMMIT : MESSAGE_COMMIT;
  struct transaction *t = transaction_take(r, err);
  if (!t && err->code == ERR_TransactionCommitted && !cannot_tell(r)) return true;
  if (!t && (!transaction_is_gone(err) || (err->code == ERR_TransactionTooOld && !time))) return false;
  enum transaction_step step = transaction_step(r, t, m);
  bool ok = false;
  if (step == STEP_NOT_YET) (void)transaction_not_yet(r, err);
  if (step == STEP_DO && time) ok = transaction_commit_prepared(r, t, time, index, err);
  if (step == STEP_DO && !time) ok = transaction_wrote(t) ? commit_changes(r, t, index, err) : commit_reads(r, t, err);
  if (step == STEP_LOG && t) transaction_end(t, TRANSACTION_ABORTED);
  if (t) transaction_give_back(t);
  return step == STEP_LOG ? transaction_ask_log(r, m, NULL, &time, err) : ok;
}

static bool commit_run(struct request *r, bson_t *reply, struct error *err) {
  uint64_t index = 0, time = 0;
  (void)doc_timestamp(r->body, "commitTimestamp", &time);
  if (!commit_message(r, time, &index, err)) return false;
  if (!index) session_note_event(r, -1); // the commit is repeated, or the transaction has only read
  node_write_concern(r, index ? index : repl_last_applied(request_node(r)->repl).index, reply);
  return true;
}

static bool abort_run(struct request *r, bson_t *reply, struct error *err) {
  enum transaction_message m = doc_bool(r->body, "decided", false) ? MESSAGE_DECIDED_ABORT : MESSAGE_ABORT;
  struct transaction *t = transaction_take(r, err);
  if (!t && !transaction_is_gone(err)) return false;
  enum transaction_step step = transaction_step(r, t, m);
  bool ok = t && step != STEP_NOT_YET;
  if (t && step == STEP_NOT_YET) (void)transaction_not_yet(r, err);
  if (t && step == STEP_DO && t->state == TRANSACTION_PREPARED)
    ok = transaction_abort_prepared(r, t, err);
  else if (ok)
    transaction_end(t, TRANSACTION_ABORTED);
  if (t) transaction_give_back(t);
  if (step == STEP_END) transaction_bury(r);
  // If the log still has the prepare record, the sender repeats the abort for the restored transaction.
  if (step == STEP_END && !t && prepared_has_record(r) && transaction_await_log(r, err) &&
      transaction_recover_prepared(r))
    return transaction_not_yet(r, err);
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
