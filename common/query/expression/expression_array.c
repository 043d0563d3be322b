// Array operators.
#include "common/query/expression/array_view.h"
#include "common/query/expression/expression_families.h"
#include "common/query/type_names.h"

enum { RANGE_MAX_ELEMENTS = (100 * 1024 * 1024 - 40) / 16 }; // as many as MongoDB fits into 100 MiB

static const char *name_of(const bson_value_t *v) {
  return type_name(v->value_type);
}

static bool call_is_array(const struct expr_call *c, bson_value_t *out) {
  *out = value_bool(value_is_array(&c->args[0]));
  return true;
}

static bool call_size(const struct expr_call *c, bson_value_t *out) {
  const bson_value_t *v = &c->args[0];
  if (!value_is_array(v)) {
    return error_set(c->v->err, 17124, "The argument to $size must be an array, but was of type: %s", name_of(v));
  }
  struct array_view view = array_view_of(c, 0);
  *out = value_int32((int32_t)array_view_length(&view));
  return true;
}

// Returns an element of the first argument, or a missing value. A negative index counts from the end.
static bson_value_t element_at(const struct expr_call *c, int64_t index) {
  // The first element needs no cache, which might compare the whole array.
  struct array_view view = index ? array_view_of(c, 0) : (struct array_view){.array = c->args};
  struct elements walk;
  bson_value_t element;
  return array_view_seek(&view, index, &walk) && array_walk_next(&walk, &element) ? element : value_missing();
}

static bool call_array_elem_at(const struct expr_call *c, bson_value_t *out) {
  const bson_value_t *array = &c->args[0], *at = &c->args[1];
  int64_t index;
  *out = value_null();
  if (value_is_nullish(array) || value_is_nullish(at)) return true;
  if (!value_is_array(array)) {
    return error_set(c->v->err, 28689, "$arrayElemAt's first argument must be an array, but is %s", name_of(array));
  }
  if (!value_is_number(at)) {
    return error_set(c->v->err, 28690, "$arrayElemAt's second argument must be a numeric value, but is %s",
                     name_of(at));
  }
  if (!expr_is_int32(at, &index)) {
    return error_set(c->v->err, 28691, "$arrayElemAt's second argument must be representable as a 32-bit integer: %s",
                     value_text(c->v->scratch, at));
  }
  *out = element_at(c, index);
  return true;
}

static bool end_of_array(const struct expr_call *c, int64_t index, bson_value_t *out) {
  *out = value_null();
  if (value_is_nullish(&c->args[0])) return true;
  if (!value_is_array(&c->args[0])) {
    return error_set(c->v->err, 28689, "%s's argument must be an array, but is %s", c->e->op->name,
                     name_of(&c->args[0]));
  }
  *out = element_at(c, index);
  return true;
}

static bool call_first(const struct expr_call *c, bson_value_t *out) {
  return end_of_array(c, 0, out);
}

static bool call_last(const struct expr_call *c, bson_value_t *out) {
  return end_of_array(c, -1, out);
}

static bool slice_number(const struct expr_call *c, size_t i, int64_t *out) {
  static const int not_numeric[] = {0, 28725, 28727}, not_integral[] = {0, 28726, 28728};
  const char *which = i == 1 ? "Second" : "Third";
  if (!value_is_number(&c->args[i])) {
    return error_set(c->v->err, not_numeric[i], "%s argument to $slice must be numeric, but is of type: %s", which,
                     name_of(&c->args[i]));
  }
  if (!expr_is_int32(&c->args[i], out)) {
    return error_set(c->v->err, not_integral[i], "%s argument to $slice can't be represented as a 32-bit integer: %s",
                     which, value_text(c->v->scratch, &c->args[i]));
  }
  return true;
}

// [array, n] returns the first n elements, or the last ones if n is negative. The other form is [array, position, n].
static bool call_slice(const struct expr_call *c, bson_value_t *out) {
  *out = value_null();
  if (!value_is_array(&c->args[0])) {
    return error_set(c->v->err, 28724, "First argument to $slice must be an array, but is of type: %s",
                     name_of(&c->args[0]));
  }
  int64_t first, count;
  if (!slice_number(c, 1, &first)) return false;
  if (c->n == 2) {
    count = first < 0 ? -first : first;
    if (first > 0) first = 0;
  } else {
    if (value_is_nullish(&c->args[2])) return true;
    if (!slice_number(c, 2, &count)) return false;
    if (count <= 0) {
      return error_set(c->v->err, 28729, "Third argument to $slice must be positive: %s",
                       value_text(c->v->scratch, &c->args[2]));
    }
  }
  struct array_view view = array_view_of(c, 0);
  *out = array_view_slice(&view, first, count);
  return true;
}

// The first two arguments are evaluated in any case, the third only if they are not null.
static bool eval_slice(const struct expression *e, struct evaluation *v, bson_value_t *out) {
  bson_value_t args[3];
  *out = value_null();
  if (!expr_argument(e, 0, v, &args[0]) || !expr_argument(e, 1, v, &args[1])) return false;
  if (value_is_nullish(&args[0]) || value_is_nullish(&args[1])) return true;
  args[2] = value_missing();
  if (e->n > 2 && !expr_argument(e, 2, v, &args[2])) return false;
  struct expr_call c = {v, e, args, e->n};
  return expr_spend(v, expr_work_on(args, e->n)) && call_slice(&c, out) && expr_account(v, out);
}

static bool call_concat_arrays(const struct expr_call *c, bson_value_t *out) {
  struct array_builder list;
  array_begin(&list, c->v);
  *out = value_null();
  for (size_t i = 0; i < c->n && !c->v->stopped; i++) {
    if (value_is_nullish(&c->args[i])) return true;
    if (!value_is_array(&c->args[i])) {
      return error_set(c->v->err, 28664, "$concatArrays only supports arrays, not %s", name_of(&c->args[i]));
    }
    array_add_all(&list, &c->args[i]);
  }
  *out = array_end(&list);
  return true;
}

static bool call_in(const struct expr_call *c, bson_value_t *out) {
  if (!value_is_array(&c->args[1])) {
    return error_set(c->v->err, 40081, "$in requires an array as a second argument, found: %s", name_of(&c->args[1]));
  }
  struct array_view view = array_view_of(c, 1);
  *out = value_bool(array_view_find(&view, &c->args[0]) != 0);
  return true;
}

static bool index_limit(const struct expr_call *c, size_t i, const char *what, int64_t otherwise, int64_t *out) {
  *out = otherwise;
  if (i >= c->n) return true;
  if (!expr_is_int32(&c->args[i], out)) {
    return error_set(c->v->err, 40096,
                     "$indexOfArray requires an integral %s index, found a value of type: %s, with "
                     "value: %s",
                     what, name_of(&c->args[i]), value_text(c->v->scratch, &c->args[i]));
  }
  if (*out >= 0) return true;
  return error_set(c->v->err, 40097, "$indexOfArray requires a nonnegative %s index, found: %lld", what,
                   (long long)*out);
}

static bool check_index_of_array(struct expr_parser *p, struct expression *e) {
  const bson_value_t *array = &e->args[0]->constant;
  if (expr_all_checked(p, e) || !expr_is_checked(p, e->args[0])) return true;
  if (value_is_nullish(array)) *e = *expr_constant(p->arena, value_null());
  return value_is_nullish(array) || value_is_array(array) ||
         error_set(p->err, 50809, "First operand of $indexOfArray must be an array. First argument is of type: %s",
                   name_of(array));
}

static bool call_index_of_array(const struct expr_call *c, bson_value_t *out) {
  int64_t from, to;
  *out = value_null();
  if (value_is_nullish(&c->args[0])) return true;
  if (!value_is_array(&c->args[0])) {
    return error_set(c->v->err, 40090, "$indexOfArray requires an array as a first argument, found: %s",
                     name_of(&c->args[0]));
  }
  if (!index_limit(c, 2, "starting", 0, &from) || !index_limit(c, 3, "ending", INT64_MAX, &to)) return false;
  struct array_view view = array_view_of(c, 0);
  *out = value_number(array_view_position(&view, &c->args[1], from, to));
  return true;
}

static bool range_number(const struct expr_call *c, size_t i, int64_t *out) {
  static const char *const what[] = {"starting", "ending", "step"};
  static const int codes[] = {34443, 34445, 34447};
  const bson_value_t *v = &c->args[i];
  if (!value_is_number(v)) {
    return error_set(c->v->err, codes[i], "$range requires a numeric %s value, found value of type: %s", what[i],
                     name_of(v));
  }
  if (!expr_is_int32(v, out)) {
    return error_set(c->v->err, codes[i] + 1,
                     "$range requires a %s value that can be represented as a 32-bit integer, "
                     "found value: %s",
                     what[i], value_text(c->v->scratch, v));
  }
  return true;
}

static bool call_range(const struct expr_call *c, bson_value_t *out) {
  int64_t from = 0, to = 0, step = 1;
  if (!range_number(c, 0, &from) || !range_number(c, 1, &to)) return false;
  if (c->n == 3 && !range_number(c, 2, &step)) return false;
  if (step == 0) return error_set(c->v->err, 34449, "$range requires a non-zero step value");
  if ((to - from) / step > RANGE_MAX_ELEMENTS) {
    return error_set(c->v->err, ERR_ExceededMemoryLimit, "$range would use too much memory: more than %d elements",
                     RANGE_MAX_ELEMENTS);
  }
  struct array_builder list;
  array_begin(&list, c->v);
  for (; !c->v->stopped && (step > 0 ? from < to : from > to); from += step) {
    bson_value_t v = value_int32((int32_t)from);
    array_add(&list, &v);
  }
  *out = array_end(&list);
  return true;
}

static bool call_reverse_array(const struct expr_call *c, bson_value_t *out) {
  *out = value_null();
  if (value_is_nullish(&c->args[0])) return true;
  if (!value_is_array(&c->args[0])) {
    return error_set(c->v->err, 34435, "The argument to $reverseArray must be an array, but was of type: %s",
                     name_of(&c->args[0]));
  }
  size_t n;
  const bson_value_t *elements = array_elements(c->v->scratch, &c->args[0], &n);
  struct array_builder list;
  array_begin(&list, c->v);
  while (n) array_add(&list, &elements[--n]);
  *out = array_end(&list);
  return true;
}

const struct expr_operator EXPR_ARRAY[] = {
    {"$isArray", NULL, 1, 1, .call = call_is_array},
    {"$size", NULL, 1, 1, .call = call_size, .views = VIEWS_FIRST},
    {"$arrayElemAt", NULL, 2, 2, .call = call_array_elem_at, .views = VIEWS_FIRST},
    {"$first", NULL, 1, 1, .call = call_first},
    {"$last", NULL, 1, 1, .call = call_last, .views = VIEWS_FIRST},
    {"$slice", NULL, 2, 3, .eval = eval_slice, .views = VIEWS_FIRST},
    {"$concatArrays", NULL, 0, EXPR_VARIADIC, .call = call_concat_arrays, .check = expr_fold_neighbours,
     .associative = true, .null_decides = EXPR_VARIADIC},
    {"$in", NULL, 2, 2, .call = call_in, .views = VIEWS_SECOND},
    {"$indexOfArray", NULL, 2, 4, .call = call_index_of_array, .null_decides = 1, .check = check_index_of_array,
     .views = VIEWS_FIRST},
    {"$range", NULL, 2, 3, .call = call_range},
    {"$reverseArray", NULL, 1, 1, .call = call_reverse_array},
    {NULL},
};
