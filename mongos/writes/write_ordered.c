// Ordered statements in a handful of round trips. See write_ordered.h.
#include "mongos/writes/write_ordered.h"

#include "common/base/clock.h"
#include "common/bson/doc.h"
#include "mongos/transactions/own_transaction.h"
#include "mongos/writes/write_error.h"

enum { FEW_ROUNDS = 4, MOST_CONFLICTS = 12, PAUSE_MS = 10, PAUSE_DOUBLINGS = 4 };

static bool is_possible(const struct execution *x, size_t first) {
  const struct request *r = x->r;
  const struct batch *b = x->batch;
  return b->ordered && router_of(r)->ordered_together && placement_sharded(x->p) && b->n - first > FEW_ROUNDS &&
         first >= x->together.serial_to;
}

// What went wrong with the run: the failure of its earliest statement, and which one that is.
struct failure {
  struct error error;
  size_t op;
  bool any, stale;
};

static void note_failure(struct execution *x, struct failure *f, size_t op, const struct error *err) {
  if (stale_is(err)) {
    stale_learn(router_of(x->r), x->p, err);
    f->stale = true;
  }
  if (f->any && f->op <= op) return;
  *f = (struct failure){.error = *err, .op = op, .any = true, .stale = f->stale};
}

static void find_failure(struct execution *x, const struct batch_round *round, const struct shard_call *calls,
                         struct failure *f) {
  for (size_t i = 0; i < round->n; i++) {
    const struct batch_child *c = &round->children[i];
    bson_t list, entry;
    bson_iter_t it;
    struct error err;
    int64_t index;
    if (!calls[i].ok) note_failure(x, f, c->ops[0], &calls[i].err);
    if (!calls[i].ok || !doc_doc(calls[i].reply, "writeErrors", &list) || !bson_iter_init(&it, &list) ||
        !bson_iter_next(&it))
      continue;
    iter_doc(&entry, &it);
    write_error_parse(x->r->op->arena, &entry, &index, &err);
    note_failure(x, f, c->ops[index >= 0 && (size_t)index < c->n ? (size_t)index : 0], &err);
  }
}

static size_t last_of(const struct batch_round *round) {
  size_t last = 0;
  for (size_t i = 0; i < round->n; i++) {
    size_t op = round->children[i].ops[round->children[i].n - 1];
    if (op > last) last = op;
  }
  return last;
}

// Nothing of the run was written. Decides how it goes on. false: the command fails.
static bool go_on(struct execution *x, const struct batch_round *round, const struct failure *f, struct error *err) {
  batch_give_back(x->batch, round);
  bool conflict = own_transaction_may_repeat(&f->error);
  if (own_transaction_is_lost(x->r, &f->error)) { // single rounds wait for the shard, and are answered from its records
    x->together.serial_to = last_of(round) + 1;
    return true;
  }
  if (!conflict && write_ends_command(x->r, &f->error)) {
    error_copy(err, &f->error, x->outer);
    return false;
  }
  if (f->stale) return true;
  x->together.again = conflict && ++x->together.conflicts < MOST_CONFLICTS;
  if (x->together.again) return true;
  x->together.conflicts = 0;
  if (conflict || f->op == x->batch->first_ready)
    x->together.serial_to = conflict ? last_of(round) + 1 : f->op + 1;
  else
    x->together.end = f->op;
  return true;
}

static bool run(struct execution *x, const struct batch_round *round, struct error *err) {
  struct request *r = x->r;
  struct arena *a = r->op->arena;
  struct shard_call *calls = arena_zalloc(a, round->n * sizeof *calls);
  struct sequence *sequences = arena_zalloc(a, round->n * sizeof *sequences);
  struct own_transaction *t = own_transaction_begin(r, false);
  for (size_t i = 0; i < round->n; i++) write_child_call(x, &round->children[i], &sequences[i], &calls[i]);
  shard_calls_run(r, r->op, calls, round->n, CALL_WRITE);
  struct failure f = {0};
  find_failure(x, round, calls, &f);
  if (f.any) {
    own_transaction_abort(t, &f.error);
    return go_on(x, round, &f, err);
  }
  bson_t *concern = arena_bson(a);
  enum own_outcome outcome = own_transaction_commit(t, concern, &f.error);
  f.op = x->batch->first_ready;
  if (outcome == OWN_ABORTED || (outcome == OWN_UNKNOWN && own_transaction_is_lost(r, &f.error)))
    return go_on(x, round, &f, err);
  if (outcome == OWN_UNKNOWN) {
    // Not to be tried again by this router: it may have been written.
    batch_give_back(x->batch, round);
    error_copy(err, &f.error, x->outer);
    return false;
  }
  for (size_t i = 0; i < round->n; i++) write_digest_reply(x, &round->children[i], calls[i].reply);
  write_result_add(x->out, concern, NULL, 0, round->children[0].target.shard);
  x->together.conflicts = 0;
  return true;
}

static bool few_rounds_do(struct execution *x, const struct batch_round *round, size_t turns) {
  if (turns > FEW_ROUNDS) return false;
  if (round->n > 0) x->together.serial_to = last_of(round) + 1;
  batch_give_back(x->batch, round);
  return true;
}

// Who was first comes to its end meanwhile.
static bool rest(const struct execution *x, struct error *err) {
  int doublings = x->together.conflicts < PAUSE_DOUBLINGS ? x->together.conflicts : PAUSE_DOUBLINGS;
  return op_sleep(x->r->op, PAUSE_MS + (int64_t)(random_u64() % ((uint64_t)PAUSE_MS << doublings)), err);
}

bool write_together(struct execution *x, size_t *shards, struct error *err) {
  struct batch *b = x->batch;
  struct batch_round round;
  size_t turns;
  *shards = 0;
  size_t first = batch_first(b), end = x->together.end;
  if (x->r->transaction != NULL || !is_possible(x, first)) return true;
  if (end != 0 && first >= end) { // the statement that failed, and nothing else
    x->together.end = 0;
    x->together.serial_to = end + 1;
    return true;
  }
  do {
    batch_take_together(b, x->r->op->arena, write_route, x, end != 0 ? end : b->n, &round, &turns);
    if (few_rounds_do(x, &round, turns)) return true;
    *shards = round.n;
    x->together.again = false;
    if (!run(x, &round, err)) return false;
  } while (x->together.again && rest(x, err));
  return !x->together.again;
}

bool write_together_inside(struct execution *x, struct batch_round *round) {
  struct batch *b = x->batch;
  size_t turns;
  if (x->r->transaction == NULL || x->w->kind != WRITE_INSERT || !is_possible(x, batch_first(b))) return false;
  batch_take_together(b, x->r->op->arena, write_route, x, b->n, round, &turns);
  return !few_rounds_do(x, round, turns);
}
