// The transactions of this router's sessions: beginning, going on, and what a failed statement means.
#include "mongos/transactions/transactions.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/buf.h"
#include "common/base/invariant.h"
#include "common/base/log.h"
#include "common/base/map.h"
#include "common/bson/doc.h"
#include "common/service/logical_sessions.h"
#include "mongos/routing/forward.h"
#include "mongos/routing/placement.h"
#include "mongos/routing/snapshot.h"
#include "mongos/transactions/transaction_counts.h"

enum { SWEEP_FROM = 1000 };

struct transactions {
  struct router *rt;
  struct map *by_session;
  size_t sweep_at; // as many sessions: those that ended are looked for
  struct transaction_counts counts;
};

struct transactions *router_transactions_new(struct router *rt) {
  struct transactions *all = object_new(sizeof *all);
  *all = (struct transactions){.rt = rt, .by_session = map_new(), .sweep_at = SWEEP_FROM};
  return all;
}

static void free_one(void *transaction) {
  struct transaction *t = transaction;
  arena_free(t->arena);
  free(t);
}

void router_transactions_free(struct transactions *all) {
  if (all == NULL) return;
  map_free(all->by_session, free_one);
  transaction_counts_free(&all->counts);
  free(all);
}

// Its session has ended or gone on. A commit that failed may not have reached those who wrote, and others wait for
// their locks; who has begun to commit takes no abort.
static void abandon(struct router *rt, const struct transaction *t) {
  if (t->state == TRANSACTION_OPEN || t->state == TRANSACTION_COMMITTING) transaction_abort_later(rt, t);
}

// --- sessions that ended ---

struct choice {
  struct transactions *all;
  const uint8_t *lsid; // NULL: any
  bool ended_only;
};

static bool forget_chosen(void *ctx, const void *key, size_t len, void *value) {
  struct choice *x = ctx;
  struct transaction *t = value;
  if (x->lsid != NULL && memcmp(x->lsid, key, len) != 0) return true;
  if (x->ended_only && logical_sessions_idle_ms(x->all->rt->sessions, key) != INT64_MAX) return true;
  if (t->users > 0) return true; // its command was ended as well, and ends it
  abandon(x->all->rt, t);
  map_remove(x->all->by_session, key, len);
  free_one(t);
  return true;
}

void transactions_forget(struct transactions *all, const uint8_t lsid[16]) {
  struct choice x = {.all = all, .lsid = lsid};
  map_each(all->by_session, forget_chosen, &x);
}

static void sweep(struct transactions *all) {
  if (map_count(all->by_session) < all->sweep_at) return;
  struct choice x = {.all = all, .ended_only = true};
  map_each(all->by_session, forget_chosen, &x);
  all->sweep_at = SWEEP_FROM + 2 * map_count(all->by_session);
}

static struct transaction *of_session(struct transactions *all, const uint8_t lsid[16]) {
  struct transaction *t = map_get(all->by_session, lsid, sizeof(session_id));
  if (t != NULL) return t;
  sweep(all);
  t = object_new(sizeof *t);
  t->arena = arena_new();
  t->number = -1;
  map_put(all->by_session, lsid, sizeof(session_id), t);
  return t;
}

// As members do it: slow ones.
static void log_end(const struct transaction *t, enum transaction_state state) {
  int64_t open = transaction_times_open_us(&t->times), active = transaction_times_active_us(&t->times);
  if (open < SLOW_TRANSACTION_MS * 1000) return;
  bson_t about = BSON_INITIALIZER;
  bson_append_document(&about, "lsid", -1, t->lsid);
  transaction_append_parameters(&about, "parameters", t->number, t->read_concern);
  log_info("TXN", "transaction",
           "transaction:b numParticipants:l coordinator:s terminationCause:s timeActiveMicros:l timeInactiveMicros:l "
           "durationMillis:l",
           &about, (int64_t)t->n, t->recovery_shard, state == TRANSACTION_COMMITTED ? "committed" : "aborted", active,
           open - active, open / 1000);
  bson_destroy(&about);
}

struct transaction_counts *transactions_counts(struct transactions *all) {
  return &all->counts;
}

void transaction_set_state(struct router *rt, struct transaction *t, enum transaction_state state, const char *cause) {
  struct transaction_counts *counts = &rt->transactions->counts;
  // An outcome is final, and an open transaction commits only through the state COMMITTING.
  INVARIANT(t->state != TRANSACTION_COMMITTED && t->state != TRANSACTION_ABORTED);
  INVARIANT(state == TRANSACTION_ABORTED || (state == TRANSACTION_COMMITTED && t->state != TRANSACTION_OPEN));
  if (t->state == TRANSACTION_OPEN || t->state == TRANSACTION_COMMITTING) log_end(t, state);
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
  if (t->pinned_to != c->id || t->state != TRANSACTION_OPEN || t->users > 0) return true;
  transaction_set_state(c->rt, t, TRANSACTION_ABORTED, "ClientDisconnect");
  transaction_abort_later(c->rt, t);
  return true;
}

void transactions_abort_pinned(struct transactions *all, uint64_t connection) {
  map_each(all->by_session, abort_pinned, &(struct closed_connection){all->rt, connection});
}

// --- beginning and going on ---

static bool check_place(const struct request *r, struct error *err) {
  if (r->read_mode != READ_PRIMARY && !(r->command->flags & CMD_ENDS_TRANSACTION)) {
    return error_set(err, ERR_InvalidOptions, "Read preference in a transaction must be primary");
  }
  if (strcmp(r->db, "admin") == 0 && (r->coll != NULL || strcmp(r->name, "getMore") == 0)) return true;
  if (r->command->flags & CMD_ADMIN_ONLY || !(database_is_on_config(r->db) || strcmp(r->db, "local") == 0)) return true;
  return error_set(err, ERR_OperationNotSupportedInTransaction,
                   "Cannot run command against the '%s' database in a transaction.", r->db);
}

// What a shard's first statement says of reading: the client's concern, the cluster's default, or the snapshot's time,
// which is the same for all shards.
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

static bool begin(struct request *r, struct transaction *t, struct error *err) {
  if (t->number == r->txn_number) {
    return error_set(err, ERR_ConflictingOperationInProgress, "txnNumber %" PRId64 " for session %s already started",
                     t->number, doc_text(r->op->arena, &r->lsid_doc));
  }
  abandon(router_of(r), t);
  transaction_reset(t, &r->lsid_doc, r->txn_number, TRANSACTION_OPEN, read_concern_of(r));
  // Of a snapshot the shards know the time, and what came later. A clock that has heard nothing yet is before all.
  uint64_t now = router_of(r)->clock.time;
  if (r->read_level != LEVEL_SNAPSHOT) t->placed_by = now != 0 ? now : 1;
  router_of(r)->transactions->counts.started++;
  return true;
}

static bool go_on(const struct request *r, const struct transaction *t, struct error *err) {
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

static bool take_up(struct request *r, struct transaction *t, struct error *err) {
  if (r->txn_number < t->number) {
    return error_set(err, ERR_TransactionTooOld,
                     "txnNumber %" PRId64 " is less than last txnNumber %" PRId64 " seen in session %s", r->txn_number,
                     t->number, doc_text(r->op->arena, &r->lsid_doc));
  }
  if (r->starts_transaction) return begin(r, t, err);
  if (!(r->command->flags & CMD_ENDS_TRANSACTION)) return go_on(r, t, err);
  if (t->number == r->txn_number) return true;
  abandon(router_of(r), t);
  transaction_reset(t, &r->lsid_doc, r->txn_number, TRANSACTION_UNKNOWN, NULL); // another router had it
  return true;
}

static void let_go(struct transaction *t) {
  transaction_times_rest(&t->times);
  mutex_unlock(&t->turn);
  INVARIANT(t->users > 0);
  t->users--;
}

static bool take_part(struct request *r, struct transaction *t) {
  static const char *const own[] = {"lsid", "txnNumber", "autocommit", "startTransaction", "readConcern", NULL};
  r->transaction = t;
  if (r->conn != NULL) transaction_times_use(&t->times, r);
  r->body = forward_body(r, own);
  r->has_txn_number = false; // statements are no retryable writes
  return true;
}

bool transactions_enter(struct request *r, struct error *err) {
  if (!r->autocommit_given) return true;
  if (!check_place(r, err)) return false;
  struct transaction *t = of_session(router_of(r)->transactions, r->lsid);
  // What a command of the transaction asks for in turn ($lookup) is part of it, and has its turn.
  if (r->conn == NULL) return go_on(r, t, err) && take_part(r, t);
  t->users++;
  if (!mutex_lock(r->op, &t->turn, err)) {
    t->users--;
    return false;
  }
  if (!take_up(r, t, err)) {
    let_go(t);
    return false;
  }
  return take_part(r, t);
}

// --- the end of a command ---

// A reply without an error can still say that something failed: of some statement, or of some shard.
static bool says_failure(const bson_t *reply) {
  return doc_has(reply, "writeErrors") || doc_i64(reply, "nErrors", 0) > 0 || doc_i64(reply, "ok", 1) == 0;
}

static void append_recovery_token(const struct transaction *t, bson_t *reply) {
  bson_t token;
  bson_append_document_begin(reply, "recoveryToken", -1, &token);
  if (t->recovery_shard != NULL) bson_append_utf8(&token, "recoveryShardId", -1, t->recovery_shard, -1);
  bson_append_document_end(reply, &token);
}

static void append_label(const struct request *r, bson_t *reply, const struct error *err) {
  bson_t concern, labels;
  int32_t code = err != NULL ? err->code : 0;
  bool ends = r->command != NULL && r->command->flags & CMD_ENDS_TRANSACTION;
  if (err == NULL && ends && doc_doc(reply, "writeConcernError", &concern))
    code = (int32_t)doc_i64(&concern, "code", 0);
  const char *label = code != 0 && r->command != NULL ? transaction_error_label(r->command, code) : NULL;
  if (label == NULL || doc_has(reply, "errorLabels")) return;
  bson_append_array_begin(reply, "errorLabels", -1, &labels);
  bson_append_utf8(&labels, "0", 1, label, -1);
  bson_append_array_end(reply, &labels);
}

void transactions_leave(struct request *r, bson_t *reply, const struct error *err) {
  struct transaction *t = r->transaction;
  if (r->autocommit_given) append_label(r, reply, err);
  r->transaction = NULL;
  if (t == NULL || r->conn == NULL) return;
  transaction_count_statements(&router_of(r)->transactions->counts, t);
  bool statement = !(r->command->flags & CMD_ENDS_TRANSACTION);
  if (statement && err == NULL) append_recovery_token(t, reply);
  if (statement && (err != NULL || says_failure(reply))) {
    char name[24];
    const char *cause = err != NULL ? error_code_name(err->code, name) : "writeErrors";
    transaction_set_state(router_of(r), t, TRANSACTION_ABORTED, cause);
    transaction_abort_later(router_of(r), t);
  }
  let_go(t);
}

// --- currentOp ---

static void describe(const struct transaction *t, bson_t *doc) {
  bson_t list, one;
  transaction_append_parameters(doc, "parameters", t->number, t->read_concern);
  transaction_times_append(&t->times, doc);
  bson_append_int32(doc, "numParticipants", -1, (int32_t)t->n);
  bson_append_array_begin(doc, "participants", -1, &list);
  for (size_t i = 0; i < t->n; i++) {
    const struct participant *p = &t->participants[i];
    char text[16];
    const char *key;
    size_t len = bson_uint32_to_string((uint32_t)i, &key, text, sizeof text);
    bson_append_document_begin(&list, key, (int)len, &one);
    bson_append_utf8(&one, "name", -1, p->shard, -1);
    bson_append_bool(&one, "coordinator", -1, t->recovery_shard != NULL && strcmp(t->recovery_shard, p->shard) == 0);
    bson_append_bool(&one, "readOnly", -1, !p->wrote);
    bson_append_document_end(&list, &one);
  }
  bson_append_array_end(doc, &list);
  size_t writers = transaction_writers(t);
  bson_append_int32(doc, "numReadOnlyParticipants", -1, (int32_t)(t->n - writers));
  bson_append_int32(doc, "numNonReadOnlyParticipants", -1, (int32_t)writers);
}

void router_transaction_describe(const struct request *r, bson_t *doc) {
  bson_t transaction;
  if (r->transaction == NULL) return;
  bson_append_document_begin(doc, "transaction", -1, &transaction);
  describe(r->transaction, &transaction);
  bson_append_document_end(doc, &transaction);
}

struct listing {
  const char *host;
  bson_t *array;
  uint32_t *n;
};

static bool append_idle(void *ctx, const void *key, size_t len, void *value) {
  const struct listing *l = ctx;
  const struct transaction *t = value;
  if (t->users > 0 || (t->state != TRANSACTION_OPEN && t->state != TRANSACTION_COMMITTING)) return true;
  bson_t about = BSON_INITIALIZER;
  describe(t, &about);
  transaction_append_idle(l->array, l->n, l->host, &t->times, t->lsid, &about);
  bson_destroy(&about);
  return true;
}

void router_transactions_append_idle(const struct transactions *all, bson_t *array, uint32_t *n) {
  map_each(all->by_session, append_idle, &(struct listing){all->rt->host_port, array, n});
}

// --- serverStatus ---

static bool count_open(void *ctx, const void *key, size_t len, void *value) {
  const struct transaction *t = value;
  int64_t *open = ctx;
  if (t->state == TRANSACTION_OPEN) open[t->users > 0]++;
  return true;
}

void router_transactions_status(const struct transactions *all, bson_t *out) {
  int64_t open[2] = {0}; // resting, at work
  map_each(all->by_session, count_open, open);
  bson_append_int64(out, "currentOpen", -1, open[0] + open[1]);
  bson_append_int64(out, "currentActive", -1, open[1]);
  bson_append_int64(out, "currentInactive", -1, open[0]);
  transaction_counts_append(&all->counts, out);
}
