// The locks and the checks that a statement needs before it adds its effects. No function here yields.
#include "common/node/crud/batch_internal.h"

#include <string.h>

#include "common/bson/doc.h"
#include "common/base/memory.h"
#include "common/net/loop/atomic.h"
#include "common/node/catalog/expected_uuid.h"
#include "common/node/crud/pending_versions.h"
#include "common/node/internal.h"
#include "common/node/plans/query.h"
#include "common/node/transactions/transaction.h"
#include "common/repl/stall.h"
#include "common/service/profiling/query_counters.h"

static bool names_one_document(const struct query *q) {
  bson_value_t id;
  return !q->options.collation && match_equality(q->match, "_id", &id);
}

bool batch_concerns_pending(const struct batch *b, const struct query *q) {
  return (b->view.unawaited_ts && !names_one_document(q)) ||
         (!b->view.speculative && pending_may_match(b->pending, b->op, q));
}

void batch_remember(struct batch *b, const bson_t *after) {
  if (b->is_last && !b->many) return;                  // no statement follows that could depend on it
  if (!b->transaction) pending_add(b->pending, after); // a transaction's view already shows the new version
}

enum step batch_lock_document(struct batch *b, struct collection *c, int64_t rid, struct error *err) {
  if (batch_view_changed(b)) return STEP_WAIT;
  bool is_reserved = batch_is_reserved(b, c, rid);
  if (!is_reserved) batch_end_reservation(b);
  bool is_locked = is_reserved || write_lock_document(b->w, c, rid);
  if (is_locked && (!b->transaction || !view_changed(b->access->view, c, rid))) return STEP_DONE;
  if (!is_reserved && batch_request_restart(b, c, rid)) return STEP_WAIT;
  if (!is_locked) {
    batch_note_contention(b, c, rid);
    // A transaction's conflict is counted through its error.
    dispatcher_counters(b->n->dispatcher)->write_conflicts += !b->transaction;
    return STEP_WAIT;
  }
  error_set(
      err, ERR_WriteConflict,
      "Caused by :: Write conflict during plan execution and yielding is disabled. :: Please retry your operation "
      "or multi-document transaction.");
  return STEP_FAILED;
}

void batch_wrote(struct batch *b, struct collection *c, uint32_t file, int64_t rid, const bson_t *doc) {
  if (!b->transaction && !b->view.speculative) return;
  struct memory_account *account = memory_charge_to(NULL); // both kinds of view have a limit of their own
  view_put(b->access->view, c, file, rid, doc);
  memory_charge_to(account);
}

// If the collection has left this shard since the version check, the router must retry instead of reporting a mismatch.
enum step batch_check_uuid(struct batch *b, struct error *err) {
  if (!b->expects_uuid || expected_uuid_check_request(b->r, b->ns, err)) return STEP_DONE;
  return node_still(b->n, b->access, true, err) ? STEP_FAILED : STEP_AGAIN;
}

enum step batch_may_act(struct batch *b, struct error *err) {
  ATOMIC_SECTION();
  if (batch_view_changed(b) || repl_is_stalled(b->n->repl) || !batch_use_reservation(b)) return STEP_WAIT;
  enum step step = batch_check_session(b, err);
  if (step != STEP_DONE) return step;
  if (b->transaction && !transaction_has_room(b->transaction, err)) return STEP_FAILED;
  // invariant: a transaction never takes the namespace lock after a critical section has begun. It would keep the lock
  // until it ends, and it would count as `inside`, so the section would not block it.
  if (b->transaction && !node_still(b->n, b->access, true, err)) return STEP_AGAIN;
  if (!b->in_draft && !write_lock_namespace(b->w, b->ns, false)) return STEP_WAIT;
  // from now on, a critical section waits for the transaction.
  if (b->transaction && !b->in_draft) b->access->inside = true;
  if (!repl_in_office(b->n->repl)) {
    error_set(err, ERR_NotWritablePrimary, "not primary while writing to %s", b->ns);
    return STEP_FAILED;
  }
  if ((step = batch_check_uuid(b, err)) != STEP_DONE) return step;
  b->acted = node_still(b->n, b->access, true, err);
  b->partly |= b->acted;
  if (b->acted) write_checked(b->w);
  return b->acted ? STEP_DONE : STEP_AGAIN;
}

enum step batch_many(struct batch *b, const struct collection *c, struct error *err) {
  b->is_multi = true;
  if (b->partly && (!c || memcmp(c->uuid, b->changing, sizeof b->changing) != 0)) {
    error_set(err, ERR_QueryPlanKilled,
              "the statement failed after having partially executed: collection %s was dropped or renamed", b->ns);
    return STEP_FAILED;
  }
  if (c) memcpy(b->changing, c->uuid, sizeof b->changing);
  b->many = b->access->versioned;
  if (!b->many || b->access->many_since_ms) return STEP_DONE;
  if (!node_still(b->n, b->access, true, err)) return STEP_AGAIN;
  if (b->n->hooks.many_begin(b->n->hooks.ctx, b->access)) return STEP_DONE;
  error_set(err, ERR_StaleConfig, "a range of %s is about to move", b->ns);
  return STEP_AGAIN;
}

void batch_end_many(struct batch *b) {
  if (b->access->many_since_ms) b->n->hooks.many_end(b->n->hooks.ctx, b->access);
  b->many = false;
}
