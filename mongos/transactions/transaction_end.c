// commitTransaction and abortTransaction on the router. Start at run_commit(). The commit depends on the participants:
//
//   No shard has written.         All participants commit in parallel, which confirms that their reads are valid.
//   One shard has written.        The read-only participants commit, and then that shard commits.
//   Several shards have written.  The read-only participants commit, and then the first shard that has written
//                                 coordinates a two-phase commit (shardd/transactions/coordinator.h).
//   Another router has run it.    The router queries the shard that the client's recoveryToken names. Without a token,
//                                 it queries all shards.
#include <inttypes.h>
#include <string.h>

#include "common/base/clock.h"
#include "common/base/invariant.h"
#include "common/bson/doc.h"
#include "common/net/loop/concern_state.h"
#include "common/net/loop/event_time.h"
#include "common/net/remote/distance.h"
#include "common/net/remote/realistic.h"
#include "common/net/remote/replica_set_status.h"
#include "common/service/requests/concern_error.h"
#include "common/sharding/tool_fields.h"
#include "mongos/router_hooks.h"
#include "mongos/routing/forward.h"
#include "mongos/routing/shard_call.h"
#include "mongos/rw_defaults.h"
#include "mongos/transactions/commit_concern.h"
#include "mongos/transactions/transaction_counts.h"
#include "mongos/transactions/transactions.h"

enum {
  DELIVERY_TIMEOUT_MS =
      30000, // the longest time for which a client waits until all participants have received its commit
  DELIVERY_PAUSE_MS = 50,
  FIND_WRITERS_MS = 2000,
};

[[nodiscard]] static bool run_abort(struct request *r, bson_t *reply, struct error *err) {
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

struct reader_commits {
  struct request *r;
  struct error *errors; // one for each participant
};

static void commit_reader(struct operation *op, size_t i, void *ctx) {
  const struct reader_commits *c = ctx;
  struct transaction *t = c->r->transaction;
  struct participant *p = &t->participants[i];
  if (p->wrote || p->committed_read_only) return;
  bson_t *body = arena_bson(op->arena);
  transaction_append_commit(t, p, body);
  concern_append_limit(body, operation_concern(op)->limit_ms);
  const bson_t *reply;
  struct error err = {0};
  p->committed_read_only = transaction_call_shard(op, router_of(c->r), p->shard, body, 0, &reply, &err);
  if (!p->committed_read_only) error_copy(&c->errors[i], &err, c->r->op->arena);
}

// Commits the read-only participants in parallel. If one of them fails, the writes must not be committed.
[[nodiscard]] static bool commit_readers(struct request *r, struct error *err) {
  const struct transaction *t = r->transaction;
  struct reader_commits c = {.r = r, .errors = arena_zalloc(r->op->arena, (t->n + 1) * sizeof *c.errors)};
  if (t->n > 0) op_parallel(r->op, t->n, commit_reader, &c);
  for (size_t i = 0; i < t->n; i++) {
    if (t->participants[i].wrote || t->participants[i].committed_read_only) continue;
    *err = c.errors[i];
    // The participant has aborted, and the writes will never commit. An internal transaction keeps the error, because the
    // router would otherwise repeat it beyond the client's wtimeout.
    if (err->code == ERR_WriteConcernFailed && transaction_writers(t) > 0 && t->for_client == NULL)
      err->code = ERR_NoSuchTransaction;
    return false;
  }
  return true;
}

// Sends a command to a shard, and copies the shard's reply into the client's.
[[nodiscard]] static bool call_and_forward(struct request *r, const char *shard, bson_t *body, bson_t *reply,
                                           struct error *err) {
  const bson_t *shard_reply;
  concern_append_limit(body, operation_concern(r->op)->limit_ms);
  if (!transaction_call_shard(r->op, router_of(r), shard, body, 0, &shard_reply, err)) return false;
  note_operation_time(r, shard_reply);
  forward_reply(reply, shard_reply);
  return true;
}

// Sends the commit to the first shard that has written, if there is one.
[[nodiscard]] static bool commit_writes(struct request *r, bson_t *reply, struct error *err) {
  const struct transaction *t = r->transaction;
  for (size_t i = 0; i < t->n; i++) {
    const struct participant *p = &t->participants[i];
    if (t->recovery_shard == NULL || strcmp(p->shard, t->recovery_shard) != 0) continue;
    bson_t *body = arena_bson(r->op->arena);
    transaction_append_commit(t, p, body);
    if (transaction_writers(t) > 1 && hooks_of(r)->is_displaced(r)) BSON_APPEND_BOOL(body, DISPLACED_FIELD, true);
    return call_and_forward(r, p->shard, body, reply, err);
  }
  INVARIANT(transaction_writers(t) == 0);
  return true;
}

// Repeats `send` until all participants have received the commit, so that an acknowledged transaction is visible on
// every shard. After DELIVERY_TIMEOUT_MS, the commit is acknowledged in any case. Operations on a participant that is
// still prepared then wait for the decision (rule T7). Fails with WriteConcernFailed if wtimeout expires first.
[[nodiscard]] static bool await_delivery(struct request *r,
                                         bool (*send)(struct request *r, bson_t *reply, struct error *err),
                                         bson_t *reply, struct error *err) {
  for (int64_t since = loop_now_ms(r->op->loop);;) {
    struct error ignored;
    bson_t *shard_reply = arena_bson(r->op->arena);
    if (!send(r, shard_reply, err)) return false;
    int64_t waited = loop_now_ms(r->op->loop) - since, limit_ms = operation_concern(r->op)->limit_ms;
    bool undelivered = doc_bool(shard_reply, "undelivered", false);
    if (undelivered && limit_ms && waited > limit_ms)
      return error_set(err, ERR_WriteConcernFailed, "waiting for all shards to store the commit timed out");
    if (!undelivered || waited > DELIVERY_TIMEOUT_MS || !op_sleep(r->op, DELIVERY_PAUSE_MS, &ignored)) {
      bson_copy_to_excluding_noinit(shard_reply, reply, "undelivered", "writeConcernError", NULL);
      return true;
    }
  }
}

bool transaction_commit(struct request *r, bson_t *reply, struct error *err) {
  if (!commit_readers(r, err) || !await_delivery(r, commit_writes, reply, err)) return false;
  commit_await_concern(r, reply);
  return true;
}

// Requests the delivery of the decision from each shard that is known to have committed. Only the coordinator has one.
[[nodiscard]] static bool deliver_recovered(struct request *r, bson_t *reply, struct error *err) {
  const struct transaction *t = r->transaction;
  bson_t *body = ARENA_BCON(r->op->arena, "coordinateCommitTransaction", BCON_INT32(1), "participants", "[", "]");
  transaction_append_id(t, body);
  concern_append_limit(body, operation_concern(r->op)->limit_ms);
  for (size_t i = 0; i < t->n; i++) {
    const bson_t *shard_reply;
    const char *shard = t->participants[i].shard;
    if (!strcmp(shard, CONFIG_PARTICIPANT)) continue;
    if (!transaction_call_shard(r->op, router_of(r), shard, body, 0, &shard_reply, err)) return false;
    note_operation_time(r, shard_reply);
    if (doc_bool(shard_reply, "undelivered", false)) return BSON_APPEND_BOOL(reply, "undelivered", true);
  }
  return true;
}

// Returns a commit that only queries the outcome. No open transaction has executed zero statements, so this request
// aborts an open transaction instead of committing it (rule T6).
static bson_t *outcome_query(struct arena *a, const struct transaction *t) {
  bson_t *body = doc_of_int32(a, "commitTransaction", 1);
  bson_append_int64(body, "statements", -1, 0);
  transaction_append_id(t, body);
  return body;
}

struct outcome_search {
  struct request *r;
  const struct shard_type *shards;
  struct error *errors; // one for the config servers and one for each shard; the code 0 means that it has committed
};

static void query_shard(struct operation *op, size_t i, void *ctx) {
  const struct outcome_search *search = ctx;
  const bson_t *reply;
  struct error err = {0};
  bson_t *body = outcome_query(op->arena, search->r->transaction);
  concern_append_limit(body, operation_concern(op)->limit_ms);
  if (!transaction_call_shard(op, router_of(search->r), i ? search->shards[i - 1].name : CONFIG_PARTICIPANT, body, 0,
                              &reply, &err))
    error_copy(&search->errors[i], &err, search->r->op->arena);
}

// Recovers the outcome without a recoveryToken. Some drivers keep no token if they know only one router, but that
// router may have restarted. A shard that has committed reports success, and a shard with an open transaction aborts
// it. A prepared participant cannot report the outcome, but its coordinator is among the queried shards.
[[nodiscard]] static bool query_all_shards(struct request *r, struct error *err) {
  struct outcome_search search = {.r = r};
  struct shard_type *shards;
  size_t n;
  if (!shard_registry_all(r->op, router_of(r)->shards, true, &shards, &n, err)) return false;
  search.shards = shards;
  n++; // the config servers have the index 0
  search.errors = arena_zalloc(r->op->arena, n * sizeof *search.errors);
  op_parallel(r->op, n, query_shard, &search);
  for (size_t i = 0; i < n; i++) {
    if (search.errors[i].code == 0) transaction_add_recovered_writer(r->transaction, i ? shards[i - 1].name : NULL);
  }
  if (r->transaction->n > 0) return true;
  for (size_t i = 0; i < n; i++) {
    if (search.errors[i].code == ERR_NoSuchTransaction || search.errors[i].code == ERR_PreparedTransactionInProgress)
      continue;
    *err = search.errors[i];
    return false;
  }
  return error_set(err, ERR_NoSuchTransaction, "Transaction with { txnNumber: %" PRId64 " } has been aborted.",
                   r->transaction->number);
}

static void query_other_shard(struct operation *op, size_t i, void *ctx) {
  const struct outcome_search *search = ctx;
  const char *shard = search->shards[i].name;
  struct error ignored;
  const struct replica_set *set = shard_registry_get(op, router_of(search->r)->shards, shard, &ignored);
  if (set == NULL || replica_set_lacks_primary(set) || !strcmp(shard, search->r->transaction->participants[0].shard)) {
    search->errors[i + 1].code = ERR_NoSuchTransaction;
    return;
  }
  int64_t deadline_ms = op->deadline_ms;
  op_deadline_in(op, with_round_trips(FIND_WRITERS_MS, CALL_TRIPS),
                 op->deadline_code ? op->deadline_code : ERR_ExceededTimeLimit);
  query_shard(op, i + 1, ctx);
  op->deadline_ms = deadline_ms;
}

// Adds the shards that have written besides the one in the recoveryToken, because the write concern concerns them too. A
// shard is omitted if it has no primary or does not reply. It may be unrelated, and a new primary would show the commit in
// any case.
static void find_other_writers(struct request *r) {
  struct outcome_search search = {.r = r};
  struct shard_type *shards;
  struct error ignored;
  size_t n;
  if (!doc_has(r->body, "recoveryToken") ||
      !shard_registry_all(r->op, router_of(r)->shards, false, &shards, &n, &ignored) || n < 2)
    return;
  search.shards = shards;
  search.errors = arena_zalloc(r->op->arena, (n + 1) * sizeof *search.errors);
  op_parallel(r->op, n, query_other_shard, &search);
  for (size_t i = 0; i < n; i++)
    if (search.errors[i + 1].code == 0) transaction_add_recovered_writer(r->transaction, shards[i].name);
}

// Finds the outcome of a transaction that this router has not run. Succeeds if the transaction has committed.
[[nodiscard]] static bool recover_outcome(struct request *r, struct error *err) {
  bson_t token;
  if (!doc_doc(r->body, "recoveryToken", &token)) return query_all_shards(r, err);
  const char *shard = doc_str(&token, "recoveryShardId", NULL);
  if (shard == NULL) {
    return error_set(err, ERR_NoSuchTransaction,
                     "Recovery token is empty, meaning the transaction only performed reads "
                     "and can be safely retried");
  }
  if (!call_and_forward(r, shard, outcome_query(r->op->arena, r->transaction), arena_bson(r->op->arena), err))
    return false;
  transaction_add_recovered_writer(r->transaction, shard);
  return true;
}

bool transaction_commit_was_rejected(const struct error *err) {
  return transaction_is_undone(err->code) || err->code == ERR_TransactionTooOld || err->code == ERR_BSONObjectTooLarge;
}

[[nodiscard]] static bool commit_or_recover(struct request *r, bson_t *reply, struct error *err) {
  struct transaction *t = r->transaction;
  if (t->state == TRANSACTION_COMMITTED) {
    operation_note_event(r->op, t->event_time);
    commit_await_concern(r, reply);
    return true;
  }
  if (t->state == TRANSACTION_ABORTED) {
    // On MongoDB, the coordinator replies only after each participant has confirmed the abort.
    if (realistic_failures && t->n > 1) transaction_abort_now(r->op, router_of(r), t);
    return error_set(err, ERR_NoSuchTransaction, "Transaction with { txnNumber: %" PRId64 " } has been aborted.",
                     t->number);
  }
  bool known = t->state != TRANSACTION_UNKNOWN;
  struct transaction_counts *counts = transactions_counts(router_of(r)->transactions);
  enum commit_type type = transaction_commit_type(t);
  int64_t start_us = clock_mono_us();
  transaction_count_commit(counts, t, type);
  if (known) t->state = TRANSACTION_COMMITTING;
  if (known ? transaction_commit(r, reply, err) : recover_outcome(r, err)) {
    struct error ignored; // the transaction is committed, whether or not its delivery can be confirmed
    if (!known) (void)await_delivery(r, deliver_recovered, arena_bson(r->op->arena), &ignored);
    if (!known) find_other_writers(r);
    if (!known) commit_await_concern(r, reply);
    t->event_time = operation_event_time(r->op);
    transaction_set_state(router_of(r), t, TRANSACTION_COMMITTED, NULL);
    transaction_count_committed(counts, type, clock_mono_us() - start_us);
    return true;
  }
  if (err->code == ERR_WriteConcernFailed) { // the outcome is unknown, so the state does not change
    concern_error_append_code(reply, router_write_concern(r), err->code);
    return true;
  }
  if (!transaction_commit_was_rejected(err)) return false;
  char name[24];
  transaction_set_state(router_of(r), t, TRANSACTION_ABORTED, error_code_name(err->code, name));
  transaction_abort_later(router_of(r), t);
  return false;
}

// Fails if maxTimeMS has ended the wait for the write concern, because a driver would retry after any other code.
[[nodiscard]] static bool run_commit(struct request *r, bson_t *reply, struct error *err) {
  if (!commit_or_recover(r, reply, err)) return false;
  return !doc_has(reply, "writeConcernError") || op_check(r->op, err) || err->code != ERR_MaxTimeMSExpired;
}

enum { END_FLAGS = CMD_WRITE | CMD_ADMIN_ONLY | CMD_ENDS_TRANSACTION };

const struct command router_transaction_commands[] = {
    {"commitTransaction", NULL, END_FLAGS, run_commit, "Commits a transaction."},
    {"abortTransaction", NULL, END_FLAGS, run_abort, "Aborts a transaction."},
    {NULL, NULL, 0, NULL, NULL},
};
