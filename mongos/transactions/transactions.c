// Starts and continues the sessions' transactions, and aborts them after a failed statement. See transactions.h.
#include "mongos/transactions/transactions.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/buf.h"
#include "common/base/invariant.h"
#include "common/base/log.h"
#include "common/base/map.h"
#include "common/bson/doc.h"
#include "common/bson/doc_array.h"
#include "common/net/loop/trace.h"
#include "common/net/remote/realistic.h"
#include "common/service/logical_sessions.h"
#include "common/service/requests/rejection.h"
#include "mongos/routing/forward.h"
#include "mongos/routing/placement.h"
#include "mongos/routing/shard_errors.h"
#include "mongos/routing/snapshot.h"
#include "mongos/transactions/transaction_counts.h"

enum { MIN_SWEEP_SESSIONS = 1000 };

struct transactions {
  struct router *rt;
  struct map *by_session;
  size_t sweep_at; // the number of sessions at which the ended ones are next removed
  struct transaction_counts counts;
};

struct transactions *router_transactions_new(struct router *rt) {
  struct transactions *all = object_new(sizeof *all);
  *all = (struct transactions){.rt = rt, .by_session = map_new(), .sweep_at = MIN_SWEEP_SESSIONS};
  return all;
}

static void free_transaction(void *transaction) {
  struct transaction *t = transaction;
  arena_free(t->arena);
  free(t);
}

void router_transactions_free(struct transactions *all) {
  if (all == NULL) return;
  map_free(all->by_session, free_transaction);
  transaction_counts_free(&all->counts);
  free(all);
}

// Aborts a transaction whose session has ended or has started a newer one. A failed commit may not have reached the
// shards, which would keep their locks. A shard that has begun to commit rejects the abort.
static void abandon(struct router *rt, const struct transaction *t) {
  if (t->state == TRANSACTION_OPEN || t->state == TRANSACTION_COMMITTING) transaction_abort_later(rt, t);
}

// --- ended sessions ---

struct session_filter {
  struct transactions *all;
  const uint8_t *lsid; // NULL selects all sessions
  bool ended_only;
};

static bool discard_if_selected(void *ctx, const void *key, size_t len, void *value) {
  struct session_filter *filter = ctx;
  struct transaction *t = value;
  if (filter->lsid != NULL && memcmp(filter->lsid, key, len) != 0) return true;
  if (filter->ended_only && logical_sessions_idle_ms(filter->all->rt->sessions, key) != INT64_MAX) return true;
  if (t->n_commands > 0) return true; // its running command is killed too, and that aborts it
  abandon(filter->all->rt, t);
  map_remove(filter->all->by_session, key, len);
  free_transaction(t);
  return true;
}

void transactions_forget(struct transactions *all, const uint8_t lsid[16]) {
  struct session_filter filter = {.all = all, .lsid = lsid};
  map_each(all->by_session, discard_if_selected, &filter);
}

static void sweep(struct transactions *all) {
  if (map_count(all->by_session) < all->sweep_at) return;
  struct session_filter filter = {.all = all, .ended_only = true};
  map_each(all->by_session, discard_if_selected, &filter);
  all->sweep_at = MIN_SWEEP_SESSIONS + 2 * map_count(all->by_session);
}

// Returns the session's last transaction, or a new structure if the session has had none.
static struct transaction *session_transaction(struct transactions *all, const uint8_t lsid[16]) {
  struct transaction *t = map_get(all->by_session, lsid, sizeof(session_id));
  if (t != NULL) return t;
  sweep(all);
  t = object_new(sizeof *t);
  t->arena = arena_new();
  t->number = -1;
  map_put(all->by_session, lsid, sizeof(session_id), t);
  return t;
}

// Logs a slow transaction, as a member does.
static void log_if_slow(const struct transaction *t, enum transaction_state state) {
  int64_t open = transaction_times_open_us(&t->times), active = transaction_times_active_us(&t->times);
  if (open < SLOW_TRANSACTION_MS * 1000) return;
  bson_t details = BSON_INITIALIZER;
  bson_append_document(&details, "lsid", -1, t->lsid);
  transaction_append_parameters(&details, "parameters", t->number, t->read_concern);
  log_info("TXN", "transaction",
           "transaction:b numParticipants:l coordinator:s terminationCause:s timeActiveMicros:l timeInactiveMicros:l "
           "durationMillis:l",
           &details, (int64_t)t->n, t->recovery_shard, state == TRANSACTION_COMMITTED ? "committed" : "aborted", active,
           open - active, open / 1000);
  bson_destroy(&details);
}

struct transaction_counts *transactions_counts(struct transactions *all) {
  return &all->counts;
}

void transaction_set_state(struct router *rt, struct transaction *t, enum transaction_state state, const char *cause) {
  struct transaction_counts *counts = &rt->transactions->counts;
  // An outcome is final, and an open transaction commits only through the state COMMITTING.
  INVARIANT(t->state != TRANSACTION_COMMITTED && t->state != TRANSACTION_ABORTED);
  INVARIANT(state == TRANSACTION_ABORTED || (state == TRANSACTION_COMMITTED && t->state != TRANSACTION_OPEN));
  if (t->state == TRANSACTION_OPEN || t->state == TRANSACTION_COMMITTING) log_if_slow(t, state);
  counts->committed += state == TRANSACTION_COMMITTED;
  counts->aborted += state == TRANSACTION_ABORTED;
  if (state == TRANSACTION_ABORTED) counts->requests += (int64_t)t->n;
  if (cause != NULL) transaction_count_aborted(counts, cause);
  t->state = state;
}

struct closed_connection {
  struct router *rt;
  uint64_t id;
};

// A commit that has begun is left alone, because the driver retries it on another connection.
static bool abort_pinned(void *ctx, const void *key, size_t len, void *value) {
  const struct closed_connection *c = ctx;
  struct transaction *t = value;
  if (t->pinned_to != c->id || t->state != TRANSACTION_OPEN || t->n_commands > 0) return true;
  transaction_set_state(c->rt, t, TRANSACTION_ABORTED, "ClientDisconnect");
  transaction_abort_later(c->rt, t);
  return true;
}

void transactions_abort_pinned(struct transactions *all, uint64_t connection) {
  map_each(all->by_session, abort_pinned, &(struct closed_connection){all->rt, connection});
}

// --- starting and continuing ---

// Checks that a transaction may use the request's read preference and database.
[[nodiscard]] static bool check_target(const struct request *r, struct error *err) {
  if (r->read_mode != READ_PRIMARY && !(r->command->flags & CMD_ENDS_TRANSACTION)) {
    rejections_note(r->op, REJECTION_TRANSACTION_READ_PREFERENCE);
    return error_set(err, ERR_InvalidOptions, "Read preference in a transaction must be primary");
  }
  if (strcmp(r->db, "admin") == 0 && (r->coll != NULL || strcmp(r->name, "getMore") == 0)) return true;
  if (r->command->flags & CMD_ADMIN_ONLY || !(database_is_on_config(r->db) || strcmp(r->db, "local") == 0)) return true;
  return error_set(err, ERR_OperationNotSupportedInTransaction,
                   "Cannot run command against the '%s' database in a transaction.", r->db);
}

// Returns the read concern for each shard's first statement, which is the client's or else the cluster's default. For a
// snapshot, it has the time at which all shards read.
static const bson_t *read_concern_of(const struct request *r) {
  struct router *rt = router_of(r);
  bson_t given;
  if (r->read_level == LEVEL_SNAPSHOT) {
    bson_t *concern = arena_bson(r->op->arena);
    bson_append_utf8(concern, "level", -1, "snapshot", -1);
    doc_append_ts(concern, "atClusterTime", r->at_cluster_time != 0 ? r->at_cluster_time : snapshot_time(rt, r));
    return concern;
  }
  return doc_doc(r->body, "readConcern", &given) ? doc_copy(r->op->arena, &given) : rt->defaults.read;
}

[[nodiscard]] static bool begin(struct request *r, struct transaction *t, struct error *err) {
  if (t->number == r->txn_number) {
    return error_set(err, ERR_ConflictingOperationInProgress, "txnNumber %" PRId64 " for session %s already started",
                     t->number, doc_text(r->op->arena, &r->lsid_doc));
  }
  abandon(router_of(r), t);
  transaction_reset(t, &r->lsid_doc, r->txn_number, TRANSACTION_OPEN, read_concern_of(r));
  // A snapshot needs no placement time, because the shards know its time and the later migrations. The value 0 would
  // disable the check, so a clock that has no time yet counts as 1, which precedes every placement.
  uint64_t now = router_of(r)->clock.time;
  if (r->read_level != LEVEL_SNAPSHOT) t->placement_time = now != 0 ? now : 1;
  router_of(r)->transactions->counts.started++;
  return true;
}

[[nodiscard]] static bool check_continuation(const struct request *r, const struct transaction *t, struct error *err) {
  if (t->number != r->txn_number) {
    return error_set(err, ERR_NoSuchTransaction, "cannot continue txnId %" PRId64 " for session %s with txnId %" PRId64,
                     t->number, doc_text(r->op->arena, &r->lsid_doc), r->txn_number);
  }
  if (t->state == TRANSACTION_OPEN) return true;
  if (t->state == TRANSACTION_COMMITTED || t->state == TRANSACTION_COMMITTING) {
    return error_set(err, ERR_TransactionCommitted, "Transaction with { txnNumber: %" PRId64 " } has been committed.",
                     t->number);
  }
  return error_set(err, ERR_NoSuchTransaction, "Transaction with { txnNumber: %" PRId64 " } has been aborted.",
                   t->number);
}

[[nodiscard]] static bool start_or_continue(struct request *r, struct transaction *t, struct error *err) {
  if (r->txn_number < t->number) {
    return error_set(err, ERR_TransactionTooOld,
                     "txnNumber %" PRId64 " is less than last txnNumber %" PRId64 " seen in session %s", r->txn_number,
                     t->number, doc_text(r->op->arena, &r->lsid_doc));
  }
  if (r->starts_transaction) return begin(r, t, err);
  if (!(r->command->flags & CMD_ENDS_TRANSACTION)) return check_continuation(r, t, err);
  if (t->number == r->txn_number) return true;
  abandon(router_of(r), t);
  transaction_reset(t, &r->lsid_doc, r->txn_number, TRANSACTION_UNKNOWN, NULL); // another router has run it
  return true;
}

// Aborts an open transaction that lacks a statement (rule T8). No command may be using the transaction.
static void abort_if_incomplete(struct router *rt, struct transaction *t) {
  if (!t->lost_statement || t->state != TRANSACTION_OPEN) return;
  transaction_set_state(rt, t, TRANSACTION_ABORTED, "Interrupted");
  transaction_abort_later(rt, t);
}

static void note_lost_statement(const struct request *r) {
  struct transaction *t = map_get(router_of(r)->transactions->by_session, r->lsid, sizeof(session_id));
  if (t == NULL || t->number != r->txn_number || r->starts_transaction) return;
  t->lost_statement = true;
  if (t->n_commands == 0) abort_if_incomplete(router_of(r), t);
}

static void release_transaction(struct router *rt, struct transaction *t) {
  abort_if_incomplete(rt, t);
  transaction_times_rest(&t->times);
  mutex_unlock(&t->mutex);
  INVARIANT(t->n_commands > 0);
  t->n_commands--;
}

static bool attach_request(struct request *r, struct transaction *t) {
  static const char *const transaction_fields[] = {"lsid",        "txnNumber", "autocommit", "startTransaction",
                                                   "readConcern", NULL};
  r->transaction = t;
  if (r->conn != NULL) {
    transaction_times_use(&t->times, r);
    t->first_statement = r->starts_transaction;
  }
  if (r->conn != NULL || t->statement == NULL) t->statement = r;
  r->body = forward_body(r, transaction_fields);
  r->has_txn_number = false; // a statement of a transaction is not a retryable write
  return true;
}

[[nodiscard]] static bool await_session(struct operation *op, struct transaction *t, struct error *err) {
  WAITING(op, session, "another command of the same session");
  return mutex_lock(op, &t->mutex, err);
}

bool transactions_is_open_for(const struct request *r) {
  const struct transaction *t = map_get(router_of(r)->transactions->by_session, r->lsid, sizeof(session_id));
  return t != NULL && t->number == r->txn_number && t->state == TRANSACTION_OPEN;
}

bool transactions_enter(struct request *r, struct error *err) {
  if (!r->autocommit_given) return true;
  if (!check_target(r, err)) return false;
  struct transaction *t = session_transaction(router_of(r)->transactions, r->lsid);
  // A nested command, such as a read of $lookup, belongs to the running statement, which already holds the mutex.
  if (r->conn == NULL) return check_continuation(r, t, err) && attach_request(r, t);
  t->n_commands++;
  if (!await_session(r->op, t, err)) {
    t->n_commands--;
    if (!(r->command->flags & CMD_ENDS_TRANSACTION)) note_lost_statement(r);
    return false;
  }
  abort_if_incomplete(router_of(r), t);
  if (!start_or_continue(r, t, err)) {
    release_transaction(router_of(r), t);
    return false;
  }
  return attach_request(r, t);
}

// --- the end of a command ---

// Returns true if the reply of a successful command reports the failure of a statement or of a shard.
static bool reports_failure(const bson_t *reply) {
  return doc_has(reply, "writeErrors") || doc_i64(reply, "nErrors", 0) > 0 || doc_i64(reply, "ok", 1) == 0;
}

static void append_recovery_token(const struct transaction *t, bson_t *reply) {
  bson_t *token = DOC_BEGIN(reply, "recoveryToken");
  if (t->recovery_shard != NULL) bson_append_utf8(token, "recoveryShardId", -1, t->recovery_shard, -1);
  bson_append_document_end(reply, token);
}

static void append_label(const struct request *r, bson_t *reply, const struct error *err) {
  bson_t concern, labels;
  int32_t code = err != NULL ? err->code : 0;
  bool ends = r->command != NULL && r->command->flags & CMD_ENDS_TRANSACTION;
  if (err == NULL && ends && doc_doc(reply, "writeConcernError", &concern))
    code = (int32_t)doc_i64(&concern, "code", 0);
  const char *label = code != 0 && r->command != NULL ? transaction_error_label(r->command, code) : NULL;
  if (label == NULL || doc_has(reply, "errorLabels") || (ends && retry_label_is_withheld(code))) return;
  bson_append_array_begin(reply, "errorLabels", -1, &labels);
  bson_append_utf8(&labels, "0", 1, label, -1);
  bson_append_array_end(reply, &labels);
}

void transactions_leave(struct request *r, bson_t *reply, const struct error *err) {
  struct transaction *t = r->transaction;
  // MongoDB's router gives this error no label, so the driver repeats neither the commit nor the transaction.
  bool gave_up = realistic_failures && err != NULL && err->code == ERR_FailedToSatisfyReadPreference;
  if (r->autocommit_given && !gave_up) append_label(r, reply, err);
  if (transaction_statement_is_lost(r, err)) note_lost_statement(r);
  r->transaction = NULL;
  if (t == NULL || r->conn == NULL) return;
  transaction_count_statements(&router_of(r)->transactions->counts, t);
  bool statement = !(r->command->flags & CMD_ENDS_TRANSACTION);
  if (statement && err == NULL) append_recovery_token(t, reply);
  if (statement && (err != NULL || reports_failure(reply))) {
    char name[24];
    const char *cause = err != NULL ? error_code_name(err->code, name) : "writeErrors";
    transaction_set_state(router_of(r), t, TRANSACTION_ABORTED, cause);
    transaction_abort_later(router_of(r), t);
  }
  // MongoDB's router tries to abort before it replies, unless a coordinator has taken over. Only that wait is imitated.
  if (gave_up && (statement || transaction_writers(t) < 2)) transaction_await_primaries(r->op, router_of(r), t);
  release_transaction(router_of(r), t);
}

// --- currentOp ---

static void describe(const struct transaction *t, bson_t *doc) {
  transaction_append_parameters(doc, "parameters", t->number, t->read_concern);
  transaction_times_append(&t->times, doc);
  bson_append_int32(doc, "numParticipants", -1, (int32_t)t->n);
  struct bson_array list = BSON_ARRAY_BEGIN(doc, "participants");
  for (size_t i = 0; i < t->n; i++) {
    const struct participant *p = &t->participants[i];
    bson_t *element = BSON_ARRAY_BEGIN_DOC(&list);
    bson_append_utf8(element, "name", -1, p->shard, -1);
    bson_append_bool(element, "coordinator", -1, t->recovery_shard != NULL && strcmp(t->recovery_shard, p->shard) == 0);
    bson_append_bool(element, "readOnly", -1, !p->wrote);
    bson_array_end_doc(&list, element);
  }
  bson_array_end(doc, &list);
  size_t writers = transaction_writers(t);
  bson_append_int32(doc, "numReadOnlyParticipants", -1, (int32_t)(t->n - writers));
  bson_append_int32(doc, "numNonReadOnlyParticipants", -1, (int32_t)writers);
}

void router_transaction_describe(const struct request *r, bson_t *doc) {
  if (r->transaction == NULL) return;
  bson_t *transaction = DOC_BEGIN(doc, "transaction");
  describe(r->transaction, transaction);
  bson_append_document_end(doc, transaction);
}

struct listing {
  const char *host;
  bson_t *array;
  uint32_t *n;
};

static bool append_idle(void *ctx, const void *key, size_t len, void *value) {
  const struct listing *l = ctx;
  const struct transaction *t = value;
  if (t->n_commands > 0 || (t->state != TRANSACTION_OPEN && t->state != TRANSACTION_COMMITTING)) return true;
  bson_t details = BSON_INITIALIZER;
  describe(t, &details);
  transaction_append_idle(l->array, l->n, l->host, &t->times, t->lsid, &details);
  bson_destroy(&details);
  return true;
}

void router_transactions_append_idle(const struct transactions *all, bson_t *array, uint32_t *n) {
  map_each(all->by_session, append_idle, &(struct listing){all->rt->host_port, array, n});
}

// --- serverStatus ---

static bool count_open(void *ctx, const void *key, size_t len, void *value) {
  const struct transaction *t = value;
  int64_t *open = ctx;
  if (t->state == TRANSACTION_OPEN) open[t->n_commands > 0]++;
  return true;
}

void router_transactions_status(const struct transactions *all, bson_t *out) {
  int64_t open[2] = {0}; // inactive, active
  map_each(all->by_session, count_open, open);
  bson_append_int64(out, "currentOpen", -1, open[0] + open[1]);
  bson_append_int64(out, "currentActive", -1, open[1]);
  bson_append_int64(out, "currentInactive", -1, open[0]);
  transaction_counts_append(&all->counts, out);
}
