// See two_phase_run.h.
#include "mongos/writes/two_phase_run.h"

#include <string.h>

#include "common/base/clock.h"
#include "common/base/fast_hash.h"
#include "common/bson/doc.h"
#include "common/bson/doc_array.h"
#include "common/bson/path.h"
#include "common/net/loop/concern_state.h"
#include "common/service/requests/concern_error.h"
#include "mongos/rw_defaults.h"
#include "mongos/writes/contention.h"
#include "mongos/writes/write_error.h"

struct run {
  struct two_phase *t;
  struct operation *op;
  struct placement p;
  struct arena *outer; // the caller's arena
  int64_t attempt;     // the number of the current attempt; 0 = the write is not retryable
  int restarts;        // how often a newer attempt has ended the current one
  bool has_probed;     // the current attempt has begun on all shards of `p`
  struct contender contender;
  bool has_lost;   // another write has been faster, or has made this one wait, since `p` was chosen
  uint64_t missed; // the hash of the filter of the last write that matched nothing
  int same_misses; // how often in a row that has happened
  int duplicates;  // how many upserts in a row have got DuplicateKey
  bool done;
};

// Sleeps for a random time, whose limit doubles with `n`.
[[nodiscard]] static bool back_off(struct operation *op, int n, int most_doublings, struct error *err) {
  enum { FIRST_MS = 4 };
  return op_sleep(op, 1 + (int64_t)(random_u64() % ((uint64_t)FIRST_MS << BSON_MIN(n, most_doublings))), err);
}

// --- attempts ---

// Returns a number for a new attempt. It is based on the wall clock, so that a later attempt gets a higher number on
// any router.
static int64_t new_attempt(void) {
  enum { PER_MS = 100000 };
  return clock_wall_ms() * PER_MS + (int64_t)(random_u64() % PER_MS);
}

static bool is_superseded(const struct error *err) {
  return err->code == ERR_WriteConflict && err->extra != NULL && doc_has(err->extra, "newerAttempt");
}

// The pauses grow to several seconds, so that one of two competing attempts gets enough time to finish.
[[nodiscard]] static bool begin_again(struct run *x, struct error *err) {
  enum { MOST_DOUBLINGS = 11 };
  int64_t newer = doc_i64(err->extra, "newerAttempt", 0);
  contender_leave(&x->contender);
  if (!back_off(x->op, ++x->restarts, MOST_DOUBLINGS, err)) return false;
  x->attempt = new_attempt();
  if (x->attempt <= newer) x->attempt = newer + 1;
  x->has_probed = false;
  return true;
}

static struct shard_call call_with(const struct run *x, const bson_t *filter, const bson_t *inserted) {
  struct shard_call call = {0};
  x->t->form->build(x->t->ctx, filter, inserted, &call);
  if (x->attempt != 0) BSON_APPEND_INT64(call.body, "attempt", x->attempt);
  return call;
}

// --- the probe ---

static bool wants_majority(const struct request *r) {
  const bson_t *concern = r->transaction == NULL ? router_write_concern(r) : NULL;
  return concern != NULL && concern_is_majority(concern);
}

// Asks all shards for their record of this statement. Leaves the reply NULL if no shard has a record or, if the probe
// `waits` for the write concern, a writeConcernError.
[[nodiscard]] static bool probe(struct run *x, bool waits, struct error *err) {
  struct two_phase *t = x->t;
  struct arena *a = x->op->arena;
  struct shard_call call = call_with(x, two_phase_no_match(a, t->filter.filter), NULL);
  if (x->attempt != 0) BSON_APPEND_BOOL(call.body, "attemptBegins", true);
  if (!waits && wants_majority(t->r)) {
    call.body = DOC_WITHOUT(a, call.body, "writeConcern");
    BCON_APPEND(call.body, "writeConcern", "{", "w", BCON_INT32(1), "wtimeout",
                BCON_INT64(operation_concern(x->op)->limit_ms), "}");
  }
  struct target *targets;
  size_t n = placement_all(a, &x->p, &targets);
  struct shard_call *calls = shard_calls_new(a, targets, n, call.body);
  for (size_t i = 0; i < n; i++) {
    calls[i].db = call.db;
    calls[i].sequences = call.sequences;
    calls[i].n_sequences = call.n_sequences;
  }
  shard_calls_run(t->r, x->op, calls, n, CALL_WRITE);
  t->reply = NULL;
  if (!shard_calls_ok(router_of(t->r), &x->p, calls, n, err)) return false;
  for (size_t i = 0; i < n; i++) {
    if (write_error_first(a, calls[i].reply, err)) return false;
    bool has_record = reply_is_retried(calls[i].reply) || t->form->has_matched(calls[i].reply);
    if (!has_record && !(waits && t->reply == NULL && doc_has(calls[i].reply, "writeConcernError"))) continue;
    t->reply = calls[i].reply;
    t->shard = calls[i].target.shard;
  }
  return true;
}

// Waits for the write concern of a write that has changed nothing itself, if a shard has said that this takes time.
[[nodiscard]] static bool await_concern(struct run *x, struct error *err) {
  return !(wants_majority(x->t->r) && operation_concern(x->op)->majority_waits) || probe(x, true, err);
}

// --- the write ---

[[nodiscard]] static bool send_write(struct run *x, struct target target, const bson_t *filter, const bson_t *inserted,
                                     struct error *err) {
  struct two_phase *t = x->t;
  struct shard_call call = call_with(x, filter, inserted);
  call.target = target;
  if (!t->form->send(t->ctx, &call, err)) return false;
  x->done = inserted != NULL || t->form->has_matched(call.reply);
  t->reply = x->done ? call.reply : NULL;
  t->shard = target.shard;
  return true;
}

// Returns how often an upsert is repeated after DuplicateKey although each search finds nothing. The competitor's document
// may have been deleted before the search. That is the likely cause if the filter names only the violated key, and the
// limit then serves only for a duplicate that no search sees, such as an orphan.
static int repeats_after(const struct error *duplicate, const bson_t *filter) {
  enum { FOR_WIDER_FILTER = 1, FOR_KEY = 10 };
  bson_t key;
  if (duplicate->extra == NULL || !doc_doc(duplicate->extra, "keyPattern", &key)) return FOR_WIDER_FILTER;
  for (bson_iter_t it = doc_iter(filter); bson_iter_next(&it);)
    if (!doc_has(&key, bson_iter_key(&it))) return FOR_WIDER_FILTER;
  return FOR_KEY;
}

[[nodiscard]] static bool upsert(struct run *x, struct error *err) {
  struct upsert_document u;
  contender_leave(&x->contender);
  if (!x->t->form->upsert(x->t->ctx, &x->p, &u, err)) return false;
  if (send_write(x, u.target, u.filter, u.doc, err)) return true;
  return err->code == ERR_DuplicateKey && x->t->r->transaction == NULL &&
         x->duplicates++ < repeats_after(err, x->t->filter.filter);
}

// Returns the value that decides the document's place in a sort by `path`. If the path meets an array, it is that array,
// and `path` is cut there.
static bson_value_t sort_value(const bson_t *doc, char *path) {
  bson_value_t v;
  for (char *dot = strchr(path, '.'); dot != NULL; dot = strchr(dot + 1, '.')) {
    *dot = '\0';
    if (path_get(doc, path, &v) && v.value_type == BSON_TYPE_ARRAY) return v;
    *dot = '.';
  }
  return path_get(doc, path, &v) ? v : value_null();
}

// Adds the condition that the document's sort fields are unchanged. Otherwise all clients that rotate through a pool by
// the time of the last use would get the same entry. The condition is a negation, because the shard must use it neither
// for its plan nor for the positional operator.
static const bson_t *with_sort_values(struct arena *a, const bson_t *filter, const bson_t *sort, const bson_t *doc) {
  enum { MOST_BYTES = 1 << 20 }; // the command must have room for the update
  struct bson_array changes = {.bson = arena_bson(a)};
  for (bson_iter_t it = doc_iter(sort); bson_iter_next(&it);) {
    char *path = arena_strdup(a, bson_iter_key(&it));
    bson_value_t v = sort_value(doc, path);
    if (path[0] == '$' || v.value_type == BSON_TYPE_UNDEFINED) continue; // a filter cannot express these
    const bson_t *equal = doc_of_value(a, "$eq", &v);
    bson_array_add(&changes, ARENA_BCON(a, BCON_UTF8(path), "{", "$not", BCON_DOCUMENT(equal), "}"));
  }
  if (changes.n == 0 || changes.bytes > MOST_BYTES) return filter;
  bson_t *out = doc_clone(a, filter);
  BSON_APPEND_ARRAY(out, "$nor", changes.bson);
  return out;
}

static uint64_t hash_of(const char *ns, const bson_t *doc) {
  return fnv1a_64(fnv1a_64(FNV1A_64_BASIS, ns, strlen(ns)), bson_get_data(doc), doc->len);
}

// Writes the found document, or another one if the order does not matter, or waits for its turn.
[[nodiscard]] static bool write_found(struct run *x, const struct found_document *d, struct error *err) {
  enum { MISSES_WITHOUT_PAUSE = 3, MOST_DOUBLINGS = 5 };
  const struct two_phase *t = x->t;
  struct arena *a = x->op->arena;
  // A transaction must fail on a conflict, and it may hold the lock for which the other write waits.
  bool is_taken = t->r->transaction == NULL && !contender_announce(&x->contender, hash_of(x->p.ns, d->key));
  bool waited = false;
  x->has_lost |= is_taken;
  if (is_taken && d->is_ordered && !contender_wait(x->op, &x->contender, &waited, err)) return false;
  if (waited) return true;

  struct target target = d->target;
  const bson_t *filter = t->filter.filter;
  if (x->has_lost && !d->is_ordered) {
    contender_leave(&x->contender);
    target = d->matching[random_u64() % d->n_matching];
  } else {
    filter = two_phase_filter(a, filter, d);
  }
  const bson_t *exact = d->whole != NULL ? with_sort_values(a, filter, t->sort, d->whole) : filter;
  uint64_t hash = hash_of(x->p.ns, exact);
  // If the same write misses repeatedly, its document keeps returning to the same state, as a busy lock does. The sort
  // fields are then not the cause, unless a filter reads them differently from a sort.
  if (hash != x->missed) x->same_misses = 0;
  int excess = x->same_misses - MISSES_WITHOUT_PAUSE;
  if (!send_write(x, target, excess < 0 ? exact : filter, NULL, err)) return false;
  if (x->done) return true;
  x->has_lost = true;
  x->missed = hash;
  x->same_misses++;
  return excess < 0 || back_off(x->op, excess, MOST_DOUBLINGS, err);
}

// --- the rounds ---

[[nodiscard]] static bool run_round(struct run *x, struct error *err) {
  struct two_phase *t = x->t;
  if (!x->has_probed && t->r->has_txn_number) {
    if (!probe(x, false, err) || (t->reply != NULL && !await_concern(x, err))) return false;
    x->done = t->reply != NULL; // a rollback may have removed the record during the wait
    if (x->done) return true;
    x->has_probed = true;
  }
  struct found_document d;
  if (!two_phase_find(t->r, &x->p, &t->filter, t->sort, &d, err)) return false;
  if (d.found) {
    x->duplicates = 0;
    return write_found(x, &d, err);
  }
  if (t->upsert) return upsert(x, err);
  contender_leave(&x->contender);
  x->done = two_phase_update_check(x->op->arena, &t->filter, t->filter.options, t->form->update_field, err) &&
            await_concern(x, err);
  return x->done;
}

// A write that has spent its time on competitors can meet any number of migrations. It therefore continues with the new
// placement and keeps its turn, instead of using up the caller's retries. The probe is repeated, because the attempt
// must begin on every shard.
[[nodiscard]] static bool follow_placement(struct run *x, struct error *err) {
  struct router *rt = router_of(x->t->r);
  struct error stale = *err;
  struct arena *of_round = x->op->arena;
  stale_learn(rt, &x->p, err);
  x->op->arena = x->outer;
  bool ok = placement_get(x->op, rt, x->p.ns, false, &x->p, err);
  x->op->arena = of_round;
  if (!ok) return false;
  x->has_lost = x->has_probed = false;
  *err = stale;
  return placement_sharded(&x->p);
}

// Returns true if the write can continue after the error of a round.
[[nodiscard]] static bool recover(struct run *x, struct error *err) {
  if (is_superseded(err)) return begin_again(x, err);
  return stale_is(err) && x->has_lost && x->t->r->transaction == NULL && follow_placement(x, err);
}

bool two_phase_run(struct two_phase *t, const struct placement *p, struct error *err) {
  struct operation *op = t->r->op;
  struct run x = {.t = t,
                  .op = op,
                  .p = *p,
                  .outer = op->arena,
                  .attempt = t->r->has_txn_number ? new_attempt() : 0,
                  .contender = {.loop = op->loop}};
  bool ok;
  for (;;) {
    t->reply = NULL;
    ok = run_round(&x, err) || recover(&x, err);
    if (!ok || x.done) break;
    *err = (struct error){0};
    // Further rounds share an arena, so that their memory does not accumulate. The last one's result stays in it.
    if (op->arena == x.outer) arena_on_free(x.outer, arena_release, op->arena = arena_new());
    arena_reset(op->arena);
  }
  op->arena = x.outer;
  contender_leave(&x.contender);
  return ok;
}
