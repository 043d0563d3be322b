// Prepares a participant and applies the decision to it. Also logs the decision on the coordinator. See prepared.h.
#include "common/node/transactions/prepared.h"

#include "common/base/invariant.h"
#include "common/bson/doc.h"
#include "common/node/internal.h"
#include "common/node/local.h"
#include "common/node/transactions/creations.h"
#include "common/node/transactions/internal.h"
#include "common/node/transactions/moved_documents.h"
#include "common/node/transactions/prepared_parts.h"
#include "common/repl/writes/redirects.h"

[[nodiscard]] static bool delete_prepare_record(struct operation *op, struct transaction *t, struct write *w,
                                                struct error *err) {
  bson_t *doc = arena_bson(op->arena);
  bson_value_t id;
  prepared_append_id(doc, t->lsid, t->txn_number);
  return prepared_parts_delete(t, w, err) && doc_value(doc, "_id", &id) &&
         local_delete(t->node, w, PREPARED_NS, &id, err);
}

// --- a participant ---

[[nodiscard]] static bool write_prepare_record(struct request *r, struct transaction *t, const char *coordinator,
                                               bool *proposed, struct error *err) {
  struct write *w = write_begin(r->op, t->node->repl);
  bson_t *doc = arena_bson(r->op->arena);
  *proposed = false;
  write_seal(t->write);
  write_atomic(w);
  if (write_has_parts(t->write)) {
    transaction_drop_view(t); // frees memory for the copy of the changes
    if (!prepared_parts_put(r->op, t, w, err)) return false;
  }
  prepared_append_id(doc, t->lsid, t->txn_number);
  BSON_APPEND_UTF8(doc, "coordinator", coordinator);
  t->prepared_at = cluster_clock_tick(&t->node->clock);
  doc_append_ts(doc, "time", t->prepared_at);
  if (t->for_client) BSON_APPEND_BOOL(doc, "forClient", true);
  if (t->event_session) BSON_APPEND_DOCUMENT(doc, "told", t->event_session);
  if (t->n_parts) {
    uint32_t changes;
    BSON_APPEND_INT32(doc, "parts", t->n_parts);
    BSON_APPEND_INT64(doc, "bytes", (int64_t)write_bytes(t->write, &changes));
  }
  write_save(t->write, doc);
  bool ok = local_put(t->node, w, PREPARED_NS, doc, err) && write_commit(r->op, w, err);
  *proposed = write_last_index(w) != 0;
  return ok;
}

[[nodiscard]] static bool prepare(struct request *r, struct transaction *t, const char *coordinator,
                                  struct error *err) {
  bool proposed;
  INVARIANT(t->state == TRANSACTION_OPEN && t->active_op == r->op);
  (void)transaction_write(t);
  if (!creations_claim_distributed(r, t, err)) {
    transaction_abort_and_fence(t);
    return false;
  }
  t->state = TRANSACTION_PREPARED;
  t->prepared = true;
  t->coordinator = arena_strdup(t->arena, coordinator);
  t->node->own->transactions->prepared++;
  if (write_prepare_record(r, t, coordinator, &proposed, err)) return true;
  // A proposed prepare record may still commit, and a repeated request would then report it to the coordinator. The
  // transaction therefore stays prepared (rule T3).
  if (!proposed) transaction_end(t, TRANSACTION_ABORTED);
  return false;
}

bool prepare_run(struct request *r, bson_t *reply, struct error *err) {
  const char *coordinator;
  if (!request_required_str(r, "coordinator", &coordinator, err)) return false;
  struct transaction *t = transaction_check_out(r, err);
  if (!t && !transaction_is_gone(err)) return false;
  enum transaction_step step = transaction_step(r, t, MESSAGE_PREPARE);
  // The reply is sent only after the prepare record is applied (rule T1). A repeated request waits too, because the
  // first one may have been interrupted before that.
  bool ok = step == STEP_DONE ? transaction_await_log(r, err) : step == STEP_DO && prepare(r, t, coordinator, err);
  if (step == STEP_END && t) {
    (void)error_set(err, ERR_NoSuchTransaction,
                    "Transaction %lld has executed %d statements here, but the router has counted %lld",
                    (long long)r->txn_number, t->statements, (long long)doc_i64(r->body, "statements", -1));
    transaction_end(t, TRANSACTION_ABORTED);
  }
  if (t) transaction_check_in(t);
  if (step == STEP_END) transaction_fence(r);
  if (ok) doc_append_ts(reply, "prepareTimestamp", repl_last_applied(request_node(r)->repl).ts);
  return ok;
}

bool transaction_commit_prepared(struct request *r, struct transaction *t, uint64_t time, uint64_t *index,
                                 struct error *err) {
  INVARIANT(t->state == TRANSACTION_PREPARED);
  if (!delete_prepare_record(r->op, t, t->write, err)) return false;
  transaction_add_commit_record(t, time);
  moved_documents_reveal(t, time);
  write_at(t->write, time, t->prepared_at);
  return transaction_propose(r, t, index, err);
}

bool transaction_abort_prepared(struct request *r, struct transaction *t, struct error *err) {
  INVARIANT(t->state == TRANSACTION_PREPARED);
  struct write *w = write_begin(r->op, t->node->repl);
  bson_t *doc = arena_bson(r->op->arena);
  bson_value_t id;
  prepared_append_id(doc, t->lsid, t->txn_number);
  // The lock waits for a prepare record that is still in flight because its command was interrupted.
  bool ok = doc_value(doc, "_id", &id) && local_lock(r->op, t->node, w, PREPARED_NS, &id, err);
  write_atomic(w);
  ok = ok && delete_prepare_record(r->op, t, w, err) && write_commit(r->op, w, err);
  // The transaction ends once the deletion is proposed, even if this command is interrupted. Without a prepare record,
  // no query for the decision would end it later. If the entry is lost, all later entries of this primary are lost too.
  if (ok || write_last_index(w)) transaction_abort_and_fence(t);
  return ok;
}

// --- the coordinator ---

struct transaction *transaction_begin_coordination(struct request *r, struct error *err) {
  struct transaction *t = transaction_check_out(r, err);
  if (!t || transaction_step(r, t, MESSAGE_COORDINATE) == STEP_DO) return t;
  transaction_check_in(t);
  return NULL;
}

int64_t transaction_expiry_ms(const struct transaction *t) {
  return t->started_ms + t->node->own->transactions->lifetime_s * 1000;
}

bool transaction_decide(struct request *r, struct transaction *t, const char *ns, const bson_t *doc, uint64_t time,
                        bool *unknown, struct error *err) {
  uint64_t index = 0;
  *unknown = false;
  INVARIANT(t->state == TRANSACTION_OPEN && t->active_op == r->op);
  if (t->term != repl_term(t->node->repl)) {
    transaction_abort_and_fence(t);
    return error_set(err, ERR_NotWritablePrimary, "not primary");
  }
  // If the command is interrupted, its client may already have a reply from the router (rule F1).
  if (!op_check(r->op, err) || !creations_claim_distributed(r, t, err) ||
      !local_put(t->node, transaction_write(t), ns, doc, err)) {
    transaction_abort_and_fence(t);
    return false;
  }
  transaction_add_commit_record(t, time);
  moved_documents_reveal(t, time);
  write_at(t->write, time, 0);
  bool ok = transaction_propose(r, t, &index, err);
  *unknown = !ok && index;
  return ok;
}

void transaction_abort_and_fence(struct transaction *t) {
  transaction_end(t, TRANSACTION_ABORTED);
  t->fenced = true;
}

void transaction_end_coordination(struct transaction *t) {
  transaction_check_in(t);
}

bool transaction_outcome(struct request *r, bool (*find_decision)(struct request *r, uint64_t *time), uint64_t *time,
                         struct error *err) {
  struct transaction *t = transaction_check_out(r, err); // waits for a running two-phase commit
  if (!t && !transaction_is_gone(err)) return false;
  bool decidable = transaction_step(r, t, MESSAGE_ASK) != STEP_NOT_YET;
  if (t && decidable) transaction_end(t, TRANSACTION_ABORTED); // its commit has not begun, and now it cannot (rule T4)
  if (t) transaction_check_in(t);
  return decidable ? transaction_outcome_from_log(r, MESSAGE_ASK, find_decision, time, err)
                   : transaction_reject_as_prepared(r, err);
}
