#include "common/node/crud/preparation.h"

#include "common/base/memory.h"
#include "common/base/memory_shares.h"
#include "common/bson/doc.h"
#include "common/net/loop/work.h"
#include "common/node/internal.h"
#include "common/node/plans/executor.h"

enum {
  OLD_VERSION_COPIES = 2, // copies of the old version: for the evaluation, or for a deletion and the history
  WRITTEN_COPIES = 5,     // the entry, the Raft log, its compression, SQLite's record and its pages
};

struct task {
  struct batch *batch;
  struct arena *arena;
  struct recipe recipe;
  struct validated collection;
  const bson_t *before;
};

struct ahead {
  struct task task; // refers only to copies
  bool done, ok;
  struct preparation made;
  struct error err;
};

[[nodiscard]] static bool evaluate(const struct task *t, struct preparation *out, struct error *err) {
  const struct batch *b = t->batch;
  const struct recipe *r = &t->recipe;
  *out = (struct preparation){.modified = true};
  if (t->before && !memory_admits(t->before->len, OLD_VERSION_COPIES, err)) return false;
  if (r->make && !r->make(r->statement, t->arena, t->before, out, err)) return false;
  if (!out->modified) return true;
  if (out->after && doc_has(t->collection.options, "validator") &&
      !doc_bool(b->r->body, "bypassDocumentValidation", false)) {
    out->validity = validation_judge(b->n->own->validators, t->arena, &t->collection, t->before, out->after, r->budget);
    // A validator that exceeds the memory limit matches nothing, so the level `moderate` would accept any change.
    if (!memory_check(err)) return false;
  }
  if (b->retryable || b->takes_moved) out->answer = r->answer(r->statement, t->arena, t->before, out->after);
  size_t written = (size_t)(out->after ? out->after->len : 0) + (out->answer ? out->answer->len : 0);
  return memory_admits(written, WRITTEN_COPIES, err);
}

// Evaluates the copies, and may yield. The result of an interrupted evaluation is never used, because the command ends.
static void evaluate_ahead(struct operation *op, void *ctx) {
  struct ahead *x = ctx;
  work_yields(op, x->task.recipe.budget, NULL, NULL);
  x->ok = evaluate(&x->task, &x->made, &x->err);
  x->done = true;
  work_rests(x->task.recipe.budget);
}

static enum step evaluate_later(struct batch *b, struct task t) {
  if (!b->ahead_arena) b->ahead_arena = arena_child(b->op->arena);
  arena_reset(b->ahead_arena);
  t.arena = b->ahead_arena;
  t.before = t.before ? doc_copy(t.arena, t.before) : NULL;
  t.collection.uuid = arena_memdup(t.arena, t.collection.uuid, VALIDATED_UUID_BYTES);
  t.collection.options = doc_copy(t.arena, t.collection.options);
  struct ahead *x = arena_alloc(t.arena, sizeof *x);
  *x = (struct ahead){.task = t};
  b->document.ahead = x;
  b->work = evaluate_ahead;
  b->work_ctx = x;
  return STEP_LONG;
}

static bool same_task(const struct task *a, const struct task *b) {
  return (a->before && b->before ? doc_equal_bytes(a->before, b->before) : a->before == b->before) &&
         doc_equal_bytes(a->collection.options, b->collection.options);
}

enum step prepare_document(struct batch *b, const struct collection *c, const struct exec_row *row,
                           const struct recipe *recipe, struct preparation *out, struct error *err) {
  struct task t = {b, b->scratch, *recipe, {c->uuid, c->generation, c->options}, row ? row->doc : NULL};
  const struct ahead *x = b->document.ahead;
  if (x && x->done && same_task(&x->task, &t)) {
    *out = x->made;
    if (!x->ok) error_copy(err, &x->err, b->scratch);
    return x->ok ? STEP_DONE : STEP_FAILED;
  }
  b->document = (struct document_work){.in_vain = b->document.in_vain + (x != NULL)};
  work_pauses(b->op, recipe->budget);
  bool ok = evaluate(&t, out, err), paused = recipe->budget->paused;
  work_rests(recipe->budget);
  if (!paused && !ok) return STEP_FAILED;
  // If the unique check will be done in advance, the document must be prepared in advance too. Otherwise a generated
  // _id or a random value would differ from the one that was checked.
  if (!paused && !(out->modified && out->after && unique_check_takes_long(c, out->after))) return STEP_DONE;
  if (row && b->document.in_vain >= JUDGE_MOST_CHANGES) batch_reserve(b, c, row->rid);
  return evaluate_later(b, t);
}
