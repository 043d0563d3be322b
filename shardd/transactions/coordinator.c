// Coordinating, and looking after what is undecided. See coordinator.h.
#include "shardd/transactions/coordinator.h"

#include <string.h>

#include "common/base/invariant.h"
#include "common/base/log.h"
#include "common/bson/doc.h"
#include "common/net/loop/event_time.h"
#include "common/net/loop/operation_internal.h"
#include "common/node/transactions/prepared.h"
#include "common/service/faults/fail_points.h"
#include "common/node/transactions/prepared_wait.h"
#include "shardd/background.h"
#include "shardd/peer.h"

enum {
  PREPARE_MS = 10000,      // then the transaction is aborted
  PREPARE_MS_PER_MB = 250, // a large participant gets this much more time
  TELL_MS = 2000, // the client's answer waits no longer for those that have to hear the decision; nor does who asks
  ROUND_MS = 1000,
};

struct member { // a shard that wrote
  const char *shard;
  int64_t statements;
  uint16_t written_mb;
  bool ok;
  char why[256];
  int32_t code; // of the error in `why`
};

struct coordination {
  struct shard *sh;
  uint8_t lsid[16];
  int64_t txn_number;
  struct member *others;
  size_t n;
  uint64_t time; // of the commit
  bool commit;
  bool unknown;        // only the log knows
  struct arena *arena; // of tell_later(), its own; else NULL
};

// {<name>: 1, lsid, txnNumber, autocommit: false}
static bson_t *command_of(struct arena *a, const struct coordination *c, const char *name) {
  bson_t *body = arena_bson(a), lsid;
  BSON_APPEND_INT32(body, name, 1);
  BSON_APPEND_DOCUMENT_BEGIN(body, "lsid", &lsid);
  doc_append_uuid(&lsid, "id", c->lsid);
  bson_append_document_end(body, &lsid);
  BSON_APPEND_INT64(body, "txnNumber", c->txn_number);
  BSON_APPEND_BOOL(body, "autocommit", false);
  return body;
}

static const bson_t *decision_command(struct arena *a, const struct coordination *c) {
  bson_t *body = command_of(a, c, c->commit ? "commitTransaction" : "abortTransaction");
  if (c->commit)
    doc_append_ts(body, "commitTimestamp", c->time);
  else
    BSON_APPEND_BOOL(body, "decided", true);
  return body;
}

static void prepare_one(struct operation *op, size_t i, void *ctx) {
  const struct coordination *c = ctx;
  struct member *m = &c->others[i];
  struct error err = {0};
  bson_t *body = command_of(op->arena, c, "prepareTransaction");
  BSON_APPEND_UTF8(body, "coordinator", c->sh->name);
  if (m->statements >= 0) BSON_APPEND_INT64(body, "statements", m->statements);
  m->ok =
      peer_call(op, c->sh, m->shard, "admin", body, PREPARE_MS + m->written_mb * PREPARE_MS_PER_MB, true, NULL, &err);
  (void)snprintf(m->why, sizeof m->why, "%s", err.message);
  m->code = err.code;
}

static void tell_one(struct operation *op, size_t i, void *ctx) {
  const struct coordination *c = ctx;
  struct member *m = &c->others[i];
  struct error err = {0};
  m->ok = peer_call(op, c->sh, m->shard, "admin", decision_command(op->arena, c), TELL_MS, true, NULL, &err);
}

static const struct member *failed_one(const struct coordination *c) {
  for (size_t i = 0; i < c->n; i++)
    if (!c->others[i].ok) return &c->others[i];
  return NULL;
}

static const bson_t *decision_document(struct arena *a, const struct coordination *c) {
  bson_t *doc = arena_bson(a), id, shards;
  BSON_APPEND_DOCUMENT_BEGIN(doc, "_id", &id);
  doc_append_uuid(&id, "lsid", c->lsid);
  BSON_APPEND_INT64(&id, "txnNumber", c->txn_number);
  bson_append_document_end(doc, &id);
  doc_append_ts(doc, "time", c->time);
  BSON_APPEND_ARRAY_BEGIN(doc, "shards", &shards);
  for (size_t i = 0; i < c->n; i++) {
    char text[16];
    const char *key;
    bson_uint32_to_string((uint32_t)i, &key, text, sizeof text);
    BSON_APPEND_UTF8(&shards, key, c->others[i].shard);
  }
  bson_append_array_end(doc, &shards);
  return doc;
}

// All have committed: the decision need not be kept any longer. If this fails, coordinator_run() does it again.
static void forget(struct operation *op, const struct coordination *c) {
  bson_value_t id;
  struct error err = {0};
  if (!failed_one(c) && doc_value(decision_document(op->arena, c), "_id", &id))
    (void)local_delete_now(op, &c->sh->node, DECISIONS_NS, &id, &err);
}

// --- the command ---

static bool read_participants(struct request *r, struct coordination *c, const bson_t *list, struct error *err) {
  bson_iter_t it;
  c->others = arena_zalloc(r->op->arena, (bson_count_keys(list) + 1) * sizeof *c->others);
  (void)bson_iter_init(&it, list);
  while (bson_iter_next(&it)) {
    bson_t one;
    if (!BSON_ITER_HOLDS_DOCUMENT(&it)) return error_set(err, ERR_TypeMismatch, "participants must be documents");
    iter_doc(&one, &it);
    const char *shard = doc_str(&one, "shardId", NULL);
    if (!shard) return error_set(err, ERR_IDLFailedToParse, "BSON field 'participants.shardId' is missing");
    if (strcmp(shard, c->sh->name) != 0)
      c->others[c->n++] = (struct member){.shard = arena_strdup(r->op->arena, shard),
                                          .statements = doc_i64(&one, "statements", -1),
                                          .written_mb = (uint16_t)doc_i64(&one, "writtenMB", 0)};
  }
  return true;
}

static const bson_t *decision_of(struct request *r) {
  struct coordination c = {.txn_number = r->txn_number};
  const bson_t *doc;
  bson_value_t id;
  memcpy(c.lsid, r->lsid, sizeof c.lsid);
  bool found = doc_value(decision_document(r->op->arena, &c), "_id", &id) &&
               local_find_id(&shard_of(r)->node, r->op->arena, DECISIONS_NS, &id, &doc);
  return found ? doc : NULL;
}

// The session may have gone on since; the decision stays until all have heard it.
static bool find_decision(struct request *r, uint64_t *time) {
  const bson_t *doc = decision_of(r);
  return doc && doc_timestamp(doc, "time", time);
}

static bool outcome(struct request *r, bson_t *reply, struct error *err) {
  uint64_t time = 0;
  bool committed = transaction_outcome(r, find_decision, &time, err);
  if (committed && time) doc_append_ts(reply, "commitTimestamp", time);
  if (committed) operation_note_event(r->op, time);
  return committed;
}

static bool prepare_all(struct request *r, struct coordination *c, struct error *err) {
  if (!fail_point_pause(r->op, FAIL_hangBeforeWritingParticipantList, err) ||
      !fail_point_pause(r->op, FAIL_hangBeforeSendingPrepare, err))
    return false;
  op_parallel(r->op, c->n, prepare_one, c);
  const struct member *refused = failed_one(c);
  // Drivers retry a transaction after NoSuchTransaction, which cannot help if it did something unsupported.
  bool unsupported = refused && refused->code == ERR_OperationNotSupportedInTransaction;
  if (refused)
    return error_set(err, unsupported ? refused->code : ERR_NoSuchTransaction,
                     "Transaction %lld was aborted: shard %s could not prepare it: %s", (long long)c->txn_number,
                     refused->shard, refused->why);
  return fail_point_pause(r->op, FAIL_hangBeforeWritingDecision, err);
}

static void tell_all(struct operation *op, struct coordination *c) {
  struct error ignored;
  INVARIANT(!c->unknown);
  if (c->commit && !fail_point_pause(op, FAIL_hangBeforeSendingCommit, &ignored)) return;
  op_parallel(op, c->n, tell_one, c);
  if (c->commit && fail_point_pause(op, FAIL_hangBeforeDeletingCoordinatorDoc, &ignored)) forget(op, c);
}

// What the coordinator answers to who asks for the outcome. false: it is not known yet.
static bool take_outcome(struct coordination *c, bool committed, const bson_t *reply, const struct error *err) {
  c->commit = committed;
  return committed ? reply && doc_timestamp(reply, "commitTimestamp", &c->time) : err->code == ERR_NoSuchTransaction;
}

static void tell_in_background(struct operation *op, void *arg) {
  struct coordination *c = arg;
  bson_t *answer = arena_bson(op->arena);
  struct error err = {0};
  const bson_t *question = command_of(op->arena, c, "coordinateCommitTransaction");
  if (c->unknown) {
    bool committed = dispatch_local(c->sh->node.dispatcher, op, "admin", question, answer, &err);
    c->unknown = !take_outcome(c, committed, answer, &err);
  }
  if (!c->unknown) tell_all(op, c); // else they will ask
  arena_free(c->arena);
}

// The router has gone, or its time was over, and with it the command: the others' documents are locked until they hear
// what was decided.
static void tell_later(const struct coordination *of) {
  struct arena *a = arena_new();
  struct coordination *c = arena_alloc(a, sizeof *c);
  *c = *of;
  c->arena = a;
  c->others = arena_zalloc(a, (of->n + 1) * sizeof *c->others);
  for (size_t i = 0; i < of->n; i++) c->others[i].shard = arena_strdup(a, of->others[i].shard);
  background_start(c->sh, "transactionDecision", tell_in_background, c);
}

static bool decide(struct request *r, struct coordination *c, struct transaction *t, bson_t *reply, struct error *err) {
  struct error ended;
  c->sh->counters.two_phase_started++;
  if (prepare_all(r, c, err)) {
    // invariant: later than all times at which the others prepared, which their replies carried; and no entry between
    // it and the one that is proposed in this very step.
    INVARIANT(!failed_one(c));
    c->time = cluster_clock_tick(&c->sh->node.clock);
    c->commit = transaction_decide(r, t, DECISIONS_NS, decision_document(r->op->arena, c), c->time, &c->unknown, err);
  } else {
    transaction_give_up(t);
  }
  INVARIANT(!c->commit || !c->unknown);
  transaction_coordinated(t);
  c->sh->counters.two_phase_committed += c->commit;
  c->sh->counters.two_phase_aborted += !c->commit && !c->unknown;
  // invariant: once the decision is proposed only the log knows: nobody is told "abort" then.
  if (!c->unknown && op_check(r->op, &ended)) tell_all(r->op, c);
  if (!op_check(r->op, &ended)) tell_later(c);
  if (c->commit && failed_one(c)) BSON_APPEND_BOOL(reply, "undelivered", true);
  return c->commit;
}

static void finish(struct operation *op, struct shard *sh, const bson_t *doc);

// The client's router asks once more, perhaps because some shard had not heard it.
static void tell_again(struct request *r, bson_t *reply) {
  const bson_t *doc = decision_of(r);
  if (doc) finish(r->op, shard_of(r), doc);
  if (doc && decision_of(r)) BSON_APPEND_BOOL(reply, "undelivered", true);
}

static bool coordinate(struct request *r, bson_t *reply, struct error *err) {
  struct coordination c = {.sh = shard_of(r), .txn_number = r->txn_number};
  bson_t list;
  memcpy(c.lsid, r->lsid, sizeof c.lsid);
  if (!shard_require_identity(c.sh, err)) return false;
  if (doc_bool(r->body, "peek", false)) return BSON_APPEND_BOOL(reply, "committed", decision_of(r) != NULL);
  if (!doc_doc(r->body, "participants", &list)) return outcome(r, reply, err);
  if (!read_participants(r, &c, &list, err)) return false;
  struct transaction *t = bson_empty(&list) ? NULL : transaction_to_coordinate(r, err);
  if (t) return decide(r, &c, t, reply, err);
  if (!outcome(r, reply, err)) return false; // a router repeats the commit or recovers its outcome
  tell_again(r, reply);
  return true;
}

const struct command shardd_transaction_commands[] = {
    {"coordinateCommitTransaction", NULL, CMD_WRITE | CMD_ADMIN_ONLY | CMD_ENDS_TRANSACTION | CMD_INTERNAL, coordinate,
     "Commits a transaction that wrote on several shards."},
    {0},
};

// --- what an earlier primary, or a silence, left undone ---

static bool read_id(const bson_t *doc, struct coordination *c) {
  bson_t id;
  if (!doc_doc(doc, "_id", &id) || !doc_uuid(&id, "lsid", c->lsid)) return false;
  c->txn_number = doc_i64(&id, "txnNumber", 0);
  return true;
}

static void finish(struct operation *op, struct shard *sh, const bson_t *doc) {
  struct coordination c = {.sh = sh, .commit = true};
  bson_t shards;
  bson_iter_t it;
  if (!read_id(doc, &c) || !doc_timestamp(doc, "time", &c.time) || !doc_doc(doc, "shards", &shards)) return;
  c.others = arena_zalloc(op->arena, (bson_count_keys(&shards) + 1) * sizeof *c.others);
  (void)bson_iter_init(&it, &shards);
  while (bson_iter_next(&it))
    if (BSON_ITER_HOLDS_UTF8(&it)) c.others[c.n++].shard = bson_iter_utf8(&it, NULL);
  op_parallel(op, c.n, tell_one, &c);
  forget(op, &c);
}

static void ask(struct operation *op, struct shard *sh, const bson_t *doc) {
  struct coordination c = {.sh = sh};
  const char *coordinator = doc_str(doc, "coordinator", NULL);
  const bson_t *reply = NULL;
  struct error err = {0};
  if (!coordinator || !read_id(doc, &c)) return;
  bool committed = peer_call(op, sh, coordinator, "admin", command_of(op->arena, &c, "coordinateCommitTransaction"),
                             TELL_MS, true, &reply, &err);
  if (!take_outcome(&c, committed, reply, &err)) return;
  log_info("TXN", "Received a query for the decision on a prepared transaction",
           "txnNumber:l committed:b coordinator:s", c.txn_number,
           c.commit ? decision_command(op->arena, &c) : arena_bson(op->arena), coordinator);
  bson_t *answer = arena_bson(op->arena);
  (void)dispatch_local(sh->node.dispatcher, op, "admin", decision_command(op->arena, &c), answer, &err);
}

struct peek {
  struct coordination of;
  const char *coordinator;
  int64_t ms;
  bool answered;
};

static void peek_branch(struct operation *op, size_t i, void *ctx) {
  struct peek *p = ctx;
  struct error ignored;
  const bson_t *reply;
  bson_t *body = command_of(op->arena, &p->of, "coordinateCommitTransaction");
  BSON_APPEND_BOOL(body, "peek", true);
  op_deadline_in(op, p->ms, ERR_ExceededTimeLimit); // also bounds the search for a primary
  p->answered = peer_call(op, p->of.sh, p->coordinator, "admin", body, p->ms, true, &reply, &ignored);
  p->of.commit = p->answered && doc_bool(reply, "committed", false);
}

// The decision document exists from the commit until all participants have committed.
static bool peek(struct operation *op, struct node *n, const char *coordinator, const uint8_t lsid[16],
                 int64_t txn_number, int64_t ms, bool *committed) {
  struct peek p = {.of = {.sh = n->daemon, .txn_number = txn_number}, .coordinator = coordinator, .ms = ms};
  memcpy(p.of.lsid, lsid, sizeof p.of.lsid);
  if (shard_enabled(p.of.sh)) op_apart(op, 1, peek_branch, &p);
  *committed = p.of.commit;
  return p.answered;
}

struct round {
  struct shard *sh;
  const bson_t **docs;
  uint64_t before;
  void (*fn)(struct operation *op, struct shard *sh, const bson_t *doc);
};

static void one_of_round(struct operation *op, size_t i, void *ctx) {
  const struct round *x = ctx;
  uint64_t time;
  if (doc_timestamp(x->docs[i], "time", &time) && time <= x->before) x->fn(op, x->sh, x->docs[i]);
}

// All at once: one that has to do with a shard that does not answer holds up no other.
static void each(struct operation *op, struct shard *sh, const char *ns, uint64_t before,
                 void (*fn)(struct operation *op, struct shard *sh, const bson_t *doc)) {
  struct round x = {.sh = sh, .before = before, .fn = fn};
  size_t n = local_find(&sh->node, op->arena, ns, arena_bson(op->arena), NULL, 0, &x.docs);
  if (n) op_parallel(op, n, one_of_round, &x);
}

void coordinator_run(struct operation *op, void *shard) {
  struct shard *sh = shard;
  uint64_t last = sh->node.clock.time; // what is a round old is nobody's who is still at work
  prepared_set_decision_query(&sh->node, peek);
  while (op_sleep(op, ROUND_MS, NULL)) {
    arena_reset(op->arena);
    if (!shard_enabled(sh)) continue;
    uint64_t now = sh->node.clock.time;
    each(op, sh, DECISIONS_NS, last, finish);
    each(op, sh, PREPARED_NS, last, ask);
    last = now;
  }
}
