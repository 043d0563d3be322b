// Begins a batch, and repeats each of its statements until it is done. See write_batch.h for what must hold.
#include "common/node/crud/batch_internal.h"

#include "common/base/clock.h"
#include "common/bson/doc.h"
#include "common/net/loop/concern_state.h"
#include "common/node/catalog/expected_uuid.h"
#include "common/node/crud/pending_versions.h"
#include "common/node/internal.h"
#include "common/node/transactions/catalog_conflicts.h"
#include "common/node/transactions/transaction.h"
#include "common/repl/writes/dependencies.h"
#include "common/store/session_names.h"

enum {
  // The result of a version check is invalidated only by a change of metadata, which requires a migration or a DDL
  // step.
  MAX_RECHECKS = 20,
};

[[nodiscard]] static bool enter(struct batch *b, struct error *err) {
  enum { INCOMPLETE_TRANSACTION_HISTORY = 217 };
  if (!node_enter(b->r, b->op->arena, b->ns, true, &b->access, err)) return false;
  // Look for the session's marker of incomplete history only now, because one can arrive while the command waits for a
  // critical section.
  return !b->retryable || !store_session_has_marker(b->n->store, b->client->lsid, b->client->txn_number, b->ns) ||
         error_set(err, INCOMPLETE_TRANSACTION_HISTORY,
                   "Statements of this write may have been executed before %s was dropped, renamed, sharded or moved, "
                   "and their results are no longer available",
                   b->ns);
}

bool batch_begin(struct batch *b, struct request *r, const char *ns, struct error *err) {
  struct arena *a = r->op->arena;
  *b = (struct batch){.r = r, .n = request_node(r), .op = r->op, .ns = ns, .started_us = clock_mono_us()};
  if (!catalog_await_changes(r, ns, err)) return false;
  b->ordered = doc_bool(r->body, "ordered", true);
  b->expects_uuid = doc_has(r->body, COLLECTION_UUID);
  b->transaction = r->transaction;
  b->started_at = b->n->clock.time;
  batch_view_begin(b);
  batch_find_client(b);
  b->write_errors = arena_bson(a);
  b->retried = arena_bson(a);
  b->scratch = arena_child(a);
  b->plans = arena_child(a);
  b->pending = pending_new(a);
  session_statement_ids(a, r->body, &b->ids);
  b->attempt = attempt_of(r);
  b->matched_bytes = (size_t)doc_i64(r->body, "matchedOf", 0) / 8 + 1;
  if (r->has_shard_version && doc_has(r->body, "matchedOf")) b->matched = arena_zalloc(a, b->matched_bytes);
  if (b->retryable && !session_txn_is_current(b->client, err)) return false;
  b->w = r->transaction ? transaction_write(r->transaction) : batch_begin_write(b);
  return operation_may_write(b->op, err) && batch_admit(b, false, err) && enter(b, err);
}

[[nodiscard]] static bool check_again(struct batch *b, struct error *err) {
  if (!batch_commit_evaluated(b, err)) return false;
  bool waited = !b->many || b->n->hooks.many_wait(b->op, b->n->hooks.ctx, b->access, err);
  if (!waited && !(b->partly && err->code == ERR_ExceededTimeLimit)) return false;
  // A statement that has changed documents continues with the result of its original version check.
  if (waited && b->many && b->partly && !b->access->ended) return true;
  // A driver repeats a transaction after this error, but not after QueryPlanKilled.
  if (b->partly && b->access->ended == ERR_InterruptedDueToReplStateChange)
    return error_set(err, b->access->ended, "interrupted because this member stepped down during the statement");
  if (b->partly)
    return error_set(err, ERR_QueryPlanKilled,
                     "the statement failed after having partially executed: the placement of %s changed, and could not "
                     "wait for it",
                     b->ns);
  node_leave(b->n, b->access);
  return enter(b, err);
}

// Checks the session again for a statement that has failed or has changed nothing. It may have seen the effects of
// another attempt of itself, which ran while this attempt yielded. It must then return that attempt's reply instead of
// its own result.
[[nodiscard]] static enum step conclude(struct batch *b, enum step step, struct error *err) {
  struct error too_old;
  if (step != STEP_FAILED && (step != STEP_DONE || b->acted)) return step;
  if (b->view.unawaited_ts) return STEP_WAIT; // no lock protects this result (rule F1)
  enum step session = batch_check_session(b, step == STEP_DONE ? err : &too_old);
  return session == STEP_DONE ? step : session;
}

[[nodiscard]] static enum step attempt_statement(struct batch *b, batch_evaluate evaluate, void *statement,
                                                 struct error *err) {
  batch_view_attach(b);
  enum step step = evaluate(b, statement, err);
  bool outdated = step == STEP_FAILED && batch_view_explains(b, err);
  step = outdated ? STEP_WAIT : conclude(b, step, err);
  bool lost_overlay = step == STEP_WAIT && batch_view_lost_overlay(b, outdated);
  arena_reset(b->plans); // closes the attempt's scans before the next yield
  batch_view_detach(b, lost_overlay);
  return step;
}

// Waits after an attempt that no speculative view can help. A statement for one document has no limit on its attempts, and
// each wait for another write improves the chances of the next one.
[[nodiscard]] static bool wait_for_turn(struct batch *b, struct error *err) {
  if (batch_wants_restart(b)) return batch_restart(b, err);
  bool lost_turn = !b->is_multi && (write_is_refused(b->w) || write_has_dependency(b->w));
  if (!batch_wait(b, err)) return false;
  if (lost_turn) {
    b->view.must_wait = false;
    batch_reserve_contended(b);
  }
  return true;
}

[[nodiscard]] static enum outcome run_statement(struct batch *b, size_t i, size_t total, batch_evaluate evaluate,
                                                void *statement, const bson_t **answer, struct error *err) {
  b->statement = i;
  b->is_last = i + 1 == total;
  if (op_yield_due(b->op) && !batch_pause(b, err)) return OUTCOME_ABORT;
  for (int rechecks = 0;;) {
    if ((*answer = batch_find_answer(b))) return OUTCOME_ANSWERED;
    // Each attempt sets the position, because batch_restart() replaces the write.
    if (b->for_client) write_changes(b->w)->position = (uint32_t)session_statement_id(&b->ids, i);
    arena_reset(b->scratch);
    *err = (struct error){0};
    b->acted = false;
    enum step step = attempt_statement(b, evaluate, statement, err);
    if (step == STEP_FAILED && b->many && b->access->ended) step = STEP_AGAIN;
    // invariant: a statement reports that it found nothing only if it has searched the collection that it was routed
    // to. If resharding has replaced that collection, the version check is therefore repeated.
    if (b->access->replaced && !b->acted && (step == STEP_DONE || step == STEP_FAILED)) step = STEP_AGAIN;
    switch (step) {
    case STEP_DONE: return OUTCOME_DONE;
    case STEP_FAILED: return batch_refuse(b, i, total, err);
    case STEP_WAIT:
      if (!batch_view_speculate(b) && !wait_for_turn(b, err)) return OUTCOME_ABORT;
      break;
    case STEP_LONG:
      if (!batch_work(b, err)) return OUTCOME_ABORT;
      break;
    case STEP_AGAIN:
      if (!b->partly && ++rechecks > MAX_RECHECKS) return batch_refuse(b, i, total, err);
      if (check_again(b, err)) break;
      return error_is_stale(err->code) || err->code == ERR_QueryPlanKilled ? batch_refuse(b, i, total, err)
                                                                           : OUTCOME_ABORT;
    }
  }
}

enum outcome batch_run(struct batch *b, size_t i, size_t total, batch_evaluate evaluate, void *statement,
                       const bson_t **answer, struct error *err) {
  b->partly = b->prepared_checked = b->is_multi = false;
  b->contention.refusals = 0;
  batch_view_next_statement(b);
  enum outcome outcome = run_statement(b, i, total, evaluate, statement, answer, err);
  batch_next_document(b);
  batch_end_many(b);
  if (outcome == OUTCOME_ABORT) (void)batch_fail(b, err); // it always returns false
  return outcome;
}
