// Window functions that are no accumulators: positions, $shift, filling up, and those of pairs of numbers.
#include <math.h>
#include <string.h>

#include "common/bson/compare.h"
#include "common/bson/path.h"
#include "common/query/dates.h"
#include "common/query/numbers/decimal.h"
#include "common/query/pipeline/window.h"
#include "common/query/type_names.h"

enum { ERR_NEEDS_ONE_KEY = 605001 };

// `why` says %s for the function's name.
#define refuse(p, why) error_set((p)->stage->err, ERR_FailedToParse, why, (p)->name)

static bool parse_input(struct window_parser *p, const bson_value_t *v, struct window_field *f) {
  f->input = expression_parse(p->stage->arena, v, p->stage->vars, p->stage->err);
  return f->input != NULL;
}

static bool no_window(struct window_parser *p) {
  return !p->has_window || refuse(p, "'window' field is not allowed in %s");
}

// What the input gives for each row; nothing is null.
static bson_value_t *evaluate(const struct window_rows *rows, const struct expression *input, struct error *err) {
  bson_value_t *out = arena_alloc(rows->arena, rows->n * sizeof *out);
  for (size_t i = 0; i < rows->n; i++) {
    if (!expression_eval(input, rows->arena, rows->docs[i], &out[i], err)) return NULL;
    if (value_is_missing(&out[i])) out[i] = value_null();
  }
  return out;
}

static bson_value_t *sorted_by(const struct window_rows *rows) {
  bson_value_t *out = arena_alloc(rows->arena, rows->n * sizeof *out);
  for (size_t i = 0; i < rows->n; i++) {
    if (!path_get(rows->docs[i], rows->sort_path, &out[i])) out[i] = value_null();
  }
  return out;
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

static bool run_document_number(const struct window_rows *rows, const struct window_field *f, bson_value_t *out,
                                struct error *err) {
  for (size_t i = 0; i < rows->n; i++) out[i] = value_number((int64_t)i + 1);
  return true;
}

static bool run_ranks(const struct window_rows *rows, bool dense, bson_value_t *out, struct error *err) {
  struct buf keys[2] = {{0}, {0}}; // of this row and of the one before
  int64_t rank = 0;
  bool ok = true;
  for (size_t i = 0; i < rows->n && ok; i++) {
    struct buf *key = &keys[i % 2], *before = &keys[(i + 1) % 2];
    buf_clear(key);
    sort_key_append(rows->sort, rows->docs[i], key);
    bool tied = i && key->len == before->len && memcmp(key->data, before->data, key->len) == 0;
    if (!tied) rank = dense ? rank + 1 : (int64_t)i + 1;
    out[i] = value_number(rank);
    ok = budget_spend(rows->budget, 4, err);
  }
  buf_free(&keys[0]);
  buf_free(&keys[1]);
  return ok;
}

static bool run_rank(const struct window_rows *rows, const struct window_field *f, bson_value_t *out,
                     struct error *err) {
  return run_ranks(rows, false, out, err);
}

static bool run_dense_rank(const struct window_rows *rows, const struct window_field *f, bson_value_t *out,
                           struct error *err) {
  return run_ranks(rows, true, out, err);
}

// --- $shift: {output, by, default} ---

static bool parse_default(struct window_parser *p, const bson_value_t *v, struct window_field *f) {
  const struct expression *e = expression_parse(p->stage->arena, v, p->stage->vars, p->stage->err);
  if (!e) return false;
  return expression_is_constant(e, &f->fallback) || refuse(p, "'%s:default' expression must yield a constant value.");
}

static bool parse_shift(struct window_parser *p, const bson_value_t *arg, struct window_field *f) {
  bson_iter_t it;
  bool by = false;
  f->fallback = value_null();
  if (p->has_window) return refuse(p, "'%s' does not accept a 'window' field");
  if (!p->sort) return refuse(p, "'%s' requires a sortBy");
  if (!value_is_doc(arg)) return refuse(p, "Argument to %s must be an object");
  for (value_iter(arg, &it); bson_iter_next(&it);) {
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

static bool run_shift(const struct window_rows *rows, const struct window_field *f, bson_value_t *out,
                      struct error *err) {
  for (size_t i = 0; i < rows->n; i++) {
    int64_t from = (int64_t)i + f->by;
    out[i] = value_missing();
    if (from >= 0 && from < (int64_t)rows->n &&
        !expression_eval(f->input, rows->arena, rows->docs[from], &out[i], err)) {
      return false;
    }
    if (value_is_missing(&out[i])) out[i] = f->fallback;
  }
  return true;
}

// --- $locf, $linearFill ---

static bool parse_locf(struct window_parser *p, const bson_value_t *arg, struct window_field *f) {
  return no_window(p) && parse_input(p, arg, f);
}

static bool run_locf(const struct window_rows *rows, const struct window_field *f, bson_value_t *out,
                     struct error *err) {
  const bson_value_t *in = evaluate(rows, f->input, err);
  if (!in) return false;
  for (size_t i = 0; i < rows->n; i++) out[i] = value_is_nullish(&in[i]) && i ? out[i - 1] : in[i];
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

static bool run_linear_fill(const struct window_rows *rows, const struct window_field *f, bson_value_t *out,
                            struct error *err) {
  const bson_value_t *in = evaluate(rows, f->input, err);
  if (!in) return false;
  const bson_value_t *x = sorted_by(rows);
  size_t known = rows->n; // the last row that has a value
  for (size_t i = 0; i < rows->n; i++) {
    if (!value_is_number(&x[i]) && x[i].value_type != BSON_TYPE_DATE_TIME) {
      return error_set(err, ERR_TypeMismatch, "Value of the sortBy field must be numeric or a date, but found %s",
                       type_name(x[i].value_type));
    }
    if (i && value_compare(&x[i], &x[i - 1]) == 0) {
      return error_set(err, 6050106, "There can be no repeated values in the sort field");
    }
    out[i] = in[i];
    if (value_is_nullish(&in[i])) {
      out[i] = value_null();
      continue;
    }
    if (!value_is_number(&in[i])) {
      return error_set(err, ERR_TypeMismatch, "Value to be filled must be numeric or nullish, but found %s",
                       type_name(in[i].value_type));
    }
    for (size_t k = known + 1; known < rows->n && k < i; k++)
      out[k] = between(&x[k], &x[known], &x[i], &in[known], &in[i]);
    known = i;
  }
  return true;
}

// --- $expMovingAvg: {input, N} or {input, alpha} ---

static bool bad_average(struct window_parser *p) {
  return refuse(p, "%s sub object must have exactly two fields: An 'input' field, and either an 'N' field or an "
                   "'alpha' field");
}

static bool parse_moving_average(struct window_parser *p, const bson_value_t *arg, struct window_field *f) {
  bson_iter_t it;
  int64_t n;
  size_t fields = 0;
  if (!p->sort) return refuse(p, "%s requires an explicit 'sortBy'");
  if (!no_window(p)) return false;
  if (!value_is_doc(arg)) return refuse(p, "%s must have exactly one argument that is an object");
  for (value_iter(arg, &it); bson_iter_next(&it); fields++) {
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

// In decimals, as MongoDB; what comes out is a double until a decimal was among the numbers.
static bool run_moving_average(const struct window_rows *rows, const struct window_field *f, bson_value_t *out,
                               struct error *err) {
  const bson_value_t *in = evaluate(rows, f->input, err);
  if (!in) return false;
  bson_decimal128_t alpha = decimal_of(&f->alpha), rest = decimal_subtract(decimal_from_i64(1), alpha), last;
  bool any = false, decimal = false;
  for (size_t i = 0; i < rows->n; i++) {
    if (value_is_number(&in[i])) {
      bson_decimal128_t v = decimal_of(&in[i]);
      last = any ? decimal_add(decimal_multiply(v, alpha), decimal_multiply(last, rest)) : v;
      any = true;
      decimal |= is_decimal(&in[i]);
    }
    out[i] = !any ? value_null() : decimal ? value_decimal(last) : value_real(decimal_to_double(last));
    if (!budget_spend(rows->budget, 20, err)) return false;
  }
  return true;
}

// --- $covariancePop, $covarianceSamp: [x, y] ---

// Means and the sum of products of distances from them, by Welford's algorithm; a sliding window takes pairs out again.
struct pairs {
  int64_t n, decimals;
  double mean_x, mean_y, products;
};

static bool read_pair(const bson_value_t *v, bson_value_t pair[2]) {
  bson_iter_t it;
  size_t n = 0;
  if (!value_is_array(v)) return false;
  for (value_iter(v, &it); bson_iter_next(&it); n++) {
    if (n == 2 || !iter_is_number(&it)) return false;
    pair[n] = *bson_iter_value(&it);
  }
  return n == 2;
}

static void add_pair(struct pairs *p, const bson_value_t *v) {
  bson_value_t pair[2];
  if (!read_pair(v, pair)) return;
  double x = value_double(&pair[0]), y = value_double(&pair[1]), off = y - p->mean_y;
  p->n++;
  p->decimals += is_decimal(&pair[0]) && is_decimal(&pair[1]);
  p->mean_x += (x - p->mean_x) / (double)p->n;
  p->mean_y += off / (double)p->n;
  p->products += (x - p->mean_x) * off;
}

static void remove_pair(struct pairs *p, const bson_value_t *v) {
  bson_value_t pair[2];
  if (!read_pair(v, pair)) return;
  if (--p->n == 0) {
    *p = (struct pairs){0};
    return;
  }
  double x = value_double(&pair[0]), y = value_double(&pair[1]), off = x - p->mean_x;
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
  return p->decimals ? value_decimal(decimal_from_double_exact(c)) : value_real(c);
}

static bool run_covariance(const struct window_rows *rows, const struct window_field *f, bool sample, bson_value_t *out,
                           struct error *err) {
  size_t *from = arena_alloc(rows->arena, rows->n * sizeof *from), *to = arena_alloc(rows->arena, rows->n * sizeof *to);
  const bson_value_t *in = evaluate(rows, f->input, err);
  if (!in || !window_ranges(rows, &f->bounds, from, to, err)) return false;
  struct pairs p = {0};
  size_t first = 0, end = 0;
  for (size_t i = 0; i < rows->n; i++) {
    for (; end < to[i]; end++) add_pair(&p, &in[end]);
    for (; first < from[i]; first++) remove_pair(&p, &in[first]);
    out[i] = covariance(&p, sample);
    if (!budget_spend(rows->budget, 4, err)) return false;
  }
  return true;
}

static bool run_covariance_pop(const struct window_rows *rows, const struct window_field *f, bson_value_t *out,
                               struct error *err) {
  return run_covariance(rows, f, false, out, err);
}

static bool run_covariance_samp(const struct window_rows *rows, const struct window_field *f, bson_value_t *out,
                                struct error *err) {
  return run_covariance(rows, f, true, out, err);
}

// --- $derivative, $integral: {input, unit}, over what is sorted by ---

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
  bson_iter_t it;
  if (!value_is_doc(arg)) return refuse(p, "%s expects an object");
  for (value_iter(arg, &it); bson_iter_next(&it);) {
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

// Whether all rows are sorted by what the unit asks for.
static bool check_places(const struct window_rows *rows, const struct window_field *f, const char *name,
                         const bson_value_t *x, struct error *err) {
  for (size_t i = 0; i < rows->n; i++) {
    bool date = x[i].value_type == BSON_TYPE_DATE_TIME;
    if (date && !f->unit_ms) return error_set(err, 5624901, "%s where the sortBy is a Date requires an 'unit'", name);
    if (!date && f->unit_ms)
      return error_set(err, 5624900, "%s with 'unit' expects the sortBy field to be a Date", name);
    if (!date && !value_is_number(&x[i]))
      return error_set(err, 5624902, "%s expects the sortBy field to be numeric", name);
  }
  return true;
}

// (a - b), as a decimal when one of them is one.
static bson_value_t minus(const bson_value_t *a, const bson_value_t *b) {
  int64_t x, y, difference;
  if (is_decimal(a) || is_decimal(b)) return value_decimal(decimal_subtract(decimal_of(a), decimal_of(b)));
  if (a->value_type != BSON_TYPE_DOUBLE && b->value_type != BSON_TYPE_DOUBLE && value_is_integral(a, &x) &&
      value_is_integral(b, &y) && !__builtin_sub_overflow(x, y, &difference)) {
    return value_int64(difference);
  }
  return value_real(value_double(a) - value_double(b));
}

static bson_value_t quotient(const bson_value_t *a, const bson_value_t *b) {
  if (is_decimal(a) || is_decimal(b)) return value_decimal(decimal_divide(decimal_of(a), decimal_of(b)));
  return value_real(value_double(a) / value_double(b));
}

// What lies between two places, in units.
static bson_value_t distance(const struct window_field *f, const bson_value_t *from, const bson_value_t *to) {
  bson_value_t a = place(from), b = place(to), run = minus(&b, &a), unit = value_int64(f->unit_ms);
  return f->unit_ms ? quotient(&run, &unit) : run;
}

static bool run_derivative(const struct window_rows *rows, const struct window_field *f, bson_value_t *out,
                           struct error *err) {
  size_t *from = arena_alloc(rows->arena, rows->n * sizeof *from), *to = arena_alloc(rows->arena, rows->n * sizeof *to);
  const bson_value_t *y = evaluate(rows, f->input, err), *x = sorted_by(rows);
  if (!y || !check_places(rows, f, "$derivative", x, err) || !window_ranges(rows, &f->bounds, from, to, err))
    return false;
  for (size_t i = 0; i < rows->n; i++) {
    out[i] = value_null();
    if (to[i] - from[i] < 2) continue;
    size_t first = from[i], last = to[i] - 1;
    if (value_is_nullish(&y[first]) || value_is_nullish(&y[last])) {
      return error_set(err, 5624903, "$derivative input must not be null or missing");
    }
    if (!value_is_number(&y[first]) || !value_is_number(&y[last])) {
      return error_set(err, ERR_TypeMismatch, "can't $subtract %s from %s", type_name(y[first].value_type),
                       type_name(y[last].value_type));
    }
    bson_value_t run = distance(f, &x[first], &x[last]), rise = minus(&y[last], &y[first]);
    if (value_double(&run) != 0) out[i] = quotient(&rise, &run);
  }
  return true;
}

// The area up to each row, and how many decimals made it.
struct areas {
  long double *plain;
  bson_decimal128_t *exact; // NULL without decimals
  size_t *decimals;
};

static void add_area(struct areas *a, const struct window_field *f, const bson_value_t *x, const bson_value_t *y,
                     size_t i) {
  bson_value_t run = distance(f, &x[i - 1], &x[i]);
  a->plain[i] = a->plain[i - 1] + value_double(&run) * (value_double(&y[i - 1]) + value_double(&y[i])) / 2;
  if (!a->exact) return;
  bson_decimal128_t both = decimal_add(decimal_of(&y[i - 1]), decimal_of(&y[i]));
  bson_decimal128_t part = decimal_divide(decimal_multiply(both, decimal_of(&run)), decimal_from_i64(2));
  a->exact[i] = decimal_add(a->exact[i - 1], part);
}

// By sums from the beginning: that of a window is the difference of two.
static bool run_integral(const struct window_rows *rows, const struct window_field *f, bson_value_t *out,
                         struct error *err) {
  size_t n = rows->n, *from = arena_alloc(rows->arena, n * sizeof *from),
         *to = arena_alloc(rows->arena, n * sizeof *to);
  const bson_value_t *y = evaluate(rows, f->input, err), *x = sorted_by(rows);
  if (!y || !check_places(rows, f, "$integral", x, err) || !window_ranges(rows, &f->bounds, from, to, err))
    return false;
  struct areas a = {.plain = arena_alloc(rows->arena, n * sizeof *a.plain),
                    .decimals = arena_alloc(rows->arena, (n + 1) * sizeof *a.decimals)};
  a.decimals[0] = 0;
  for (size_t i = 0; i < n; i++) {
    if (!value_is_number(&y[i])) {
      return error_set(err, 5423900,
                       "The input value of $integral window function must be a vector of 2 value, the first value must "
                       "be numeric or date type and the second must be numeric.");
    }
    a.decimals[i + 1] = a.decimals[i] + (is_decimal(&y[i]) || is_decimal(&x[i]));
  }
  if (a.decimals[n]) a.exact = arena_alloc(rows->arena, n * sizeof *a.exact);
  a.plain[0] = 0;
  if (a.exact) a.exact[0] = decimal_from_i64(0);
  for (size_t i = 1; i < n; i++) {
    add_area(&a, f, x, y, i);
    if (!budget_spend(rows->budget, a.exact ? 20 : 2, err)) return false;
  }
  for (size_t i = 0; i < n; i++) {
    size_t length = to[i] - from[i], last = to[i] - 1;
    if (length < 2)
      out[i] = length ? value_int32(0) : value_null();
    else if (a.decimals[to[i]] > a.decimals[from[i]])
      out[i] = value_decimal(decimal_subtract(a.exact[last], a.exact[from[i]]));
    else
      out[i] = value_real((double)(a.plain[last] - a.plain[from[i]]));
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
  bool other = strcmp(name, "$mergeObjects") == 0 || strcmp(name, "$accumulator") == 0;
  return !other && accumulator_find(name) ? &accumulator : NULL;
}
