// Accumulators over windows.
//
// A window that begins with its partition only grows: one accumulator takes in what comes. One that slides is computed
// anew for each document while it is short. For longer ones the results of everything from each document up to a
// middle are kept, and joined with what has come behind the middle: each document is taken in twice, however long the
// window is. That needs results that are small and do not depend on the order.
#include <string.h>

#include "common/query/pipeline/window.h"

enum { SHORT = 32 };

struct sliding {
  const struct window_rows *rows;
  const struct accumulator_call *call;
  const bson_value_t *inputs;
  struct arena *block;  // the results up to the middle, and the accumulator behind it
  bson_value_t *before; // [k - start]: of start + k to the middle
  size_t start, middle, end;
  struct accumulator behind; // of middle to end
  struct error *err;
};

bool window_parse_accumulator(struct window_parser *p, const bson_value_t *arg, struct window_field *f) {
  struct stage_parser *s = p->stage;
  bson_value_t wrapped;
  if (strcmp(p->name, "$count") == 0 && !(value_is_doc(arg) && arg->value.v_doc.data_len == 5)) {
    return error_set(s->err, ERR_FailedToParse, "$count only accepts an empty object as input");
  }
  if (value_is_array(arg)) { // here it is an expression like others
    bson_t *whole = arena_bson(s->arena), lists;
    bson_append_array_begin(whole, "$concatArrays", -1, &lists);
    doc_append_value(&lists, "0", arg);
    bson_append_array_end(whole, &lists);
    wrapped = value_doc(whole);
    arg = &wrapped;
  }
  return accumulator_parse(s->arena, p->name, arg, false, s->vars, &f->call, s->err);
}

static bool begin(struct accumulator *a, const struct accumulator_call *call, struct arena *arena, struct error *err) {
  bson_value_t none = value_missing();
  return accumulator_begin(a, call, &none, arena, arena, err);
}

static bool take(const struct sliding *x, struct accumulator *a, size_t i) {
  a->doc = x->rows->docs[i];
  return budget_spend(x->rows->budget, 2, x->err) && a->type->add(a, &x->inputs[i], x->err);
}

static bool fits(const struct window_rows *rows, size_t bytes, struct error *err) {
  return arena_bytes(rows->arena) + bytes <= PIPELINE_STAGE_MAX_BYTES ||
         error_set(err, ERR_QueryExceededMemoryLimitNoDiskUseAllowed,
                   "Exceeded memory limit for $setWindowFields, %d bytes, and spilling to disk is not supported",
                   PIPELINE_STAGE_MAX_BYTES);
}

static bool run_growing(struct sliding *x, const size_t *to, bson_value_t *out) {
  struct accumulator a;
  struct arena *scratch __attribute__((cleanup(arena_cleanup))) = arena_new();
  size_t at = 0;
  if (!begin(&a, x->call, x->rows->arena, x->err)) return false;
  for (size_t i = 0; i < x->rows->n; i++) {
    if (i && to[i] == to[i - 1]) {
      out[i] = out[i - 1];
      continue;
    }
    for (; at < to[i]; at++) {
      if (!take(x, &a, at)) return false;
    }
    a.type->result(&a, scratch, &out[i]);
    out[i] = value_copy(x->rows->arena, &out[i]);
    arena_reset(scratch);
    if (!budget_spend(x->rows->budget, a.bytes / 64, x->err) || !fits(x->rows, a.bytes, x->err)) return false;
  }
  return true;
}

// MongoDB's sliding sums and deviations give the narrowest type.
static void narrow(const struct accumulator *a, bson_value_t *v) {
  if (v->value_type == BSON_TYPE_INT64) *v = value_number(v->value.v_int64);
  if (a->count == 1 && strcmp(a->type->name, "$stdDevPop") == 0) *v = value_int32(0);
}

static void give(const struct sliding *x, struct accumulator *a, struct arena *scratch, bson_value_t *out) {
  const char *name = a->type->name;
  a->type->result(a, scratch, out);
  if (strcmp(name, "$sum") == 0 || strcmp(name, "$stdDevPop") == 0) narrow(a, out);
  *out = value_copy(x->rows->arena, out);
}

static bool run_short(struct sliding *x, size_t from, size_t to, bson_value_t *out) {
  struct accumulator a;
  arena_reset(x->block);
  if (!begin(&a, x->call, x->block, x->err)) return false;
  for (size_t i = from; i < to; i++) {
    if (!take(x, &a, i)) return false;
  }
  give(x, &a, x->block, out);
  return fits(x->rows, a.bytes, x->err);
}

static void save(struct accumulator *a, struct arena *arena, bson_value_t *out) {
  (a->type->partial ? a->type->partial : a->type->result)(a, arena, out);
}

static bool join(const struct sliding *x, struct accumulator *a, const bson_value_t *partial) {
  return (a->type->merge ? a->type->merge : a->type->add)(a, partial, x->err);
}

static bool move_middle(struct sliding *x, size_t from, size_t to) {
  struct accumulator a;
  arena_reset(x->block);
  x->before = arena_alloc(x->block, (to - from) * sizeof *x->before);
  x->start = from;
  x->middle = x->end = to;
  if (!begin(&a, x->call, x->block, x->err) || !begin(&x->behind, x->call, x->block, x->err)) return false;
  for (size_t i = to; i-- > from;) {
    if (!take(x, &a, i)) return false;
    save(&a, x->block, &x->before[i - from]);
    x->before[i - from] = value_copy(x->block, &x->before[i - from]);
  }
  return fits(x->rows, arena_bytes(x->block), x->err);
}

static bool run_long(struct sliding *x, size_t from, size_t to, struct arena *scratch, bson_value_t *out) {
  struct accumulator a;
  bson_value_t behind;
  arena_reset(scratch);
  if ((from >= x->middle || !x->before) && !move_middle(x, from, to)) return false;
  for (; x->end < to; x->end++) {
    if (!take(x, &x->behind, x->end)) return false;
  }
  if (!begin(&a, x->call, scratch, x->err)) return false;
  save(&x->behind, scratch, &behind);
  if (from < x->middle && !join(x, &a, &x->before[from - x->start])) return false;
  if (!join(x, &a, &behind)) return false;
  give(x, &a, scratch, out);
  return true;
}

static bool joins_in_any_order(const char *name) {
  static const char *const names[] = {"$sum", "$avg", "$count", "$min", "$max", "$stdDevPop", "$stdDevSamp"};
  for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
    if (strcmp(names[i], name) == 0) return true;
  }
  return false;
}

bool window_run_accumulator(const struct window_rows *rows, const struct window_field *f, bson_value_t *out,
                            struct error *err) {
  size_t *from = arena_alloc(rows->arena, rows->n * sizeof *from), *to = arena_alloc(rows->arena, rows->n * sizeof *to);
  bson_value_t *inputs = arena_alloc(rows->arena, rows->n * sizeof *inputs);
  if (!window_ranges(rows, &f->bounds, from, to, err)) return false;
  for (size_t i = 0; i < rows->n; i++) {
    if (!expression_eval(f->call.input, rows->arena, rows->docs[i], &inputs[i], err)) return false;
  }
  struct arena *block __attribute__((cleanup(arena_cleanup))) = arena_new();
  struct arena *scratch __attribute__((cleanup(arena_cleanup))) = arena_new();
  struct sliding x = {.rows = rows, .call = &f->call, .inputs = inputs, .block = block, .err = err};
  if (f->bounds.lower.kind == BOUND_UNBOUNDED) return run_growing(&x, to, out);
  size_t longest = 0;
  for (size_t i = 0; i < rows->n; i++) longest = to[i] - from[i] > longest ? to[i] - from[i] : longest;
  bool join = longest > SHORT && joins_in_any_order(f->call.type->name);
  for (size_t i = 0; i < rows->n; i++) {
    if (!(join ? run_long(&x, from[i], to[i], scratch, &out[i]) : run_short(&x, from[i], to[i], &out[i]))) return false;
  }
  return true;
}
