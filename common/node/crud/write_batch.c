// Evaluates the statements of a write command. See write_batch.h for what must hold.
#include "common/node/crud/write_batch.h"

#include <string.h>

#include "common/base/clock.h"
#include "common/base/memory.h"
#include "common/bson/doc.h"
#include "common/net/loop/atomic.h"
#include "common/net/loop/concern_state.h"
#include "common/net/loop/trace.h"
#include "common/net/remote/realistic.h"
#include "common/node/catalog/database_case.h"
#include "common/node/catalog/expected_uuid.h"
#include "common/node/concern_limit.h"
#include "common/node/crud/capped_trim.h"
#include "common/node/crud/pending_versions.h"
#include "common/node/internal.h"
#include "common/node/plans/query.h"
#include "common/node/transactions/catalog_conflicts.h"
#include "common/node/transactions/creations.h"
#include "common/node/transactions/moved_documents.h"
#include "common/node/transactions/prepared_wait.h"
#include "common/node/transactions/transaction.h"
#include "common/repl/stall.h"
#include "common/repl/writes/confirm.h"
#include "common/repl/writes/limited.h"
#include "common/service/profiling/client.h"
#include "common/service/profiling/query_counters.h"
#include "common/service/requests/transaction_protocol.h"
#include "common/sharding/version.h"
#include "common/store/catalog/description.h"
#include "common/store/catalog/draft.h"
#include "common/store/mvcc/floor.h"
#include "common/store/session_names.h"
#include "common/sharding/tool_fields.h"
#include "proto/reply.h"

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

static void find_client(struct batch *b) {
  struct request *r = b->r;
  bson_t given;
  b->client = r;
  b->retryable = r->has_lsid && r->has_txn_number && !r->transaction;
  if (!r->transaction || !r->has_shard_version) return;
  b->takes_moved = doc_bool(r->body, "takesMoved", false);
  b->for_client = doc_doc(r->body, "forClient", &given);
  if (!b->for_client) return;
  struct request *client = arena_alloc(r->op->arena, sizeof *client);
  *client = *r;
  b->retryable = doc_uuid(&given, "lsid", client->lsid);
  client->txn_number = doc_i64(&given, "txnNumber", 0);
  b->client = client;
}

static struct write *begin_write(const struct batch *b) {
  struct write *w = write_begin(b->op, b->n->repl);
  write_sees_overlay(w, b->view.sees_overlay);
  return w;
}

static bool is_delete(const struct request *r) {
  return !strcmp(r->name, "delete") ||
         (!strcmp(r->command->name, "findAndModify") && doc_bool(r->body, "remove", false));
}

[[nodiscard]] static bool admit(struct batch *b, bool is_bulk, struct error *err) {
  bool only_deletes = !b->transaction && is_delete(b->r);
  return write_admit_batch(b->op, b->n->repl, (struct batch_kind){is_bulk, only_deletes}, err);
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
  find_client(b);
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
  b->w = r->transaction ? transaction_write(r->transaction) : begin_write(b);
  return operation_may_write(b->op, err) && admit(b, false, err) && enter(b, err);
}

// --- locks ---

static bool names_one_document(const struct query *q) {
  bson_value_t id;
  return !q->options.collation && match_equality(q->match, "_id", &id);
}

bool batch_concerns_pending(const struct batch *b, const struct query *q) {
  return (b->view.unawaited_ts && !names_one_document(q)) ||
         (!b->view.own_view && pending_may_match(b->pending, b->op, q));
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

void batch_remember(struct batch *b, const bson_t *after) {
  if (b->is_last && !b->many) return;                  // no statement follows that could depend on it
  if (!b->transaction) pending_add(b->pending, after); // a transaction's view already shows the new version
}

// Takes the session's lock and looks for the statement's record again. Another attempt may have executed the statement
// since the first lookup, and only the result under the lock is reliable.
[[nodiscard]] static enum step check_session(struct batch *b, struct error *err) {
  if (!b->retryable) return STEP_DONE;
  if (!write_lock_retryable(b->w, b->client->lsid, b->client->txn_number)) return STEP_WAIT;
  if (!session_txn_is_current(b->client, err)) return STEP_FAILED;
  int32_t id = session_statement_id(&b->ids, b->statement);
  if (session_answer(b->client, b->scratch, id)) return STEP_WAIT;
  return attempt_check(b->n->own->attempts, b->client, &b->attempt, id, err) ? STEP_DONE : STEP_FAILED;
}

static void end_reservation(struct batch *b) {
  if (b->reserved.lock) write_abandon(b->reserved.lock);
  b->reserved.state = RESERVATION_NONE;
}

static bool is_reserved(const struct batch *b, const struct collection *c, int64_t rid) {
  const struct reservation *r = &b->reserved;
  return r->state == RESERVATION_HELD && r->rid == rid && !memcmp(r->collection, c->uuid, sizeof c->uuid);
}

void batch_reserve(struct batch *b, const struct collection *c, int64_t rid) {
  struct reservation *r = &b->reserved;
  // A transaction needs no reservation, because its view does not change.
  if (b->transaction || is_reserved(b, c, rid)) return;
  end_reservation(b);
  if (!r->lock) r->lock = begin_write(b);
  r->state = RESERVATION_WANTED;
  r->rid = rid;
  memcpy(r->collection, c->uuid, sizeof c->uuid);
}

// Locks the reserved document. If its collection has been dropped, there is nothing to lock.
static bool lock_reserved(const struct batch *b, struct write *w) {
  const struct collection *c = store_collection_by_uuid(b->n->store, b->reserved.collection);
  return !c || write_lock_document(w, c, b->reserved.rid);
}

[[nodiscard]] static bool await_reservation(struct batch *b, struct error *err) {
  if (b->reserved.state != RESERVATION_WANTED) return true;
  while (!lock_reserved(b, b->reserved.lock))
    if (!write_wait(b->op, b->reserved.lock, err)) return false;
  b->reserved.state = RESERVATION_HELD;
  return true;
}

// Transfers the reservation's lock to the batch's write, which will contain the change.
static bool use_reservation(struct batch *b) {
  if (b->reserved.state != RESERVATION_HELD) return true;
  end_reservation(b);
  return lock_reserved(b, b->w);
}

void batch_next_document(struct batch *b) {
  end_reservation(b);
  b->document = (struct document_work){0};
}

enum step batch_lock_document(struct batch *b, struct collection *c, int64_t rid, struct error *err) {
  if (batch_view_changed(b)) return STEP_WAIT;
  if (is_reserved(b, c, rid)) return STEP_DONE;
  end_reservation(b);
  if (!write_lock_document(b->w, c, rid)) {
    // A transaction's conflict is counted through its error.
    dispatcher_counters(b->n->dispatcher)->write_conflicts += !b->transaction;
    return STEP_WAIT;
  }
  if (!b->transaction || !view_changed(b->access->view, c, rid)) return STEP_DONE;
  error_set(
      err, ERR_WriteConflict,
      "Caused by :: Write conflict during plan execution and yielding is disabled. :: Please retry your operation "
      "or multi-document transaction.");
  return STEP_FAILED;
}

void batch_wrote(struct batch *b, struct collection *c, uint32_t file, int64_t rid, const bson_t *doc) {
  if (!b->transaction && !b->view.own_view) return;
  struct memory_account *account = memory_charge_to(NULL); // both kinds of view have a limit of their own
  view_put(b->access->view, c, file, rid, doc);
  memory_charge_to(account);
}

void batch_moved(struct batch *b, const bson_t *doc, const bson_t *answer) {
  bson_t *moved = arena_bson(b->op->arena);
  BSON_APPEND_DOCUMENT(moved, "document", doc);
  // The reply of findAndModify is its answer. A second copy of a large document would not fit into the message.
  if (!doc_has(answer, "lastErrorObject")) BSON_APPEND_DOCUMENT(moved, "answer", answer);
  b->moved = moved;
  moved_documents_note(b->r->transaction, b->ns);
}

// If the collection has left this shard since the version check, the router must retry instead of reporting a mismatch.
[[nodiscard]] static enum step check_uuid(struct batch *b, struct error *err) {
  if (!b->expects_uuid || expected_uuid_check_request(b->r, b->ns, err)) return STEP_DONE;
  return node_still(b->n, b->access, true, err) ? STEP_FAILED : STEP_AGAIN;
}

enum step batch_may_act(struct batch *b, struct error *err) {
  ATOMIC_SECTION();
  if (batch_view_changed(b) || repl_is_stalled(b->n->repl) || !use_reservation(b)) return STEP_WAIT;
  enum step step = check_session(b, err);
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
  if ((step = check_uuid(b, err)) != STEP_DONE) return step;
  b->acted = node_still(b->n, b->access, true, err);
  b->partly |= b->acted;
  if (b->acted) write_checked(b->w);
  return b->acted ? STEP_DONE : STEP_AGAIN;
}

enum step batch_many(struct batch *b, const struct collection *c, struct error *err) {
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

static void end_many(struct batch *b) {
  if (b->access->many_since_ms) b->n->hooks.many_end(b->n->hooks.ctx, b->access);
  b->many = false;
}

// Checks the session again for a statement that has failed or has changed nothing. It may have seen the effects of
// another attempt of itself, which ran while this attempt yielded. It must then return that attempt's reply instead of
// its own result.
[[nodiscard]] static enum step conclude(struct batch *b, enum step step, struct error *err) {
  struct error too_old;
  if (step != STEP_FAILED && (step != STEP_DONE || b->acted)) return step;
  if (b->view.unawaited_ts) return STEP_WAIT; // no lock protects this result (rule F1)
  enum step session = check_session(b, step == STEP_DONE ? err : &too_old);
  return session == STEP_DONE ? step : session;
}

void batch_record(struct batch *b, struct change_list *l, const bson_t *answer, const struct collection *c,
                  const struct shard_point *at) {
  if (!b->retryable) return;
  change_session(l, b->client->lsid, b->client->txn_number, session_statement_id(&b->ids, b->statement), answer, c,
                 bson_empty(c->shard_key) || !at || b->unkeyed_record ? NULL : &at->key);
}

// --- yields, each of which proposes the batch's changes first ---

bool batch_pause(struct batch *b, struct error *err) {
  // Proposing frees the locks of a statement that failed.
  return write_propose(b->w, err) && await_reservation(b, err) && op_yield(b->op, err) && admit(b, true, err);
}

bool batch_work(struct batch *b, struct error *err) {
  if (!batch_pause(b, err)) return false;
  b->work(b->op, b->work_ctx);
  return batch_pause(b, err);
}

bool batch_wait(struct batch *b, struct error *err) {
  end_reservation(b);
  if (!write_wait(b->op, b->w, err) || !batch_view_await(b, err)) return false;
  pending_clear(b->pending);
  return true;
}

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
  if (!b->view.sees_overlay) return repl_confirm(b->op, b->n->repl, err);
  operation_concern(b->op)->needs_barrier = true;
  return repl_in_office(b->n->repl) || error_set(err, ERR_NotWritablePrimary, "not primary");
}

// Commits the evaluated statements.
// invariant: a statement's result never rests on stale data. If there is no entry to commit, a barrier therefore
// confirms that this member is still the primary.
[[nodiscard]] static bool commit_evaluated(struct batch *b, struct error *err) {
  end_reservation(b);
  uint64_t before = write_last_index(b->w);
  bool barrier = !b->transaction; // a transaction's commit confirms the primary for all its statements
  if (!write_commit(b->op, b->w, err) || (barrier && write_last_index(b->w) == before && !confirm_primary(b, err)))
    return fail_command(b, err);
  pending_clear(b->pending);
  return true;
}

// The time must be taken before the last commit, because the changes during that wait were not read. A batch that has only
// repeated earlier answers has read nothing.
static void note_read_time(const struct batch *b) {
  struct concern_state *state = operation_concern(b->op);
  if (!b->transaction && b->n_retried <= b->statement)
    state->read_time = BSON_MAX(state->read_time, store_changed_until(b->n->store, b->ns));
}

[[nodiscard]] static bool commit_last(struct batch *b, struct error *err) {
  // A current own view has changes that are still to be applied, and their commit confirms the primary.
  bool has_changes = !write_is_empty(b->w) || (b->view.own_view && !batch_own_view_is_outdated(b));
  if (b->transaction || !has_changes) return commit_evaluated(b, err);
  end_reservation(b);
  if (b->view.sees_overlay) operation_concern(b->op)->needs_barrier = false;
  return node_commit_last(b->op, b->w, b->retryable, err) || fail_command(b, err);
}

bool batch_commit(struct batch *b, struct error *err) {
  note_read_time(b);
  if (!commit_last(b, err)) return false;
  if (b->trim && !operation_concern(b->op)->unconfirmed) trim_await(b->op, b->trim);
  return true;
}

[[nodiscard]] static bool check_again(struct batch *b, struct error *err) {
  if (!commit_evaluated(b, err)) return false;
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

// --- the collection ---

// Creates the collection for its first insert. Outside a transaction, the creation is a separate log entry, which is
// committed before the documents are evaluated.
[[nodiscard]] static enum step create_implicitly(struct batch *b, struct error *err) {
  struct node *n = b->n;
  struct write *w = b->w;
  if (b->transaction) return creation_add(b->r, b->ns, arena_bson(b->op->arena), err) ? STEP_DONE : STEP_FAILED;
  if (!commit_evaluated(b, err)) return STEP_FAILED;
  if (n->hooks.may_create && !n->hooks.may_create(b->op, n->hooks.ctx, b->r, b->ns, err)) return STEP_FAILED;
  if (!write_await_namespace(b->op, w, b->ns, true, err)) return STEP_FAILED;
  if (store_collection(n->store, b->ns)) { // a concurrent command has created it
    write_abandon(w);
    return STEP_DONE;
  }
  if (!repl_in_office(n->repl)) {
    error_set(err, ERR_NotWritablePrimary, "not primary while creating %s", b->ns);
    return STEP_FAILED;
  }
  if (!node_still(n, b->access, true, err)) {
    write_abandon(w);
    return STEP_AGAIN;
  }
  if (!database_check_case(n, b->ns, err)) {
    write_abandon(w);
    return STEP_FAILED;
  }
  uint8_t uuid[16];
  uuid_new(uuid);
  bson_t *empty = arena_bson(b->op->arena);
  change_create(write_changes(w), uuid, b->ns, empty, store_next_file_id(n->store), empty, empty);
  return write_commit(b->op, w, err) ? STEP_DONE : STEP_FAILED;
}

// Returns true if the collection was created after the transaction's snapshot. MongoDB does not see such a collection,
// so an insert creates it a second time and conflicts.
static bool is_newer_than_snapshot(const struct batch *b, const struct collection *c) {
  return b->transaction && !b->in_draft && transaction_reads_snapshot(b->transaction) &&
         view_predates(b->access->view, c) && !doc_has(b->r->body, CREATED_BY_RULE_FIELD);
}

enum step batch_collection(struct batch *b, bool create, struct collection **out, struct error *err) {
  *out = NULL;
  if (batch_view_changed(b)) return STEP_WAIT;
  if (!node_writable_namespace(b->r, b->ns, err)) return STEP_FAILED;
  enum step checked = check_uuid(b, err);
  if (checked != STEP_DONE) return checked;
  *out = request_collection(b->r, b->ns);
  b->in_draft = b->transaction && *out && collection_is_draft(*out);
  if (!catalog_check_unchanged(b->r, b->ns, true, err)) return STEP_FAILED;
  if (b->transaction && !view_covers(b->access->view, b->ns, *out, err)) return STEP_FAILED;
  if (create && *out && is_newer_than_snapshot(b, *out)) {
    error_set(
        err, ERR_WriteConflict,
        "Collection namespace '%s' is already in use. :: Please retry your operation or multi-document transaction.",
        b->ns);
    return STEP_FAILED;
  }
  if (!*out && !namespace_allows(b->n->store, b->ns, FEATURE_WRITES, err)) return STEP_FAILED;
  // A transaction may delete one measurement. A router's own transaction stands for a single statement of a client.
  if (*out && (*out)->kind == COLLECTION_TIME_SERIES && b->transaction && !b->for_client && !b->deletes_one &&
      !collection_allows(*out, FEATURE_TRANSACTION_WRITES, err))
    return STEP_FAILED;
  if (*out || !create) return STEP_DONE;
  enum step step = create_implicitly(b, err);
  // The creation may have yielded, so the caller must look up the collection again.
  return step == STEP_DONE ? STEP_WAIT : step;
}

// --- running statements ---

// Returns true for an error that fails the whole command and not only the statement, such as a lost primary role, an
// interruption, a timeout or a full disk.
static bool fails_command(const struct error *err) {
  if (err->code == ERR_WriteConflict || err->code == ERR_SnapshotTooOld || err->code == ERR_SnapshotUnavailable ||
      err->code == ERR_MigrationConflict || err->code == ERR_TransactionTooLarge ||
      err->code == ERR_TransactionTooLargeForCache)
    return true;
  return error_is_not_primary(err->code) || error_is_interruption(err->code) || error_is_network(err->code) ||
         err->code == ERR_MaxTimeMSExpired || err->code == ERR_OutOfDiskSpace || err->code == ERR_TransactionTooOld;
}

static void append_error(struct batch *b, size_t i, const struct error *err) {
  reply_append_write_error(b->write_errors, b->n_errors++, (int32_t)i, err);
}

enum outcome batch_refuse(struct batch *b, size_t i, size_t total, struct error *err) {
  if (b->transaction) transaction_fail(b->transaction);
  // A router runs an update that moves a document to another shard alone and expects the command itself to fail.
  bool moves_alone = err->code == ERR_WouldChangeOwningShard && total == 1;
  if (fails_command(err) || moves_alone || transaction_plan_was_killed(b->r, err)) {
    struct error kept;
    error_copy(&kept, err, b->op->arena); // the error's extra fields are in the attempt's memory
    *err = kept;
    return OUTCOME_ABORT;
  }
  append_error(b, i, err);
  if (error_is_stale(err->code)) {
    // The versions belong to the whole command, so the remaining statements would get the same error.
    for (size_t k = i + 1; k < total && !b->ordered; k++) append_error(b, k, err);
    b->stale = err->code == ERR_StaleConfig;
    b->refused = true;
    return OUTCOME_STOP;
  }
  return b->ordered || b->transaction ? OUTCOME_STOP : OUTCOME_FAILED;
}

static const bson_t *nothing_done(const struct batch *b) {
  bson_t *answer = arena_bson(b->op->arena);
  BSON_APPEND_INT32(answer, "n", 0);
  BSON_APPEND_INT32(answer, "nModified", 0);
  return answer;
}

// Notes that the statement was answered from its record. Other shards may have the same record, and a router that asks
// all of them must count it only once.
static void note_repeated(struct batch *b, const bson_t *answer) {
  char text[16];
  const char *key;
  if (!b->repeated) b->repeated = arena_bson(b->op->arena);
  bson_uint32_to_string((uint32_t)b->statement, &key, text, sizeof text);
  BSON_APPEND_BOOL(b->repeated, key, doc_i64(answer, "nModified", 0) > 0);
}

// The answer of findAndModify has neither field, and counts as a change.
static bool has_changed_document(const bson_t *answer) {
  return doc_has(answer, "upserted") || doc_i64(answer, "nModified", doc_i64(answer, "n", 1)) > 0;
}

// Returns the statement's stored reply if it has been executed before, and otherwise NULL.
static const bson_t *find_answer(struct batch *b) {
  if (!b->retryable) return NULL;
  int32_t id = session_statement_id(&b->ids, b->statement);
  const bson_t *answer = session_answer(b->client, b->op->arena, id);
  if (!answer) return NULL;
  if (session_moved_away(b->client, b->access, b->op->arena, id)) return nothing_done(b);
  if (has_changed_document(answer)) session_note_event(b->client, id);
  trace_note_repeat(b->op);
  char text[16];
  const char *key;
  bson_uint32_to_string(b->n_retried++, &key, text, sizeof text);
  BSON_APPEND_INT32(b->retried, key, id);
  if (b->matched) note_repeated(b, answer);
  return answer;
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

[[nodiscard]] static enum outcome run_statement(struct batch *b, size_t i, size_t total, batch_evaluate evaluate,
                                                void *statement, const bson_t **answer, struct error *err) {
  b->statement = i;
  b->is_last = i + 1 == total;
  if (b->for_client) write_changes(b->w)->position = (uint32_t)session_statement_id(&b->ids, i);
  if (op_yield_due(b->op) && !batch_pause(b, err)) return OUTCOME_ABORT;
  for (int rechecks = 0;;) {
    if ((*answer = find_answer(b))) return OUTCOME_ANSWERED;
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
      if (!batch_view_build_own(b) && !batch_wait(b, err)) return OUTCOME_ABORT;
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

void batch_abandon(struct batch *b) {
  if (!b->transaction) write_abandon(b->w);
}

enum outcome batch_run(struct batch *b, size_t i, size_t total, batch_evaluate evaluate, void *statement,
                       const bson_t **answer, struct error *err) {
  b->partly = b->prepared_checked = false;
  batch_view_next_statement(b);
  enum outcome outcome = run_statement(b, i, total, evaluate, statement, answer, err);
  batch_next_document(b);
  end_many(b);
  if (outcome == OUTCOME_ABORT) {
    (void)fail_command(b, err);
    batch_abandon(b);
  }
  return outcome;
}

// --- the reply ---

void batch_matched(struct batch *b, size_t i, bool found) {
  if (found && b->matched && i / 8 < b->matched_bytes) b->matched[i / 8] |= (uint8_t)(1U << i % 8);
}

void batch_reply(struct batch *b, bson_t *reply) {
  if (b->n_errors) BSON_APPEND_ARRAY(reply, "writeErrors", b->write_errors);
  if (b->moved) BSON_APPEND_DOCUMENT(reply, "moved", b->moved);
  if (b->matched) BSON_APPEND_BINARY(reply, "matched", BSON_SUBTYPE_BINARY, b->matched, (uint32_t)b->matched_bytes);
  if (b->repeated) BSON_APPEND_DOCUMENT(reply, "repeated", b->repeated);
  if (b->stale && b->n->hooks.stale_config_seen) b->n->hooks.stale_config_seen(b->n->hooks.ctx);
  uint64_t index = write_last_index(b->w);
  if (!b->transaction) node_write_concern(b->r, index ? index : repl_last_applied(b->n->repl).index, reply);
  if (b->n_retried) BSON_APPEND_ARRAY(reply, "retriedStmtIds", b->retried);
  if (b->n_retried) transactions_count_retry(b->n, b->n_retried);
  struct collection *c = store_collection(b->n->store, b->ns);
  if (c) usage_count(b->n, c->uuid, USAGE_WRITE, clock_mono_us() - b->started_us);
}
