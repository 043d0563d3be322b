// Writes a transaction's commit to the Raft log, and reads the outcome from it. See internal.h.
#include "common/base/invariant.h"
#include "common/bson/doc.h"
#include "common/net/loop/concern_state.h"
#include "common/net/loop/trace.h"
#include "common/node/internal.h"
#include "common/node/transactions/internal.h"
#include "common/repl/writes/limited.h"

enum { PREPARED_IN_PROGRESS = 267 }; // error code

void transaction_add_commit_record(struct transaction *t, uint64_t time) {
  bson_t record = BSON_INITIALIZER;
  if (time) doc_append_ts(&record, "time", time);
  if (time) BSON_APPEND_UTF8(&record, "decidedBy", t->coordinator ? t->coordinator : ""); // for change streams
  if (t->for_client) BSON_APPEND_BOOL(&record, "own", true);                // its change events name no transaction
  if (t->for_client && time) BSON_APPEND_BOOL(&record, "atDecision", true); // those events have the decision's time
  if (t->event_session) BSON_APPEND_DOCUMENT(&record, "told", t->event_session);
  // Readers of the log fetch the last part of a group to see that the group is complete, so it holds only this record.
  if (write_has_parts(t->write)) write_end_part(t->write);
  change_session(write_changes(t->write), t->lsid, t->txn_number, -1, &record, NULL, NULL);
  bson_destroy(&record);
}

bool transaction_propose(struct request *r, struct transaction *t, uint64_t *index, struct error *err) {
  bool prepared = t->state == TRANSACTION_PREPARED;
  INVARIANT(t->active_op == r->op && (prepared || t->state == TRANSACTION_OPEN));
  if (t->view) view_end(t->view); // it would make the history keep the versions that this commit replaces
  write_release(t->write);
  // A router's internal transaction may be only a part of a batch, which must continue if the commit is merely slow.
  int64_t limit_ms = t->for_client ? 0 : operation_concern(r->op)->limit_ms;
  bool proposed, ok = write_commit_within(r->op, t->write, limit_ms, &proposed, err);
  // A coordinator delivers its decision in the background only if its operation has ended.
  if (!ok && err->code == ERR_WriteConcernFailed) operation_kill(r->op, err->code);
  *index = write_last_index(t->write);
  // A proposed entry may commit even if this command fails, so the transaction does not count as aborted (rule T4).
  transaction_end(t, ok ? TRANSACTION_COMMITTED : *index || prepared ? TRANSACTION_COMMITTING : TRANSACTION_ABORTED);
  // A rejected proposal has dropped the changes and their locks, but only a log entry may end a prepared transaction
  // (rule T3). No other fiber has run since the rejection, unless the term has ended.
  if (prepared && !ok && !*index && t->term == repl_term(t->node->repl)) (void)transaction_recover_prepared(r);
  return ok;
}

bool transaction_await_log(struct request *r, struct error *err) {
  struct write *w = write_begin(r->op, request_node(r)->repl);
  change_noop(write_changes(w));
  return write_commit(r->op, w, err);
}

enum transaction_step transaction_step(const struct request *r, const struct transaction *t,
                                       enum transaction_message m) {
  enum transaction_known known = !t ? KNOWN_GONE : t->state == TRANSACTION_PREPARED ? KNOWN_PREPARED : KNOWN_OPEN;
  return transaction_next(m, known, t ? t->statements : 0, doc_i64(r->body, "statements", -1));
}

bool transaction_is_gone(const struct error *err) {
  return err->code == ERR_NoSuchTransaction || err->code == ERR_TransactionCommitted ||
         err->code == ERR_TransactionTooOld;
}

bool transaction_reject_as_prepared(const struct request *r, struct error *err) {
  return error_set(err, PREPARED_IN_PROGRESS, "Transaction %lld is prepared, so only its coordinator can end it",
                   (long long)r->txn_number);
}

bool transaction_outcome_from_log(struct request *r, enum transaction_message m,
                                  bool (*find_decision)(struct request *r, uint64_t *), uint64_t *time,
                                  struct error *err) {
  struct node *n = request_node(r);
  // Rule T4: the fence stops a later commit, and the empty entry waits for an earlier commit. That entry also proves
  // that this member is still primary.
  transaction_fence(r);
  if (!transaction_await_log(r, err)) return false;
  if (transaction_recover_prepared(r)) return transaction_reject_as_prepared(r, err);
  const bson_t *record = store_session_statement(n->store, r->op->arena, r->lsid, r->txn_number, -1);
  if (record) (void)doc_timestamp(record, "time", time);
  if (transaction_by_log(m, record != NULL, !record && find_decision && find_decision(r, time))) {
    transaction_mark_committed(r);
    return true;
  }
  // A session keeps only the records of its newest number, so a late request cannot find the commit record.
  if (store_session_txn_number(n->store, r->lsid) > r->txn_number) trace_doubt_commit(r->op);
  return error_set(err, ERR_NoSuchTransaction, "Transaction with { txnNumber: %lld } has been aborted.",
                   (long long)r->txn_number);
}
