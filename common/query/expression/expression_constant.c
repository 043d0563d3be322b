// Constants and constant folding. Folding affects results, because it changes the rounding of sums, and because it
// reports errors in expressions whose value no document needs. Expressions are therefore folded exactly where MongoDB
// folds them.
#include "common/query/expression/expression_internal.h"
#include "common/query/variables.h"

static bool eval_constant(const struct expression *e, struct evaluation *v, bson_value_t *out) {
  *out = e->constant;
  return true;
}

struct expression *expr_constant(struct arena *a, bson_value_t v) {
  struct expression *e = arena_zalloc(a, sizeof *e);
  e->eval = eval_constant;
  e->constant = v;
  return e;
}

bool expr_is_constant(const struct expression *e) {
  return e->eval == eval_constant;
}

bool expr_is_checked(const struct expr_parser *p, const struct expression *e) {
  return e && expr_is_constant(e) && !e->late && !p->vars->fails_late;
}

bool expr_all_checked(const struct expr_parser *p, const struct expression *e) {
  for (size_t i = 0; i < e->n; i++) {
    if (e->args[i] && !expr_is_checked(p, e->args[i])) return false;
  }
  return !p->vars->fails_late;
}

struct expression *expr_fold(struct expr_parser *p, struct expression *e) {
  if (e->op && e->op->volatile_value) return e;
  for (size_t i = 0; i < e->n; i++) {
    if (e->args[i] && !expr_is_constant(e->args[i])) return e;
  }
  static const uint8_t empty[] = {5, 0, 0, 0, 0};
  bool late = !expr_all_checked(p, e) || (e->op && e->op->fails != FAILS_AT_ONCE);
  struct evaluation v = {.scratch = p->arena,
                         .doc = arena_bson_view(p->arena, empty, sizeof empty),
                         .err = late ? NULL : p->err,
                         .budget = &p->vars->folding,
                         .collation = p->vars->collation};
  v.slots = arena_alloc(p->arena, p->vars->n_slots * sizeof *v.slots);
  bson_value_t result;
  int64_t before = v.budget->left;
  bool ok = e->eval(e, &v, &result);
  // After an expensive folding, make the parser's own budget check for interruptions at its next spending.
  if (before - v.budget->left >= BUDGET_ROUND) budget_owe(BUDGET_ROUND);
  if (!ok) return p->vars->folding.left > 0 && !late ? NULL : e;
  struct expression *folded = expr_constant(p->arena, result);
  folded->late = late;
  return folded;
}

// Applies the operator of `e` to some of its arguments, and folds the result.
static struct expression *fold_some(struct expr_parser *p, const struct expression *e, struct expression **args,
                                    size_t n) {
  if (n == 1) return args[0];
  struct expression *part = arena_memdup(p->arena, e, sizeof *e);
  part->args = arena_memdup(p->arena, args, n * sizeof(struct expression *));
  part->n = n;
  return expr_fold(p, part);
}

// Returns true if the arguments of `arg` can be moved into `e`. An operator with a single argument does not qualify,
// because that argument may be an array of operands, as in $sum. Long lists are not moved, because each level would
// copy them again.
static bool is_spliced(const struct expression *e, const struct expression *arg) {
  enum { FEW = 16 };
  return arg->op == e->op && e->n > 1 && arg->n > 1 && arg->n <= FEW;
}

// op(op(a, b), c) becomes op(a, b, c).
static void flatten(struct expr_parser *p, struct expression *e) {
  size_t n = 0;
  for (size_t i = 0; i < e->n; i++) n += is_spliced(e, e->args[i]) ? e->args[i]->n : 1;
  if (n == e->n || p->vars->fails_late) return;
  struct expression **all = arena_alloc(p->arena, n * sizeof(struct expression *)), **to = all;
  for (size_t i = 0; i < e->n; i++) {
    struct expression *arg = e->args[i];
    if (!is_spliced(e, arg))
      *to++ = arg;
    else
      for (size_t k = 0; k < arg->n; k++) *to++ = arg->args[k];
  }
  e->args = all;
  e->n = n;
}

bool expr_gather_constants(struct expr_parser *p, struct expression *e) {
  flatten(p, e);
  struct expression **constants = arena_alloc(p->arena, e->n * sizeof(struct expression *));
  size_t n = 0, others = 0;
  for (size_t i = 0; i < e->n; i++) {
    if (expr_is_checked(p, e->args[i]))
      constants[n++] = e->args[i];
    else
      e->args[others++] = e->args[i];
  }
  if (!others || !n) return true;
  e->n = others + 1;
  e->args[others] = fold_some(p, e, constants, n);
  return e->args[others] != NULL;
}

bool expr_fold_neighbours(struct expr_parser *p, struct expression *e) {
  if (expr_all_checked(p, e)) return true;
  flatten(p, e);
  size_t kept = 0;
  for (size_t from = 0, to; from < e->n; from = to) {
    to = from + 1;
    while (to < e->n && expr_is_checked(p, e->args[from]) && expr_is_checked(p, e->args[to])) to++;
    e->args[kept] = fold_some(p, e, e->args + from, to - from);
    if (!e->args[kept++]) return false;
  }
  e->n = kept;
  return true;
}

bool expr_fold_leading(struct expr_parser *p, struct expression *e) {
  size_t n = 0;
  while (n < e->n && expr_is_checked(p, e->args[n])) n++;
  if (n < 2 || n == e->n) return true;
  e->args[n - 1] = fold_some(p, e, e->args, n);
  e->args += n - 1;
  e->n -= n - 1;
  return e->args[0] != NULL;
}
