// Starts, continues and ends the transactions of this member. See transaction.h. Start at transaction_enter().
#include <stdlib.h>
#include <string.h>
#include <utlist.h>

#include "common/base/buf.h"
#include "common/base/invariant.h"
#include "common/base/log.h"
#include "common/bson/doc.h"
#include "common/net/loop/trace.h"
#include "common/service/logical_sessions.h"
#include "common/service/profiling/client.h"
#include "common/node/internal.h"
#include "common/node/sessions/cursors.h"
#include "common/node/transactions/internal.h"
#include "common/node/transactions/prepared_set.h"
#include "common/repl/breathe.h"

enum {
  EXCEEDED_LIFETIME = 290, // error codes
  PREPARED_IN_PROGRESS = 267,
  AWAIT_DECISION_MS = 5,
  LIFETIME_S = 60,
  LOCK_REQUEST_MS = 5,
  // A router's internal transaction is aborted after it has been idle for ABANDONED_MS if its connection has closed,
  // and after MAX_IDLE_MS in any case. The first delay exists because a running router may close a connection too.
  ABANDONED_MS = 1000,
  MAX_IDLE_MS = 10000,
};

struct transactions *transactions_new(struct node *n) {
  struct transactions *all = object_new(sizeof *all);
  all->by_lsid = map_new();
  all->prepared_set = prepared_set_new(n);
  all->lifetime_s = LIFETIME_S;
  parameters_add_int(&n->parameters, "transactionLifetimeLimitSeconds", &all->lifetime_s, 1, INT32_MAX, true);
  all->lock_request_ms = LOCK_REQUEST_MS;
  parameters_add_int(&n->parameters, "maxTransactionLockRequestTimeoutMillis", &all->lock_request_ms, INT32_MIN,
                     INT32_MAX, true);
  transactions_add_size_parameters(all, &n->parameters);
  return all;
}

static void free_transaction(void *value) {
  struct transaction *t = value;
  arena_free(t->arena);
  free(t);
}

void transactions_free(struct transactions *all) {
  if (!all) return;
  map_free(all->by_lsid, free_transaction);
  prepared_set_free(all->prepared_set);
  free(all);
}

struct prepared_set *prepared_set_of(const struct node *n) {
  return n->own->transactions->prepared_set;
}

// --- ending a transaction ---

void transaction_end(struct transaction *t, enum transaction_state state) {
  struct transactions *all = t->node->own->transactions;
  INVARIANT(state != TRANSACTION_OPEN && state != TRANSACTION_PREPARED);
  INVARIANT((t->arena != NULL) == (t->state == TRANSACTION_OPEN || t->state == TRANSACTION_PREPARED));
  INVARIANT(t->state != TRANSACTION_COMMITTED || state != TRANSACTION_ABORTED);
  t->state = state;
  if (!t->arena) return;
  transaction_log_end(t, state);
  cursors_kill_transaction(t->node, t->lsid, t->txn_number);
  arena_free(t->arena); // releases the locks
  t->arena = NULL;
  t->view = NULL;
  t->write = NULL;
  t->creations = NULL;
  all->aborted += state == TRANSACTION_ABORTED;
  all->committed += state == TRANSACTION_COMMITTED;
  all->prepared_aborted += t->prepared && state == TRANSACTION_ABORTED;
  all->prepared_committed += t->prepared && state == TRANSACTION_COMMITTED;
}

void transaction_drop_view(struct transaction *t) {
  if (!t->view) return;
  cursors_kill_transaction(t->node, t->lsid, t->txn_number);
  arena_reset(t->view_arena);
  t->view = NULL;
}

static void mark_checked_out(struct transaction *t, const struct request *r) {
  INVARIANT(!t->active_op && t->arena);
  t->active_op = r->op;
  transaction_times_use(&t->times, r);
}

void transaction_check_in(struct transaction *t) {
  INVARIANT(t->active_op);
  t->active_op = NULL;
  transaction_times_rest(&t->times);
  t->idle_since_ms = loop_now_ms(t->node->loop);
  t->ending = false;
  event_signal(&t->checked_in);
  if (t->replaced) free_transaction(t);
}

void transaction_fail(struct transaction *t) {
  t->failed = true;
}

// Aborts a transaction if it is open. If a command is using it, the abort follows that command.
static void abort_if_open(struct transaction *t) {
  if (t->state != TRANSACTION_OPEN) return;
  if (t->active_op)
    transaction_fail(t);
  else
    transaction_end(t, TRANSACTION_ABORTED);
}

bool transaction_wrote(const struct transaction *t) {
  return t->write && !write_is_empty(t->write);
}

// --- starting and continuing a transaction ---

struct transaction *transaction_find(const struct node *n, const uint8_t lsid[16]) {
  return map_get(n->own->transactions->by_lsid, lsid, 16);
}

bool transaction_is_open_for(const struct request *r) {
  const struct transaction *t = transaction_find(request_node(r), r->lsid);
  return t && t->txn_number == r->txn_number && t->state == TRANSACTION_OPEN && !t->ending;
}

static const char *session_text(const struct request *r) {
  return doc_text(r->op->arena, &r->lsid_doc);
}

// Ends a transaction of an earlier term, because it may commit only in the term in which its statements ran. A prepared
// transaction only leaves memory. The next primary restores it from its prepare record (rules T2 and T3).
static void end_if_term_changed(struct transaction *t) {
  const struct repl *repl = t->node->repl;
  bool term_changed = t->term != repl_term(repl);
  if (t->state == TRANSACTION_OPEN && (term_changed || !repl_in_office(repl))) transaction_end(t, TRANSACTION_ABORTED);
  if (t->state == TRANSACTION_PREPARED && term_changed) transaction_end(t, TRANSACTION_COMMITTING);
}

[[nodiscard]] static bool reject_as_too_old(const struct request *r, int64_t newest, struct error *err) {
  return error_set(err, ERR_TransactionTooOld,
                   "Cannot start transaction with { txnNumber: %lld } on session %s because a newer transaction or "
                   "retryable write with txnNumber %lld has already started on this session.",
                   (long long)r->txn_number, session_text(r), (long long)newest);
}

[[nodiscard]] static bool reject_as_not_open(const struct request *r, const struct transaction *t, int64_t newest,
                                             struct error *err) {
  struct node *n = request_node(r);
  bool same = t && t->txn_number == r->txn_number;
  bool committed = same ? t->state == TRANSACTION_COMMITTED
                        : store_session_statement(n->store, r->op->arena, r->lsid, r->txn_number, -1) != NULL;
  if (committed)
    return error_set(err, ERR_TransactionCommitted, "Transaction with { txnNumber: %lld } has been committed.",
                     (long long)r->txn_number);
  if (same)
    return error_set(err, ERR_NoSuchTransaction, "Transaction with { txnNumber: %lld } has been aborted.",
                     (long long)r->txn_number);
  return error_set(
      err, ERR_NoSuchTransaction,
      "Given transaction number %lld on session %s does not match any in-progress transactions. The active "
      "transaction number is %lld",
      (long long)r->txn_number, session_text(r), (long long)newest);
}

// Waits until no other command uses the session's transaction.
[[nodiscard]] static bool await_session(struct request *r, struct transaction **t, struct error *err) {
  WAITING(r->op, session, "another command of the same session");
  while ((*t = transaction_find(request_node(r), r->lsid)) && (*t)->active_op)
    if (!event_wait(r->op, &(*t)->checked_in, err)) return false;
  if (*t) end_if_term_changed(*t);
  return true;
}

static int64_t newest_number(const struct request *r, const struct transaction *t) {
  int64_t recorded = store_session_txn_number(request_node(r)->store, r->lsid);
  return t && t->txn_number > recorded ? t->txn_number : recorded;
}

struct transaction *transaction_check_out(struct request *r, struct error *err) {
  struct transaction *t;
  if (!await_session(r, &t, err)) return NULL;
  int64_t newest = newest_number(r, t);
  // A prepared transaction accepts its decision even if a migration has brought newer records of its session (rule T3).
  bool prepared = t && t->txn_number == r->txn_number && t->state == TRANSACTION_PREPARED;
  if (newest > r->txn_number && !prepared) {
    (void)reject_as_too_old(r, newest, err);
    return NULL;
  }
  if (!t || t->txn_number != r->txn_number || !t->arena) {
    (void)reject_as_not_open(r, t, newest, err);
    return NULL;
  }
  mark_checked_out(t, r);
  t->ending = r->command->flags & CMD_ENDS_TRANSACTION;
  return t;
}

// Checks that the request's number may start a transaction. A router may reuse the number of an aborted transaction, so
// that it can retry a first statement that was rejected as stale. It may not reuse a fenced number (rule T4).
[[nodiscard]] static bool may_begin(const struct request *r, const struct transaction *t, int64_t newest,
                                    struct error *err) {
  if (newest < r->txn_number) return true;
  if (newest > r->txn_number) return reject_as_too_old(r, newest, err);
  bool routed = r->has_shard_version || r->has_database_version;
  if (routed && t && t->txn_number == newest && t->state == TRANSACTION_ABORTED && !t->fenced) return true;
  return error_set(err, ERR_ConflictingOperationInProgress,
                   "Only servers in a sharded cluster can start a new transaction at the active transaction number");
}

static struct transaction *find_or_create(struct node *n, const uint8_t lsid[16]) {
  struct transaction *t = transaction_find(n, lsid);
  if (t) return t;
  t = object_new(sizeof *t);
  t->node = n;
  memcpy(t->lsid, lsid, sizeof t->lsid);
  (void)map_put(n->own->transactions->by_lsid, t->lsid, sizeof t->lsid, t);
  return t;
}

static void reset_and_open(struct transaction *t, int64_t txn_number) {
  INVARIANT(!t->active_op && !t->arena);
  t->txn_number = txn_number;
  t->state = TRANSACTION_OPEN;
  t->arena = arena_new();
  t->term = repl_term(t->node->repl);
  t->started_ms = loop_now_ms(t->node->loop);
  transaction_times_begin(&t->times);
  t->read_concern = t->event_session = NULL;
  t->coordinator = NULL;
  t->failed = t->fenced = t->prepared = t->committed_read_only = t->for_client = t->awaits_majority = false;
  t->restarts = false;
  t->statements = t->n_parts = 0;
  t->counted_bytes = 0;
}

// Waits while the session's transaction is prepared. The client may know the decision before this participant does.
[[nodiscard]] static bool await_decision(struct request *r, struct transaction **t, struct error *err) {
  for (;;) {
    if (!await_session(r, t, err)) return false;
    if (!*t || (*t)->state != TRANSACTION_PREPARED) return true;
    WAITING(r->op, session, "the decision on the session's prepared transaction");
    if (!op_sleep(r->op, AWAIT_DECISION_MS, err)) return false;
  }
}

// Repeats the checks after a yield, during which the session may have advanced or the member may have stepped down.
[[nodiscard]] static bool may_still_begin(const struct request *r, struct error *err) {
  const struct node *n = request_node(r);
  const struct transaction *t = transaction_find(n, r->lsid);
  if (!repl_in_office(n->repl)) return error_set(err, ERR_NotWritablePrimary, "not primary");
  if (!may_begin(r, t, newest_number(r, t), err)) return false;
  return !t || (!t->active_op && !t->arena) ||
         error_set(err, ERR_ConflictingOperationInProgress, "The session has started another transaction concurrently");
}

[[nodiscard]] static struct transaction *begin(struct request *r, struct error *err) {
  struct node *n = request_node(r);
  struct transaction *t;
  if (!await_decision(r, &t, err)) return NULL;
  if (!may_begin(r, t, newest_number(r, t), err)) return NULL;
  if (t && t->state == TRANSACTION_OPEN) transaction_end(t, TRANSACTION_ABORTED);
  if (!node_await_times(r, err)) return NULL;
  if (!may_still_begin(r, err)) return NULL;
  t = find_or_create(n, r->lsid);
  reset_and_open(t, r->txn_number);
  bson_t client;
  t->for_client = r->has_shard_version && doc_doc(r->body, "forClient", &client);
  if (t->for_client && doc_bool(&client, "told", false)) t->event_session = doc_copy(t->arena, &client);
  mark_checked_out(t, r);
  bson_t concern;
  if (doc_doc(r->body, "readConcern", &concern)) t->read_concern = doc_copy(t->arena, &concern);
  n->own->transactions->started++;
  return t;
}

struct transaction *transaction_restore(struct node *n, const uint8_t lsid[16], int64_t txn_number) {
  struct transaction *t = transaction_find(n, lsid);
  if (t && t->active_op) {
    (void)map_remove(n->own->transactions->by_lsid, t->lsid, sizeof t->lsid);
    t->replaced = true;
  } else if (t) {
    transaction_end(t, TRANSACTION_COMMITTING);
  }
  t = find_or_create(n, lsid);
  reset_and_open(t, txn_number);
  t->state = TRANSACTION_PREPARED;
  t->prepared = true;
  return t;
}

void transaction_fence(struct request *r) {
  struct node *n = request_node(r);
  struct transaction *t = transaction_find(n, r->lsid);
  if (t && (t->txn_number > r->txn_number || t->active_op || t->arena)) return;
  t = find_or_create(n, r->lsid);
  t->txn_number = r->txn_number;
  t->state = TRANSACTION_ABORTED;
  t->fenced = true;
}

void transaction_mark_committed(struct request *r) {
  struct transaction *t = transaction_find(request_node(r), r->lsid);
  if (t && t->txn_number == r->txn_number && !t->active_op && !t->arena) t->state = TRANSACTION_COMMITTED;
}

// Aborts the session's transaction if a retryable write has a higher number. If it is prepared, waits for its decision.
[[nodiscard]] static bool end_older(struct request *r, struct error *err) {
  struct transaction *t = transaction_find(request_node(r), r->lsid);
  if (!t || t->txn_number >= r->txn_number) return true;
  if (t->state == TRANSACTION_PREPARED) return await_decision(r, &t, err);
  abort_if_open(t);
  return true;
}

// Does the same for the client's session if a router runs the retryable write in an internal transaction.
[[nodiscard]] static bool end_older_of_client(const struct request *r, struct error *err) {
  bson_t given;
  struct request client = *r;
  if (!r->has_shard_version || !doc_doc(r->body, "forClient", &given) || !doc_uuid(&given, "lsid", client.lsid))
    return true;
  client.txn_number = doc_i64(&given, "txnNumber", 0);
  return end_older(&client, err);
}

// Admits a nested command, such as a read of $lookup or of a view. It belongs to the running statement, which has
// already checked the transaction out.
[[nodiscard]] static bool enter_nested(struct request *r, struct error *err) {
  struct transaction *t = transaction_find(request_node(r), r->lsid);
  if (!t || t->txn_number != r->txn_number || t->state != TRANSACTION_OPEN || !t->active_op)
    return reject_as_not_open(r, t, newest_number(r, t), err);
  r->transaction = t;
  return true;
}

[[nodiscard]] static bool enter(struct request *r, struct error *err) {
  if (!r->has_txn_number || r->command->flags & CMD_ENDS_TRANSACTION) return true;
  if (!r->autocommit_given) return end_older(r, err);
  if (!repl_in_office(request_node(r)->repl)) return error_set(err, ERR_NotWritablePrimary, "not primary");
  if (!r->conn) return enter_nested(r, err);
  if (!end_older_of_client(r, err)) return false;
  struct transaction *t = r->starts_transaction ? begin(r, err) : transaction_check_out(r, err);
  if (t && t->state == TRANSACTION_PREPARED) {
    transaction_check_in(t);
    return error_set(err, PREPARED_IN_PROGRESS, "Transaction %lld is prepared and accepts no more statements",
                     (long long)r->txn_number);
  }
  r->transaction = t;
  return t != NULL;
}

// An application's statement that has arrived, but has not checked its transaction out yet.
struct arrival {
  const struct request *r;
  struct event ended;
  struct arrival *prev, *next;
};

// Waits until the earlier statements of the request's transaction are admitted or rejected.
[[nodiscard]] static bool await_earlier_statements(struct request *r, struct error *err) {
  for (;;) {
    struct arrival *last = NULL;
    for (struct arrival *a = request_node(r)->own->transactions->arrivals; a && a->r != r; a = a->next)
      if (a->r->txn_number == r->txn_number && !memcmp(a->r->lsid, r->lsid, sizeof r->lsid)) last = a;
    if (!last) return true;
    WAITING(r->op, session, "another command of the same session");
    if (!event_wait(r->op, &last->ended, err)) return false;
  }
}

// Aborts the transaction of a statement that will not run (rule T8). As on MongoDB, a repeated start has no effect.
static void abort_without_statement(const struct request *r) {
  struct transaction *t = transaction_find(request_node(r), r->lsid);
  if (t && t->txn_number == r->txn_number && !r->starts_transaction) abort_if_open(t);
}

bool transaction_enter(struct request *r, bool (*admit)(struct request *r, struct error *err), struct error *err) {
  // A router enforces rule T8 itself.
  if (!r->autocommit_given || client_is_daemon(r)) return admit(r, err) && enter(r, err);
  if (r->command->flags & CMD_ENDS_TRANSACTION) return await_earlier_statements(r, err) && admit(r, err);
  struct transactions *all = request_node(r)->own->transactions;
  struct arrival *a = arena_zalloc(r->op->arena, sizeof *a);
  a->r = r;
  DL_APPEND(all->arrivals, a);
  bool ok = await_earlier_statements(r, err) && admit(r, err) && enter(r, err);
  if (!ok) abort_without_statement(r);
  DL_DELETE(all->arrivals, a);
  event_signal(&a->ended);
  return ok;
}

void transaction_leave(struct request *r, bson_t *reply, const struct error *err) {
  struct transaction *t = r->transaction;
  if (transaction_statement_is_lost(r, err)) abort_without_statement(r);
  if (!t) return;
  r->transaction = NULL;
  if (!r->conn) return; // the enclosing statement continues
  // Only a router needs readOnly. Its requests have a version, except on the config servers, which check none.
  if (!err && (r->has_shard_version || r->has_database_version || !t->node->hooks.enter))
    BSON_APPEND_BOOL(reply, "readOnly", !transaction_wrote(t));
  uint32_t changes;
  bool routed_write = (r->has_shard_version || r->has_database_version) && r->command->flags & CMD_WRITE;
  if (!err && routed_write && t->write && write_has_parts(t->write))
    BSON_APPEND_INT32(reply, "writtenMB", (int32_t)(write_bytes(t->write, &changes) >> 20));
  // These errors precede any effect of the statement, because a batch that fails later marks the transaction.
  bool continues = err && t->statements && !t->failed &&
                   (err->code == ERR_CommandOnShardedViewNotSupportedOnMongod || error_is_stale(err->code));
  if (continues) BSON_APPEND_BOOL(reply, TRANSACTION_CONTINUES_FIELD, true);
  if ((err && !continues) || t->failed)
    transaction_end(t, TRANSACTION_ABORTED);
  else if (!err)
    t->statements++; // the commit must specify this number (rule T6)
  transaction_check_in(t);
}

// --- the view and the write of a transaction ---

struct view *transaction_view(struct transaction *t, struct request *r, struct error *err) {
  if (!t->view) {
    t->view_arena = arena_child(t->arena);
    t->view = view_begin(t->view_arena, t->node->store, r->at_cluster_time, err);
  }
  if (t->view) view_of_transaction(t->view);
  return t->view;
}

bool transaction_attach(struct request *r, struct access *x, struct error *err) {
  x->kind = ACCESS_TRANSACTION;
  x->view = transaction_view(r->transaction, r, err);
  if (x->view) view_set_pause(x->view, repl_breathe, r->transaction->node->repl);
  return x->view != NULL;
}

const bson_t *transaction_read_concern(const struct transaction *t) {
  return t->read_concern;
}

bool transaction_reads_snapshot(const struct transaction *t) {
  return t->read_concern && !strcmp(doc_str(t->read_concern, "level", ""), "snapshot");
}

struct write *transaction_write(struct transaction *t) {
  INVARIANT(t->state == TRANSACTION_OPEN || t->state == TRANSACTION_PREPARED);
  if (t->write) return t->write;
  t->write = write_begin_held(t->arena, t->node->repl);
  // The change events of an internal transaction are numbered by statement, which needs all of its changes at once.
  if (!t->for_client) write_split_at(t->write, (size_t)t->node->own->transactions->part_bytes);
  return t->write;
}

bool transaction_may_restart(const struct transaction *t, const char *ns) {
  return t->for_client && !t->statements && !transaction_wrote(t) && !transaction_has_namespace(t, ns);
}

struct write *transaction_release_locks(struct transaction *t) {
  INVARIANT(t->for_client && !transaction_wrote(t));
  write_abandon(t->write);
  t->write = NULL;
  t->restarts = true;
  return transaction_write(t);
}

void transaction_restart(struct transaction *t) {
  transaction_drop_view(t);
  t->started_ms = loop_now_ms(t->node->loop);
  t->restarts = false;
}

const struct creation *transaction_find_creation(const struct transaction *t, const char *ns) {
  const struct creation *c = t->creations;
  while (c && strcmp(c->access->ns, ns) != 0) c = c->next;
  return c;
}

bool transaction_has_namespace(const struct transaction *t, const char *ns) {
  return t->write && write_has_namespace(t->write, ns);
}

struct holder_search {
  const char *ns;
  int64_t by_ms;
  bool found;
};

static bool find_holder(void *ctx, const void *key, size_t len, void *value) {
  struct holder_search *s = ctx;
  const struct transaction *t = value;
  s->found = t->started_ms <= s->by_ms && transaction_has_namespace(t, s->ns);
  return !s->found;
}

bool transactions_have_namespace(const struct node *n, const char *ns, int64_t by_ms) {
  struct holder_search s = {.ns = ns, .by_ms = by_ms};
  map_each(n->own->transactions->by_lsid, find_holder, &s);
  return s.found;
}

// --- expiry and killed sessions ---

// Returns true if the router of an internal transaction seems to have failed. The client cannot abort that transaction,
// and other writes wait for its locks, including the client's own retry.
static bool is_abandoned(const struct transaction *t) {
  int64_t idle_ms = loop_now_ms(t->node->loop) - t->idle_since_ms;
  if (!t->for_client || t->active_op || idle_ms < ABANDONED_MS) return false;
  return idle_ms > MAX_IDLE_MS || !server_has_connection(t->node->server, t->times.connection);
}

// Aborts an open transaction that has expired, was abandoned or blocks a namespace lock. A prepared transaction never
// expires (rule T3). Frees an ended transaction if its session has ended too.
static bool expire_one(void *ctx, const void *key, size_t len, void *value) {
  struct node *n = ctx;
  struct transaction *t = value;
  // A command of an earlier term can no longer commit, and its locks may block the new term's work.
  if (t->active_op && t->arena && t->term != repl_term(n->repl)) {
    operation_kill(t->active_op, ERR_InterruptedDueToReplStateChange);
    return true;
  }
  if (t->state == TRANSACTION_PREPARED) {
    if (!t->active_op) end_if_term_changed(t);
    return true;
  }
  if (t->state != TRANSACTION_OPEN) {
    if (t->active_op || t->checked_in.first || logical_sessions_idle_ms(n->sessions, t->lsid) < INT64_MAX) return true;
    (void)map_remove(n->own->transactions->by_lsid, key, len);
    free_transaction(t);
    return true;
  }
  // A running commit may have proposed its entry, so the client must not be told that the transaction has expired.
  if (t->ending) return true;
  bool expired = !t->restarts && loop_now_ms(n->loop) - t->started_ms > n->own->transactions->lifetime_s * 1000;
  bool blocks_others = t->write && write_is_unwanted(t->write), abandoned = is_abandoned(t);
  if (expired || blocks_others || abandoned) {
    log_info("TXN",
             expired     ? "Aborting transaction because it has been running for longer than "
                           "'transactionLifetimeLimitSeconds'"
             : abandoned ? "Aborting an internal transaction because its router has abandoned it"
                         : "Aborting transaction because another operation has waited too long for its collection",
             "txnNumber:l statements:l", t->txn_number, (int64_t)t->statements);
    // MongoDB would let a blocking transaction continue, so its error must be one after which drivers repeat it.
    if (t->active_op) operation_kill(t->active_op, expired ? EXCEEDED_LIFETIME : ERR_LockTimeout);
    if (!t->active_op) transaction_end(t, TRANSACTION_ABORTED);
  } else if (!t->active_op) {
    end_if_term_changed(t);
  }
  return true;
}

void transactions_tick(struct node *n) {
  if (!n->own->transactions) return; // the last role change of a shutdown follows transactions_free()
  map_each(n->own->transactions->by_lsid, expire_one, n);
  prepared_set_trim(n->own->transactions->prepared_set);
}

void transactions_applied(struct node *n) {
  if (n->own->transactions) prepared_set_applied(n->own->transactions->prepared_set);
}

void transactions_store_replaced(struct node *n) {
  if (n->own->transactions) prepared_set_invalidate(n->own->transactions->prepared_set);
}

struct session_filter {
  const uint8_t *lsid;
};

static bool kill_one(void *ctx, const void *key, size_t len, void *value) {
  const struct session_filter *filter = ctx;
  struct transaction *t = value;
  if (!filter->lsid || !memcmp(filter->lsid, t->lsid, sizeof t->lsid)) abort_if_open(t);
  return true;
}

void transactions_kill_session(struct node *n, const uint8_t lsid[16]) {
  map_each(n->own->transactions->by_lsid, kill_one, &(struct session_filter){lsid});
}
