// Helpers of the operators' functions: arguments, truth, arrays.
#include "common/query/expression/expression_internal.h"

#include <string.h>

#include "common/base/map.h"
#include "common/base/memory.h"
#include "common/query/numbers/decimal.h"
#include "common/query/type_names.h"

// An operator can have a million arguments, and not every argument spends. Only a tick or a debt needs a look here.
static bool check_budget(struct evaluation *v) {
  return !v->stopped && (!budget_debt || expr_spend(v, 0));
}

bool expr_argument(const struct expression *e, size_t i, struct evaluation *v, bson_value_t *out) {
  *out = value_missing();
  return i >= e->n || !e->args[i] || (check_budget(v) && e->args[i]->eval(e->args[i], v, out));
}

bool expr_is_int32(const bson_value_t *v, int64_t *out) {
  return value_is_number(v) && value_is_integral(v, out) && *out >= INT32_MIN && *out <= INT32_MAX;
}

bool expr_evaluate_all(const struct expression *e, struct evaluation *v, bson_value_t **out) {
  *out = arena_alloc(v->scratch, e->n * sizeof **out);
  for (size_t i = 0; i < e->n; i++) {
    if (!expr_argument(e, i, v, &(*out)[i])) return false;
    bool decides = e->op->null_decides == EXPR_VARIADIC || i < (size_t)e->op->null_decides;
    if (decides && e->args[i] && value_is_nullish(&(*out)[i]))
      while (++i < e->n) (*out)[i] = value_missing();
  }
  return true;
}

bool expr_text_fits(struct evaluation *v, size_t bytes) {
  enum { MAX_BUFFER = 125 * 1024 * 1024 };
  if (bytes > MAX_BUFFER) {
    return error_set(v->err, 13548, "BufBuilder attempted to grow() to %zu bytes, past the 125MB limit.", bytes);
  }
  return bytes < (size_t)DOC_MAX_BYTES ||
         error_set(v->err, 16493, "RCString too large. Requires size=%zu < limit=%d", bytes, DOC_MAX_BYTES);
}

static bool out_of_memory(struct evaluation *v) {
  v->stopped = true;
  return error_set(v->err, ERR_ExceededMemoryLimit, "an expression would use too much memory, more than %d bytes",
                   EXPR_MAX_BYTES);
}

bool expr_coerce_to_long(struct evaluation *v, const bson_value_t *from, int64_t *out) {
  if (!value_is_number(from)) {
    return error_set(v->err, 16004, "can't convert from BSON type %s to long", type_name(from->value_type));
  }
  if (from->value_type == BSON_TYPE_DECIMAL128) {
    if (!decimal_to_i64(decimal_round(from->value.v_decimal128, 0, DECIMAL_HALF_EVEN), out)) *out = INT64_MIN;
    return true;
  }
  double d = from->value_type == BSON_TYPE_DOUBLE ? from->value.v_double : 0;
  if (!(d >= -0x1p63 && d < 0x1p63)) return error_set(v->err, 31109, "Can't coerce out of range value %g to long", d);
  *out = from->value_type == BSON_TYPE_DOUBLE ? (int64_t)d : value_i64(from);
  return true;
}

static size_t value_bytes(const bson_value_t *v) {
  if (value_is_string(v)) return v->value.v_utf8.len;
  return value_is_doc(v) || value_is_array(v) ? v->value.v_doc.data_len : 0;
}

bool expr_account(struct evaluation *v, const bson_value_t *made) {
  v->produced += value_bytes(made);
  if (v->stopped || !memory_check(v->err)) {
    v->stopped = true;
    return false;
  }
  return v->produced + arena_bytes(v->scratch) <= EXPR_MAX_BYTES || out_of_memory(v);
}

size_t expr_work_on(const bson_value_t *args, size_t n) {
  enum { BYTES_A_UNIT = 64 };
  size_t work = 1;
  for (size_t i = 0; i < n; i++) work += value_bytes(&args[i]) / BYTES_A_UNIT;
  return work;
}

bool expr_sort(struct evaluation *v, void *array, size_t n, size_t size, int (*compare)(const void *a, const void *b)) {
  if (v->stopped || !budget_sort(v->budget, array, n, size, compare, v->err)) v->stopped = true;
  return !v->stopped;
}

bool expr_truthy(const bson_value_t *v) {
  return !value_is_nullish(v) && value_truthy(v);
}

void array_begin(struct array_builder *b, struct evaluation *v) {
  b->v = v;
  b->doc = arena_bson(v->scratch);
  b->n = 0;
}

void array_add(struct array_builder *b, const bson_value_t *v) {
  char text[16];
  const char *key;
  if (!expr_spend(b->v, 1)) return;
  if (b->doc->len + value_bytes(v) > EXPR_MAX_BYTES) {
    out_of_memory(b->v);
    return;
  }
  bson_uint32_to_string(b->n++, &key, text, sizeof text);
  bson_value_t null = value_null();
  doc_append_value(b->doc, key, value_is_missing(v) ? &null : v);
}

bson_value_t array_end(struct array_builder *b) {
  return value_array(b->doc);
}

bson_value_t *array_elements(struct arena *a, const bson_value_t *array, size_t *n) {
  bson_iter_t it;
  *n = 0;
  for (value_iter(array, &it); bson_iter_next(&it);) (*n)++;
  bson_value_t *out = arena_alloc(a, *n * sizeof *out);
  size_t i = 0;
  for (value_iter(array, &it); bson_iter_next(&it);) out[i++] = *bson_iter_value(&it);
  return out;
}

// --- documents under construction ---

static void free_places(void *map) {
  map_free(map, NULL);
}

void object_begin(struct object_builder *b, struct evaluation *v) {
  *b = (struct object_builder){.v = v};
}

static struct object_field *field_named(const struct object_builder *b, const char *name) {
  if (b->places) {
    size_t place = (size_t)(uintptr_t)map_gets(b->places, name);
    return place ? &b->fields[place - 1] : NULL;
  }
  for (size_t i = 0; i < b->n; i++) {
    if (strcmp(b->fields[i].name, name) == 0) return &b->fields[i];
  }
  return NULL;
}

static void remember_place(struct object_builder *b, size_t i) {
  map_puts(b->places, b->fields[i].name, (void *)(uintptr_t)(i + 1)); // NOLINT(performance-no-int-to-ptr)
}

void object_set(struct object_builder *b, const char *name, const bson_value_t *v) {
  enum { FEW = 16 };
  if (!expr_spend(b->v, 1)) return;
  struct object_field *field = field_named(b, name);
  if (field) {
    field->value = *v;
    return;
  }
  b->fields = arena_grow(b->v->scratch, b->fields, b->n, &b->cap, sizeof *b->fields);
  b->fields[b->n++] = (struct object_field){name, *v};
  if (b->places) {
    remember_place(b, b->n - 1);
  } else if (b->n == FEW) {
    b->places = map_new();
    arena_on_free(b->v->scratch, free_places, b->places);
    for (size_t i = 0; i < b->n; i++) remember_place(b, i);
  }
}

bson_value_t object_end(struct object_builder *b) {
  bson_t *doc = arena_bson(b->v->scratch);
  for (size_t i = 0; i < b->n && expr_spend(b->v, 1); i++) {
    if (doc->len + value_bytes(&b->fields[i].value) > EXPR_MAX_BYTES) {
      out_of_memory(b->v);
      break;
    }
    doc_append_value(doc, b->fields[i].name, &b->fields[i].value);
  }
  return value_doc(doc);
}
