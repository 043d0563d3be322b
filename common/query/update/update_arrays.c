// Operators on arrays: $push, $addToSet, $pull, $pullAll, $pop.
#include <stdlib.h>
#include <string.h>

#include "common/base/string_list.h"
#include "common/bson/array_key.h"
#include "common/bson/array_walk.h"
#include "common/bson/compare.h"
#include "common/bson/key.h"
#include "common/bson/writer.h"
#include "common/query/match/match_internal.h"
#include "common/query/type_names.h"
#include "common/query/update/update_internal.h"

static const char *name_of(const bson_value_t *v) {
  return type_name(v->value_type);
}

struct list {
  struct arena *arena;
  bson_value_t *values;
  size_t n, cap;
};

static void list_add(struct list *l, const bson_value_t *v) {
  ARENA_PUSH(l->arena, l->values, l->n, l->cap, *v);
}

static void list_insert(struct list *l, size_t at, const bson_value_t *values, size_t n) {
  struct list all = {.arena = l->arena, .cap = l->n + n + 1};
  all.values = arena_alloc(l->arena, all.cap * sizeof *all.values);
  all.n = l->n + n;
  if (at) memcpy(all.values, l->values, at * sizeof *values);
  if (n) memcpy(all.values + at, values, n * sizeof *values);
  if (l->n > at) memcpy(all.values + at + n, l->values + at, (l->n - at) * sizeof *values);
  *l = all;
}

// If the budget ends it, the list is incomplete. The same holds for list_value(). The caller checks the budget again.
static struct list list_of(struct arena *a, struct budget *b, const bson_value_t *array) {
  struct list l = {.arena = a};
  if (!value_is_array(array)) return l;
  for (bson_iter_t it = value_elements(array); bson_iter_next(&it) && budget_check(b, NULL);)
    list_add(&l, bson_iter_value(&it));
  return l;
}

static bson_value_t list_value(const struct list *l, struct budget *b) {
  struct buf *bytes = arena_zalloc(l->arena, sizeof *bytes);
  arena_on_free(l->arena, buf_release, bytes);
  size_t start = writer_begin(bytes);
  for (size_t i = 0; i < l->n && budget_check(b, NULL); i++) {
    char text[ARRAY_KEY_BYTES];
    const char *key;
    (void)array_key((uint32_t)i, &key, text);
    writer_value(bytes, key, &l->values[i]);
  }
  writer_end(bytes, start);
  return value_raw(BSON_TYPE_ARRAY, bytes->data, bytes->len);
}

static bool not_an_array(const struct update_leaf *l, struct update_run *r, const bson_value_t *old) {
  return error_set(r->err, ERR_BadValue, "The field '%s' must be an array but is of type %s in document {%s}", l->path,
                   name_of(old), update_document_id(r));
}

static void take_values(struct update_parser *p, struct update_leaf *l, const bson_value_t *array) {
  struct list values = list_of(p->arena, p->budget, array);
  l->values = values.values;
  l->n_values = values.n;
}

static bool take_one(struct update_parser *p, struct update_leaf *l) {
  l->values = &l->value;
  l->n_values = 1;
  return true;
}

// Whether the operand is {$each: ..., ...}.
static bool has_each(const bson_value_t *v) {
  bson_iter_t it;
  return value_is_doc(v) && value_iter(v, &it) && bson_iter_find(&it, "$each");
}

static bool parse_each(struct update_parser *p, struct update_leaf *l, const bson_value_t *v) {
  if (!value_is_array(v)) {
    // MongoDB's $push and $addToSet have different errors here.
    bool push = strcmp(l->op->name, "$push") == 0;
    return error_set(p->err, push ? ERR_BadValue : ERR_TypeMismatch,
                     "The argument to $each in %s must be an array but it was of type%s %s", l->op->name,
                     push ? ":" : "", name_of(v));
  }
  take_values(p, l, v);
  return true;
}

// --- $push ---

static bool parse_push_sort(struct update_parser *p, struct update_leaf *l, const bson_value_t *v) {
  int64_t direction;
  if (value_is_number(v)) {
    if (!value_is_integral(v, &direction) || (direction != 1 && direction != -1)) {
      return error_set(p->err, ERR_BadValue, "The $sort element value must be either 1 or -1");
    }
    l->sort_direction = (int)direction;
    return true;
  }
  if (!value_is_doc(v)) {
    return error_set(p->err, ERR_BadValue,
                     "The $sort is invalid: use 1/-1 to sort the whole element, or {field:1/-1} to "
                     "sort embedded fields");
  }
  const bson_t *pattern = VALUE_DOC(v);
  if (bson_empty(pattern))
    return error_set(p->err, ERR_BadValue, "The $sort pattern is empty when it should be a set of fields.");
  l->sort = sort_parse(p->arena, pattern, NULL);
  if (l->sort) sort_collate(l->sort, l->collation);
  return l->sort || error_set(p->err, ERR_BadValue, "The $sort element value must be either 1 or -1");
}

static bool parse_integer(struct update_parser *p, const char *what, const bson_value_t *v, int64_t *out) {
  if (value_is_number(v) && value_is_integral(v, out)) return true;
  return error_set(p->err, ERR_BadValue, "The value for %s must be an integer value%s: %s", what,
                   strcmp(what, "$slice") == 0 ? " but was given type" : ", not of type", name_of(v));
}

static bool parse_push(struct update_parser *p, struct update_leaf *l) {
  if (!has_each(&l->value)) return take_one(p, l);
  for (bson_iter_t it = value_elements(&l->value); bson_iter_next(&it);) {
    const char *key = bson_iter_key(&it);
    const bson_value_t *v = bson_iter_value(&it);
    if (strcmp(key, "$each") == 0) {
      if (!parse_each(p, l, v)) return false;
    } else if (strcmp(key, "$slice") == 0) {
      l->has_slice = true;
      if (!parse_integer(p, "$slice", v, &l->slice)) return false;
    } else if (strcmp(key, "$position") == 0) {
      l->has_position = true;
      if (!parse_integer(p, "$position", v, &l->position)) return false;
    } else if (strcmp(key, "$sort") == 0) {
      if (!parse_push_sort(p, l, v)) return false;
    } else {
      return error_set(p->err, ERR_BadValue, "Unrecognized clause in $push: %s", key);
    }
  }
  return true;
}

struct sorted {
  bson_value_t v;
  struct buf key;
  size_t at;
  int direction;
  const struct collation *collation;
};

static int compare_sorted(const void *a, const void *b) {
  const struct sorted *x = a, *y = b;
  size_t n = x->key.len < y->key.len ? x->key.len : y->key.len;
  int order = n ? memcmp(x->key.data, y->key.data, n) : 0;
  if (!order && x->direction) order = value_compare_by(x->collation, &x->v, &y->v) * x->direction;
  return order ? order : (x->at > y->at) - (x->at < y->at);
}

static bool sort_list(const struct update_leaf *l, struct update_run *r, struct list *list) {
  struct sorted *entries = arena_zalloc(list->arena, list->n * sizeof *entries);
  for (size_t i = 0; i < list->n; i++) {
    const bson_value_t *v = &list->values[i];
    entries[i] = (struct sorted){.v = *v, .at = i, .direction = l->sort_direction, .collation = l->collation};
    if (l->sort && budget_check(r->budget, NULL)) sort_element_key_append(l->sort, v, &entries[i].key);
  }
  bool ok = budget_sort(r->budget, entries, list->n, sizeof *entries, compare_sorted, r->err);
  for (size_t i = 0; i < list->n; i++) {
    list->values[i] = entries[i].v;
    buf_free(&entries[i].key);
  }
  return ok;
}

static bool apply_push(const struct update_leaf *l, struct update_run *r, const bson_value_t *old, bson_value_t *out) {
  if (!value_is_missing(old) && !value_is_array(old)) return not_an_array(l, r, old);
  struct list list = list_of(r->arena, r->budget, old);
  size_t at = list.n;
  r->rewrote |= l->n_values || (list.n && (l->sort || l->sort_direction));
  if (l->has_position) {
    // A negative position counts from the end. A position beyond either end is clamped.
    int64_t from_end = l->position < 0 ? (int64_t)list.n + l->position : l->position;
    at = from_end < 0 ? 0 : (size_t)from_end > list.n ? list.n : (size_t)from_end;
  }
  list_insert(&list, at, l->values, l->n_values);
  if ((l->sort || l->sort_direction) && !sort_list(l, r, &list)) return false;
  if (l->has_slice) {
    size_t keep = (size_t)llabs(l->slice);
    if (keep < list.n) {
      if (l->slice < 0) list.values += list.n - keep;
      list.n = keep;
    }
  }
  *out = list_value(&list, r->budget);
  return true;
}

// --- $addToSet ---

static bool parse_add_to_set(struct update_parser *p, struct update_leaf *l) {
  bson_iter_t it;
  bool each = value_is_doc(&l->value) && value_iter(&l->value, &it) && bson_iter_next(&it) &&
              strcmp(bson_iter_key(&it), "$each") == 0;
  if (!each) return take_one(p, l);
  if (!parse_each(p, l, bson_iter_value(&it))) return false;
  if (!bson_iter_next(&it)) return true;
  return error_set(p->err, ERR_BadValue, "Found unexpected fields after $each in $addToSet: %s",
                   value_text(p->arena, &l->value));
}

struct listed {
  const bson_value_t *value;
  const struct collation *collation; // the collation of the update's leaf
};

static int compare_listed(const void *a, const void *b) {
  const struct listed *x = a, *y = b;
  return value_compare_by(x->collation, x->value, y->value);
}

// A sorted list of values for binary search.
struct lookup {
  struct listed *values; // ascending
  size_t n;
};

static bool lookup_make(const struct update_leaf *l, struct update_run *r, const bson_value_t *values, size_t n,
                        struct lookup *out) {
  *out = (struct lookup){arena_alloc(r->arena, n * sizeof *out->values), n};
  for (size_t i = 0; i < n; i++) out->values[i] = (struct listed){&values[i], l->collation};
  return budget_sort(r->budget, out->values, n, sizeof *out->values, compare_listed, r->err);
}

static bool lookup_has(const struct lookup *l, const bson_value_t *v) {
  if (!l->n) return false;
  struct listed wanted = {v, l->values[0].collation};
  return bsearch(&wanted, l->values, l->n, sizeof *l->values, compare_listed);
}

static bool list_contains(const struct collation *c, struct budget *b, const struct list *l, const bson_value_t *v) {
  for (size_t i = 0; i < l->n && budget_check(b, NULL); i++) {
    if (value_compare_by(c, &l->values[i], v) == 0) return true;
  }
  return false;
}

// Appends each value of the operand that is neither in the array nor a repetition of an earlier value. For a long
// operand, both the array and the operand are sorted first.
static bool add_missing(const struct update_leaf *l, struct update_run *r, struct list *list) {
  enum { FEW = 16 };
  if (l->n_values <= FEW) {
    for (size_t i = 0; i < l->n_values; i++) {
      if (!budget_spend(r->budget, list->n, r->err)) return false;
      if (!list_contains(l->collation, r->budget, list, &l->values[i])) list_add(list, &l->values[i]);
    }
    return true;
  }
  struct lookup old, new;
  if (!lookup_make(l, r, list->values, list->n, &old) || !lookup_make(l, r, l->values, l->n_values, &new)) return false;
  // The sort is stable, so the first of several equal values is kept.
  bool *repeated = arena_zalloc(r->arena, l->n_values);
  for (size_t i = 1; i < new.n; i++) {
    if (!budget_check(r->budget, r->err)) return false;
    if (compare_listed(&new.values[i - 1], &new.values[i]) == 0) repeated[new.values[i].value - l->values] = true;
  }
  for (size_t i = 0; i < l->n_values; i++) {
    if (!budget_check(r->budget, r->err)) return false;
    if (!repeated[i] && !lookup_has(&old, &l->values[i])) list_add(list, &l->values[i]);
  }
  return true;
}

static bool apply_add_to_set(const struct update_leaf *l, struct update_run *r, const bson_value_t *old,
                             bson_value_t *out) {
  if (!value_is_missing(old) && !value_is_array(old)) {
    return error_set(r->err, ERR_BadValue,
                     "Cannot apply $addToSet to non-array field. Field named '%s' has non-array type %s", l->path,
                     name_of(old));
  }
  struct list list = list_of(r->arena, r->budget, old);
  size_t before = list.n;
  if (!add_missing(l, r, &list)) return false;
  *out = list.n == before && !value_is_missing(old) ? *old : list_value(&list, r->budget);
  return true;
}

// --- $pull, $pullAll, $pop ---

// Whether an operand of $pull is a query on elements that are documents, {b: 1} or {$or: [{b: 1}]}, and not a condition
// on the elements themselves, {$gt: 5}.
static bool queries_documents(const bson_value_t *operand) {
  if (!value_is_doc(operand)) return false;
  if (!match_is_operator_doc(operand)) return true;
  bson_iter_t it = value_elements(operand);
  if (!bson_iter_next(&it)) return true;
  const char *first = bson_iter_key(&it);
  return STRING_IS_ONE_OF(first, "$and", "$or", "$nor", "$expr");
}

// A regular expression is a condition on the elements too; any other operand is compared for equality.
static bool parse_pull(struct update_parser *p, struct update_leaf *l) {
  if (queries_documents(&l->value)) {
    const bson_t *filter = VALUE_DOC(&l->value);
    l->match = match_parse_without_where(p->arena, filter, p->options, p->err);
    return l->match != NULL;
  }
  if (!value_is_doc(&l->value) && l->value.value_type != BSON_TYPE_REGEX) return true;
  bson_iter_t it;
  if (value_is_doc(&l->value) && value_iter(&l->value, &it) && bson_iter_next(&it) &&
      !strcmp(bson_iter_key(&it), "$not")) {
    return error_set(p->err, ERR_BadValue, "unknown top level operator: $not");
  }
  bson_t *filter = doc_of_value(p->arena, "", &l->value);
  l->match = match_parse_without_where(p->arena, filter, p->options, p->err);
  return l->match != NULL;
}

// Returns whether the element is tested with the condition of $pull. A query on documents skips other elements.
static bool is_tested(const struct update_leaf *l, const bson_value_t *v) {
  return l->match && (value_is_doc(v) || !queries_documents(&l->value));
}

static bool is_pulled(const struct update_leaf *l, const struct lookup *among, const bson_value_t *v) {
  if (!l->match) return value_compare_by(l->collation, &l->value, v) == 0;
  if (!queries_documents(&l->value)) return match_value(l->match, v);
  if (!value_is_doc(v)) return false;
  const bson_t *doc = VALUE_DOC(v);
  return match_doc(l->match, doc);
}

static bool keep_if(const struct update_leaf *l, struct update_run *r, const bson_value_t *old,
                    bool (*goes)(const struct update_leaf *l, const struct lookup *among, const bson_value_t *v),
                    const struct lookup *among, bson_value_t *out) {
  *out = *old;
  if (value_is_missing(old)) return true;
  if (!value_is_array(old)) return error_set(r->err, ERR_BadValue, "Cannot apply $pull to a non-array value");
  struct list kept = {.arena = r->arena};
  bson_value_t element;
  for (struct elements at = array_walk(old); array_walk_next(&at, &element);) {
    if (!budget_spend(r->budget, 1, r->err)) return false;
    if (!goes(l, among, &element)) list_add(&kept, &element);
    // Until its next test, a match still reports the interruption of an earlier evaluation of this update.
    if (is_tested(l, &element) && !match_ok(l->match, r->err)) return false;
  }
  *out = list_value(&kept, r->budget);
  return true;
}

static bool apply_pull(const struct update_leaf *l, struct update_run *r, const bson_value_t *old, bson_value_t *out) {
  return keep_if(l, r, old, is_pulled, NULL, out);
}

static bool parse_pull_all(struct update_parser *p, struct update_leaf *l) {
  if (!value_is_array(&l->value)) {
    return error_set(p->err, ERR_BadValue, "$pullAll requires an array argument but was given a %s",
                     name_of(&l->value));
  }
  take_values(p, l, &l->value);
  return true;
}

static bool is_listed(const struct update_leaf *l, const struct lookup *among, const bson_value_t *v) {
  return lookup_has(among, v);
}

static bool apply_pull_all(const struct update_leaf *l, struct update_run *r, const bson_value_t *old,
                           bson_value_t *out) {
  struct lookup listed;
  return lookup_make(l, r, l->values, l->n_values, &listed) && keep_if(l, r, old, is_listed, &listed, out);
}

static bool parse_pop(struct update_parser *p, struct update_leaf *l) {
  if (!value_is_number(&l->value)) {
    return error_set(p->err, ERR_FailedToParse, "Expected a number in: %s: %s", l->path,
                     value_text(p->arena, &l->value));
  }
  if (!value_is_integral(&l->value, &l->position) || (l->position != 1 && l->position != -1)) {
    return error_set(p->err, ERR_FailedToParse, "$pop expects 1 or -1, found: %s", value_text(p->arena, &l->value));
  }
  return true;
}

static bool apply_pop(const struct update_leaf *l, struct update_run *r, const bson_value_t *old, bson_value_t *out) {
  *out = *old;
  if (value_is_missing(old)) return true;
  if (!value_is_array(old)) {
    return error_set(r->err, ERR_TypeMismatch, "Path '%s' contains an element of non-array type '%s'", l->path,
                     name_of(old));
  }
  struct list list = list_of(r->arena, r->budget, old);
  if (!list.n) return true;
  if (l->position < 0) list.values++;
  list.n--;
  *out = list_value(&list, r->budget);
  return true;
}

const struct update_operator UPDATE_ARRAY_OPERATORS[] = {
    {"$push", apply_push, parse_push, PATH_CREATES}, {"$addToSet", apply_add_to_set, parse_add_to_set, PATH_CREATES},
    {"$pull", apply_pull, parse_pull, PATH_STRICT},  {"$pullAll", apply_pull_all, parse_pull_all, PATH_STRICT},
    {"$pop", apply_pop, parse_pop, PATH_STRICT},     {NULL},
};
