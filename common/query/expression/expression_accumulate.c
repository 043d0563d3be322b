// The accumulators of $group, used as expressions over the elements of one array. $sum, $avg, $min, $max, $stdDevPop
// and $stdDevSamp also accept several arguments, and they then treat an array like any other value.
#include "common/query/expression/array_select.h"
#include "common/query/expression/array_view.h"
#include "common/query/expression/expression_families.h"
#include "common/query/pipeline/accumulators/accumulators.h"

// Adds the first n arguments. If that is a single array, adds its elements instead.
static bool take_in(const struct expr_call *c, struct accumulator *a, size_t n) {
  if (n == 1 && value_is_array(c->args)) {
    bson_value_t element;
    for (struct elements at = array_walk(c->args); array_walk_next(&at, &element) && expr_spend(c->v, 1);) {
      if (!a->type->add(a, &element, c->v->err)) return false;
    }
    return !c->v->stopped;
  }
  for (size_t i = 0; i < n && expr_spend(c->v, 1); i++) {
    if (!a->type->add(a, &c->args[i], c->v->err)) return false;
  }
  return !c->v->stopped;
}

static bool accumulate(const struct expr_call *c, bson_value_t *out) {
  struct accumulator a;
  accumulator_init(&a, accumulator_find(c->e->op->name), c->v->scratch);
  a.collation = c->v->collation;
  if (!take_in(c, &a, c->n)) return false;
  a.type->result(&a, c->v->scratch, out);
  return true;
}

// --- $firstN, $lastN, $minN, $maxN: n, input ---

static bool check_n(const struct expr_call *c, int64_t *n) {
  const bson_value_t *v = &c->args[0];
  if (value_is_integral(v, n) && *n > 0) return true;
  const char *text = value_is_missing(v) ? "MISSING" : value_text(c->v->scratch, v);
  if (!value_is_number(v) || !value_is_integral(v, n)) {
    return error_set(c->v->err, value_is_number(v) ? 5787903 : 5787902,
                     "Value for 'n' must be of integral type, but found %s", text);
  }
  return error_set(c->v->err, 5787908, "'n' must be greater than 0, found %s", text);
}

static bool check_arguments(const struct expr_call *c, int64_t *n) {
  return check_n(c, n) && (value_is_array(&c->args[1]) || error_set(c->v->err, 5788200, "Input must be an array"));
}

static bool select_by_position(const struct expr_call *c, bson_value_t *out) {
  int64_t n;
  if (!check_arguments(c, &n)) return false;
  struct array_view view = array_view_of(c, 1);
  *out = array_view_slice(&view, strcmp(c->e->op->name, "$lastN") == 0 ? -n : 0, n);
  return true;
}

static bool select_by_value(const struct expr_call *c, bson_value_t *out) {
  int64_t n;
  if (!check_arguments(c, &n)) return false;
  struct selection s = {.descending = strcmp(c->e->op->name, "$maxN") == 0, .skips_null = true, .limit = (size_t)n};
  *out = array_select(c->v, &c->args[1], s);
  return true;
}

// --- $median, $percentile: input, method, p ---

static bool accumulate_quantiles(const struct expr_call *c, bson_value_t *out) {
  struct accumulator_call call = {.type = accumulator_find(c->e->op->name), .budget = c->v->budget};
  struct accumulator a;
  if (!accumulator_check_method(c->e->op->name, &c->args[1], c->v->err)) return false;
  if (c->n > 2 && !accumulator_check_quantiles(&c->args[2], c->v->scratch, &call, c->v->err)) return false;
  accumulator_init(&a, call.type, c->v->scratch);
  a.call = &call;
  a.type->begin(&a, 1);
  if (!take_in(c, &a, 1)) return false;
  a.type->result(&a, c->v->scratch, out);
  return expr_spend(c->v, 0); // an interrupted result is incomplete
}

static bool check_percentile(struct expr_parser *p, struct expression *e) {
  return expr_is_constant(e->args[2]) ||
         error_set(p->err, 7750300, "The $percentile 'p' field must be an array of constant values");
}

const struct expr_operator EXPR_ACCUMULATE[] = {
    {.name = "$sum", .max = EXPR_VARIADIC, .call = accumulate, .commutative = true},
    {.name = "$avg", .max = EXPR_VARIADIC, .call = accumulate},
    {.name = "$min", .max = EXPR_VARIADIC, .call = accumulate, .commutative = true},
    {.name = "$max", .max = EXPR_VARIADIC, .call = accumulate, .commutative = true},
    {.name = "$stdDevPop", .max = EXPR_VARIADIC, .call = accumulate},
    {.name = "$stdDevSamp", .max = EXPR_VARIADIC, .call = accumulate},
    {"$firstN", "n*5787906 input*5787907", 0, 0, .call = select_by_position, .no_object = 5787801,
     .no_such_field = 5787901},
    {"$lastN", "n*5787906 input*5787907", 0, 0, .call = select_by_position, .no_object = 5787801,
     .no_such_field = 5787901, .views = VIEWS_SECOND},
    {"$minN", "n*5787906 input*5787907", 0, 0, .call = select_by_value, .no_object = 5787900, .no_such_field = 5787901},
    {"$maxN", "n*5787906 input*5787907", 0, 0, .call = select_by_value, .no_object = 5787900, .no_such_field = 5787901},
    {"$median", "input*40414 method*40414", 0, 0, .call = accumulate_quantiles, .no_object = 7436201,
     .no_such_field = 40415},
    {"$percentile", "input*40414 method*40414 p*40414", 0, 0, .call = accumulate_quantiles, .check = check_percentile,
     .no_object = 7436200, .no_such_field = 40415},
    {NULL},
};
