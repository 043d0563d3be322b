// Executing a batch of writes: round after round of children until every statement is done or failed.
//
// A child that a shard refuses as stale leaves its statements ready; the cache is told, and the next round routes them
// anew. When a shard cannot be reached, a retryable command fails as a whole (its repetition is answered from the
// shards' records), any other one fails by the statements concerned.
#include <string.h>

#include "common/bson/doc.h"
#include "mongos/routing/routing_cache.h"
#include "mongos/routing/shard_call.h"
#include "mongos/transactions/transaction.h"
#include "mongos/writes/coverage.h"
#include "mongos/writes/moved_document.h"
#include "mongos/writes/two_phase.h"
#include "mongos/writes/write_error.h"
#include "mongos/writes/write_execution.h"
#include "mongos/writes/write_ordered.h"
#include "proto/reply.h"

// --- reading answers ---

static void note(struct execution *x, const struct batch_child *c, size_t i, enum child_outcome outcome, bool matched) {
  size_t op = c->ops[i];
  const struct batch_op *o = &x->batch->ops[op];
  if (outcome == CHILD_EXECUTED && !o->only_one && placement_sharded(x->p) && batch_others(o)) {
    if (x->covered == NULL) x->covered = arena_zalloc(x->outer, x->w->n * sizeof *x->covered);
    coverage_add(&x->covered[op], x->outer, x->p->routing->chunks, c->target.shard);
  }
  batch_child_op(x->batch, op, outcome, matched);
}

static void stale(struct execution *x, const struct error *err) {
  stale_learn(router_of(x->r), x->p, err);
}

// The errors of a reply, by the child's numbers: NULL where there is none.
static struct error **errors_by_number(struct execution *x, const struct batch_child *c, const bson_t *reply) {
  struct arena *a = x->r->op->arena;
  bson_t list, entry;
  bson_iter_t it;
  if (!doc_doc(reply, "writeErrors", &list) || !bson_iter_init(&it, &list)) return NULL;
  struct error **errors = arena_zalloc(a, c->n * sizeof *errors);
  while (bson_iter_next(&it)) {
    struct error *e = arena_zalloc(a, sizeof *e);
    int64_t index;
    iter_doc(&entry, &it);
    write_error_parse(a, &entry, &index, e);
    if (index >= 0 && (size_t)index < c->n) errors[index] = e;
  }
  return errors;
}

// The statement goes through two phases in a round of its own, which finds out where the document belongs.
static void upsert_alone(struct execution *x, const struct batch_child *c, size_t i) {
  if (x->elsewhere == NULL) x->elsewhere = arena_zalloc(x->outer, x->w->n * sizeof *x->elsewhere);
  x->elsewhere[c->ops[i]] = true;
  note(x, c, i, CHILD_STALE, false);
}

static bool has_bit(const bson_value_t *bits, size_t i) {
  return bits->value_type == BSON_TYPE_BINARY && i / 8 < bits->value.v_binary.data_len &&
         (bits->value.v_binary.data[i / 8] >> i % 8 & 1) != 0;
}

// Both shards of a document that was moved have the record of it, and one answer is enough.
static bool answered_already(const struct execution *x, const bson_t *reply) {
  return x->w->n == 1 && x->out->n_retried > 0 && reply_is_retried(reply);
}

void write_digest_reply(struct execution *x, const struct batch_child *c, const bson_t *reply) {
  if (!answered_already(x, reply)) write_result_add(x->out, reply, c->ops, c->n, c->target.shard);
  struct error **errors = errors_by_number(x, c, reply);
  bson_value_t matched;
  if (!doc_value(reply, "matched", &matched) || matched.value_type != BSON_TYPE_BINARY) matched = value_null();
  bool stopped = false; // an ordered child executes nothing after an error
  for (size_t i = 0; i < c->n; i++) {
    const struct error *e = errors != NULL ? errors[i] : NULL;
    if (stopped) {
      note(x, c, i, CHILD_NOT_REACHED, false);
    } else if (e == NULL) {
      note(x, c, i, CHILD_EXECUTED, has_bit(&matched, i));
    } else if (stale_is(e)) {
      stale(x, e);
      note(x, c, i, CHILD_STALE, false);
    } else if (upsert_elsewhere(e)) {
      upsert_alone(x, c, i);
    } else {
      write_result_error(x->out, c->ops[i], e);
      note(x, c, i, CHILD_ERROR, false);
    }
    stopped = stopped || (e != NULL && x->w->ordered);
  }
}

bool write_ends_command(const struct request *r, const struct error *err) {
  if (r->transaction != NULL && transaction_error_label(r->command, err->code) != NULL) return true;
  return (error_is_network(err->code) && r->has_txn_number) || error_is_interruption(err->code);
}

// Whether the failure of a child is the failure of the command: when a repetition by the client can repair it, when the
// operation itself has to end, or when the shard refused all that there is.
static bool fails_whole(const struct execution *x, const struct batch_round *round, const struct shard_call *call) {
  if (write_ends_command(x->r, &call->err) || x->r->transaction != NULL) return true;
  if (error_is_network(call->err.code)) return false;
  return x->rounds == 1 && round->n == 1 && round->children[0].n == x->w->n;
}

// Whether other shards have found all the documents that the child names by their _id: then nothing is missing.
static bool found_already(const struct execution *x, const struct batch_child *c) {
  for (size_t i = 0; i < c->n; i++) {
    const struct batch_op *o = &x->batch->ops[c->ops[i]];
    if (!o->only_one || !o->matched) return false;
  }
  return true;
}

static bool digest_failure(struct execution *x, const struct batch_round *round, const struct batch_child *c,
                           const struct shard_call *call, struct error *err) {
  if (stale_is(&call->err)) {
    stale(x, &call->err);
    for (size_t i = 0; i < c->n; i++) note(x, c, i, CHILD_STALE, false);
    return true;
  }
  if (upsert_elsewhere(&call->err) && c->n == 1) {
    upsert_alone(x, c, 0);
    return true;
  }
  struct error refused = call->err;
  if (moved_refuse(&refused) && x->r->transaction == NULL) { // one of several statements
    write_result_error(x->out, c->ops[0], &refused);
    note(x, c, 0, CHILD_ERROR, false);
    return true;
  }
  if (found_already(x, c)) {
    for (size_t i = 0; i < c->n; i++) note(x, c, i, CHILD_EXECUTED, false);
    return true;
  }
  if (fails_whole(x, round, call)) {
    error_copy(err, &refused, x->outer);
    return false;
  }
  for (size_t i = 0; i < c->n; i++) {
    if (i > 0 && x->w->ordered) break; // they failed with the first one
    write_result_error(x->out, c->ops[i], &call->err);
    note(x, c, i, CHILD_ERROR, false);
  }
  return true;
}

// The failure as a shard would have reported it: outside of a transaction it is the statement's, not the command's.
static void report_in_reply(struct execution *x, struct shard_call *call) {
  if (x->r->transaction != NULL || write_ends_command(x->r, &call->err) || stale_is(&call->err)) return;
  bson_t *reply = arena_bson(x->r->op->arena), errors;
  bson_append_array_begin(reply, "writeErrors", -1, &errors);
  reply_append_write_error(&errors, 0, 0, &call->err);
  bson_append_array_end(reply, &errors);
  call->reply = reply;
  call->ok = true;
}

static void settle_moves(struct execution *x, struct shard_call *calls, size_t n) {
  for (size_t i = 0; i < n; i++)
    if (!moved_settle(x->r, &calls[i], x->w->ns, x->w->statements[0].stmt_id)) report_in_reply(x, &calls[i]);
}

static bool run_children(struct execution *x, const struct batch_round *round, struct error *err) {
  struct arena *a = x->r->op->arena;
  struct shard_call *calls = arena_zalloc(a, round->n * sizeof *calls);
  struct sequence *sequences = arena_zalloc(a, round->n * sizeof *sequences);
  for (size_t i = 0; i < round->n; i++) {
    write_child_call(x, &round->children[i], &sequences[i], &calls[i]);
  }
  shard_calls_run(x->r, x->r->op, calls, round->n, CALL_WRITE);
  if (x->w->kind == WRITE_UPDATE && x->w->alone) settle_moves(x, calls, round->n);
  for (size_t i = 0; i < round->n; i++) {
    if (calls[i].ok) write_digest_reply(x, &round->children[i], calls[i].reply);
  }
  bool ok = true;
  for (size_t i = 0; i < round->n && ok; i++) {
    if (!calls[i].ok) ok = digest_failure(x, round, &round->children[i], &calls[i], err);
  }
  return ok;
}

static bool run_alone(struct execution *x, size_t op, struct error *err) {
  struct error e = {0};
  if (two_phase_write(x->r, x->w, op, x->p, x->out, &e)) {
    batch_alone_done(x->batch, op, false);
    return true;
  }
  if (stale_is(&e)) {
    stale(x, &e);
    batch_alone_done(x->batch, op, true);
    return true;
  }
  if (write_ends_command(x->r, &e)) {
    error_copy(err, &e, x->outer);
    return false;
  }
  write_result_error(x->out, op, &e);
  batch_fail(x->batch, op);
  return true;
}

// --- the rounds ---

bool write_route(void *ctx, size_t op, struct batch_targeting *out, struct error *err) {
  struct execution *x = ctx;
  if (x->elsewhere != NULL && x->elsewhere[op] && placement_sharded(x->p)) {
    out->alone = true;
    return true;
  }
  if (!write_target(&x->targeter, op, out, err)) return false;
  if (x->covered != NULL && x->covered[op] != NULL && placement_sharded(x->p))
    coverage_restrict(x->covered[op], x->r->op->arena, x->p->routing->chunks, out);
  return true;
}

static bool cannot_route(void *ctx, size_t op, const struct error *err) {
  struct execution *x = ctx;
  if (!x->placement_renewed && x->p->kind == PLACE_CHUNKS) {
    x->placement_renewed = x->renew = true; // perhaps the shard key is another one by now
    return false;
  }
  write_result_error(x->out, op, err);
  return true;
}

static void fail_the_rest(struct execution *x, const struct error *err) {
  for (size_t i = 0; i < x->batch->n; i++) {
    if (x->batch->ops[i].state >= WRITE_DONE) continue;
    write_result_error(x->out, i, err);
    batch_fail(x->batch, i);
  }
}

static void give_up(struct execution *x, int stuck) {
  struct error err;
  error_set(
      &err, ERR_NoProgressMade,
      "no progress was made executing batch write op in %s after %d rounds (%zu ops completed in %d rounds total)",
      x->w->ns, stuck - 1, x->batch->settled, x->rounds);
  fail_the_rest(x, &err);
}

// invariant: what was done is not hidden behind an error, unless the client finds it out by sending all of it again, or
// has ended the operation itself.
static bool fails_rest_only(const struct execution *x, const struct error *err) {
  bool any = x->batch->settled > 0 || x->out->n > 0;
  return any && !write_ends_command(x->r, err);
}

static enum targeted_family family_of(enum write_kind kind) {
  return kind == WRITE_INSERT ? TARGETED_INSERT : kind == WRITE_UPDATE ? TARGETED_UPDATE : TARGETED_DELETE;
}

static void note_route(struct execution *x, const struct placement *p) {
  struct route_seen now = {.kind = p->kind, .db = p->db_version, .version = chunk_version_unsharded()};
  if (p->routing && p->routing->tracked) now.version = chunk_map_version(p->routing->chunks);
  const struct route_seen *was = &x->seen;
  x->new_route = x->rounds == 0 || was->kind != now.kind || !database_version_equal(&was->db, &now.db) ||
                 !chunk_version_equal(&was->version, &now.version);
  x->seen = now;
}

// One round in the round's own arena. *done: nothing is left.
static bool run_round(struct execution *x, bool *done, struct error *err) {
  struct router *rt = router_of(x->r);
  struct operation *op = x->r->op;
  struct placement p;
  if (!placement_get(op, rt, x->w->ns, x->w->creates, &p, err)) return false;
  *done = p.kind == PLACE_NOWHERE;
  if (*done) return true;
  x->p = &p;
  note_route(x, &p);
  x->rounds++;
  x->targeter = (struct write_targeter){.op = x->r->op, .w = x->w, .p = &p, .scratch = x->scratch};
  struct batch_round round;
  bool ok = true;
  size_t shards = 0;
  if (!write_together(x, &shards, err)) return false;
  if (shards > 0) {
    placement_count(rt, family_of(x->w->kind), &p, shards);
  } else if (!write_together_inside(x, &round) &&
             !batch_next(x->batch, op->arena, write_route, cannot_route, x, &round)) {
    *done = true;
  } else if (round.alone) {
    ok = run_alone(x, round.op, err);
  } else if (round.n > 0) {
    placement_count(rt, family_of(x->w->kind), &p, round.n);
    ok = run_children(x, &round, err);
  }
  if (ok && x->renew) routing_cache_invalidate(rt->cache, x->w->ns, p.routing, NULL);
  x->renew = false;
  x->p = NULL;
  return ok;
}

static bool run_rounds(struct execution *x, struct error *err) {
  struct operation *op = x->r->op;
  struct arena *of_round __attribute__((cleanup(arena_cleanup))) = arena_new();
  bool done = false;
  struct batch_patience patience = {0};
  while (!done) {
    struct error e = {0};
    op->arena = of_round;
    bool ok = run_round(x, &done, &e);
    op->arena = x->outer;
    if (!ok) error_copy(err, &e, x->outer);
    arena_reset(of_round);
    if (!ok && !fails_rest_only(x, err)) return false;
    if (!ok) {
      fail_the_rest(x, err);
      return true;
    }
    bool patient = batch_patient(&patience, x->batch->settled, x->new_route);
    if (done || (x->r->transaction != NULL && x->out->n_errors > 0)) return true; // it has ended the transaction
    if (!patient) {
      give_up(x, patience.stuck);
      return true;
    }
    if (patience.stuck > 0 && !stale_pause(op, patience.stuck - 1, err)) return false;
  }
  return true;
}

// Those behind it that went to other shards at the same time are gone with the transaction.
static void count_to_first_error(struct write_result *out) {
  for (size_t i = 0; i < out->n_errors; i++)
    if (out->n > (int64_t)out->errors[i].index) out->n = (int64_t)out->errors[i].index;
}

bool write_execute(struct request *r, const struct write_command *w, struct write_result *out, struct error *err) {
  struct arena *scratch __attribute__((cleanup(arena_cleanup))) = arena_new();
  struct execution x = {.r = r, .w = w, .out = out, .scratch = scratch, .outer = r->op->arena};
  x.batch = batch_new(x.outer, w->ordered, r->has_txn_number, w->n);
  for (size_t i = 0; i < w->n; i++) x.batch->ops[i].bytes = w->statements[i].len;
  if (!run_rounds(&x, err)) return false;
  if (r->transaction != NULL && w->ordered && w->kind == WRITE_INSERT) count_to_first_error(out);
  return true;
}
