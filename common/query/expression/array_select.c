// The candidates point into the array. When there are twice as many as needed, they are sorted and the worse half is
// dropped. Most later elements then fail one comparison with the worst remaining candidate.
#include "common/query/expression/array_select.h"

#include <math.h>

#include "common/bson/compare.h"

struct candidate {
  double number; // NaN unless the element is an int32 or a double
  size_t offset;
};

struct order {
  const bson_value_t *array;
  const struct collation *collation;
  bool descending;
};

static bson_value_t value_of(const struct order *o, const struct candidate *c) {
  struct elements at = array_walk_from(o->array, c->offset);
  bson_value_t v;
  return array_walk_next(&at, &v) ? v : value_missing();
}

// It is not inlined, so that the comparison of two numbers needs no stack frame.
__attribute__((noinline)) static int compare_elements(const struct order *o, const struct candidate *x,
                                                      const struct candidate *y) {
  bson_value_t left = value_of(o, x), right = value_of(o, y);
  return value_compare_by(o->collation, &left, &right);
}

static inline int compare_candidates(const void *a, const void *b, void *order) {
  const struct order *o = order;
  const struct candidate *x = o->descending ? b : a, *y = o->descending ? a : b;
  if (isunordered(x->number, y->number)) return compare_elements(o, x, y);
  return (x->number > y->number) - (x->number < y->number);
}

static void sort_candidates(struct evaluation *v, struct order *o, struct candidate *list, size_t n) {
  v->stopped = v->stopped || !budget_sort_by(v->budget, list, n, sizeof *list, compare_candidates, o, v->err);
}

bson_value_t array_select(struct evaluation *v, const bson_value_t *array, struct selection s) {
  struct order o = {array, v->collation, s.descending};
  struct candidate *list = NULL;
  size_t n = 0, capacity = 0;
  bool has_dropped = false;
  bson_value_t element;
  for (struct elements at = array_walk(array); array_walk_next(&at, &element) && expr_spend(v, 1);) {
    if (s.skips_null && value_is_nullish(&element)) continue;
    struct candidate c = {NAN, at.at};
    if (element.value_type == BSON_TYPE_INT32) c.number = element.value.v_int32;
    if (element.value_type == BSON_TYPE_DOUBLE) c.number = element.value.v_double;
    if (has_dropped && compare_candidates(&c, &list[s.limit - 1], &o) >= 0) continue;
    ARENA_PUSH(v->scratch, list, n, capacity, c);
    if (n / 2 < s.limit) continue;
    sort_candidates(v, &o, list, n);
    n = s.limit;
    has_dropped = true;
  }
  sort_candidates(v, &o, list, n);
  struct array_builder result;
  array_begin(&result, v);
  for (size_t i = 0; i < n && i < s.limit && !v->stopped; i++) {
    struct elements at = array_walk_from(array, list[i].offset);
    if (elements_next(&at)) array_add_element(&result, &at);
  }
  return array_end(&result);
}
