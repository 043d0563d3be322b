// The coordinator of a two-phase commit, and the recovery of unfinished commits. coordinator.h states the safety rules.
// Start at decide().
#include "shardd/transactions/coordinator.h"

#include <string.h>

#include "common/base/invariant.h"
#include "common/base/log.h"
#include "common/bson/doc.h"
#include "common/bson/doc_array.h"
#include "common/net/loop/concern_state.h"
#include "common/net/loop/coordinated_work.h"
#include "common/net/loop/event_time.h"
#include "common/net/loop/operation_internal.h"
#include "common/net/remote/realistic.h"
#include "common/node/transactions/prepared.h"
#include "common/repl/distance.h"
#include "common/repl/writes/confirm.h"
#include "common/service/faults/fail_points.h"
#include "common/node/transactions/prepared_wait.h"
#include "common/service/requests/concern_error.h"
#include "common/sharding/tool_fields.h"
#include "shardd/background.h"
#include "shardd/peer.h"

enum {
  PREPARE_TIMEOUT_MS = 10000, // the coordinator aborts if a participant has not prepared within this time
  PREPARE_MS_PER_MB = 250,    // a large participant gets this much more time
  DECISION_TIMEOUT_MS = 2000, // for a request that delivers or queries a decision
  RECOVERY_INTERVAL_MS = 1000,
  REPEAT_MS = 100, // the pause before a request to an unavailable participant is repeated
};

// Another shard on which the transaction has written.
struct participant {
  const char *shard;
  int64_t statements; // the number that the router has counted; -1 = not specified
  uint16_t written_mb;
  bool ok;          // the last request to this shard has succeeded
  bool unavailable; // that request has failed without a conclusive reply
  bool has_missed_decision;
  char message[256]; // the error message if the shard has failed to prepare
  int32_t code;      // the code of that error
};

// The two-phase commit of one transaction.
struct coordination {
  struct shard *sh;
  uint8_t lsid[16];
  int64_t txn_number;
  struct participant *others;
  size_t n;
  uint64_t time; // the commit time
  bool commit;
  bool displaced;       // the router has sent DISPLACED_FIELD
  bool outcome_unknown; // the decision was proposed, but only the Raft log shows whether it has committed
  bool is_delivered;    // every participant has the commit, so only the document remains to be deleted
  struct arena *arena;  // owns the structure during a delivery in the background; otherwise NULL
};

// Returns {<name>: 1, lsid, txnNumber, autocommit: false}.
static bson_t *transaction_command(struct arena *a, const struct coordination *c, const char *name) {
  bson_t *body = doc_of_int32(a, name, 1);
  BCON_APPEND(body, "lsid", "{", "id", BCON_UUID(c->lsid), "}");
  BSON_APPEND_INT64(body, "txnNumber", c->txn_number);
  BSON_APPEND_BOOL(body, "autocommit", false);
  return body;
}

static const bson_t *decision_command(struct arena *a, const struct coordination *c) {
  bson_t *body = transaction_command(a, c, c->commit ? "commitTransaction" : "abortTransaction");
  if (c->commit)
    doc_append_ts(body, "commitTimestamp", c->time);
  else
    BSON_APPEND_BOOL(body, "decided", true);
  return body;
}

static void send_prepare(struct operation *op, size_t i, void *ctx) {
  const struct coordination *c = ctx;
  struct participant *p = &c->others[i];
  struct error err = {0};
  const bson_t *reply;
  bson_t *body = transaction_command(op->arena, c, "prepareTransaction");
  BSON_APPEND_UTF8(body, "coordinator", c->sh->name);
  if (p->statements >= 0) BSON_APPEND_INT64(body, "statements", p->statements);
  if (c->displaced) BSON_APPEND_BOOL(body, DISPLACED_FIELD, true);
  concern_append_limit(body, operation_concern(op)->limit_ms);
  p->ok = peer_call(op, c->sh, p->shard, "admin", body, PREPARE_TIMEOUT_MS + p->written_mb * PREPARE_MS_PER_MB, true,
                    &reply, &err);
  if (p->ok) operation_note_concern(op, reply);
  (void)snprintf(p->message, sizeof p->message, "%s", err.message);
  p->code = err.code;
  p->unavailable = !p->ok && peer_is_unavailable(&err);
}

static void send_decision(struct operation *op, size_t i, void *ctx) {
  const struct coordination *c = ctx;
  struct participant *p = &c->others[i];
  struct error err = {0};
  // A repetition has no timeout, because it would never succeed with a participant that is merely slow.
  int64_t timeout_ms = p->has_missed_decision ? 0 : DECISION_TIMEOUT_MS;
  p->ok = peer_call(op, c->sh, p->shard, "admin", decision_command(op->arena, c), timeout_ms, true, NULL, &err);
  p->has_missed_decision = !p->ok;
  p->unavailable = !p->ok && peer_is_unavailable(&err);
}

// Returns the first participant whose last request has failed, or NULL.
static const struct participant *first_failed(const struct coordination *c) {
  for (size_t i = 0; i < c->n; i++)
    if (!c->others[i].ok) return &c->others[i];
  return NULL;
}

// The repetition of one phase's request to the participants that were unavailable.
struct repetition {
  struct coordination *c;
  void (*send)(struct operation *op, size_t i, void *coordination);
  bool is_vote;   // this is the prepare phase, which any conclusive failure decides
  int64_t end_ms; // no round starts after this loop time
};

static bool needs_round(const struct operation *op, const struct repetition *x) {
  bool any_unavailable = false;
  for (const struct participant *p = x->c->others; p < x->c->others + x->c->n; p++) {
    if (x->is_vote && !p->ok && !p->unavailable) return false;
    any_unavailable |= p->unavailable;
  }
  return any_unavailable && repl_in_office(x->c->sh->node.repl) && loop_now_ms(op->loop) < x->end_ms;
}

static void resend(struct operation *op, size_t i, void *ctx) {
  const struct repetition *x = ctx;
  if (x->c->others[i].unavailable) x->send(op, i, x->c);
}

// Repeats the request until all participants have replied, as MongoDB's coordinator does. Does nothing without
// realisticFailures, or if the client has a wtimeout.
static void repeat_request(struct operation *op, struct repetition x) {
  if (!realistic_failures || operation_concern(op)->limit_ms) return;
  while (needs_round(op, &x) && op_sleep(op, REPEAT_MS, NULL)) op_parallel(op, x.c->n, resend, &x);
}

static const bson_t *decision_document(struct arena *a, const struct coordination *c) {
  bson_t *doc = ARENA_BCON(a, "_id", "{", "lsid", BCON_UUID(c->lsid), "txnNumber", BCON_INT64(c->txn_number), "}");
  doc_append_ts(doc, "time", c->time);
  struct bson_array shards = BSON_ARRAY_BEGIN(doc, "shards");
  for (size_t i = 0; i < c->n; i++) bson_array_add_str(&shards, c->others[i].shard);
  bson_array_end(doc, &shards);
  return doc;
}

// Deletes the decision only if every participant has acknowledged it (rule T5). If the deletion fails,
// coordinator_run() repeats it.
static void delete_decision_if_delivered(struct operation *op, const struct coordination *c) {
  bson_value_t id;
  struct error err = {0};
  if (c->is_delivered && doc_value(decision_document(op->arena, c), "_id", &id))
    (void)local_delete_now(op, &c->sh->node, DECISIONS_NS, &id, &err);
}

// --- coordinateCommitTransaction ---

[[nodiscard]] static bool read_participants(struct request *r, struct coordination *c, const bson_t *list,
                                            struct error *err) {
  c->others = arena_zalloc(r->op->arena, (bson_count_keys(list) + 1) * sizeof *c->others);
  for (bson_iter_t it = doc_iter(list); bson_iter_next(&it);) {
    if (!BSON_ITER_HOLDS_DOCUMENT(&it)) return error_set(err, ERR_TypeMismatch, "participants must be documents");
    const bson_t *element = ITER_DOC(&it);
    const char *shard = doc_str(element, "shardId", NULL);
    if (!shard) return error_set(err, ERR_IDLFailedToParse, "BSON field 'participants.shardId' is missing");
    if (strcmp(shard, c->sh->name) != 0)
      c->others[c->n++] = (struct participant){.shard = arena_strdup(r->op->arena, shard),
                                               .statements = doc_i64(element, "statements", -1),
                                               .written_mb = (uint16_t)doc_i64(element, "writtenMB", 0)};
  }
  return true;
}

// Returns the decision document of the request's transaction, or NULL.
static const bson_t *find_decision_document(struct request *r) {
  struct coordination c = {.txn_number = r->txn_number};
  const bson_t *doc;
  bson_value_t id;
  memcpy(c.lsid, r->lsid, sizeof c.lsid);
  bool found = doc_value(decision_document(r->op->arena, &c), "_id", &id) &&
               local_find_id(&shard_of(r)->node, r->op->arena, DECISIONS_NS, &id, &doc);
  return found ? doc : NULL;
}

// Reads the commit time from the decision document. That document remains until every participant has the decision,
// whereas the session's next transaction replaces the commit record.
static bool find_commit_time(struct request *r, uint64_t *time) {
  const bson_t *doc = find_decision_document(r);
  return doc && doc_timestamp(doc, "time", time);
}

// Succeeds if the transaction has committed. Fails with NoSuchTransaction if it can never commit (rule T4).
[[nodiscard]] static bool reply_with_outcome(struct request *r, bson_t *reply, struct error *err) {
  uint64_t time = 0;
  bool committed = transaction_outcome(r, find_commit_time, &time, err);
  if (committed && time) doc_append_ts(reply, "commitTimestamp", time);
  if (committed) operation_note_event(r->op, time);
  return committed;
}

// Runs the first phase. Succeeds only if every other participant has logged its prepare record (rule T1).
[[nodiscard]] static bool prepare_all(struct request *r, struct coordination *c, int64_t expiry_ms, struct error *err) {
  if (!fail_point_pause(r->op, FAIL_hangBeforeWritingParticipantList, err)) return false;
  // MongoDB's coordinator first stores the list of participants on a majority. If it has no majority, its step-down
  // therefore aborts the transaction.
  if (realistic_failures && !repl_confirm(r->op, c->sh->node.repl, err)) return false;
  if (!fail_point_pause(r->op, FAIL_hangBeforeSendingPrepare, err)) return false;
  op_parallel(r->op, c->n, send_prepare, c);
  repeat_request(r->op, (struct repetition){c, send_prepare, .is_vote = true, .end_ms = expiry_ms});
  const struct participant *failed = first_failed(c);
  // Drivers retry a transaction after NoSuchTransaction, which cannot help if it did something unsupported.
  bool unsupported = failed && failed->code == ERR_OperationNotSupportedInTransaction;
  if (!failed) return fail_point_pause(r->op, FAIL_hangBeforeWritingDecision, err);
  (void)error_set(err, unsupported ? failed->code : ERR_NoSuchTransaction,
                  "Transaction %lld was aborted: shard %s could not prepare it: %s", (long long)c->txn_number,
                  failed->shard, failed->message);
  if (failed->code != ERR_WriteConcernFailed) return false;
  bson_t *extra = arena_bson(r->op->arena);
  concern_error_append_code(extra, NULL, failed->code);
  err->extra = extra;
  return false;
}

// Sends the decision to the other participants. With realisticFailures, it waits for unavailable ones until the loop time
// `end_ms`.
static void send_decisions(struct operation *op, struct coordination *c, int64_t end_ms) {
  struct error ignored;
  INVARIANT(!c->outcome_unknown);
  if (c->commit && !fail_point_pause(op, FAIL_hangBeforeSendingCommit, &ignored)) return;
  op_parallel(op, c->n, send_decision, c);
  repeat_request(op, (struct repetition){c, send_decision, .end_ms = end_ms});
  c->is_delivered = c->commit && !first_failed(c);
}

// Runs the second phase, or what remains of it.
static void deliver_decision(struct operation *op, struct coordination *c, int64_t end_ms) {
  struct error ignored;
  if (!c->is_delivered) send_decisions(op, c, end_ms);
  if (c->commit && fail_point_pause(op, FAIL_hangBeforeDeletingCoordinatorDoc, &ignored))
    delete_decision_if_delivered(op, c);
}

// Reads the decision from the coordinator's reply. Returns false if the outcome is still unknown. Only
// NoSuchTransaction proves an abort, so any other error leaves the participants prepared (rule T3).
static bool read_outcome(struct coordination *c, bool committed, const bson_t *reply, const struct error *err) {
  c->commit = committed;
  return committed ? reply && doc_timestamp(reply, "commitTimestamp", &c->time) : err->code == ERR_NoSuchTransaction;
}

static void run_background_delivery(struct operation *op, void *arg) {
  struct coordination *c = arg;
  bson_t *local_reply = arena_bson(op->arena);
  struct error err = {0};
  const bson_t *query = transaction_command(op->arena, c, "coordinateCommitTransaction");
  if (c->outcome_unknown) {
    bool committed = dispatch_local(c->sh->node.dispatcher, op, "admin", query, local_reply, &err);
    c->outcome_unknown = !read_outcome(c, committed, local_reply, &err);
  }
  if (!c->outcome_unknown) deliver_decision(op, c, 0); // otherwise the participants will query the decision
  arena_free(c->arena);
}

// Continues in a new operation, for example after a disconnect or maxTimeMS has interrupted the command. The
// participants keep their locks until they receive the decision.
static void deliver_in_background(const struct coordination *original) {
  struct arena *a = arena_new();
  struct coordination *c = arena_alloc(a, sizeof *c);
  *c = *original;
  c->arena = a;
  c->others = arena_zalloc(a, (original->n + 1) * sizeof *c->others);
  for (size_t i = 0; i < original->n; i++) c->others[i].shard = arena_strdup(a, original->others[i].shard);
  background_start(c->sh, "transactionDecision", run_background_delivery, c);
}

// Prepares the other participants, logs the decision and delivers it. Returns true if the transaction has committed.
[[nodiscard]] static bool decide(struct request *r, struct coordination *c, struct transaction *t, bson_t *reply,
                                 struct error *err) {
  struct error interruption;
  // As on MongoDB, the end of the transaction's lifetime also ends the wait for a frozen participant.
  COORDINATED_WORK(r->op, "two-phase commit", .until_ms = transaction_expiry_ms(t));
  c->sh->counters.two_phase_started++;
  if (prepare_all(r, c, transaction_expiry_ms(t), err)) {
    // The commit time is later than every prepare time, because the participants' replies have advanced this clock. The
    // entry is proposed without a yield, so no other entry is proposed after this tick and before the decision.
    INVARIANT(!first_failed(c));
    c->time = cluster_clock_tick(&c->sh->node.clock);
    c->commit =
        transaction_decide(r, t, DECISIONS_NS, decision_document(r->op->arena, c), c->time, &c->outcome_unknown, err);
  } else {
    transaction_abort_and_fence(t);
  }
  INVARIANT(!c->commit || !c->outcome_unknown);
  transaction_end_coordination(t);
  c->sh->counters.two_phase_committed += c->commit;
  c->sh->counters.two_phase_aborted += !c->commit && !c->outcome_unknown;
  // A proposed decision may still commit, so the participants get no abort while its outcome is unknown (rule T4).
  // A client whose wtimeout has expired at a participant does not wait until that participant has the abort.
  bool timed_out = !c->commit && first_failed(c) && first_failed(c)->code == ERR_WriteConcernFailed;
  // Nor does a client wait for the deletion of the document if that takes a distant majority.
  bool deletes_later = distance_to_majority_ms(c->sh->node.repl);
  if (!c->outcome_unknown && !timed_out && op_check(r->op, &interruption))
    (deletes_later ? send_decisions : deliver_decision)(r->op, c, INT64_MAX);
  if (timed_out || !op_check(r->op, &interruption) || (deletes_later && c->is_delivered)) deliver_in_background(c);
  if (c->commit && first_failed(c)) BSON_APPEND_BOOL(reply, "undelivered", true);
  return c->commit;
}

static void redeliver_decision(struct operation *op, struct shard *sh, const bson_t *doc);

// Delivers a commit again for a router that repeats its request, because a participant may have missed the decision.
static void redeliver_for_router(struct request *r, bson_t *reply) {
  const bson_t *doc = find_decision_document(r);
  if (doc) redeliver_decision(r->op, shard_of(r), doc);
  if (doc && find_decision_document(r)) BSON_APPEND_BOOL(reply, "undelivered", true);
}

[[nodiscard]] static bool coordinate(struct request *r, bson_t *reply, struct error *err) {
  struct coordination c = {
      .sh = shard_of(r), .txn_number = r->txn_number, .displaced = doc_has(r->body, DISPLACED_FIELD)};
  bson_t list;
  memcpy(c.lsid, r->lsid, sizeof c.lsid);
  if (!shard_require_identity(c.sh, err)) return false;
  if (doc_bool(r->body, "peek", false)) return BSON_APPEND_BOOL(reply, "committed", find_decision_document(r) != NULL);
  if (!doc_doc(r->body, "participants", &list)) return reply_with_outcome(r, reply, err);
  if (!read_participants(r, &c, &list, err)) return false;
  struct transaction *t = bson_empty(&list) ? NULL : transaction_begin_coordination(r, err);
  if (t) return decide(r, &c, t, reply, err);
  if (!reply_with_outcome(r, reply, err)) return false; // a router repeats the commit or recovers its outcome
  redeliver_for_router(r, reply);
  return true;
}

const struct command shardd_transaction_commands[] = {
    {"coordinateCommitTransaction", NULL, CMD_WRITE | CMD_ADMIN_ONLY | CMD_ENDS_TRANSACTION | CMD_INTERNAL, coordinate,
     "Commits a transaction that wrote on several shards."},
    {0},
};

// --- recovery after a failover or a lost message ---

static bool read_id(const bson_t *doc, struct coordination *c) {
  bson_t id;
  if (!doc_doc(doc, "_id", &id) || !doc_uuid(&id, "lsid", c->lsid)) return false;
  c->txn_number = doc_i64(&id, "txnNumber", 0);
  return true;
}

// Sends the commit of a stored decision document to its participants.
static void redeliver_decision(struct operation *op, struct shard *sh, const bson_t *doc) {
  struct coordination c = {.sh = sh, .commit = true};
  bson_t shards;
  if (!read_id(doc, &c) || !doc_timestamp(doc, "time", &c.time) || !doc_doc(doc, "shards", &shards)) return;
  c.others = arena_zalloc(op->arena, (bson_count_keys(&shards) + 1) * sizeof *c.others);
  for (bson_iter_t it = doc_iter(&shards); bson_iter_next(&it);)
    if (BSON_ITER_HOLDS_UTF8(&it)) c.others[c.n++].shard = bson_iter_utf8(&it, NULL);
  op_parallel(op, c.n, send_decision, &c);
  c.is_delivered = !first_failed(&c);
  delete_decision_if_delivered(op, &c);
}

// Queries the coordinator about the transaction of a prepare record, and applies the decision. If the query fails, the
// transaction stays prepared (rule T3).
static void query_coordinator(struct operation *op, struct shard *sh, const bson_t *doc) {
  struct coordination c = {.sh = sh};
  const char *coordinator = doc_str(doc, "coordinator", NULL);
  const bson_t *reply = NULL;
  struct error err = {0};
  if (!coordinator || !read_id(doc, &c)) return;
  bool committed =
      peer_call(op, sh, coordinator, "admin", transaction_command(op->arena, &c, "coordinateCommitTransaction"),
                DECISION_TIMEOUT_MS, true, &reply, &err);
  if (!read_outcome(&c, committed, reply, &err)) return;
  log_info("TXN", "Received the decision on a prepared transaction after querying its coordinator",
           "txnNumber:l committed:o coordinator:s", c.txn_number, c.commit, coordinator);
  bson_t *local_reply = arena_bson(op->arena);
  (void)dispatch_local(sh->node.dispatcher, op, "admin", decision_command(op->arena, &c), local_reply, &err);
}

// A reader's query for a decision, which does not abort an undecided transaction (prepared_wait.h).
struct peek {
  struct coordination coordination;
  const char *coordinator;
  int64_t ms;
  bool replied;
};

static void send_peek(struct operation *op, size_t i, void *ctx) {
  struct peek *p = ctx;
  struct error ignored;
  const bson_t *reply;
  bson_t *body = transaction_command(op->arena, &p->coordination, "coordinateCommitTransaction");
  BSON_APPEND_BOOL(body, "peek", true);
  op_deadline_in(op, p->ms, ERR_ExceededTimeLimit); // also bounds the search for a primary
  p->replied = peer_call(op, p->coordination.sh, p->coordinator, "admin", body, p->ms, true, &reply, &ignored);
  p->coordination.commit = p->replied && doc_bool(reply, "committed", false);
}

// Implements decision_query. The decision document exists from the commit until all participants have committed.
static bool peek_at_decision(struct operation *op, struct node *n, const char *coordinator, const uint8_t lsid[16],
                             int64_t txn_number, int64_t ms, bool *committed) {
  struct peek p = {.coordination = {.sh = n->daemon, .txn_number = txn_number}, .coordinator = coordinator, .ms = ms};
  memcpy(p.coordination.lsid, lsid, sizeof p.coordination.lsid);
  if (shard_enabled(p.coordination.sh)) op_apart(op, 1, send_peek, &p);
  *committed = p.coordination.commit;
  return p.replied;
}

struct recovery_pass {
  struct shard *sh;
  const bson_t **docs;
  uint64_t until; // documents with a later time are skipped
  void (*fn)(struct operation *op, struct shard *sh, const bson_t *doc);
};

static void recover_one(struct operation *op, size_t i, void *ctx) {
  const struct recovery_pass *pass = ctx;
  uint64_t time;
  if (doc_timestamp(pass->docs[i], "time", &time) && time <= pass->until) pass->fn(op, pass->sh, pass->docs[i]);
}

// Calls fn for the documents of `ns` in parallel, so that an unreachable shard does not delay the other transactions.
static void recover_all(struct operation *op, struct shard *sh, const char *ns, uint64_t until,
                        void (*fn)(struct operation *op, struct shard *sh, const bson_t *doc)) {
  struct recovery_pass pass = {.sh = sh, .until = until, .fn = fn};
  size_t n = local_find(&sh->node, op->arena, ns, arena_bson(op->arena), NULL, 0, &pass.docs);
  if (n) op_parallel(op, n, recover_one, &pass);
}

void coordinator_run(struct operation *op, void *shard) {
  struct shard *sh = shard;
  // A pass handles only the documents that predate the previous pass. A newer one usually belongs to a running command.
  uint64_t previous_pass = sh->node.clock.time;
  prepared_set_decision_query(&sh->node, peek_at_decision);
  while (op_sleep(op, RECOVERY_INTERVAL_MS, NULL)) {
    arena_reset(op->arena);
    if (!shard_enabled(sh)) continue;
    uint64_t now = sh->node.clock.time;
    recover_all(op, sh, DECISIONS_NS, previous_pass, redeliver_decision);
    recover_all(op, sh, PREPARED_NS, previous_pass, query_coordinator);
    previous_pass = now;
  }
}
