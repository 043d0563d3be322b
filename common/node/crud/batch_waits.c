// The yields of a batch, each of which proposes its changes first, and its commits.
#include "common/node/crud/batch_internal.h"

#include <string.h>

#include "common/bson/doc.h"
#include "common/net/loop/concern_state.h"
#include "common/net/remote/realistic.h"
#include "common/node/concern_limit.h"
#include "common/node/crud/capped_trim.h"
#include "common/node/crud/pending_versions.h"
#include "common/node/internal.h"
#include "common/node/transactions/prepared_wait.h"
#include "common/repl/writes/confirm.h"
#include "common/repl/writes/dependencies.h"
#include "common/service/profiling/client.h"
#include "common/store/mvcc/floor.h"

static bool is_delete(const struct request *r) {
  return !strcmp(r->name, "delete") ||
         (!strcmp(r->command->name, "findAndModify") && doc_bool(r->body, "remove", false));
}

bool batch_admit(struct batch *b, bool is_bulk, struct error *err) {
  bool only_deletes = !b->transaction && is_delete(b->r);
  return write_admit_batch(b->op, b->n->repl, (struct batch_kind){is_bulk, only_deletes}, err);
}

bool batch_pause(struct batch *b, struct error *err) {
  // Proposing frees the locks of a statement that failed.
  return write_propose(b->w, err) && batch_await_reservation(b, err) && op_yield(b->op, err) &&
         batch_admit(b, true, err);
}

bool batch_work(struct batch *b, struct error *err) {
  if (!batch_pause(b, err)) return false;
  b->work(b->op, b->work_ctx);
  return batch_pause(b, err);
}

bool batch_wait(struct batch *b, struct error *err) {
  batch_end_reservation(b);
  if (!write_wait(b->op, b->w, err) || !batch_view_await(b, err)) return false;
  pending_clear(b->pending);
  return true;
}

enum step batch_await_prepared(struct batch *b, const struct query *q, struct error *err) {
  if (b->prepared_checked) return STEP_DONE;
  struct prepared_horizon h = {.waits = b->started_at};
  if (b->transaction) h = prepared_horizon_of_view(b->access->view);
  bool waits = prepared_may_conflict(b->op, b->n, b->ns, q, h);
  if (waits && !(batch_pause(b, err) && prepared_await(b->op, b->n, b->ns, q, h, err))) return STEP_FAILED;
  b->prepared_checked = true;
  if (!waits) return STEP_DONE;
  return node_still(b->n, b->access, true, err) ? STEP_WAIT : STEP_AGAIN;
}

// --- commits ---

// invariant: a command that fails with NotWritablePrimary has written nothing, so a router may send it again
// (common/net/remote/replica_set_select.c). If entries before the rejected one have been proposed, the command is
// partly written, so the error becomes InterruptedDueToReplStateChange.
// MongoDB interrupts a running write at a step-down, so a direct client gets that error even if nothing was written. So
// does a router's client with realisticFailures.
[[nodiscard]] static bool fail_command(const struct batch *b, struct error *err) {
  if (err->code != ERR_NotWritablePrimary) return false;
  bool partly = write_last_index(b->w) != 0;
  bool is_like_direct = realistic_failures && operation_concern(b->op)->for_client;
  if (!partly && client_is_daemon(b->r) && !is_like_direct) return false;
  return error_set(err, ERR_InterruptedDueToReplStateChange,
                   "interrupted because this member is not primary any more%s",
                   partly ? "; a part of it was written" : "");
}

// overlay_conclude() knows whether the write concern needs the barrier, and it keeps the result if that wait fails.
[[nodiscard]] static bool confirm_primary(struct batch *b, struct error *err) {
  if (!b->view.sees_overlay) return repl_confirm_unchanged(b->r, b->n->repl, err);
  operation_concern(b->op)->needs_barrier = true;
  return repl_in_office(b->n->repl) || error_set(err, ERR_NotWritablePrimary, "not primary");
}

bool batch_commit_changes(struct batch *b, struct error *err) {
  batch_end_reservation(b);
  if (!write_commit(b->op, b->w, err)) return fail_command(b, err);
  pending_clear(b->pending);
  return true;
}

// invariant: a statement's result never rests on stale data. If there is no entry to commit, a barrier therefore
// confirms that this member is still the primary.
bool batch_commit_evaluated(struct batch *b, struct error *err) {
  uint64_t before = write_last_index(b->w);
  if (!batch_commit_changes(b, err)) return false;
  bool barrier = !b->transaction; // a transaction's commit confirms the primary for all its statements
  return !barrier || write_last_index(b->w) != before || confirm_primary(b, err) || fail_command(b, err);
}

// The time must be taken before the last commit, because the changes during that wait were not read. A batch that has only
// repeated earlier answers has read nothing.
static void note_read_time(const struct batch *b) {
  struct concern_state *state = operation_concern(b->op);
  if (!b->transaction && b->n_retried <= b->statement)
    state->read_time = BSON_MAX(state->read_time, store_changed_until(b->n->store, b->ns));
}

[[nodiscard]] static bool commit_last(struct batch *b, struct error *err) {
  // If the batch has read its own unapplied changes, their commit confirms the primary. The commit of another write's entry
  // does not, because a majority may have stored it before this command began.
  bool reads_own = b->view.speculative && !batch_speculation_is_outdated(b) && write_has_unapplied(b->w);
  bool has_changes = !write_is_empty(b->w) || reads_own;
  if (b->transaction || !has_changes) return batch_commit_evaluated(b, err);
  batch_end_reservation(b);
  if (b->view.sees_overlay) operation_concern(b->op)->needs_barrier = false;
  return node_commit_last(b->op, b->w, b->retryable, err) || fail_command(b, err);
}

bool batch_commit(struct batch *b, struct error *err) {
  note_read_time(b);
  if (!commit_last(b, err)) return false;
  if (operation_concern(b->op)->unconfirmed) return true; // the reply states that the results may be lost
  // This wait comes last, so that it overlaps with the confirmation of the primary.
  if (!write_await_dependency(b->op, b->w, err)) return fail_command(b, err); // rule W2
  if (b->trim) trim_await(b->op, b->trim);
  return true;
}

bool batch_fail(struct batch *b, struct error *err) {
  struct error why;
  if (!b->transaction) write_abandon(b->w);
  // An error that ends the command, such as a timeout, says nothing about the data.
  if (!batch_error_ends_command(err) && !write_await_dependency(b->op, b->w, &why)) *err = why; // rule W2
  return fail_command(b, err);
}
