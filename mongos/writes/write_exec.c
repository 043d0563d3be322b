// Executes a batch of writes. It sends rounds of child batches until every statement is done or has failed.
//
// If a shard rejects a child as stale, its statements become ready again. The router invalidates its cache, and routes
// them again in the next round. If a shard is unreachable, a retryable command fails as a whole, because the shards can
// answer its retry from their records. In any other command, only the affected statements fail.
#include <string.h>

#include "common/service/requests/collection_uuid.h"
#include "common/net/loop/trace.h"
#include "mongos/routing/routing_cache.h"
#include "mongos/routing/shard_call.h"
#include "mongos/routing/shard_list.h"
#include "mongos/transactions/transaction.h"
#include "mongos/writes/missing_database.h"
#include "mongos/writes/moved_document.h"
#include "mongos/writes/two_phase.h"
#include "mongos/writes/write_execution.h"
#include "proto/reply.h"

// Turns a failed call into a reply with a write error, as a shard would have reported it. Outside a transaction, the
// error belongs to the statement and not to the command.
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

// MongoDB's router needs the list of shards to route a statement to several shards, and it repeats a failed routing once.
static void await_list_for_broadcast(struct execution *x, const struct batch_round *round) {
  struct error ignored; // the calls to the shards wait again, and they report their own failure
  if (round->n > 1 && round->children[0].ops[0] == round->children[1].ops[0] && x->r->transaction == NULL)
    (void)shard_list_await(x->r->op, router_of(x->r), &ignored);
}

[[nodiscard]] static bool run_children(struct execution *x, const struct batch_round *round, struct error *err) {
  struct arena *a = x->r->op->arena;
  await_list_for_broadcast(x, round);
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
    if (!calls[i].ok) ok = write_digest_failure(x, round, &round->children[i], &calls[i], err);
  }
  for (size_t i = 0; i < round->n && ok; i++) {
    ok = calls[i].ok || !stale_is(&calls[i].err) || stale_may_retry(x->r, &calls[i].err);
    if (!ok) error_copy(err, &calls[i].err, x->outer);
  }
  return ok;
}

[[nodiscard]] static bool run_alone(struct execution *x, size_t op, struct error *err) {
  struct error e = {0};
  if (two_phase_write(x->r, x->w, op, x->p, x->out, &e)) {
    batch_alone_done(x->batch, op, false);
    return true;
  }
  if (stale_is(&e)) stale_learn(router_of(x->r), x->p, &e);
  if (stale_is(&e) && stale_may_retry(x->r, &e)) {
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

static bool cannot_route(void *ctx, size_t op, const struct error *err) {
  struct execution *x = ctx;
  if (!x->placement_renewed && x->p->kind == PLACE_CHUNKS) {
    x->placement_renewed = x->renew = true; // the shard key may have changed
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

// As on MongoDB, the timeout of a client's batch is a write error, so that the reply keeps its counts. The statements with
// that error may have been applied. A bulkWrite fails as a whole.
static bool is_timeout_of_batch(const struct execution *x, const struct error *err) {
  const struct request *r = x->r;
  return err->code == ERR_MaxTimeMSExpired && r->transaction == NULL && r->conn != NULL &&
         strcmp(r->name, "bulkWrite") != 0 && x->rounds > 0 && (x->w->n > 1 || x->out->n > 0);
}

// Returns true if the error fails only the remaining statements. Invariant: an error of the whole command does not hide
// executed statements, unless the client learns of them by retrying the command, or has killed the operation itself.
static bool fails_rest_only(const struct execution *x, const struct error *err) {
  bool any = x->batch->settled > 0 || x->out->n > 0;
  return is_timeout_of_batch(x, err) || (any && !write_ends_command(x->r, err));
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

// Statements on a missing database match nothing, but they fail if the command expects a particular collection.
static void check_missing_database(struct execution *x) {
  struct error err;
  if (collection_uuid_check_absent(x->outer, x->w->base, x->w->ns, &err)) return;
  for (size_t i = 0; i < x->batch->n; i++) {
    if (x->batch->ops[i].state >= WRITE_DONE) continue;
    write_result_error(x->out, i, &err);
    batch_fail(x->batch, i);
    if (x->w->ordered || x->r->transaction != NULL) return;
  }
}

static void count_round(const struct operation *op, const struct batch_round *round) {
  struct trace *t = operation_trace(op);
  if (!t) return;
  t->bulk.round_trips += (int64_t)round->n;
  t->bulk.splits += round->split;
}

// Runs one round in the round's own arena. Sets *done if no statement remains.
[[nodiscard]] static bool run_round(struct execution *x, bool *done, struct error *err) {
  struct router *rt = router_of(x->r);
  struct operation *op = x->r->op;
  struct placement p;
  if (!placement_get(op, rt, x->w->ns, x->w->creates, &p, err)) return false;
  if (p.kind == PLACE_NOWHERE) {
    // If this attempt has executed a statement, the shards have a record that does not prove a retry.
    bool executed = x->w->follows || x->batch->settled > 0 || x->out->n > 0;
    if ((!executed && !missing_database_check_retry(x->r, x->w->db, err)) ||
        !missing_database_create(x->r, x->w->db, err) || !placement_get(op, rt, x->w->ns, false, &p, err))
      return false;
  }
  *done = p.kind == PLACE_NOWHERE;
  if (*done) {
    check_missing_database(x);
    return true;
  }
  x->p = &p;
  note_route(x, &p);
  x->rounds++;
  x->targeter = (struct write_targeter){.op = x->r->op,
                                        .w = x->w,
                                        .p = &p,
                                        .scratch = x->scratch,
                                        .counted = &x->counted,
                                        .retryable = x->r->has_txn_number};
  struct batch_round round;
  bool ok = true;
  if (!batch_next(x->batch, op->arena, write_route, cannot_route, x, &round)) {
    *done = true;
  } else if (round.alone) {
    ok = run_alone(x, round.op, err);
  } else if (round.n > 0) {
    placement_count(rt, family_of(x->w->kind), &p, round.n);
    count_round(op, &round);
    ok = run_children(x, &round, err);
  }
  *done = *done || x->batch->settled == x->batch->n;
  if (ok && x->renew) routing_cache_invalidate(rt->cache, x->w->ns, p.routing, NULL);
  x->renew = false;
  x->p = NULL;
  return ok;
}

[[nodiscard]] static bool run_rounds(struct execution *x, struct error *err) {
  struct operation *op = x->r->op;
  struct arena *of_round __attribute__((cleanup(arena_cleanup))) = arena_new();
  struct batch_patience patience = {0};
  for (;;) {
    bool done = false;
    struct error e = {0};
    op->arena = of_round;
    bool ok = run_round(x, &done, &e);
    op->arena = x->outer;
    if (!ok) error_copy(err, &e, x->outer);
    arena_reset(of_round);
    if (!ok) break;
    bool patient = batch_patient(&patience, x->batch->settled, x->new_route);
    if (done || (x->r->transaction != NULL && x->out->n_errors > 0)) return true; // a write error ends the transaction
    if (!patient) {
      give_up(x, patience.stuck);
      return true;
    }
    if (patience.stuck > 0 && !stale_pause(op, patience.stuck - 1, err)) break;
  }
  if (!fails_rest_only(x, err)) return false;
  fail_the_rest(x, err);
  return true;
}

bool write_execute(struct request *r, const struct write_command *w, struct write_result *out, struct error *err) {
  struct arena *scratch __attribute__((cleanup(arena_cleanup))) = arena_new();
  struct execution x = {.r = r, .w = w, .out = out, .scratch = scratch, .outer = r->op->arena};
  x.batch = batch_new(x.outer, w->ordered, r->has_txn_number, w->n);
  for (size_t i = 0; i < w->n; i++) x.batch->ops[i].bytes = w->statements[i].len;
  return run_rounds(&x, err);
}
