// Set operators. A set is an array without regard to order and repetition; results are in ascending order.
#include <stdlib.h>

#include "common/base/memory.h"
#include "common/bson/compare.h"
#include "common/query/expression/array_view.h"
#include "common/query/expression/expression_families.h"
#include "common/query/type_names.h"

struct member {
  bson_value_t value;
  const struct collation *collation; // is repeated in each member, because the comparator receives no context
};

struct set {
  struct member *members; // ascending, each once
  size_t n;
};

static const char *name_of(const bson_value_t *v) {
  return type_name(v->value_type);
}

static int by_value(const void *a, const void *b) {
  const struct member *x = a, *y = b;
  return value_compare_by(x->collation, &x->value, &y->value);
}

static void make_unique(struct evaluation *v, struct set *s) {
  // The evaluation is stopped, so the call will fail.
  if (!expr_sort(v, s->members, s->n, sizeof *s->members, by_value)) s->n = 0;
  size_t n = 0;
  for (size_t i = 0; i < s->n && expr_spend(v, 0); i++) {
    if (n == 0 || by_value(&s->members[n - 1], &s->members[i]) != 0) s->members[n++] = s->members[i];
  }
  s->n = n;
}

// Returns the elements in their order. They form a set only after make_unique().
static struct set members_of(struct evaluation *v, const bson_value_t *array) {
  struct set s = {arena_alloc(v->scratch, array_length(array) * sizeof *s.members), 0};
  bson_value_t element;
  for (struct elements at = array_walk(array); array_walk_next(&at, &element) && expr_spend(v, 1);)
    s.members[s.n++] = (struct member){element, v->collation};
  return s;
}

static const struct member *find(const struct set *s, const bson_value_t *v) {
  if (!s->n) return NULL;
  struct member wanted = {*v, s->members[0].collation};
  return bsearch(&wanted, s->members, s->n, sizeof *s->members, by_value);
}

static bson_value_t to_array(struct evaluation *v, const struct set *s) {
  struct array_builder list;
  array_begin(&list, v);
  for (size_t i = 0; i < s->n; i++) array_add(&list, &s->members[i].value);
  return array_end(&list);
}

// Checks the arguments from left to right, up to the first that is not an array. Sets *null if that argument is
// nullish, and fails with `code` otherwise.
static bool arrays_or_null(const struct expr_call *c, int code, bool *null) {
  *null = false;
  for (size_t i = 0; i < c->n && !*null; i++) {
    *null = value_is_nullish(&c->args[i]);
    if (*null || value_is_array(&c->args[i])) continue;
    return error_set(c->v->err, code, "All operands of %s must be arrays. One argument is of type: %s", c->e->op->name,
                     name_of(&c->args[i]));
  }
  return true;
}

// A union while it is collected. Duplicates are removed whenever the list is full, so that its size follows the result
// and not the arguments.
struct growing_set {
  struct set all; // on the heap
  size_t cap;
  size_t sorted; // the length of the part at the start that is ascending and has no duplicates
  size_t next;   // the position after the last member that was found in that part
};

static void free_growing_set(struct growing_set *s) {
  memory_free(s->all.members);
}

// Searches the sorted part. Arguments are often ascending, so the successor of the last result is tried first.
static bool is_known(struct growing_set *s, const struct member *m) {
  bool is_next = s->next < s->sorted && by_value(&s->all.members[s->next], m) == 0;
  const struct member *at =
      is_next ? &s->all.members[s->next] : find(&(struct set){s->all.members, s->sorted}, &m->value);
  if (at) s->next = (size_t)(at - s->all.members) + 1;
  return at != NULL;
}

// Adds a value. Fails if the evaluation was stopped.
static bool add_member(struct evaluation *v, struct growing_set *s, const bson_value_t *value) {
  enum { WORTH_SORTING = 4096 };
  struct member m = {*value, v->collation};
  if (is_known(s, &m)) return expr_spend(v, 4);
  if (s->all.n == s->cap) {
    if (s->cap >= WORTH_SORTING) {
      make_unique(v, &s->all);
      s->sorted = s->all.n;
    }
    if (s->all.n >= s->cap / 2) s->cap = s->cap ? 2 * s->cap : 16;
    s->all.members = memory_resize(s->all.members, s->cap * sizeof m);
  }
  s->all.members[s->all.n++] = m;
  return expr_spend(v, 4);
}

static bool call_set_union(const struct expr_call *c, bson_value_t *out) {
  bool null;
  *out = value_null();
  if (!arrays_or_null(c, 17043, &null) || null) return null;
  struct growing_set s __attribute__((cleanup(free_growing_set))) = {0};
  bson_value_t element;
  for (size_t i = 0; i < c->n; i++) {
    for (struct elements at = array_walk(&c->args[i]); array_walk_next(&at, &element);) {
      if (!add_member(c->v, &s, &element)) return false;
    }
  }
  make_unique(c->v, &s.all);
  *out = to_array(c->v, &s.all);
  return true;
}

// Removes the members that argument i lacks. Of equal values, such as 1 and 1.0, the result has the earliest one of the
// first argument.
static void keep_common(const struct expr_call *c, size_t i, struct set *s) {
  struct array_view view __attribute__((cleanup(array_view_free))) = array_view_of(c, i);
  size_t n = 0;
  for (size_t k = 0; k < s->n && expr_spend(c->v, 1); k++) {
    size_t offset = array_view_find(&view, &s->members[k].value);
    if (!offset) continue;
    struct elements at = array_walk_from(view.array, offset);
    if (i == 0) (void)array_walk_next(&at, &s->members[k].value);
    s->members[n++] = s->members[k];
  }
  s->n = n;
}

// Only the shortest argument is traversed, so a long constant costs nothing once it has its hash table.
static bool call_set_intersection(const struct expr_call *c, bson_value_t *out) {
  bool null;
  *out = value_null();
  if (!arrays_or_null(c, 17047, &null) || null) return null;
  struct set result = {NULL, 0};
  size_t shortest = 0;
  for (size_t i = 1; i < c->n; i++) {
    if (expr_value_bytes(&c->args[i]) < expr_value_bytes(&c->args[shortest])) shortest = i;
  }
  if (c->n) result = members_of(c->v, &c->args[shortest]);
  for (size_t i = 0; i < c->n && result.n; i++) {
    if (i != shortest) keep_common(c, i, &result);
  }
  make_unique(c->v, &result);
  *out = to_array(c->v, &result);
  return true;
}

// The result has the order of the first array, without duplicates.
static bool call_set_difference(const struct expr_call *c, bson_value_t *out) {
  *out = value_null();
  if (value_is_nullish(&c->args[0]) || value_is_nullish(&c->args[1])) return true;
  for (size_t i = 0; i < 2; i++) {
    if (value_is_array(&c->args[i])) continue;
    return error_set(c->v->err, i ? 17049 : 17048,
                     "both operands of $setDifference must be arrays. %s argument is of type: %s",
                     i ? "Second" : "First", name_of(&c->args[i]));
  }
  struct array_view all __attribute__((cleanup(array_view_free))) = array_view_of(c, 0);
  struct array_view without __attribute__((cleanup(array_view_free))) = array_view_of(c, 1);
  struct array_builder list;
  bson_value_t element;
  array_begin(&list, c->v);
  for (struct elements at = array_walk(all.array); array_walk_next(&at, &element) && expr_spend(c->v, 1);) {
    if (!array_view_find(&without, &element) && array_view_find(&all, &element) == at.at) array_add_element(&list, &at);
  }
  *out = array_end(&list);
  return true;
}

static bool is_subset(const bson_value_t *array, struct array_view *of) {
  bson_value_t element;
  for (struct elements at = array_walk(array); array_walk_next(&at, &element);) {
    if (!array_view_find(of, &element)) return false;
  }
  return true;
}

[[nodiscard]] static bool subset_takes(struct error *err, int code, const char *which, const bson_value_t *v) {
  return value_is_array(v) ||
         error_set(err, code, "both operands of $setIsSubset must be arrays. %s argument is of type: %s", which,
                   name_of(v));
}

// If the second argument is a constant, MongoDB uses a special operator with other error codes. e->extra marks that
// case.
static bool check_set_is_subset(struct expr_parser *p, struct expression *e) {
  if (expr_all_checked(p, e) || !expr_is_checked(p, e->args[1])) return true;
  e->extra = e->args[1];
  return subset_takes(p->err, 17311, "Second", &e->args[1]->constant);
}

static bool call_set_is_subset(const struct expr_call *c, bson_value_t *out) {
  if (!subset_takes(c->v->err, c->e->extra ? 17310 : 17046, "First", &c->args[0]) ||
      !subset_takes(c->v->err, 17042, "Second", &c->args[1]))
    return false;
  struct array_view second __attribute__((cleanup(array_view_free))) = array_view_of(c, 1);
  *out = value_bool(is_subset(&c->args[0], &second));
  return true;
}

[[nodiscard]] static bool not_all_arrays(struct error *err, int code, size_t i, const bson_value_t *v) {
  return error_set(err, code, "All operands of $setEquals must be arrays. %zu-th argument is of type: %s", i + 1,
                   name_of(v));
}

static bool check_set_equals(struct expr_parser *p, struct expression *e) {
  if (e->n < 2) return error_set(p->err, 17045, "$setEquals needs at least two arguments had: %zu", e->n);
  for (size_t i = 0; i < e->n; i++) {
    const struct expression *arg = e->args[i];
    if (expr_is_checked(p, arg) && !value_is_array(&arg->constant)) {
      return not_all_arrays(p->err, 5887502, i, &arg->constant);
    }
  }
  return true;
}

static bool call_set_equals(const struct expr_call *c, bson_value_t *out) {
  if (!value_is_array(&c->args[0])) return not_all_arrays(c->v->err, 17044, 0, &c->args[0]);
  struct array_view previous __attribute__((cleanup(array_view_free))) = array_view_of(c, 0);
  bool equal = true;
  for (size_t i = 1; i < c->n && equal; i++) {
    if (!value_is_array(&c->args[i])) return not_all_arrays(c->v->err, 17044, i, &c->args[i]);
    struct array_view current = array_view_of(c, i);
    equal = is_subset(current.array, &previous) && is_subset(previous.array, &current);
    array_view_free(&previous);
    previous = current;
  }
  *out = value_bool(equal);
  return true;
}

// Implements $allElementsTrue and $anyElementTrue, which both take one array.
static bool elements_true(const struct expr_call *c, int code, bool deciding, bson_value_t *out) {
  bson_value_t element;
  if (!value_is_array(&c->args[0])) {
    return error_set(c->v->err, code, "%s's argument must be an array, but is %s", c->e->op->name,
                     name_of(&c->args[0]));
  }
  *out = value_bool(!deciding);
  for (struct elements at = array_walk(&c->args[0]); array_walk_next(&at, &element);) {
    if (expr_truthy(&element) == deciding) {
      *out = value_bool(deciding);
      break;
    }
  }
  return true;
}

static bool call_all_elements_true(const struct expr_call *c, bson_value_t *out) {
  return elements_true(c, 17040, false, out);
}

static bool call_any_element_true(const struct expr_call *c, bson_value_t *out) {
  return elements_true(c, 17041, true, out);
}

const struct expr_operator EXPR_SET[] = {
    {"$setUnion", NULL, 0, EXPR_VARIADIC, .call = call_set_union, .associative = true, .null_decides = EXPR_VARIADIC,
     .commutative = true},
    {"$setIntersection", NULL, 0, EXPR_VARIADIC, .call = call_set_intersection, .null_decides = EXPR_VARIADIC,
     .commutative = true, .views = VIEWS_ALL},
    {"$setDifference", NULL, 2, 2, .call = call_set_difference, .views = VIEWS_ALL},
    {"$setIsSubset", NULL, 2, 2, .call = call_set_is_subset, .check = check_set_is_subset, .views = VIEWS_SECOND},
    {"$setEquals", NULL, 0, EXPR_VARIADIC, .call = call_set_equals, .check = check_set_equals, .views = VIEWS_ALL},
    {"$allElementsTrue", NULL, 1, 1, .call = call_all_elements_true},
    {"$anyElementTrue", NULL, 1, 1, .call = call_any_element_true},
    {NULL},
};
