// Beginning, using and ending transactions. See transaction.h.
#include <stdlib.h>
#include <string.h>

#include "common/base/buf.h"
#include "common/base/invariant.h"
#include "common/base/log.h"
#include "common/bson/doc.h"
#include "common/net/loop/wait_reason.h"
#include "common/service/logical_sessions.h"
#include "common/node/internal.h"
#include "common/node/sessions/cursors.h"
#include "common/node/transactions/internal.h"
#include "common/node/transactions/prepared_set.h"

enum {
  EXCEEDED_LIFETIME = 290, // error codes
  PREPARED_IN_PROGRESS = 267,
  AWAIT_DECISION_MS = 5,
  LIFETIME_S = 60,
  // Of a router's own: without its connection (which may be closed for other reasons), and without a word.
  ABANDONED_MS = 1000,
  SILENT_MS = 10000,
};

struct transactions *transactions_new(struct node *n) {
  struct transactions *all = object_new(sizeof *all);
  all->by_lsid = map_new();
  all->prepared_set = prepared_set_new(n);
  all->lifetime_s = LIFETIME_S;
  parameters_add_int(&n->parameters, "transactionLifetimeLimitSeconds", &all->lifetime_s, 1, INT32_MAX, true);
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

// --- its end ---

void transaction_end(struct transaction *t, enum transaction_state state) {
  struct transactions *all = t->node->own->transactions;
  INVARIANT(state != TRANSACTION_OPEN && state != TRANSACTION_PREPARED);
  INVARIANT((t->arena != NULL) == (t->state == TRANSACTION_OPEN || t->state == TRANSACTION_PREPARED));
  INVARIANT(t->state != TRANSACTION_COMMITTED || state != TRANSACTION_ABORTED);
  t->state = state;
  if (!t->arena) return;
  transaction_log_end(t, state);
  cursors_kill_transaction(t->node, t->lsid, t->txn_number);
  arena_free(t->arena); // and with it the locks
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

static void use(struct transaction *t, const struct request *r) {
  INVARIANT(!t->user && t->arena);
  t->user = r->op;
  transaction_times_use(&t->times, r);
}

void transaction_give_back(struct transaction *t) {
  INVARIANT(t->user);
  t->user = NULL;
  transaction_times_rest(&t->times);
  t->rested_ms = loop_now_ms(t->node->loop);
  t->ending = false;
  event_signal(&t->freed);
  if (t->replaced) free_transaction(t);
}

void transaction_fail(struct transaction *t) {
  t->failed = true;
}

bool transaction_wrote(const struct transaction *t) {
  return t->write && !write_is_empty(t->write);
}

// --- using it ---

struct transaction *transaction_find(const struct node *n, const uint8_t lsid[16]) {
  return map_get(n->own->transactions->by_lsid, lsid, 16);
}

static const char *session_text(const struct request *r) {
  return doc_text(r->op->arena, &r->lsid_doc);
}

// invariant: of a transaction nothing is committed but in the term in which all of it was evaluated.
static void end_if_past(struct transaction *t) {
  const struct repl *repl = t->node->repl;
  bool past = t->term != repl_term(repl);
  if (t->state == TRANSACTION_OPEN && (past || !repl_in_office(repl))) transaction_end(t, TRANSACTION_ABORTED);
  if (t->state == TRANSACTION_PREPARED && past) transaction_end(t, TRANSACTION_COMMITTING); // its document has all
}

static bool too_old(const struct request *r, int64_t newest, struct error *err) {
  return error_set(err, ERR_TransactionTooOld,
                   "Cannot start transaction with { txnNumber: %lld } on session %s because a newer transaction or "
                   "retryable write with txnNumber %lld has already started on this session.",
                   (long long)r->txn_number, session_text(r), (long long)newest);
}

static bool not_open(const struct request *r, const struct transaction *t, int64_t newest, struct error *err) {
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
static bool await_session(struct request *r, struct transaction **t, struct error *err) {
  while ((*t = transaction_find(request_node(r), r->lsid)) && (*t)->user)
    if (!event_wait(r->op, &(*t)->freed, err)) return wait_failed(r->op, err, "another command of the same session");
  if (*t) end_if_past(*t);
  return true;
}

static int64_t newest_number(const struct request *r, const struct transaction *t) {
  int64_t recorded = store_session_txn_number(request_node(r)->store, r->lsid);
  return t && t->txn_number > recorded ? t->txn_number : recorded;
}

struct transaction *transaction_take(struct request *r, struct error *err) {
  struct transaction *t;
  if (!await_session(r, &t, err)) return NULL;
  int64_t newest = newest_number(r, t);
  // invariant: a prepared one waits for its decision, whatever records came to its session since, with a chunk.
  bool prepared = t && t->txn_number == r->txn_number && t->state == TRANSACTION_PREPARED;
  if (newest > r->txn_number && !prepared) {
    too_old(r, newest, err);
    return NULL;
  }
  if (!t || t->txn_number != r->txn_number || !t->arena) {
    not_open(r, t, newest, err);
    return NULL;
  }
  use(t, r);
  t->ending = r->command->flags & CMD_ENDS_TRANSACTION;
  return t;
}

// A router may begin anew what it has ended: under the same number, when no statement could be answered.
static bool may_begin(const struct request *r, const struct transaction *t, int64_t newest, struct error *err) {
  if (newest < r->txn_number) return true;
  if (newest > r->txn_number) return too_old(r, newest, err);
  bool routed = r->has_shard_version || r->has_database_version;
  if (routed && t && t->txn_number == newest && t->state == TRANSACTION_ABORTED && !t->given_up) return true;
  return error_set(err, ERR_ConflictingOperationInProgress,
                   "Only servers in a sharded cluster can start a new transaction at the active transaction number");
}

static struct transaction *find_or_make(struct node *n, const uint8_t lsid[16]) {
  struct transaction *t = transaction_find(n, lsid);
  if (t) return t;
  t = object_new(sizeof *t);
  t->node = n;
  memcpy(t->lsid, lsid, sizeof t->lsid);
  (void)map_put(n->own->transactions->by_lsid, t->lsid, sizeof t->lsid, t);
  return t;
}

static void open_anew(struct transaction *t, int64_t txn_number) {
  INVARIANT(!t->user && !t->arena);
  t->txn_number = txn_number;
  t->state = TRANSACTION_OPEN;
  t->arena = arena_new();
  t->term = repl_term(t->node->repl);
  t->started_ms = loop_now_ms(t->node->loop);
  transaction_times_begin(&t->times);
  t->read_concern = t->told = NULL;
  t->coordinator = NULL;
  t->failed = t->given_up = t->prepared = t->confirmed = t->for_client = false;
  t->statements = t->n_parts = 0;
  t->counted_bytes = 0;
}

// Waits while the session's transaction is prepared: the client may have heard of a decision that has yet to come here.
static bool await_decision(struct request *r, struct transaction **t, struct error *err) {
  for (;;) {
    if (!await_session(r, t, err)) return false;
    if (!*t || (*t)->state != TRANSACTION_PREPARED) return true;
    if (!op_sleep(r->op, AWAIT_DECISION_MS, err))
      return wait_failed(r->op, err, "the decision on the session's prepared transaction");
  }
}

// Others ran while it waited for its time: the session may have gone on, and the office may be lost.
static bool may_still_begin(const struct request *r, struct error *err) {
  const struct node *n = request_node(r);
  const struct transaction *t = transaction_find(n, r->lsid);
  if (!repl_in_office(n->repl)) return error_set(err, ERR_NotWritablePrimary, "not primary");
  if (!may_begin(r, t, newest_number(r, t), err)) return false;
  return !t || (!t->user && !t->arena) ||
         error_set(err, ERR_ConflictingOperationInProgress, "The session has begun another transaction meanwhile");
}

static struct transaction *begin(struct request *r, struct error *err) {
  struct node *n = request_node(r);
  struct transaction *t;
  if (!await_decision(r, &t, err)) return NULL;
  if (!may_begin(r, t, newest_number(r, t), err)) return NULL;
  if (t && t->state == TRANSACTION_OPEN) transaction_end(t, TRANSACTION_ABORTED);
  if (!node_await_times(r, err)) return NULL;
  if (!may_still_begin(r, err)) return NULL;
  t = find_or_make(n, r->lsid);
  open_anew(t, r->txn_number);
  bson_t client;
  t->for_client = r->has_shard_version && doc_doc(r->body, "forClient", &client);
  if (t->for_client && doc_bool(&client, "told", false)) t->told = doc_copy(t->arena, &client);
  use(t, r);
  bson_t concern;
  if (doc_doc(r->body, "readConcern", &concern)) t->read_concern = doc_copy(t->arena, &concern);
  n->own->transactions->started++;
  return t;
}

struct transaction *transaction_restore(struct node *n, const uint8_t lsid[16], int64_t txn_number) {
  struct transaction *t = transaction_find(n, lsid);
  if (t && t->user) {
    (void)map_remove(n->own->transactions->by_lsid, t->lsid, sizeof t->lsid);
    t->replaced = true;
  } else if (t) {
    transaction_end(t, TRANSACTION_COMMITTING);
  }
  t = find_or_make(n, lsid);
  open_anew(t, txn_number);
  t->state = TRANSACTION_PREPARED;
  t->prepared = true;
  return t;
}

void transaction_bury(struct request *r) {
  struct node *n = request_node(r);
  struct transaction *t = transaction_find(n, r->lsid);
  if (t && (t->txn_number > r->txn_number || t->user || t->arena)) return;
  t = find_or_make(n, r->lsid);
  t->txn_number = r->txn_number;
  t->state = TRANSACTION_ABORTED;
  t->given_up = true;
}

void transaction_unbury(struct request *r) {
  struct transaction *t = transaction_find(request_node(r), r->lsid);
  if (t && t->txn_number == r->txn_number && !t->user && !t->arena) t->state = TRANSACTION_COMMITTED;
}

// A retryable write of a higher number ends the session's transaction.
static bool end_older(struct request *r, struct error *err) {
  struct transaction *t = transaction_find(request_node(r), r->lsid);
  if (!t || t->txn_number >= r->txn_number) return true;
  if (t->state == TRANSACTION_PREPARED) return await_decision(r, &t, err);
  if (t->state == TRANSACTION_OPEN && t->user) transaction_fail(t);
  if (t->state == TRANSACTION_OPEN && !t->user) transaction_end(t, TRANSACTION_ABORTED);
  return true;
}

// ... also when a router carries it out in a transaction of its own.
static bool end_older_of_client(const struct request *r, struct error *err) {
  bson_t given;
  struct request client = *r;
  if (!r->has_shard_version || !doc_doc(r->body, "forClient", &given) || !doc_uuid(&given, "lsid", client.lsid))
    return true;
  client.txn_number = doc_i64(&given, "txnNumber", 0);
  return end_older(&client, err);
}

// What a statement asks for in turn ($lookup, a view's pipeline) is a part of it, and has its turn.
static bool enter_nested(struct request *r, struct error *err) {
  struct transaction *t = transaction_find(request_node(r), r->lsid);
  if (!t || t->txn_number != r->txn_number || t->state != TRANSACTION_OPEN || !t->user)
    return not_open(r, t, newest_number(r, t), err);
  r->transaction = t;
  return true;
}

bool transaction_enter(struct request *r, struct error *err) {
  if (!r->has_txn_number || r->command->flags & CMD_ENDS_TRANSACTION) return true;
  if (!r->autocommit_given) return end_older(r, err);
  if (!repl_in_office(request_node(r)->repl)) return error_set(err, ERR_NotWritablePrimary, "not primary");
  if (!r->conn) return enter_nested(r, err);
  if (!end_older_of_client(r, err)) return false;
  struct transaction *t = r->starts_transaction ? begin(r, err) : transaction_take(r, err);
  if (t && t->state == TRANSACTION_PREPARED) {
    transaction_give_back(t);
    return error_set(err, PREPARED_IN_PROGRESS, "Transaction %lld is prepared: it takes no more statements",
                     (long long)r->txn_number);
  }
  r->transaction = t;
  return t != NULL;
}

void transaction_leave(struct request *r, bson_t *reply, const struct error *err) {
  struct transaction *t = r->transaction;
  if (!t) return;
  r->transaction = NULL;
  if (!r->conn) return; // the statement that asked goes on
  // Config servers, which check no versions, get none from a router.
  if (!err && (r->has_shard_version || r->has_database_version || !t->node->hooks.enter))
    BSON_APPEND_BOOL(reply, "readOnly", !transaction_wrote(t));
  uint32_t changes;
  bool routed_write = (r->has_shard_version || r->has_database_version) && r->command->flags & CMD_WRITE;
  if (!err && routed_write && t->write && write_has_parts(t->write))
    BSON_APPEND_INT32(reply, "writtenMB", (int32_t)(write_bytes(t->write, &changes) >> 20));
  // What is a view comes back as a statement on its collection.
  bool is_view = err && err->code == ERR_CommandOnShardedViewNotSupportedOnMongod && t->statements;
  if ((err && !is_view) || t->failed)
    transaction_end(t, TRANSACTION_ABORTED);
  else if (!err)
    t->statements++;
  transaction_give_back(t);
}

// --- what a statement needs ---

struct view *transaction_view(struct transaction *t, struct request *r, struct error *err) {
  if (!t->view) {
    t->view_arena = arena_child(t->arena);
    t->view = view_begin(t->view_arena, t->node->store, r->at_cluster_time, err);
  }
  if (t->view) view_of_transaction(t->view);
  return t->view;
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

// --- those that nobody ends ---

// invariant: a router that is gone holds up nobody: a client's write that it had begun is not in the client's hands,
// and other writers, the client's own repetition among them, wait for its locks.
static bool is_abandoned(const struct transaction *t) {
  int64_t rests = loop_now_ms(t->node->loop) - t->rested_ms;
  if (!t->for_client || t->user || rests < ABANDONED_MS) return false;
  return rests > SILENT_MS || !server_has_connection(t->node->server, t->times.connection);
}

static bool look_after(void *ctx, const void *key, size_t len, void *value) {
  struct node *n = ctx;
  struct transaction *t = value;
  // What an earlier term's command still does comes to nothing, and its locks may be in the way.
  if (t->user && t->arena && t->term != repl_term(n->repl)) {
    operation_kill(t->user, ERR_InterruptedDueToReplStateChange);
    return true;
  }
  if (t->state == TRANSACTION_PREPARED) {
    if (!t->user) end_if_past(t);
    return true;
  }
  if (t->state != TRANSACTION_OPEN) {
    if (t->user || t->freed.first || logical_sessions_idle_ms(n->sessions, t->lsid) < INT64_MAX) return true;
    (void)map_remove(n->own->transactions->by_lsid, key, len);
    free_transaction(t);
    return true;
  }
  // invariant: nobody hears that a transaction was too old whose entry may be in the log.
  if (t->ending) return true;
  bool expired = loop_now_ms(n->loop) - t->started_ms > n->own->transactions->lifetime_s * 1000;
  bool unwanted = t->write && write_is_unwanted(t->write), abandoned = is_abandoned(t);
  if (expired || unwanted || abandoned) {
    log_info("TXN",
             expired     ? "Aborting transaction because it has been running for longer than "
                           "'transactionLifetimeLimitSeconds'"
             : abandoned ? "Aborting transaction because the router that began it does not go on with it"
                         : "Aborting transaction because others waited too long for a collection that it uses",
             "txnNumber:l statements:l", t->txn_number, (int64_t)t->statements);
    if (t->user) operation_kill(t->user, EXCEEDED_LIFETIME);
    if (!t->user) transaction_end(t, TRANSACTION_ABORTED);
  } else if (!t->user) {
    end_if_past(t);
  }
  return true;
}

void transactions_tick(struct node *n) {
  if (!n->own->transactions) return; // the node ends: its role is the last to go
  map_each(n->own->transactions->by_lsid, look_after, n);
  prepared_set_trim(n->own->transactions->prepared_set);
}

void transactions_applied(struct node *n) {
  if (n->own->transactions) prepared_set_applied(n->own->transactions->prepared_set);
}

void transactions_store_replaced(struct node *n) {
  if (n->own->transactions) prepared_set_invalidate(n->own->transactions->prepared_set);
}

struct choice {
  const uint8_t *lsid;
};

static bool kill_one(void *ctx, const void *key, size_t len, void *value) {
  const struct choice *x = ctx;
  struct transaction *t = value;
  if (t->state != TRANSACTION_OPEN || (x->lsid && memcmp(x->lsid, t->lsid, sizeof t->lsid) != 0)) return true;
  if (t->user)
    transaction_fail(t);
  else
    transaction_end(t, TRANSACTION_ABORTED);
  return true;
}

void transactions_kill_session(struct node *n, const uint8_t lsid[16]) {
  map_each(n->own->transactions->by_lsid, kill_one, &(struct choice){lsid});
}
