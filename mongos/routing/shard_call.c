// See shard_call.h.
#include "mongos/routing/shard_call.h"

#include <string.h>

#include "common/bson/doc.h"
#include "common/net/loop/concern_state.h"
#include "common/net/remote/realistic.h"
#include "common/service/profiling/client.h"
#include "common/service/requests/concern_error.h"
#include "mongos/cursors/leases.h"
#include "mongos/router_hooks.h"
#include "mongos/routing/client_call.h"
#include "mongos/routing/forward.h"
#include "mongos/routing/shard_errors.h"
#include "mongos/routing/shard_list.h"
#include "mongos/routing/snapshot.h"
#include "mongos/routing/stale_log.h"
#include "mongos/rw_defaults.h"
#include "mongos/transactions/transaction.h"
#include "mongos/writes/write_error.h"

static const char *shard_name(const char *shard) {
  return shard != NULL ? shard : "config";
}

void call_error_for_client(struct error *err, const char *shard) {
  bool going_away =
      error_is_not_primary(err->code) || err->code == ERR_ShutdownInProgress || err->code == ERR_InterruptedAtShutdown;
  if (!error_is_network(err->code) && !going_away) return;
  struct error cause = *err;
  error_set(err, ERR_HostUnreachable, "%s is not reachable :: caused by :: %s", shard_name(shard), cause.message);
}

void call_failure_for_client(struct error *err, const char *shard, const bson_t *reply) {
  if (!realistic_failures || reply == NULL || !error_is_network(err->code)) call_error_for_client(err, shard);
  if (retry_label_is_withheld(err->code)) err->extra = NULL; // it holds the shard's error labels
}

const bson_t *call_reply_for_client(struct arena *a, const char *shard, const bson_t *concern, const bson_t *reply) {
  bson_t failure;
  struct error err;
  if (!doc_doc(reply, "writeConcernError", &failure)) return reply;
  int32_t code = (int32_t)doc_i64(&failure, "code", ERR_WriteConcernFailed);
  (void)error_set(&err, code, "%s", doc_str(&failure, "errmsg", ""));
  call_failure_for_client(&err, shard, reply);
  bool unlabelled = retry_label_is_withheld(err.code);
  if (err.code == code && !unlabelled) return reply;
  bson_t *changed = DOC_WITHOUT(a, reply, "writeConcernError", unlabelled ? "errorLabels" : NULL);
  concern_error_append(changed, concern, &err);
  return changed;
}

bool call_error_is_absence(const struct error *err) {
  return error_is_network(err->code) || err->code == ERR_FailedToSatisfyReadPreference;
}

bool upsert_elsewhere(const struct error *err) {
  return err->code == ERR_WouldChangeOwningShard && err->extra != NULL && doc_bool(err->extra, "shouldUpsert", false);
}

[[nodiscard]] static struct replica_set *set_of(struct operation *op, struct router *rt, const char *shard,
                                                enum call_kind kind, struct error *err) {
  if (shard == NULL) return rt->config;
  // A partial read has awaited the list already. A failure here would count as the absence of the shard.
  struct replica_set *set = kind == CALL_PARTIAL_READ ? shard_registry_get(op, rt->shards, shard, err)
                                                      : shard_list_look_up(op, rt, shard, err);
  // A routing table that names a removed shard predates the removal, so the error makes the router refresh it.
  if (set == NULL && err->code == ERR_ShardNotFound) {
    error_set(err, ERR_StaleEpoch, "shard %s is not part of the cluster any more", shard);
  }
  return set;
}

static bool is_read(enum call_kind kind) {
  return kind == CALL_READ || kind == CALL_PARTIAL_READ;
}

static enum read_mode mode_of(const struct request *r, enum call_kind kind) {
  return is_read(kind) ? r->read_mode : READ_PRIMARY;
}

// Adds the request's $readPreference if the body lacks it, as a body that the router has built does. A secondary
// rejects a read whose read preference does not allow it.
static void append_preference(const struct request *r, enum call_kind kind, bson_t *body) {
  if (is_read(kind) && r->has_read_preference && !doc_has(body, "$readPreference"))
    bson_append_document(body, "$readPreference", -1, &r->read_preference);
}

[[nodiscard]] static bool call_set(struct request *r, struct operation *op, struct replica_set *set,
                                   struct shard_call *call, enum call_kind kind, bool idempotent,
                                   const struct remote_command *cmd, struct error *err) {
  const bson_t *preference = is_read(kind) && r->has_read_preference ? &r->read_preference : NULL;
  if (idempotent && kind != CALL_DDL)
    return shard_call_with_retries(op, set, mode_of(r, kind), preference, cmd, &call->reply, &call->host, err);
  return replica_set_call(op, set, mode_of(r, kind), preference, idempotent, cmd, &call->reply, &call->host, err);
}

// Makes the call only while some member of the set replies. It therefore waits for an election, but not for a shard
// that is down.
[[nodiscard]] static bool call_if_answers(struct request *r, struct operation *op, struct replica_set *set,
                                          struct shard_call *call, const struct remote_command *cmd,
                                          struct error *err) {
  struct remote_command sent = *cmd;
  sent.optional = true;
  for (bool again = false; replica_set_answers(op, set); again = true) {
    if (call_set(r, op, set, call, CALL_PARTIAL_READ, again, &sent, err)) return true;
    if (again || !(error_is_network(err->code) || error_is_not_primary(err->code)) || op->killed) return false;
  }
  return error_set(err, ERR_HostUnreachable, "no member of %s answers", replica_set_name(set));
}

// Returns true if the command may be sent again after a failure that leaves its outcome unknown.
static bool may_repeat(const struct request *r, enum call_kind kind, bool for_client) {
  if (for_client && kind == CALL_DDL && strcmp(r->name, "createIndexes") == 0) return false; // as in MongoDB
  return r->transaction == NULL && (kind != CALL_WRITE || r->has_txn_number);
}

// Checks that the request's transaction may make this call. On failure, it sets call->err.
static bool transaction_allows(const struct request *r, struct shard_call *call) {
  if (call->target.shard == NULL && strcmp(call->db != NULL ? call->db : r->db, "admin") != 0)
    return error_set(&call->err, ERR_OperationNotSupportedInTransaction,
                     "Cannot run command against the config database in a transaction.");
  // If the first statement is routed again, it repeats all of the transaction's reads, so it may use a newer placement.
  // That does not apply to its nested reads, such as those of $lookup.
  bool anew = r->transaction->first_statement && r->transaction->statement == r;
  return transaction_may_route(r->transaction, call->target.placed_at, anew ? router_of(r)->clock.time : 0, &call->err);
}

// Translates a writeConcernError for the client, and notes an unconfirmed write.
static void digest_concern_error(struct request *r, struct operation *op, struct shard_call *call) {
  bson_t failure;
  operation_note_concern(op, call->reply);
  call->reply = call_reply_for_client(r->op->arena, call->target.shard, router_write_concern(r), call->reply);
  if (doc_doc(call->reply, "writeConcernError", &failure) && doc_has(call->reply, UNCONFIRMED_FIELD))
    operation_concern(op)->unconfirmed = (int32_t)doc_i64(&failure, "code", ERR_WriteConcernFailed);
}

// Records the call's outcome in the transaction. A stale statement in a batch fails the call, because the shard has
// then aborted the transaction with the batch's earlier statements.
static void digest_in_transaction(struct transaction *t, struct arena *a, struct shard_call *call, struct error *err) {
  const char *shard = call->target.shard;
  if (call->ok && !(write_error_first(a, call->reply, err) && stale_is(err))) {
    transaction_answered(t, shard, call->reply);
    call->ok = transaction_can_commit(t, err);
    return;
  }
  call->ok = false;
  if (stale_is(err))
    transaction_note_stale(t, shard, call->reply != NULL && doc_has(call->reply, TRANSACTION_CONTINUES_FIELD));
  else if (err->code == ERR_CommandOnShardedViewNotSupportedOnMongod)
    (void)transaction_leave_shard(t, shard);
}

void shard_call_run(struct request *r, struct operation *op, struct shard_call *call, enum call_kind kind) {
  struct router *rt = router_of(r);
  struct arena *keep = r->op->arena;
  call->ok = false;
  call->reply = NULL;
  call->cursor = NULL;
  struct error err;
  err.code = 0; // clearing the whole struct would write a kilobyte for every call
  if (r->transaction != NULL && !transaction_allows(r, call)) return;
  if (kind == CALL_WRITE && !operation_may_write(op, &call->err)) return;
  bool allowed = r->transaction == NULL || snapshot_may_write(r, op, &call->target, &err);
  struct replica_set *set = allowed ? set_of(op, rt, call->target.shard, kind, &err) : NULL;
  if (set == NULL) {
    error_copy(&call->err, &err, keep);
    return;
  }
  if (call->target.shard != NULL) request_note_shard(r, set);
  if (r->transaction != NULL) call->body = transaction_body(r->transaction, op->arena, call->body);
  target_append_versions(&call->target, call->body);
  if (r->transaction != NULL) {
    transaction_join(r->transaction, call->target.shard, call->body);
  } else {
    router_rw_defaults_append(r, kind, call->body);
  }
  append_preference(r, kind, call->body);
  bool for_client = call_is_for_client(op);
  if (kind != CALL_DDL && for_client) client_append_mark(call->body, r);
  if (kind != CALL_DDL) client_pass_on(r, call->body);
  struct remote_command cmd = {.db = call->db != NULL ? call->db : r->db,
                               .body = call->body,
                               .sequences = call->sequences,
                               .n_sequences = call->n_sequences,
                               .for_client = for_client};
  void *begun = rt->hooks->call_begins(r, call, kind);
  call->ok = kind == CALL_PARTIAL_READ
                 ? call_if_answers(r, op, set, call, &cmd, &err)
                 : call_set(r, op, set, call, kind, may_repeat(r, kind, cmd.for_client), &cmd, &err);
  call->ok |= call->may_lack_collection && call->reply != NULL && err.code == ERR_NamespaceNotFound;
  if (r->transaction != NULL) digest_in_transaction(r->transaction, op->arena, call, &err);
  if (!call->ok) {
    call_failure_for_client(&err, call->target.shard, call->reply);
    error_copy(&call->err, &err, keep);
  }
  if (call->ok && operation_concern(op)->for_client) digest_concern_error(r, op, call);
  stale_log_call_ends(op, r, call, kind);
  rt->hooks->call_ends(r, op, call, kind, begun);
  if (call->reply != NULL) note_operation_time(r, call->reply);
  if (op->arena != keep) { // a parallel branch's arena is freed when it ends
    if (call->reply != NULL) call->reply = doc_copy(keep, call->reply);
    if (call->host != NULL) call->host = arena_strdup(keep, call->host);
  }
  if (kind != CALL_WRITE && call->reply != NULL) call->cursor = lease_hold(rt, keep, call->host, call->reply);
}

struct parallel_calls {
  struct request *r;
  struct shard_call *calls;
  enum call_kind kind;
};

static void run_branch(struct operation *op, size_t i, void *ctx) {
  struct parallel_calls *p = ctx;
  const struct shard_call *call = &p->calls[i];
  shard_call_run(p->r, op, &p->calls[i], p->kind);
  // A partial read would wait for a silent shard until its time limit, and then have no time left for the retry.
  if (p->kind == CALL_PARTIAL_READ && !call->ok && stale_is(&call->err)) op_end_siblings(op);
  // A failed read cancels the other calls, because its error is the result however long they take. A stale placement
  // and a guessed snapshot time are exceptions. The read is then retried, and the router uses what the other shards
  // report.
  if (p->kind != CALL_READ || call->ok || stale_is(&call->err)) return;
  if (call->err.code != ERR_SnapshotUnavailable || !p->r->time_is_guess) op_end_siblings(op);
}

void shard_calls_run(struct request *r, struct operation *op, struct shard_call *calls, size_t n, enum call_kind kind) {
  if (n == 1) {
    shard_call_run(r, op, calls, kind);
    return;
  }
  struct parallel_calls p = {.r = r, .calls = calls, .kind = kind};
  op_parallel(op, n, run_branch, &p);
}

size_t shard_calls_survey(struct request *r, struct shard_call *calls, size_t n) {
  size_t kept = 0;
  shard_calls_run(r, r->op, calls, n, CALL_READ);
  for (size_t i = 0; i < n; i++)
    if (calls[i].ok || calls[i].err.code != ERR_StaleEpoch) calls[kept++] = calls[i]; // see set_of()
  return kept;
}

struct shard_call *shard_calls_new(struct arena *a, const struct target *targets, size_t n, const bson_t *body) {
  struct shard_call *calls = arena_zalloc(a, (n > 0 ? n : 1) * sizeof *calls);
  for (size_t i = 0; i < n; i++) {
    calls[i].target = targets[i];
    calls[i].body = arena_bson(a);
    bson_concat(calls[i].body, body);
  }
  return calls;
}

bool shard_calls_ok(struct router *rt, const struct placement *p, const struct shard_call *calls, size_t n,
                    struct error *err) {
  const struct shard_call *report = NULL;
  for (size_t i = 0; i < n; i++) {
    if (calls[i].ok) continue;
    bool stale = stale_is(&calls[i].err);
    if (report == NULL || report->err.code == ERR_CallbackCanceled || (stale && !stale_is(&report->err))) {
      report = &calls[i];
    } else if (stale) {
      stale_learn(rt, p, &calls[i].err);
    }
  }
  if (report == NULL) return true;
  *err = report->err;
  return false;
}

[[nodiscard]] static bool call_config_primary(struct operation *op, struct router *rt, const struct remote_command *cmd,
                                              bool idempotent, const bson_t **reply, struct error *err) {
  const char *host;
  if (replica_set_call(op, rt->config, READ_PRIMARY, NULL, idempotent, cmd, reply, &host, err)) return true;
  call_error_for_client(err, NULL);
  return false;
}

bool config_call(struct operation *op, struct router *rt, const char *db, const bson_t *body, bool idempotent,
                 const bson_t **reply, struct error *err) {
  const bson_t *ignored;
  struct remote_command cmd = {.db = db, .body = body};
  return call_config_primary(op, rt, &cmd, idempotent, reply != NULL ? reply : &ignored, err);
}

bool config_forward(struct request *r, const char *db, const bson_t *body, bson_t *out, struct error *err) {
  const bson_t *reply;
  struct remote_command cmd = {.db = db, .body = body, .for_client = call_is_for_client(r->op)};
  if (!call_config_primary(r->op, router_of(r), &cmd, true, &reply, err)) return false;
  note_operation_time(r, reply);
  forward_reply(out, reply);
  return true;
}

bool config_forward_write(struct request *r, bson_t *reply, struct error *err) {
  struct shard_call call = {.target = target_config(), .body = forward_body(r, NULL)};
  if (r->message != NULL) {
    call.sequences = r->message->sequences;
    call.n_sequences = r->message->n_sequences;
  }
  shard_call_run(r, r->op, &call, CALL_WRITE);
  if (!call.ok) {
    *err = call.err;
    return false;
  }
  forward_reply(reply, call.reply);
  return true;
}
