// Accumulators over windows.
//
// A window that begins at the start of its partition only grows, so a single accumulator receives each new row. A short
// sliding window is recomputed for each document. A longer one is divided at a middle row. The partial results from
// each earlier row up to the middle are stored, and merged with the rows after the middle. Each document is then added
// twice, however long the window is. This requires partial results that are small and independent of the order.
//
// The other accumulators read only the rows that determine their result, which are at one end of the window or are
// selected by sorted_window.h.
#include <string.h>

#include "common/base/string_list.h"
#include "common/query/pipeline/accumulators/ranking.h"
#include "common/query/pipeline/windows/sorted_window.h"
#include "common/query/pipeline/windows/window.h"

enum { SHORT = 32, SHORT_TO_SORT = 6 };

struct sliding {
  const struct window_rows *rows;
  const struct accumulator_call *call;
  struct column *inputs, *out;
  struct window_ranges ranges;
  struct arena *block;   // holds the accumulators that outlive a row
  struct arena *scratch; // is used for one row
  // A stack of partial results. The last one covers the rows from `start` to the middle, the one before it those from
  // start + 1, and so on.
  struct column *before;
  size_t start, middle, end;
  struct accumulator behind;                  // covers the rows from the middle to the end
  struct sorted_window *sorted;               // NULL if the rows are not kept in order
  enum { WHOLE, FIRST_ROWS, LAST_ROWS } part; // the part of the window that determines the result
  struct error *err;
};

bool window_parse_accumulator(struct window_parser *p, const bson_value_t *arg, struct window_field *f) {
  struct stage_parser *s = p->stage;
  bson_value_t wrapped;
  if (strcmp(p->name, "$count") == 0 && !(value_is_doc(arg) && arg->value.v_doc.data_len == 5)) {
    return error_set(s->err, ERR_FailedToParse, "$count only accepts an empty object as input");
  }
  if (value_is_array(arg)) { // Unlike $group, a window accepts an array as an ordinary expression.
    bson_t *whole = arena_bson(s->arena), lists;
    bson_append_array_begin(whole, "$concatArrays", -1, &lists);
    doc_append_value(&lists, "0", arg);
    bson_append_array_end(whole, &lists);
    wrapped = value_doc(whole);
    arg = &wrapped;
  }
  return accumulator_parse(s->arena, p->name, arg, false, s->vars, &f->call, s->err);
}

[[nodiscard]] static bool begin(struct accumulator *a, const struct accumulator_call *call, struct arena *arena,
                                struct error *err) {
  bson_value_t none = value_missing();
  return accumulator_begin(a, call, &none, arena, arena, err);
}

static bool take(const struct sliding *x, struct accumulator *a, size_t i) {
  bson_t doc;
  bson_value_t v = column_at(x->inputs, i);
  if (x->call->sort) a->doc = window_row(x->rows, i, &doc);
  bool ok = columns_ok(x->rows->columns, x->err) && a->type->add(a, &v, x->err);
  a->doc = NULL;
  return ok && (a->bytes <= PIPELINE_STAGE_MAX_BYTES || stage_memory_exceeded(x->rows->stage, x->err));
}

static bool run_growing(struct sliding *x) {
  struct accumulator a;
  if (!begin(&a, x->call, x->block, x->err)) return false;
  for (size_t i = 0, at = 0; i < x->rows->n; i++) {
    size_t to = window_range_at(&x->ranges, i).to;
    if (i && to == at) {
      if (!column_repeat(x->out)) return false;
      continue;
    }
    for (; at < to; at++) {
      if (!take(x, &a, at)) return false;
    }
    bson_value_t v;
    arena_reset(x->scratch);
    a.type->result(&a, x->scratch, &v);
    if (!column_add(x->out, v) || !budget_spend(x->rows->budget, a.bytes / 64, x->err)) return false;
  }
  return true;
}

// MongoDB's sliding sums and deviations give the narrowest type.
static void narrow(const struct accumulator *a, bson_value_t *v) {
  if (v->value_type == BSON_TYPE_INT64) *v = value_number(v->value.v_int64);
  if (a->count == 1 && strcmp(a->type->name, "$stdDevPop") == 0) *v = value_int32(0);
}

static bool give(const struct sliding *x, struct accumulator *a) {
  const char *name = a->type->name;
  bson_value_t v;
  a->type->result(a, x->scratch, &v);
  if (strcmp(name, "$sum") == 0 || strcmp(name, "$stdDevPop") == 0) narrow(a, &v);
  return column_add(x->out, v);
}

static size_t kept_values(const struct accumulator *a) {
  return a->ranking ? ranking_limit(a->ranking) : 1;
}

static bool run_short(struct sliding *x, struct window_range w) {
  struct accumulator a;
  if (!begin(&a, x->call, x->scratch, x->err)) return false;
  if (x->part == FIRST_ROWS && w.to - w.from > kept_values(&a)) w.to = w.from + kept_values(&a);
  if (x->part == LAST_ROWS && w.to - w.from > kept_values(&a)) w.from = w.to - kept_values(&a);
  for (size_t i = w.from; i < w.to; i++) {
    if (!take(x, &a, i)) return false;
  }
  return give(x, &a);
}

static bool run_sorted(struct sliding *x, struct window_range w) {
  struct accumulator a;
  bson_value_t v;
  size_t n;
  if (!sorted_window_move(x->sorted, w)) {
    x->sorted = NULL;
    arena_reset(x->block);
    return run_short(x, w);
  }
  if (sorted_window_quantiles(x->sorted, x->scratch, &v)) return column_add(x->out, v);
  if (!begin(&a, x->call, x->scratch, x->err)) return false;
  const size_t *rows = sorted_window_select(x->sorted, kept_values(&a), x->scratch, &n);
  for (size_t i = 0; i < n; i++) {
    if (!take(x, &a, rows[i])) return false;
  }
  return give(x, &a);
}

static bool move_middle(struct sliding *x, struct window_range w) {
  struct accumulator a;
  arena_reset(x->block);
  x->start = w.from;
  x->middle = x->end = w.to;
  if (!begin(&a, x->call, x->block, x->err) || !begin(&x->behind, x->call, x->block, x->err)) return false;
  for (size_t i = w.to; i-- > w.from; arena_reset(x->scratch)) {
    bson_value_t partial;
    if (!take(x, &a, i) || !accumulator_finish(&a, true, x->scratch, &partial, x->err) ||
        !column_add(x->before, partial))
      return false;
  }
  return true;
}

static bool run_long(struct sliding *x, struct window_range w) {
  struct accumulator a;
  bson_value_t partial;
  if (w.from >= x->middle && !move_middle(x, w)) return false;
  for (; x->end < w.to; x->end++) {
    if (!take(x, &x->behind, x->end)) return false;
  }
  if (!begin(&a, x->call, x->scratch, x->err)) return false;
  if (w.from < x->middle) {
    partial = column_at(x->before, column_length(x->before) - 1 - (w.from - x->start));
    if (!accumulator_merge(&a, &partial, x->err)) return false;
  }
  return accumulator_finish(&x->behind, true, x->scratch, &partial, x->err) &&
         accumulator_merge(&a, &partial, x->err) && give(x, &a);
}

static bool joins_in_any_order(const char *name) {
  return STRING_IS_ONE_OF(name, "$sum", "$avg", "$count", "$min", "$max", "$stdDevPop", "$stdDevSamp");
}

static bool has_window_above(const struct sliding *x, size_t length) {
  for (size_t i = 0; i < x->rows->n && budget_spend(x->rows->budget, 1, NULL); i++) {
    struct window_range w = window_range_at(&x->ranges, i);
    if (w.to - w.from > length) return true;
  }
  return false;
}

bool window_run_accumulator(const struct window_rows *rows, const struct window_field *f, struct column *out,
                            struct error *err) {
  struct arena *block __attribute__((cleanup(arena_cleanup))) = arena_new();
  struct arena *scratch __attribute__((cleanup(arena_cleanup))) = arena_new();
  struct sliding x = {.rows = rows, .call = &f->call, .out = out, .block = block, .scratch = scratch, .err = err};
  if (!window_ranges(rows, &f->bounds, &x.ranges, err)) return false;
  x.inputs = window_evaluate(rows, f->call.input, value_missing(), err);
  if (!x.inputs) return false;
  if (f->bounds.lower.kind == BOUND_UNBOUNDED) return run_growing(&x);
  const char *name = f->call.type->name;
  if (joins_in_any_order(name)) {
    if (has_window_above(&x, SHORT)) x.before = column_new(rows->columns);
  } else if (!strcmp(name, "$first") || !strcmp(name, "$firstN")) {
    x.part = FIRST_ROWS;
  } else if (!strcmp(name, "$last") || !strcmp(name, "$lastN")) {
    x.part = LAST_ROWS;
  } else if (f->call.sort || has_window_above(&x, SHORT_TO_SORT)) {
    x.sorted = sorted_window_new(block, rows, x.call, x.inputs);
  }
  for (size_t i = 0; i < rows->n; i++) {
    arena_reset(scratch);
    struct window_range w = window_range_at(&x.ranges, i);
    bool ok = x.before ? run_long(&x, w) : x.sorted ? run_sorted(&x, w) : run_short(&x, w);
    if (!ok || !budget_check(rows->budget, err)) return false;
  }
  return true;
}
