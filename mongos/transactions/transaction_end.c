// commitTransaction and abortTransaction.
//
//   nobody wrote        all shards confirm, at once, that what was read there still holds
//   one shard wrote     the others confirm, then it commits
//   several             the others confirm, then the first that wrote coordinates (transaction_protocol.h)
//   not known here      the shard that the client's recoveryToken names says what became of it; without one, all do
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/clock.h"
#include "common/base/invariant.h"
#include "common/bson/doc.h"
#include "common/net/loop/event_time.h"
#include "mongos/routing/forward.h"
#include "mongos/routing/shard_call.h"
#include "mongos/transactions/commit_concern.h"
#include "mongos/transactions/transaction_counts.h"
#include "mongos/transactions/transactions.h"

enum {
  DELIVERY_MS = 30000, // so long a client waits for shards that have not heard of its commit: they will
  DELIVERY_PAUSE_MS = 50,
};

static bool run_abort(struct request *r, bson_t *reply, struct error *err) {
  struct transaction *t = r->transaction;
  if (t->state == TRANSACTION_COMMITTED || t->state == TRANSACTION_COMMITTING) {
    return error_set(err, ERR_TransactionCommitted, "Transaction with { txnNumber: %" PRId64 " } has been committed.",
                     t->number);
  }
  if (t->state != TRANSACTION_OPEN) {
    return error_set(err, ERR_NoSuchTransaction, "Transaction with { txnNumber: %" PRId64 " } has been aborted.",
                     t->number);
  }
  transaction_set_state(router_of(r), t, TRANSACTION_ABORTED, "abort");
  transaction_abort_now(r->op, router_of(r), t);
  return true;
}

// --- commit ---

struct confirmation {
  struct request *r;
  struct error *errors;
};

static void confirm(struct operation *op, size_t i, void *ctx) {
  const struct confirmation *c = ctx;
  struct transaction *t = c->r->transaction;
  struct participant *p = &t->participants[i];
  if (p->wrote || p->confirmed) return;
  bson_t *body = arena_bson(op->arena);
  transaction_append_commit(t, p, body);
  const bson_t *reply;
  struct error err = {0};
  p->confirmed = transaction_ask(op, router_of(c->r), p->shard, body, 0, &reply, &err);
  if (!p->confirmed) error_copy(&c->errors[i], &err, c->r->op->arena);
}

static bool readers_confirm(struct request *r, struct error *err) {
  const struct transaction *t = r->transaction;
  struct confirmation c = {.r = r, .errors = arena_zalloc(r->op->arena, (t->n + 1) * sizeof *c.errors)};
  if (t->n > 0) op_parallel(r->op, t->n, confirm, &c);
  for (size_t i = 0; i < t->n; i++) {
    if (t->participants[i].wrote || t->participants[i].confirmed) continue;
    *err = c.errors[i];
    return false;
  }
  return true;
}

static bool ask_for_client(struct request *r, const char *shard, bson_t *body, bson_t *reply, struct error *err) {
  const bson_t *answer;
  if (!transaction_ask(r->op, router_of(r), shard, body, 0, &answer, err)) return false;
  note_operation_time(r, answer);
  forward_reply(reply, answer);
  return true;
}

static bool commit_writes(struct request *r, bson_t *reply, struct error *err) {
  const struct transaction *t = r->transaction;
  for (size_t i = 0; i < t->n; i++) {
    const struct participant *p = &t->participants[i];
    if (t->recovery_shard == NULL || strcmp(p->shard, t->recovery_shard) != 0) continue;
    bson_t *body = arena_bson(r->op->arena);
    transaction_append_commit(t, p, body);
    return ask_for_client(r, p->shard, body, reply, err);
  }
  INVARIANT(transaction_writers(t) == 0);
  return true;
}

// Repeats `ask` until all participants have received the commit, so that an acknowledged transaction is visible on every
// shard. After DELIVERY_MS the commit is acknowledged in any case: operations on a prepared participant wait for it.
static bool await_delivery(struct request *r, bool (*ask)(struct request *r, bson_t *reply, struct error *err),
                           bson_t *reply, struct error *err) {
  for (int64_t since = loop_now_ms(r->op->loop);;) {
    struct error ignored;
    bson_t *answer = arena_bson(r->op->arena);
    if (!ask(r, answer, err)) return false;
    bool all = !doc_bool(answer, "undelivered", false) || loop_now_ms(r->op->loop) - since > DELIVERY_MS;
    if (all || !op_sleep(r->op, DELIVERY_PAUSE_MS, &ignored)) {
      bson_copy_to_excluding_noinit(answer, reply, "undelivered", "writeConcernError", NULL);
      return true;
    }
  }
}

bool transaction_commit(struct request *r, bson_t *reply, struct error *err) {
  if (!readers_confirm(r, err) || !await_delivery(r, commit_writes, reply, err)) return false;
  commit_await_concern(r, reply);
  return true;
}

// Asks each shard that is known to have committed to deliver the decision, if it is the coordinator.
static bool deliver_recovered(struct request *r, bson_t *reply, struct error *err) {
  const struct transaction *t = r->transaction;
  bson_t *body = arena_bson(r->op->arena);
  BCON_APPEND(body, "coordinateCommitTransaction", BCON_INT32(1), "participants", "[", "]");
  transaction_append_id(t, body);
  for (size_t i = 0; i < t->n; i++) {
    const bson_t *answer;
    const char *shard = t->participants[i].shard;
    if (!strcmp(shard, CONFIG_PARTICIPANT)) continue;
    if (!transaction_ask(r->op, router_of(r), shard, body, 0, &answer, err)) return false;
    note_operation_time(r, answer);
    if (doc_bool(answer, "undelivered", false)) return BSON_APPEND_BOOL(reply, "undelivered", true);
  }
  return true;
}

static bson_t *question(struct arena *a, const struct transaction *t) {
  bson_t *body = arena_bson(a);
  bson_append_int32(body, "commitTransaction", -1, 1);
  bson_append_int64(body, "statements", -1, 0); // none that this router knows of
  transaction_append_id(t, body);
  return body;
}

struct inquiry {
  struct request *r;
  const struct shard_type *shards;
  struct error *errors; // code 0: committed
};

static void ask_shard(struct operation *op, size_t i, void *ctx) {
  const struct inquiry *q = ctx;
  const bson_t *reply;
  struct error err = {0};
  if (!transaction_ask(op, router_of(q->r), i ? q->shards[i - 1].name : CONFIG_PARTICIPANT,
                       question(op->arena, q->r->transaction), 0, &reply, &err))
    error_copy(&q->errors[i], &err, q->r->op->arena);
}

// Some drivers keep no recoveryToken when they know of one router only, which may have been started again. All shards
// together know the outcome: who committed says so, and whoever might still do it ends the transaction. One that is
// prepared waits for its coordinator, which is asked as well.
static bool ask_all(struct request *r, struct error *err) {
  struct inquiry q = {.r = r};
  struct shard_type *shards;
  size_t n;
  if (!shard_registry_all(r->op, router_of(r)->shards, true, &shards, &n, err)) return false;
  q.shards = shards;
  n++; // the config servers first
  q.errors = arena_zalloc(r->op->arena, n * sizeof *q.errors);
  op_parallel(r->op, n, ask_shard, &q);
  for (size_t i = 0; i < n; i++) {
    if (q.errors[i].code == 0) transaction_found_writer(r->transaction, i ? shards[i - 1].name : NULL);
  }
  if (r->transaction->n > 0) return true;
  for (size_t i = 0; i < n; i++) {
    if (q.errors[i].code == ERR_NoSuchTransaction || q.errors[i].code == ERR_PreparedTransactionInProgress) continue;
    *err = q.errors[i];
    return false;
  }
  return error_set(err, ERR_NoSuchTransaction, "Transaction with { txnNumber: %" PRId64 " } has been aborted.",
                   r->transaction->number);
}

static bool recover(struct request *r, struct error *err) {
  bson_t token;
  if (!doc_doc(r->body, "recoveryToken", &token)) return ask_all(r, err);
  const char *shard = doc_str(&token, "recoveryShardId", NULL);
  if (shard == NULL) {
    return error_set(err, ERR_NoSuchTransaction,
                     "Recovery token is empty, meaning the transaction only performed reads "
                     "and can be safely retried");
  }
  if (!ask_for_client(r, shard, question(r->op->arena, r->transaction), arena_bson(r->op->arena), err)) return false;
  transaction_found_writer(r->transaction, shard);
  return true;
}

// Whether the shard has said that it did not commit. Anything else may still turn out as committed: the client repeats.
bool transaction_is_refused(const struct error *err) {
  return transaction_is_undone(err->code) || err->code == ERR_TransactionTooOld || err->code == ERR_BSONObjectTooLarge;
}

static bool run_commit(struct request *r, bson_t *reply, struct error *err) {
  struct transaction *t = r->transaction;
  if (t->state == TRANSACTION_COMMITTED) {
    operation_note_event(r->op, t->event_time);
    commit_await_concern(r, reply);
    return true;
  }
  if (t->state == TRANSACTION_ABORTED) {
    return error_set(err, ERR_NoSuchTransaction, "Transaction with { txnNumber: %" PRId64 " } has been aborted.",
                     t->number);
  }
  bool known = t->state != TRANSACTION_UNKNOWN;
  struct transaction_counts *counts = transactions_counts(router_of(r)->transactions);
  enum commit_type type = transaction_commit_type(t);
  int64_t from = clock_mono_us();
  transaction_count_commit(counts, t, type);
  if (known) t->state = TRANSACTION_COMMITTING;
  if (known ? transaction_commit(r, reply, err) : recover(r, err)) {
    struct error ignored; // the transaction is committed, whether or not its delivery can be confirmed
    if (!known) (void)await_delivery(r, deliver_recovered, arena_bson(r->op->arena), &ignored);
    if (!known) commit_await_concern(r, reply);
    t->event_time = operation_event_time(r->op);
    transaction_set_state(router_of(r), t, TRANSACTION_COMMITTED, NULL);
    transaction_count_committed(counts, type, clock_mono_us() - from);
    return true;
  }
  if (!transaction_is_refused(err)) return false;
  char name[24];
  transaction_set_state(router_of(r), t, TRANSACTION_ABORTED, error_code_name(err->code, name));
  transaction_abort_later(router_of(r), t);
  return false;
}

enum { ENDS = CMD_WRITE | CMD_ADMIN_ONLY | CMD_ENDS_TRANSACTION };

const struct command router_transaction_commands[] = {
    {"commitTransaction", NULL, ENDS, run_commit, "Commits a transaction."},
    {"abortTransaction", NULL, ENDS, run_abort, "Aborts a transaction."},
    {NULL, NULL, 0, NULL, NULL},
};
