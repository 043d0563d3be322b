// Accumulators of $group.
#include "common/query/pipeline/accumulators/accumulators.h"

#include <math.h>
#include <string.h>

#include "common/bson/array_key.h"
#include "common/bson/compare.h"
#include "common/bson/element_set.h"
#include "common/query/expression/expression_internal.h"
#include "common/query/numbers/decimal.h"

static void result_held(struct accumulator *a, struct arena *scratch, bson_value_t *out) {
  *out = a->any ? a->held.value : value_null();
}

[[nodiscard]] static bool bad_partial(const struct accumulator *a, struct error *err) {
  return error_set(err, ERR_InternalError, "a partial result of %s has not the expected form", a->type->name);
}

// --- $sum, $count ---

[[nodiscard]] static bool add_sum(struct accumulator *a, const bson_value_t *v, struct error *err) {
  if (value_is_number(v)) number_sum_add(&a->sum, v);
  return true;
}

[[nodiscard]] static bool merge_sum(struct accumulator *a, const bson_value_t *partial, struct error *err) {
  return number_sum_merge(&a->sum, partial) || bad_partial(a, err);
}

static void result_sum(struct accumulator *a, struct arena *scratch, bson_value_t *out) {
  *out = a->sum.widest == BSON_TYPE_EOD ? value_int32(0) : number_sum_result(&a->sum);
}

static void partial_sum(struct accumulator *a, struct arena *scratch, bson_value_t *out) {
  *out = number_sum_save(&a->sum, scratch);
}

[[nodiscard]] static bool add_count(struct accumulator *a, const bson_value_t *v, struct error *err) {
  bson_value_t one = value_int32(1);
  number_sum_add(&a->sum, &one);
  return true;
}

// --- $avg: keeps the sum and the count ---

[[nodiscard]] static bool add_avg(struct accumulator *a, const bson_value_t *v, struct error *err) {
  if (!value_is_number(v)) return true;
  number_sum_add(&a->sum, v);
  a->count++;
  return true;
}

[[nodiscard]] static bool merge_avg(struct accumulator *a, const bson_value_t *partial, struct error *err) {
  bson_value_t sum;
  if (!value_is_doc(partial)) return bad_partial(a, err);
  const bson_t *doc = VALUE_DOC(partial);
  if (!doc_value(doc, "sum", &sum) || !number_sum_merge(&a->sum, &sum)) return bad_partial(a, err);
  a->count += doc_i64(doc, "count", 0);
  return true;
}

static void result_avg(struct accumulator *a, struct arena *scratch, bson_value_t *out) {
  if (a->count == 0)
    *out = value_null();
  else if (a->sum.widest != BSON_TYPE_DECIMAL128)
    *out = value_real(number_sum_double(&a->sum) / (double)a->count);
  else
    *out = value_decimal(decimal_divide(number_sum_decimal(&a->sum), decimal_from_i64(a->count)));
}

static void partial_avg(struct accumulator *a, struct arena *scratch, bson_value_t *out) {
  bson_t *doc = arena_bson(scratch);
  bson_value_t sum = number_sum_save(&a->sum, scratch);
  doc_append_value(doc, "sum", &sum);
  doc_append_num(doc, "count", a->count);
  *out = value_doc(doc);
}

// --- $min, $max, $first, $last ---

static void hold(struct accumulator *a, const bson_value_t *v) {
  switch (v->value_type) {
  case BSON_TYPE_INT32:
  case BSON_TYPE_INT64:
  case BSON_TYPE_DOUBLE:
  case BSON_TYPE_DECIMAL128:
  case BSON_TYPE_DATE_TIME:
  case BSON_TYPE_OID:
  case BSON_TYPE_BOOL:
  case BSON_TYPE_NULL: // these values point to no other memory
    a->held.value = *v;
    a->any = true;
    return;
  default: accumulator_hold(a, v);
  }
}

static inline int compare_with_held(const struct accumulator *a, const bson_value_t *v) {
  const bson_value_t *held = &a->held.value;
  if (v->value_type == BSON_TYPE_DOUBLE && held->value_type == BSON_TYPE_DOUBLE) {
    double x = v->value.v_double, y = held->value.v_double;
    if (!isunordered(x, y)) return (x > y) - (x < y);
  }
  return value_compare_by(a->collation, v, held);
}

[[nodiscard]] static bool add_min(struct accumulator *a, const bson_value_t *v, struct error *err) {
  if (!value_is_nullish(v) && (!a->any || compare_with_held(a, v) < 0)) hold(a, v);
  return true;
}

[[nodiscard]] static bool add_max(struct accumulator *a, const bson_value_t *v, struct error *err) {
  if (!value_is_nullish(v) && (!a->any || compare_with_held(a, v) > 0)) hold(a, v);
  return true;
}

static void hold_or_null(struct accumulator *a, const bson_value_t *v) {
  bson_value_t null = value_null();
  hold(a, value_is_missing(v) ? &null : v);
}

[[nodiscard]] static bool add_first(struct accumulator *a, const bson_value_t *v, struct error *err) {
  if (!a->any) hold_or_null(a, v);
  return true;
}

[[nodiscard]] static bool add_last(struct accumulator *a, const bson_value_t *v, struct error *err) {
  hold_or_null(a, v);
  return true;
}

// --- $push, $addToSet ---

static void append(struct accumulator *a, const bson_value_t *v) {
  char text[ARRAY_KEY_BYTES];
  const char *key;
  (void)array_key(a->n++, &key, text);
  doc_append_value(a->list, key, v);
  a->bytes = a->list->len;
}

[[nodiscard]] static bool add_push(struct accumulator *a, const bson_value_t *v, struct error *err) {
  if (!value_is_missing(v)) append(a, v);
  return true;
}

static void free_seen(void *set) {
  element_set_free(set);
}

// Returns true if the list lacks the value. The caller must then append it.
static bool claim_value(struct accumulator *a, const bson_value_t *v) {
  enum { FEW = 4 }; // most groups are small, and they need no hash table
  bson_value_t list = value_array(a->list), element;
  struct elements at = array_walk(&list);
  if (a->n < FEW) {
    while (array_walk_next(&at, &element)) {
      if (value_compare_by(a->collation, &element, v) == 0) return false;
    }
    return true;
  }
  if (!a->seen) {
    a->seen = arena_zalloc(a->arena, sizeof *a->seen);
    arena_on_free(a->arena, free_seen, a->seen);
    while (array_walk_next(&at, &element)) (void)element_set_add(a->seen, a->collation, &list, &element, at.at);
  }
  return element_set_add(a->seen, a->collation, &list, v, at.end);
}

[[nodiscard]] static bool add_to_set(struct accumulator *a, const bson_value_t *v, struct error *err) {
  enum { SLOT_BYTES = 64 }; // the most that the hash table needs for an element
  if (value_is_missing(v) || !claim_value(a, v)) return true;
  append(a, v);
  a->bytes = 2 * (size_t)a->list->len + (size_t)a->n * SLOT_BYTES; // the list's buffer grows by doubling
  return true;
}

[[nodiscard]] static bool merge_list(struct accumulator *a, const bson_value_t *partial, struct error *err) {
  if (!value_is_array(partial)) return bad_partial(a, err);
  for (bson_iter_t it = value_elements(partial); bson_iter_next(&it);) {
    if (!a->type->add(a, bson_iter_value(&it), err) || !budget_spend(a->call ? a->call->budget : NULL, 2, err))
      return false;
  }
  return true;
}

static void result_list(struct accumulator *a, struct arena *scratch, bson_value_t *out) {
  *out = value_array(a->list);
}

// --- $stdDevPop, $stdDevSamp ---

[[nodiscard]] static bool add_std_dev(struct accumulator *a, const bson_value_t *v, struct error *err) {
  if (!value_is_number(v)) return true;
  double x = value_double(v), distance = x - a->mean;
  a->count++;
  a->mean += distance / (double)a->count;
  a->squares += distance * (x - a->mean);
  return true;
}

// Chan's formula for joining two runs of Welford's algorithm.
[[nodiscard]] static bool merge_std_dev(struct accumulator *a, const bson_value_t *partial, struct error *err) {
  if (!value_is_doc(partial)) return bad_partial(a, err);
  const bson_t *doc = VALUE_DOC(partial);
  int64_t count = doc_i64(doc, "count", 0);
  if (count == 0) return true;
  double total = (double)(a->count + count), distance = doc_double(doc, "mean", 0) - a->mean;
  a->squares += doc_double(doc, "m2", 0) + distance * distance * (double)a->count * (double)count / total;
  a->mean += distance * (double)count / total;
  a->count += count;
  return true;
}

static void partial_std_dev(struct accumulator *a, struct arena *scratch, bson_value_t *out) {
  bson_t *doc = arena_bson(scratch);
  bson_append_double(doc, "m2", -1, a->squares);
  bson_append_double(doc, "mean", -1, a->mean);
  bson_append_int64(doc, "count", -1, a->count);
  *out = value_doc(doc);
}

static void result_std_dev_pop(struct accumulator *a, struct arena *scratch, bson_value_t *out) {
  *out = a->count ? value_real(sqrt(a->squares / (double)a->count)) : value_null();
}

static void result_std_dev_samp(struct accumulator *a, struct arena *scratch, bson_value_t *out) {
  *out = a->count > 1 ? value_real(sqrt(a->squares / (double)(a->count - 1))) : value_null();
}

// --- $mergeObjects ---

// The fields of all documents are appended to one list, so adding a document takes time proportional to its size.
// Duplicate names are merged whenever the list has doubled.

// Merges the duplicate fields of the list. The result is incomplete if the budget ends the work.
static bson_value_t join_fields(const struct accumulator *a, struct arena *scratch) {
  struct evaluation v = {.scratch = scratch, .budget = a->call ? a->call->budget : NULL};
  struct object_builder joined;
  bson_value_t all = value_doc(a->list);
  object_begin(&joined, &v);
  expr_merge_into(&joined, &all);
  return object_end(&joined);
}

[[nodiscard]] static bool add_merge_objects(struct accumulator *a, const bson_value_t *v, struct error *err) {
  enum { WORTH_IT = 64 * 1024 };
  if (value_is_nullish(v)) return true;
  if (!value_is_doc(v)) {
    return error_set(err, 5911200, "$mergeObjects only supports objects");
  }
  (void)bson_concat(a->list, VALUE_DOC(v));
  if (a->list->len > 2 * a->joined + WORTH_IT) {
    struct arena *scratch __attribute__((cleanup(arena_cleanup))) = arena_new();
    bson_value_t joined = join_fields(a, scratch);
    if (!budget_check(a->call ? a->call->budget : NULL, err)) return false;
    bson_reinit(a->list);
    (void)bson_concat(a->list, VALUE_DOC(&joined));
    a->joined = a->list->len;
  }
  a->bytes = a->list->len;
  return true;
}

static void result_merge_objects(struct accumulator *a, struct arena *scratch, bson_value_t *out) {
  *out = join_fields(a, scratch);
}

static const struct accumulator_type TYPES[] = {
    {"$sum", add_sum, merge_sum, result_sum, partial_sum},
    {"$count", add_count, merge_sum, result_sum, partial_sum},
    {"$avg", add_avg, merge_avg, result_avg, partial_avg},
    {"$min", add_min, NULL, result_held, NULL},
    {"$max", add_max, NULL, result_held, NULL},
    {"$first", add_first, NULL, result_held, NULL},
    {"$last", add_last, NULL, result_held, NULL},
    {"$push", add_push, merge_list, result_list, NULL},
    {"$addToSet", add_to_set, merge_list, result_list, NULL},
    {"$stdDevPop", add_std_dev, merge_std_dev, result_std_dev_pop, partial_std_dev},
    {"$stdDevSamp", add_std_dev, merge_std_dev, result_std_dev_samp, partial_std_dev},
    {"$mergeObjects", add_merge_objects, NULL, result_merge_objects, NULL},
};

const struct accumulator_type *accumulator_find(const char *name) {
  for (size_t i = 0; i < sizeof TYPES / sizeof *TYPES; i++) {
    if (strcmp(TYPES[i].name, name) == 0) return &TYPES[i];
  }
  for (const struct accumulator_type *t = ACCUMULATORS_RANKING; t->name; t++) {
    if (strcmp(t->name, name) == 0) return t;
  }
  for (const struct accumulator_type *t = ACCUMULATORS_SCRIPT; t->name; t++) {
    if (strcmp(t->name, name) == 0) return t;
  }
  return NULL;
}

void accumulator_init(struct accumulator *a, const struct accumulator_type *type, struct arena *arena) {
  memset(a, 0, sizeof *a); // an initializer would clear only one member of the union
  a->type = type;
  a->arena = arena;
  if (type->result == result_list || type->result == result_merge_objects) a->list = arena_bson(arena);
}
