// Comparison, boolean and conditional operators.
#include "common/query/expression/expression_families.h"

#include <string.h>

#include "common/bson/compare.h"
#include "common/query/expression/expression_lookup.h"
#include "common/query/variables.h"

// --- comparison, which uses BSON's total order and sorts a missing value below null ---

static int compare(const struct expr_call *c) {
  const bson_value_t *a = &c->args[0], *b = &c->args[1];
  // A missing value sorts just below undefined, so that it equals only another missing value.
  if (value_is_missing(a) || value_is_missing(b)) {
    if (value_is_missing(a) && value_is_missing(b)) return 0;
    if (value_is_missing(a)) return b->value_type == BSON_TYPE_MINKEY ? 1 : -1;
    return a->value_type == BSON_TYPE_MINKEY ? -1 : 1;
  }
  int order = value_compare_by(c->v->collation, a, b);
  return (order > 0) - (order < 0);
}

static bool call_eq(const struct expr_call *c, bson_value_t *out) {
  *out = value_bool(compare(c) == 0);
  return true;
}

static bool call_ne(const struct expr_call *c, bson_value_t *out) {
  *out = value_bool(compare(c) != 0);
  return true;
}

static bool call_gt(const struct expr_call *c, bson_value_t *out) {
  *out = value_bool(compare(c) > 0);
  return true;
}

static bool call_gte(const struct expr_call *c, bson_value_t *out) {
  *out = value_bool(compare(c) >= 0);
  return true;
}

static bool call_lt(const struct expr_call *c, bson_value_t *out) {
  *out = value_bool(compare(c) < 0);
  return true;
}

static bool call_lte(const struct expr_call *c, bson_value_t *out) {
  *out = value_bool(compare(c) <= 0);
  return true;
}

static bool call_cmp(const struct expr_call *c, bson_value_t *out) {
  *out = value_int32(compare(c));
  return true;
}

// --- boolean: $and and $or stop at the first argument that decides ---

static bool eval_until(const struct expression *e, struct evaluation *v, bool deciding, bson_value_t *out) {
  for (size_t i = 0; i < e->n; i++) {
    bson_value_t arg;
    if (!expr_argument(e, i, v, &arg)) return false;
    if (expr_truthy(&arg) != deciding) continue;
    *out = value_bool(deciding);
    return true;
  }
  *out = value_bool(!deciding);
  return true;
}

static bool eval_and(const struct expression *e, struct evaluation *v, bson_value_t *out) {
  return eval_until(e, v, false, out);
}

static bool eval_or(const struct expression *e, struct evaluation *v, bson_value_t *out) {
  return eval_until(e, v, true, out);
}

// Drops the other arguments of $and or $or if a constant decides the result. The constants have already been folded
// into the last argument.
static bool drop_undeciding(struct expr_parser *p, struct expression *e) {
  struct expression **last = e->n ? &e->args[e->n - 1] : NULL;
  if (last && expr_is_checked(p, *last) && expr_truthy(&(*last)->constant) == (e->eval == eval_or)) {
    e->args = last;
    e->n = 1;
  }
  return true;
}

static bool check_or(struct expr_parser *p, struct expression *e) {
  return drop_undeciding(p, e) && expr_prepare_lookup(p, e);
}

static bool call_not(const struct expr_call *c, bson_value_t *out) {
  *out = value_bool(!expr_truthy(&c->args[0]));
  return true;
}

const struct expr_operator EXPR_COMPARE[] = {
    {"$eq", NULL, 2, 2, .call = call_eq},
    {"$ne", NULL, 2, 2, .call = call_ne},
    {"$gt", NULL, 2, 2, .call = call_gt},
    {"$gte", NULL, 2, 2, .call = call_gte},
    {"$lt", NULL, 2, 2, .call = call_lt},
    {"$lte", NULL, 2, 2, .call = call_lte},
    {"$cmp", NULL, 2, 2, .call = call_cmp},
    {"$and", NULL, 0, EXPR_VARIADIC, .eval = eval_and, .commutative = true, .check = drop_undeciding},
    {"$or", NULL, 0, EXPR_VARIADIC, .eval = eval_or, .commutative = true, .check = check_or},
    {"$not", NULL, 1, 1, .call = call_not},
    {NULL},
};

// --- conditional ---

static bool eval_cond(const struct expression *e, struct evaluation *v, bson_value_t *out) {
  bson_value_t test;
  if (!expr_argument(e, 0, v, &test)) return false;
  return expr_argument(e, expr_truthy(&test) ? 1 : 2, v, out);
}

// {$cond: [a, b, c]} or {$cond: {if: a, then: b, else: c}}.
static bool parse_cond(struct expr_parser *p, struct expression *e, const bson_value_t *spec) {
  if (!value_is_doc(spec)) return expr_parse_arguments(p, e, spec);
  static const char *const names[] = {"if", "then", "else"};
  static const int missing[] = {17080, 17081, 17082};
  e->args = arena_zalloc(p->arena, 3 * sizeof(struct expression *));
  e->n = 3;
  for (bson_iter_t it = value_elements(spec); bson_iter_next(&it);) {
    size_t i = 0;
    while (i < 3 && strcmp(names[i], bson_iter_key(&it)) != 0) i++;
    if (i == 3) return error_set(p->err, 17083, "Unrecognized parameter to $cond: %s", bson_iter_key(&it));
    e->args[i] = expr_parse(p, bson_iter_value(&it));
    if (!e->args[i]) return false;
  }
  for (size_t i = 0; i < 3; i++) {
    if (!e->args[i]) return error_set(p->err, missing[i], "Missing '%s' parameter to $cond", names[i]);
  }
  return true;
}

// If both the condition and the branch that it selects are constants, replaces the $cond with that branch.
static bool check_cond(struct expr_parser *p, struct expression *e) {
  if (!expr_is_checked(p, e->args[0])) return true;
  const struct expression *chosen = e->args[expr_truthy(&e->args[0]->constant) ? 1 : 2];
  if (expr_is_checked(p, chosen)) *e = *chosen;
  return true;
}

static bool eval_if_null(const struct expression *e, struct evaluation *v, bson_value_t *out) {
  for (size_t i = 0; i < e->n; i++) {
    if (!expr_argument(e, i, v, out)) return false;
    if (!value_is_nullish(out)) return true;
  }
  return true;
}

static bool check_if_null(struct expr_parser *p, struct expression *e) {
  if (e->n < 2) return error_set(p->err, 1257300, "$ifNull needs at least two arguments, had: %zu", e->n);
  size_t i = 0;
  while (i + 1 < e->n && expr_is_checked(p, e->args[i]) && value_is_nullish(&e->args[i]->constant)) i++;
  if (expr_is_checked(p, e->args[i])) *e = *e->args[i];
  return true;
}

// Arguments: case, then, case, then..., default (NULL when there is none).
static bool eval_switch(const struct expression *e, struct evaluation *v, bson_value_t *out) {
  for (size_t i = 0; i + 1 < e->n; i += 2) {
    bson_value_t test;
    if (!expr_argument(e, i, v, &test)) return false;
    if (expr_truthy(&test)) return expr_argument(e, i + 1, v, out);
  }
  if (e->args[e->n - 1]) return expr_argument(e, e->n - 1, v, out);
  return error_set(v->err, 40066,
                   "$switch could not find a matching branch for an input, and no default was specified.");
}

// Parses an operand of $switch. MongoDB checks only the syntax of one that is dead, which means that a constant case
// keeps it from being evaluated.
static struct expression *parse_operand(struct expr_parser *p, const bson_value_t *spec, bool is_dead) {
  bool fails_late = p->vars->fails_late;
  p->vars->fails_late |= is_dead;
  struct expression *e = expr_parse(p, spec);
  p->vars->fails_late = fails_late;
  return e;
}

static bool is_always(const struct expression *test, bool truth) {
  return expr_is_constant(test) && expr_truthy(&test->constant) == truth;
}

static bool parse_branch(struct expr_parser *p, struct expression *e, size_t i, const bson_value_t *branch,
                         bool is_dead) {
  if (!value_is_doc(branch)) {
    return error_set(p->err, 40062, "$switch expected each branch to be an object, found: %s",
                     value_text(p->arena, branch));
  }
  bson_value_t test = value_missing(), result = value_missing();
  for (bson_iter_t it = value_elements(branch); bson_iter_next(&it);) {
    const char *key = bson_iter_key(&it);
    bool is_case = strcmp(key, "case") == 0;
    if (!is_case && strcmp(key, "then") != 0) {
      return error_set(p->err, 40063, "$switch found an unknown argument to a branch: %s", key);
    }
    *(is_case ? &test : &result) = *bson_iter_value(&it);
  }
  if (value_is_missing(&test)) return error_set(p->err, 40064, "$switch requires each branch have a 'case' expression");
  e->args[i] = parse_operand(p, &test, is_dead);
  if (!e->args[i]) return false;
  if (value_is_missing(&result))
    return error_set(p->err, 40065, "$switch requires each branch have a 'then' expression.");
  e->args[i + 1] = parse_operand(p, &result, is_dead || is_always(e->args[i], false));
  return e->args[i + 1] != NULL;
}

static bool parse_switch(struct expr_parser *p, struct expression *e, const bson_value_t *spec) {
  if (!value_is_doc(spec)) return error_set(p->err, 40060, "$switch requires an object as an argument");
  size_t n = 0;
  for (bson_iter_t it = value_elements(spec); bson_iter_next(&it);) {
    const char *key = bson_iter_key(&it);
    if (strcmp(key, "default") == 0) continue;
    if (strcmp(key, "branches") != 0) return error_set(p->err, 40067, "$switch found an unknown argument: %s", key);
    if (!BSON_ITER_HOLDS_ARRAY(&it)) return error_set(p->err, 40061, "$switch expected an array for 'branches'");
    for (bson_iter_t branch = value_elements(bson_iter_value(&it)); bson_iter_next(&branch);) n++;
  }
  if (n == 0) return error_set(p->err, 40068, "$switch requires at least one branch.");
  e->n = 2 * n + 1;
  e->args = arena_zalloc(p->arena, e->n * sizeof(struct expression *));
  size_t i = 0;
  bool is_decided = false;
  for (bson_iter_t it = value_elements(spec); bson_iter_next(&it);) {
    if (strcmp(bson_iter_key(&it), "default") == 0) {
      e->args[2 * n] = expr_parse(p, bson_iter_value(&it));
      if (!e->args[2 * n]) return false;
      continue;
    }
    for (bson_iter_t branch = value_elements(bson_iter_value(&it)); bson_iter_next(&branch); i += 2) {
      if (!parse_branch(p, e, i, bson_iter_value(&branch), is_decided)) return false;
      is_decided |= is_always(e->args[i], true);
    }
  }
  return true;
}

// Removes the branches with constant cases, so that the $switch is folded if only a constant remains. The result of a
// true case becomes the default.
static bool check_switch(struct expr_parser *p, struct expression *e) {
  struct expression *otherwise = e->args[e->n - 1];
  size_t kept = 0;
  for (size_t i = 0; i + 1 < e->n; i += 2) {
    if (!expr_is_checked(p, e->args[i])) {
      e->args[kept++] = e->args[i];
      e->args[kept++] = e->args[i + 1];
    } else if (is_always(e->args[i], true)) {
      otherwise = e->args[i + 1];
      break;
    }
  }
  e->args[kept] = otherwise;
  e->n = kept + 1;
  return kept || otherwise ||
         error_set(p->err, 40069,
                   "Cannot execute a switch statement where all the cases evaluate to false without a default");
}

const struct expr_operator EXPR_CONDITIONAL[] = {
    {"$cond", NULL, 3, 3, .eval = eval_cond, .parse = parse_cond, .check = check_cond},
    {"$ifNull", NULL, 0, EXPR_VARIADIC, .eval = eval_if_null, .check = check_if_null},
    {"$switch", NULL, 1, 1, .eval = eval_switch, .parse = parse_switch, .check = check_switch},
    {NULL},
};
