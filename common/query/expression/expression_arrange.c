// $zip and $sortArray.
#include <string.h>

#include "common/query/expression/array_select.h"
#include "common/query/expression/expression_families.h"
#include "common/query/sort.h"
#include "common/query/type_names.h"

static const char *name_of(const bson_value_t *v) {
  return type_name(v->value_type);
}

// Parses {inputs: [arrays], useLongestLength: bool, defaults: [values]}. Both lists and the boolean must be literal.
static bool parse_zip(struct expr_parser *p, struct expression *e, const bson_value_t *spec) {
  size_t inputs = 0, defaults = 0;
  bool longest = false;
  if (!value_is_doc(spec)) {
    return error_set(p->err, 34460, "$zip only supports an object as an argument, found %s", name_of(spec));
  }
  for (bson_iter_t it = value_elements(spec); bson_iter_next(&it);) {
    const char *key = bson_iter_key(&it);
    const bson_value_t *v = bson_iter_value(&it);
    bool input = strcmp(key, "inputs") == 0;
    if (input || strcmp(key, "defaults") == 0) {
      if (!value_is_array(v)) {
        return error_set(p->err, input ? 34461 : 34462, "%s must be an array of expressions, found %s", key,
                         name_of(v));
      }
      *(input ? &inputs : &defaults) = array_length(v);
    } else if (strcmp(key, "useLongestLength") == 0) {
      if (v->value_type != BSON_TYPE_BOOL) {
        return error_set(p->err, 34463, "useLongestLength must be a bool, found %s", name_of(v));
      }
      longest = v->value.v_bool;
    }
  }
  if (!expr_parse_arguments(p, e, spec)) return false;
  if (!inputs) return error_set(p->err, 34465, "$zip requires at least one input array");
  if (defaults && !longest) return error_set(p->err, 34466, "cannot specify defaults unless useLongestLength is true");
  return !defaults || defaults == inputs || error_set(p->err, 34467, "defaults and inputs must have the same length");
}

static bool call_zip(const struct expr_call *c, bson_value_t *out) {
  bool longest = expr_truthy(&c->args[1]);
  size_t n, rows = 0;
  *out = value_null();
  const bson_value_t *arrays = array_elements(c->v->scratch, &c->args[0], &n), *fill = NULL;
  size_t n_fill;
  if (value_is_array(&c->args[2])) fill = array_elements(c->v->scratch, &c->args[2], &n_fill);
  if (fill && !n_fill) fill = NULL;
  const bson_value_t **columns = arena_alloc(c->v->scratch, n * sizeof(const bson_value_t *));
  size_t *lengths = arena_alloc(c->v->scratch, n * sizeof *lengths);
  for (size_t i = 0; i < n; i++) {
    if (!expr_spend(c->v, 0)) return false;
    if (value_is_nullish(&arrays[i])) return true;
    if (!value_is_array(&arrays[i])) {
      return error_set(c->v->err, 34468, "$zip found a non-array expression in input: %s",
                       value_text(c->v->scratch, &arrays[i]));
    }
    columns[i] = array_elements(c->v->scratch, &arrays[i], &lengths[i]);
    if (i == 0 || (longest ? lengths[i] > rows : lengths[i] < rows)) rows = lengths[i];
  }
  struct array_builder list, one;
  array_begin(&list, c->v);
  array_begin(&one, c->v);
  for (size_t row = 0; row < rows && !c->v->stopped; row++) {
    bson_value_t null = value_null();
    array_restart(&one);
    for (size_t i = 0; i < n; i++) array_add(&one, row < lengths[i] ? &columns[i][row] : fill ? &fill[i] : &null);
    bson_value_t v = array_end(&one);
    array_add(&list, &v);
  }
  *out = array_end(&list);
  return true;
}

// --- $sortArray ---

struct sort_entry {
  const bson_value_t *v;
  struct buf key; // of documents sorted by a pattern
};

static int by_sort_key(const void *a, const void *b) {
  const struct sort_entry *x = a, *y = b;
  size_t n = x->key.len < y->key.len ? x->key.len : y->key.len;
  return n ? memcmp(x->key.data, y->key.data, n) : 0;
}

static bool call_sort_array(const struct expr_call *c, bson_value_t *out) {
  const bson_value_t *input = &c->args[0], *by = &c->args[1];
  *out = value_null();
  if (value_is_nullish(input)) return true;
  if (!value_is_array(input)) {
    return error_set(c->v->err, 2942504, "The input argument to $sortArray must be an array, but was of type: %s",
                     name_of(input));
  }
  if (!value_is_doc(by)) {
    *out = array_select(c->v, input, (struct selection){.descending = value_i64(by) < 0, .limit = SIZE_MAX});
    return true;
  }
  const bson_t *pattern = VALUE_DOC(by);
  struct sort *sort = sort_parse(c->v->scratch, pattern, c->v->err);
  if (!sort) return false;
  sort_collate(sort, c->v->collation);
  size_t n;
  const bson_value_t *elements = array_elements(c->v->scratch, input, &n);
  struct sort_entry *entries = arena_zalloc(c->v->scratch, n * sizeof *entries);
  for (size_t i = 0; i < n; i++) {
    entries[i].v = &elements[i];
    if (expr_spend(c->v, 0)) sort_element_key_append(sort, &elements[i], &entries[i].key);
  }
  // If the sort is stopped, array_add() adds nothing below, and the call fails.
  (void)expr_sort(c->v, entries, n, sizeof *entries, by_sort_key);
  struct array_builder list;
  array_begin(&list, c->v);
  for (size_t i = 0; i < n; i++) {
    array_add(&list, entries[i].v);
    buf_free(&entries[i].key);
  }
  *out = array_end(&list);
  return true;
}

static bool check_sort_by(struct expr_parser *p, const bson_value_t *by) {
  int64_t direction;
  struct error why = {0};
  if (value_is_doc(by)) {
    const bson_t *pattern = VALUE_DOC(by);
    if (!bson_empty(pattern) && sort_parse(p->arena, pattern, &why)) return true;
    return error_set(p->err, 2942505, "BadValue: %s",
                     why.code ? why.message : "The sort pattern is empty when it should be a set of fields.");
  }
  if (!value_is_number(by)) {
    return error_set(p->err, 2942507,
                     "The $sort is invalid: use 1/-1 to sort the whole element, or {field:1/-1} to sort embedded "
                     "fields");
  }
  return (value_is_integral(by, &direction) && (direction == 1 || direction == -1)) ||
         error_set(p->err, 2942506, "The $sort element value must be either 1 or -1");
}

// sortBy must be a literal number or sort pattern, and not an expression.
static bool parse_sort_array(struct expr_parser *p, struct expression *e, const bson_value_t *spec) {
  if (!value_is_doc(spec)) {
    return error_set(p->err, 2942500, "$sortArray requires an object as an argument, found: %s", name_of(spec));
  }
  e->n = 2;
  e->args = arena_zalloc(p->arena, e->n * sizeof(struct expression *));
  for (bson_iter_t it = value_elements(spec); bson_iter_next(&it);) {
    const bson_value_t *v = bson_iter_value(&it);
    if (strcmp(bson_iter_key(&it), "input") == 0) {
      e->args[0] = expr_parse(p, v);
      if (!e->args[0]) return false;
    } else if (strcmp(bson_iter_key(&it), "sortBy") == 0) {
      if (!check_sort_by(p, v)) return false;
      e->args[1] = expr_constant(p->arena, value_copy(p->arena, v));
    } else {
      return error_set(p->err, 2942501, "$sortArray found an unknown argument: %s", bson_iter_key(&it));
    }
  }
  if (!e->args[0]) return error_set(p->err, 2942502, "$sortArray requires 'input' to be specified");
  return e->args[1] || error_set(p->err, 2942503, "$sortArray requires 'sortBy' to be specified");
}

const struct expr_operator EXPR_ARRANGE[] = {
    {"$zip", "inputs*34465 useLongestLength defaults", 0, 0, .call = call_zip, .fails = FAILS_LATE, .parse = parse_zip,
     .no_such_field = 34464},
    {"$sortArray", "input*2942502 sortBy*2942503", 0, 0, .call = call_sort_array, .fails = FAILS_LATE,
     .parse = parse_sort_array, .no_object = 2942500, .no_such_field = 2942501},
    {NULL},
};
