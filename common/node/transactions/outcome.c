// A transaction's outcome: putting it into the log, and asking the log for it. See internal.h.
#include "common/base/invariant.h"
#include "common/bson/doc.h"
#include "common/node/internal.h"
#include "common/node/transactions/internal.h"

enum { PREPARED_IN_PROGRESS = 267 }; // error code

void transaction_record(struct transaction *t, uint64_t time) {
  bson_t answer = BSON_INITIALIZER;
  if (time) doc_append_ts(&answer, "time", time);
  if (time) BSON_APPEND_UTF8(&answer, "decidedBy", t->coordinator ? t->coordinator : ""); // for change streams
  if (t->for_client) BSON_APPEND_BOOL(&answer, "own", true); // a router's: its events name no transaction
  if (t->for_client && time) BSON_APPEND_BOOL(&answer, "atDecision", true); // they have the time of the decision
  if (t->told) BSON_APPEND_DOCUMENT(&answer, "told", t->told);
  // Readers of the log fetch the last part of a group to see that the group is complete, so it holds only this record.
  if (write_has_parts(t->write)) write_end_part(t->write);
  change_session(write_changes(t->write), t->lsid, t->txn_number, -1, &answer, NULL, NULL);
  bson_destroy(&answer);
}

bool transaction_propose(struct request *r, struct transaction *t, uint64_t *index, struct error *err) {
  bool prepared = t->state == TRANSACTION_PREPARED;
  INVARIANT(t->user == r->op && (prepared || t->state == TRANSACTION_OPEN));
  if (t->view) view_end(t->view); // it would make the history keep the versions that this commit replaces
  write_release(t->write);
  bool ok = write_commit(r->op, t->write, err);
  *index = write_last_index(t->write);
  // invariant: once the entry is proposed only the log knows what became of it: nobody is told "aborted".
  transaction_end(t, ok ? TRANSACTION_COMMITTED : *index || prepared ? TRANSACTION_COMMITTING : TRANSACTION_ABORTED);
  // A refused commit has dropped the changes and their locks, but only the log can end a prepared transaction. No other
  // fiber has run since the refusal, unless the term has ended.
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

bool transaction_not_yet(const struct request *r, struct error *err) {
  return error_set(err, PREPARED_IN_PROGRESS, "Transaction %lld is prepared: only its coordinator decides",
                   (long long)r->txn_number);
}

bool transaction_ask_log(struct request *r, enum transaction_message m, bool (*decision)(struct request *r, uint64_t *),
                         uint64_t *time, struct error *err) {
  struct node *n = request_node(r);
  transaction_bury(r);
  if (!transaction_await_log(r, err)) return false;
  if (transaction_recover_prepared(r)) return transaction_not_yet(r, err);
  const bson_t *record = store_session_statement(n->store, r->op->arena, r->lsid, r->txn_number, -1);
  if (record) (void)doc_timestamp(record, "time", time);
  if (transaction_by_log(m, record != NULL, !record && decision && decision(r, time))) {
    transaction_unbury(r);
    return true;
  }
  return error_set(err, ERR_NoSuchTransaction, "Transaction with { txnNumber: %lld } has been aborted.",
                   (long long)r->txn_number);
}
