// The window functions that are not accumulators: ranks, $shift, the functions that fill gaps, and those of pairs of
// numbers.
#include <math.h>
#include <stdckdint.h>
#include <string.h>

#include "common/bson/compare.h"
#include "common/query/dates.h"
#include "common/query/numbers/decimal.h"
#include "common/query/pipeline/windows/window.h"
#include "common/query/type_names.h"

enum { ERR_NEEDS_ONE_KEY = 605001 };

// `why` is a format whose %s receives the function's name.
#define refuse(p, why) error_set((p)->stage->err, ERR_FailedToParse, why, (p)->name)

static bool parse_input(struct window_parser *p, const bson_value_t *v, struct window_field *f) {
  f->input = expression_parse(p->stage->arena, v, p->stage->vars, p->stage->err);
  return f->input != NULL;
}

static bool no_window(struct window_parser *p) {
  return !p->has_window || refuse(p, "'window' field is not allowed in %s");
}

// --- $documentNumber, $rank, $denseRank ---

static bool parse_rank(struct window_parser *p, const bson_value_t *arg, struct window_field *f) {
  bson_iter_t it;
  struct error *err = p->stage->err;
  if (p->has_window) return error_set(err, 5371601, "Rank style window functions take no other arguments");
  if (!value_is_doc(arg) || !value_iter(arg, &it) || bson_iter_next(&it)) {
    return error_set(err, 5371603, "%s must be specified with '{}' as the value", p->name);
  }
  return p->n_sort == 1 ||
         error_set(err, 5371602, "%s must be specified with a top level sortBy expression with exactly one element",
                   p->name);
}

[[nodiscard]] static bool run_document_number(const struct window_rows *rows, const struct window_field *f,
                                              struct column *out, struct error *err) {
  for (size_t i = 0; i < rows->n; i++) {
    if (!column_add(out, value_number((int64_t)i + 1))) return false;
  }
  return true;
}

[[nodiscard]] static bool run_ranks(const struct window_rows *rows, bool dense, struct column *out, struct error *err) {
  struct buf keys[2] = {{0}, {0}}; // the sort keys of this row and of the previous one
  int64_t rank = 0;
  bool ok = true;
  for (size_t i = 0; i < rows->n && ok; i++) {
    struct buf *key = &keys[i % 2], *before = &keys[(i + 1) % 2];
    bson_t doc;
    buf_clear(key);
    sort_key_append(rows->sort, window_row(rows, i, &doc), key);
    bool tied = i && key->len == before->len && memcmp(key->data, before->data, key->len) == 0;
    if (!tied) rank = dense ? rank + 1 : (int64_t)i + 1;
    ok = column_add(out, value_number(rank));
  }
  buf_free(&keys[0]);
  buf_free(&keys[1]);
  return ok;
}

[[nodiscard]] static bool run_rank(const struct window_rows *rows, const struct window_field *f, struct column *out,
                                   struct error *err) {
  return run_ranks(rows, false, out, err);
}

[[nodiscard]] static bool run_dense_rank(const struct window_rows *rows, const struct window_field *f,
                                         struct column *out, struct error *err) {
  return run_ranks(rows, true, out, err);
}

// --- $shift: {output, by, default} ---

static bool parse_default(struct window_parser *p, const bson_value_t *v, struct window_field *f) {
  const struct expression *e = expression_parse(p->stage->arena, v, p->stage->vars, p->stage->err);
  if (!e) return false;
  return expression_is_constant(e, &f->fallback) || refuse(p, "'%s:default' expression must yield a constant value.");
}

static bool parse_shift(struct window_parser *p, const bson_value_t *arg, struct window_field *f) {
  bool by = false;
  f->fallback = value_null();
  if (p->has_window) return refuse(p, "'%s' does not accept a 'window' field");
  if (!p->sort) return refuse(p, "'%s' requires a sortBy");
  if (!value_is_doc(arg)) return refuse(p, "Argument to %s must be an object");
  for (bson_iter_t it = value_elements(arg); bson_iter_next(&it);) {
    const char *key = bson_iter_key(&it);
    bson_value_t v = *bson_iter_value(&it);
    if (strcmp(key, "output") == 0) {
      if (!parse_input(p, &v, f)) return false;
    } else if (strcmp(key, "by") == 0) {
      by = true;
      if (!value_is_integral(&v, &f->by) || f->by != (int32_t)f->by) {
        return refuse(p, "'%s:by' field must be an integer");
      }
    } else if (strcmp(key, "default") == 0) {
      if (!parse_default(p, &v, f)) return false;
    } else {
      return refuse(p, "Unknown argument in %s");
    }
  }
  if (!by) return refuse(p, "%s requires 'by' as an integer value.");
  return f->input || refuse(p, "%s requires an 'output' expression.");
}

[[nodiscard]] static bool run_shift(const struct window_rows *rows, const struct window_field *f, struct column *out,
                                    struct error *err) {
  struct arena *scratch __attribute__((cleanup(arena_cleanup))) = arena_new();
  for (size_t i = 0; i < rows->n; i++) {
    int64_t from = (int64_t)i + f->by;
    bson_t doc;
    bson_value_t v = value_missing();
    if (from >= 0 && from < (int64_t)rows->n &&
        !expression_eval(f->input, scratch, window_row(rows, (size_t)from, &doc), &v, err)) {
      return false;
    }
    if (!column_add(out, value_is_missing(&v) ? f->fallback : v)) return false;
    arena_reset(scratch);
  }
  return true;
}

// --- $locf, $linearFill ---

static bool parse_locf(struct window_parser *p, const bson_value_t *arg, struct window_field *f) {
  return no_window(p) && parse_input(p, arg, f);
}

[[nodiscard]] static bool run_locf(const struct window_rows *rows, const struct window_field *f, struct column *out,
                                   struct error *err) {
  struct column *in = window_evaluate(rows, f->input, value_null(), err);
  if (!in) return false;
  for (size_t i = 0; i < rows->n; i++) {
    bson_value_t v = column_at(in, i);
    if (!(value_is_nullish(&v) && i ? column_repeat(out) : column_add(out, v))) return false;
  }
  return true;
}

static bool parse_linear_fill(struct window_parser *p, const bson_value_t *arg, struct window_field *f) {
  if (p->n_sort != 1) {
    return error_set(p->stage->err, ERR_NEEDS_ONE_KEY,
                     "$linearFill must be specified with a top level sortBy expression with exactly one element");
  }
  return no_window(p) && parse_input(p, arg, f);
}

static bool is_decimal(const bson_value_t *v) {
  return v->value_type == BSON_TYPE_DECIMAL128;
}

static bson_value_t place(const bson_value_t *v) {
  return v->value_type == BSON_TYPE_DATE_TIME ? value_int64(v->value.v_datetime) : *v;
}

static bson_value_t between(const bson_value_t *x, const bson_value_t *x0, const bson_value_t *x1,
                            const bson_value_t *y0, const bson_value_t *y1) {
  bson_value_t at = place(x), from = place(x0), to = place(x1);
  if (is_decimal(y0) || is_decimal(y1) || is_decimal(&from) || is_decimal(&to)) {
    bson_decimal128_t rise = decimal_subtract(decimal_of(y1), decimal_of(y0));
    bson_decimal128_t slope = decimal_divide(rise, decimal_subtract(decimal_of(&to), decimal_of(&from)));
    bson_decimal128_t run = decimal_subtract(decimal_of(&at), decimal_of(&from));
    return value_decimal(decimal_add(decimal_of(y0), decimal_multiply(slope, run)));
  }
  double slope = (value_double(y1) - value_double(y0)) / (value_double(&to) - value_double(&from));
  return value_real(value_double(y0) + (value_double(&at) - value_double(&from)) * slope);
}

[[nodiscard]] static bool check_point(struct column *places, size_t i, const bson_value_t *y, struct error *err) {
  bson_value_t x = column_at(places, i), before = i ? column_at(places, i - 1) : value_null();
  if (!value_is_number(&x) && x.value_type != BSON_TYPE_DATE_TIME) {
    return error_set(err, ERR_TypeMismatch, "Value of the sortBy field must be numeric or a date, but found %s",
                     type_name(x.value_type));
  }
  if (value_compare(&x, &before) == 0)
    return error_set(err, 6050106, "There can be no repeated values in the sort field");
  return value_is_nullish(y) || value_is_number(y) ||
         error_set(err, ERR_TypeMismatch, "Value to be filled must be numeric or nullish, but found %s",
                   type_name(y->value_type));
}

[[nodiscard]] static bool run_linear_fill(const struct window_rows *rows, const struct window_field *f,
                                          struct column *out, struct error *err) {
  struct column *in = window_evaluate(rows, f->input, value_null(), err);
  struct column *places = window_sorted_by(rows, value_null());
  if (!in || !places) return false;
  bson_value_t x0 = value_missing(), y0 = x0; // the last row that has a value
  for (size_t i = 0; i < rows->n; i++) {
    bson_value_t x1 = column_at(places, i), y1 = column_at(in, i);
    if (!check_point(places, i, &y1, err)) return false;
    if (value_is_nullish(&y1)) continue;
    while (column_length(out) < i) {
      bson_value_t x = column_at(places, column_length(out));
      if (!column_add(out, value_is_missing(&y0) ? value_null() : between(&x, &x0, &x1, &y0, &y1))) return false;
    }
    if (!column_add(out, y1)) return false;
    x0 = x1;
    y0 = y1;
  }
  while (column_length(out) < rows->n) {
    if (!column_add(out, value_null())) return false;
  }
  return true;
}

// --- $expMovingAvg: {input, N} or {input, alpha} ---

static bool bad_average(struct window_parser *p) {
  return refuse(p, "%s sub object must have exactly two fields: An 'input' field, and either an 'N' field or an "
                   "'alpha' field");
}

static bool parse_moving_average(struct window_parser *p, const bson_value_t *arg, struct window_field *f) {
  int64_t n;
  size_t fields = 0;
  if (!p->sort) return refuse(p, "%s requires an explicit 'sortBy'");
  if (!no_window(p)) return false;
  if (!value_is_doc(arg)) return refuse(p, "%s must have exactly one argument that is an object");
  for (bson_iter_t it = value_elements(arg); bson_iter_next(&it); fields++) {
    const char *key = bson_iter_key(&it);
    bson_value_t v = *bson_iter_value(&it);
    if (strcmp(key, "input") == 0) {
      if (!parse_input(p, &v, f)) return false;
    } else if (strcmp(key, "N") == 0) {
      if (!value_is_integral(&v, &n)) return refuse(p, "'N' field of %s must be an integer");
      if (n <= 0) return refuse(p, "'N' of %s must be greater than zero");
      f->alpha =
          value_decimal(decimal_divide(decimal_from_i64(2), decimal_add(decimal_from_i64(n), decimal_from_i64(1))));
    } else if (strcmp(key, "alpha") == 0) {
      if (!value_is_number(&v)) return refuse(p, "'alpha' field of %s must be a number");
      if (!(value_double(&v) > 0 && value_double(&v) < 1)) {
        return refuse(p, "'alpha' of %s must be between 0 and 1 (exclusive)");
      }
      f->alpha = v;
    } else {
      return bad_average(p);
    }
  }
  return (fields == 2 && f->input && value_is_number(&f->alpha)) || bad_average(p);
}

// Computes in decimals, as MongoDB does. The results are doubles until an input is a decimal.
[[nodiscard]] static bool run_moving_average(const struct window_rows *rows, const struct window_field *f,
                                             struct column *out, struct error *err) {
  struct column *in = window_evaluate(rows, f->input, value_null(), err);
  if (!in) return false;
  bson_decimal128_t alpha = decimal_of(&f->alpha), rest = decimal_subtract(decimal_from_i64(1), alpha), last;
  bool any = false, decimal = false;
  for (size_t i = 0; i < rows->n; i++) {
    bson_value_t x = column_at(in, i);
    if (value_is_number(&x)) {
      bson_decimal128_t v = decimal_of(&x);
      last = any ? decimal_add(decimal_multiply(v, alpha), decimal_multiply(last, rest)) : v;
      any = true;
      decimal |= is_decimal(&x);
    }
    x = !any ? value_null() : decimal ? value_decimal(last) : value_real(decimal_to_double(last));
    if (!column_add(out, x) || !budget_spend(rows->budget, 20, err)) return false;
  }
  return true;
}

// --- $covariancePop, $covarianceSamp: [x, y] ---

// The means and the sum of the products of the deviations, by Welford's algorithm. A sliding window also removes pairs.
struct pairs {
  int64_t n, decimals;
  double mean_x, mean_y, products;
  int64_t nans, positive, negative; // pairs with NaN or an infinity, which are not part of n and the means
};

// Returns the counter for a pair that is not finite, and NULL for any other pair.
static int64_t *non_finite_count(struct pairs *p, double x, double y) {
  if (isfinite(x) && isfinite(y)) return NULL;
  double sum = x + y;
  return isnan(sum) ? &p->nans : sum > 0 ? &p->positive : &p->negative;
}

static bool read_pair(const bson_value_t *v, bson_value_t pair[2]) {
  size_t n = 0;
  if (!value_is_array(v)) return false;
  for (bson_iter_t it = value_elements(v); bson_iter_next(&it); n++) {
    if (n == 2 || !iter_is_number(&it)) return false;
    pair[n] = *bson_iter_value(&it);
  }
  return n == 2;
}

static void add_pair(struct pairs *p, bson_value_t v) {
  bson_value_t pair[2];
  if (!read_pair(&v, pair)) return;
  double x = value_double(&pair[0]), y = value_double(&pair[1]), off = y - p->mean_y;
  int64_t *count = non_finite_count(p, x, y);
  ++*(count ? count : &p->n);
  if (count) return;
  p->decimals += is_decimal(&pair[0]) && is_decimal(&pair[1]);
  p->mean_x += (x - p->mean_x) / (double)p->n;
  p->mean_y += off / (double)p->n;
  p->products += (x - p->mean_x) * off;
}

static void remove_pair(struct pairs *p, bson_value_t v) {
  bson_value_t pair[2];
  if (!read_pair(&v, pair)) return;
  double x = value_double(&pair[0]), y = value_double(&pair[1]), off = x - p->mean_x;
  int64_t *count = non_finite_count(p, x, y);
  --*(count ? count : &p->n);
  if (count) return;
  if (p->n == 0) {
    *p = (struct pairs){.nans = p->nans, .positive = p->positive, .negative = p->negative};
    return;
  }
  p->decimals -= is_decimal(&pair[0]) && is_decimal(&pair[1]);
  p->mean_x -= off / (double)p->n;
  p->mean_y -= (y - p->mean_y) / (double)p->n;
  p->products -= off * (y - p->mean_y);
}

static bson_value_t covariance(const struct pairs *p, bool sample) {
  int64_t divisor = sample ? p->n - 1 : p->n;
  if (divisor <= 0) return value_null();
  if (p->n == 1) return value_real(0);
  double c = p->products / (double)divisor;
  if (p->positive || p->negative) c = p->positive ? INFINITY : -INFINITY;
  if (p->nans || (p->positive && p->negative)) c = NAN;
  return p->decimals ? value_decimal(decimal_from_double_exact(c)) : value_real(c);
}

[[nodiscard]] static bool run_covariance(const struct window_rows *rows, const struct window_field *f, bool sample,
                                         struct column *out, struct error *err) {
  struct window_ranges ranges;
  struct column *in = window_evaluate(rows, f->input, value_null(), err);
  if (!in || !window_ranges(rows, &f->bounds, &ranges, err)) return false;
  struct pairs p = {0};
  size_t first = 0, end = 0;
  for (size_t i = 0; i < rows->n; i++) {
    struct window_range w = window_range_at(&ranges, i);
    for (; end < w.to; end++) add_pair(&p, column_at(in, end));
    for (; first < w.from; first++) remove_pair(&p, column_at(in, first));
    if (!column_add(out, covariance(&p, sample))) return false;
  }
  return true;
}

[[nodiscard]] static bool run_covariance_pop(const struct window_rows *rows, const struct window_field *f,
                                             struct column *out, struct error *err) {
  return run_covariance(rows, f, false, out, err);
}

[[nodiscard]] static bool run_covariance_samp(const struct window_rows *rows, const struct window_field *f,
                                              struct column *out, struct error *err) {
  return run_covariance(rows, f, true, out, err);
}

// --- $derivative, $integral: {input, unit}, with the sort value as x ---

static bool parse_unit(struct window_parser *p, const bson_value_t *v, struct window_field *f) {
  static const struct {
    const char *name;
    int64_t ms;
  } units[] = {{"week", 7LL * MS_PER_DAY}, {"day", MS_PER_DAY},       {"hour", MS_PER_HOUR},
               {"minute", MS_PER_MINUTE},  {"second", MS_PER_SECOND}, {"millisecond", 1}};
  for (size_t i = 0; i < sizeof units / sizeof *units; i++) {
    if (value_equals_text(v, units[i].name)) f->unit_ms = units[i].ms;
  }
  return f->unit_ms || error_set(p->stage->err, 5490710, "unit must be 'week' or smaller");
}

static bool parse_calculus(struct window_parser *p, const bson_value_t *arg, struct window_field *f) {
  if (!value_is_doc(arg)) return refuse(p, "%s expects an object");
  for (bson_iter_t it = value_elements(arg); bson_iter_next(&it);) {
    const char *key = bson_iter_key(&it);
    bson_value_t v = *bson_iter_value(&it);
    if (strcmp(key, "input") == 0) {
      if (!parse_input(p, &v, f)) return false;
    } else if (strcmp(key, "unit") == 0) {
      if (!parse_unit(p, &v, f)) return false;
    } else {
      return refuse(p, "%s got unexpected argument");
    }
  }
  if (!f->input) return refuse(p, "%s requires an 'input' expression");
  if (p->n_sort != 1) return refuse(p, "%s requires a sortBy");
  return p->has_window || strcmp(p->name, "$derivative") != 0 || refuse(p, "%s requires explicit window bounds");
}

// Checks that each row's sort value is a date if there is a unit, and a number otherwise.
[[nodiscard]] static bool check_places(const struct window_rows *rows, const struct window_field *f, const char *name,
                                       struct column *places, struct error *err) {
  for (size_t i = 0; i < rows->n; i++) {
    bson_value_t x = column_at(places, i);
    bool date = x.value_type == BSON_TYPE_DATE_TIME;
    if (date && !f->unit_ms) return error_set(err, 5624901, "%s where the sortBy is a Date requires an 'unit'", name);
    if (!date && f->unit_ms)
      return error_set(err, 5624900, "%s with 'unit' expects the sortBy field to be a Date", name);
    if (!date && !value_is_number(&x))
      return error_set(err, 5624902, "%s expects the sortBy field to be numeric", name);
  }
  return true;
}

// Returns a - b, which is a decimal if either operand is.
static bson_value_t minus(const bson_value_t *a, const bson_value_t *b) {
  int64_t x, y, difference;
  if (is_decimal(a) || is_decimal(b)) return value_decimal(decimal_subtract(decimal_of(a), decimal_of(b)));
  if (a->value_type != BSON_TYPE_DOUBLE && b->value_type != BSON_TYPE_DOUBLE && value_is_integral(a, &x) &&
      value_is_integral(b, &y) && !ckd_sub(&difference, x, y)) {
    return value_int64(difference);
  }
  return value_real(value_double(a) - value_double(b));
}

static bson_value_t quotient(const bson_value_t *a, const bson_value_t *b) {
  if (is_decimal(a) || is_decimal(b)) return value_decimal(decimal_divide(decimal_of(a), decimal_of(b)));
  return value_real(value_double(a) / value_double(b));
}

// Returns the distance between two sort values, in the function's unit.
static bson_value_t distance(const struct window_field *f, bson_value_t from, bson_value_t to) {
  bson_value_t a = place(&from), b = place(&to), run = minus(&b, &a), unit = value_int64(f->unit_ms);
  return f->unit_ms ? quotient(&run, &unit) : run;
}

[[nodiscard]] static bool slope(const struct window_field *f, struct column *x, struct column *y, struct window_range w,
                                bson_value_t *out, struct error *err) {
  *out = value_null();
  if (w.to - w.from < 2) return true;
  bson_value_t first = column_at(y, w.from), last = column_at(y, w.to - 1);
  if (value_is_nullish(&first) || value_is_nullish(&last)) {
    return error_set(err, 5624903, "$derivative input must not be null or missing");
  }
  if (!value_is_number(&first) || !value_is_number(&last)) {
    return error_set(err, ERR_TypeMismatch, "can't $subtract %s from %s", type_name(first.value_type),
                     type_name(last.value_type));
  }
  bson_value_t run = distance(f, column_at(x, w.from), column_at(x, w.to - 1)), rise = minus(&last, &first);
  if (value_double(&run) != 0) *out = quotient(&rise, &run);
  return true;
}

[[nodiscard]] static bool run_derivative(const struct window_rows *rows, const struct window_field *f,
                                         struct column *out, struct error *err) {
  struct window_ranges ranges;
  struct column *y = window_evaluate(rows, f->input, value_null(), err), *x = window_sorted_by(rows, value_null());
  if (!y || !x || !check_places(rows, f, "$derivative", x, err) || !window_ranges(rows, &f->bounds, &ranges, err))
    return false;
  for (size_t i = 0; i < rows->n; i++) {
    bson_value_t v;
    if (!slope(f, x, y, window_range_at(&ranges, i), &v, err) || !column_add(out, v)) return false;
  }
  return true;
}

// The area from the beginning up to a row.
struct area {
  size_t row;
  long double plain;
  bson_decimal128_t exact; // used if the curve has decimals
  size_t decimals;         // the number of earlier rows that have a decimal
};

struct curve {
  const struct window_field *field;
  struct column *x, *y;
  bool decimals;
};

static bool has_decimal(const struct curve *c, size_t row) {
  bson_value_t x = column_at(c->x, row), y = column_at(c->y, row);
  return is_decimal(&x) || is_decimal(&y);
}

static void extend_area(struct area *a, const struct curve *c, size_t row) {
  for (; a->row < row; a->row++) {
    bson_value_t run = distance(c->field, column_at(c->x, a->row), column_at(c->x, a->row + 1));
    bson_value_t y0 = column_at(c->y, a->row), y1 = column_at(c->y, a->row + 1);
    if (value_is_missing(&y1)) return; // the columns have failed (spill/column.h)
    a->plain += value_double(&run) * (value_double(&y0) + value_double(&y1)) / 2;
    if (!c->decimals) continue;
    bson_decimal128_t both = decimal_add(decimal_of(&y0), decimal_of(&y1));
    a->exact = decimal_add(a->exact, decimal_divide(decimal_multiply(both, decimal_of(&run)), decimal_from_i64(2)));
    a->decimals += has_decimal(c, a->row);
  }
}

static bson_value_t area_of(const struct curve *c, struct area *first, struct area *last, struct window_range w) {
  if (w.to - w.from < 2) return w.to > w.from ? value_int32(0) : value_null();
  extend_area(first, c, w.from);
  extend_area(last, c, w.to - 1);
  if (last->decimals > first->decimals || has_decimal(c, last->row))
    return value_decimal(decimal_subtract(last->exact, first->exact));
  return value_real((double)(last->plain - first->plain));
}

// Uses prefix sums, so the integral over a window is the difference of two areas.
[[nodiscard]] static bool run_integral(const struct window_rows *rows, const struct window_field *f, struct column *out,
                                       struct error *err) {
  struct window_ranges ranges;
  struct column *y = window_evaluate(rows, f->input, value_null(), err), *x = window_sorted_by(rows, value_null());
  if (!y || !x || !check_places(rows, f, "$integral", x, err) || !window_ranges(rows, &f->bounds, &ranges, err))
    return false;
  struct curve c = {f, x, y, false};
  for (size_t i = 0; i < rows->n; i++) {
    bson_value_t v = column_at(y, i);
    if (!value_is_number(&v)) {
      return error_set(err, 5423900,
                       "The input value of $integral window function must be a vector of 2 value, the first value must "
                       "be numeric or date type and the second must be numeric.");
    }
    c.decimals |= has_decimal(&c, i);
  }
  struct area first = {.exact = decimal_from_i64(0)}, last = first;
  for (size_t i = 0; i < rows->n; i++) {
    if (!column_add(out, area_of(&c, &first, &last, window_range_at(&ranges, i)))) return false;
  }
  return true;
}

// --- the table ---

static const struct window_function FUNCTIONS[] = {
    {"$documentNumber", parse_rank, run_document_number},
    {"$rank", parse_rank, run_rank},
    {"$denseRank", parse_rank, run_dense_rank},
    {"$shift", parse_shift, run_shift},
    {"$locf", parse_locf, run_locf},
    {"$linearFill", parse_linear_fill, run_linear_fill},
    {"$expMovingAvg", parse_moving_average, run_moving_average},
    {"$covariancePop", parse_input, run_covariance_pop},
    {"$covarianceSamp", parse_input, run_covariance_samp},
    {"$derivative", parse_calculus, run_derivative},
    {"$integral", parse_calculus, run_integral},
};

const struct window_function *window_function_find(const char *name) {
  static const struct window_function accumulator = {NULL, window_parse_accumulator, window_run_accumulator};
  for (size_t i = 0; i < sizeof FUNCTIONS / sizeof *FUNCTIONS; i++) {
    if (strcmp(FUNCTIONS[i].name, name) == 0) return &FUNCTIONS[i];
  }
  bool other =
      strcmp(name, "$mergeObjects") == 0 || strcmp(name, "$accumulator") == 0 || strcmp(name, "$_jsReduce") == 0;
  return !other && accumulator_find(name) ? &accumulator : NULL;
}
