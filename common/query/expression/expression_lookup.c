// The key of a branch consists of the equalities that the branch tests before any operator that can fail. Branches with
// the same key fields form a table, which is sorted by the values. Only the branches whose key equals the document's
// fields are evaluated, in their original order.
#include "common/query/expression/expression_lookup.h"

#include <string.h>

#include "common/bson/compare.h"
#include "common/query/variables.h"

enum { LEAST_BRANCHES = 8, MOST_FIELDS = 4, MOST_TABLES = 8 };

struct branch {
  const bson_value_t *values[MOST_FIELDS];
  size_t position; // among the operands of the $or
};

struct table {
  const struct expression *fields[MOST_FIELDS];
  size_t n_fields;
  const struct collation *collation;
  struct branch *branches;
  size_t n, capacity;
};

struct lookup {
  struct table tables[MOST_TABLES]; // the first has no key fields, and it takes the branches that fit no other table
  size_t n;
};

static int compare_keys(const void *left, const void *right, void *table) {
  const struct branch *x = left, *y = right;
  const struct table *t = table;
  int order = 0;
  for (size_t i = 0; !order && i < t->n_fields; i++) order = value_compare_by(t->collation, x->values[i], y->values[i]);
  return order;
}

// --- evaluation ---

struct search {
  bson_value_t values[MOST_FIELDS];
  struct branch key;
  const struct branch *next; // NULL if no further branch has the key
};

static void move_to(struct search *s, const struct table *t, size_t i) {
  s->next = i < t->n && !compare_keys(&t->branches[i], &s->key, (void *)t) ? &t->branches[i] : NULL;
}

static bool begin_search(struct search *s, const struct table *t, struct evaluation *v) {
  s->next = NULL;
  for (size_t i = 0; i < t->n_fields; i++) {
    if (!t->fields[i]->eval(t->fields[i], v, &s->values[i])) return false;
    if (value_is_missing(&s->values[i])) return true;
    s->key.values[i] = &s->values[i];
  }
  size_t low = 0;
  for (size_t high = t->n; low < high;) {
    size_t middle = low + (high - low) / 2;
    if (!expr_spend(v, 1)) return false;
    if (compare_keys(&t->branches[middle], &s->key, (void *)t) < 0)
      low = middle + 1;
    else
      high = middle;
  }
  move_to(s, t, low);
  return true;
}

static bool eval_lookup(const struct expression *e, struct evaluation *v, bson_value_t *out) {
  const struct lookup *l = e->extra;
  struct search searches[MOST_TABLES];
  for (size_t i = 0; i < l->n; i++) {
    if (!begin_search(&searches[i], &l->tables[i], v)) return false;
  }
  for (*out = value_bool(false); !out->value.v_bool;) {
    struct search *first = NULL;
    bson_value_t result;
    for (struct search *s = searches; s < searches + l->n; s++) {
      if (s->next && (!first || s->next->position < first->next->position)) first = s;
    }
    if (!first) break;
    if (!expr_argument(e, first->next->position, v, &result)) return false;
    *out = value_bool(expr_truthy(&result));
    const struct table *t = &l->tables[first - searches];
    move_to(first, t, (size_t)(first->next - t->branches) + 1);
  }
  return true;
}

// --- parsing ---

static bool is_operator(const struct expression *e, const char *name) {
  return e->op && !strcmp(e->op->name, name);
}

// Returns whether the expression is a constant, a field or a variable.
static bool is_leaf(const struct expression *e) {
  return !e->op && !e->args;
}

// Adds the equalities of a condition to the key. Returns false if the key must end here.
static bool extend_key(const struct expression *e, struct table *t, struct branch *b) {
  if (is_operator(e, "$and") || (is_operator(e, "$or") && e->n == 1)) {
    for (size_t i = 0; i < e->n; i++) {
      if (!extend_key(e->args[i], t, b)) return false;
    }
    return true;
  }
  bool equality = is_operator(e, "$eq");
  if ((!equality && !is_operator(e, "$ne")) || !is_leaf(e->args[0]) || !is_leaf(e->args[1])) return false;
  bool mirrored = e->args[1]->reads_field;
  const struct expression *field = e->args[mirrored], *value = e->args[!mirrored];
  if (!equality || !field->reads_field || !expr_is_constant(value) || value_is_missing(&value->constant)) return true;
  t->fields[t->n_fields] = field;
  b->values[t->n_fields++] = &value->constant;
  return t->n_fields < MOST_FIELDS;
}

static bool has_same_fields(const struct table *x, const struct table *y) {
  if (x->n_fields != y->n_fields) return false;
  for (size_t i = 0; i < x->n_fields; i++) {
    const struct expression *f = x->fields[i], *g = y->fields[i];
    if (f->eval != g->eval || f->n != g->n) return false;
    for (size_t k = 0; k < f->n; k++) {
      if (strcmp(f->names[k], g->names[k]) != 0) return false;
    }
  }
  return true;
}

static struct table *table_like(struct lookup *l, const struct table *wanted) {
  for (size_t i = 0; i < l->n; i++) {
    if (has_same_fields(&l->tables[i], wanted)) return &l->tables[i];
  }
  if (l->n == MOST_TABLES) return &l->tables[0];
  l->tables[l->n] = *wanted;
  return &l->tables[l->n++];
}

bool expr_prepare_lookup(struct expr_parser *p, struct expression *e) {
  if (e->n < LEAST_BRANCHES) return true;
  struct lookup *l = arena_zalloc(p->arena, sizeof *l);
  l->n = 1;
  for (size_t i = 0; i < e->n; i++) {
    struct table wanted = {.collation = p->vars->collation};
    struct branch b = {.position = i};
    if (!budget_spend(p->vars->budget, 1, p->err)) return false;
    (void)extend_key(e->args[i], &wanted, &b);
    struct table *t = table_like(l, &wanted);
    t->branches = arena_grow(p->arena, t->branches, t->n, &t->capacity, sizeof b);
    t->branches[t->n++] = b;
  }
  if (e->n - l->tables[0].n < LEAST_BRANCHES) return true;
  for (struct table *t = l->tables + 1; t < l->tables + l->n; t++) {
    // The sort is stable, so branches with equal keys keep their order.
    if (!budget_sort_by(p->vars->budget, t->branches, t->n, sizeof *t->branches, compare_keys, t, p->err)) return false;
  }
  e->extra = l;
  e->eval = eval_lookup;
  return true;
}
