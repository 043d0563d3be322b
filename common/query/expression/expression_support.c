// Helper functions for operators: reading arguments, testing truth, and building arrays and documents.
#include "common/query/expression/expression_internal.h"

#include <string.h>

#include "common/base/arena_map.h"
#include "common/base/memory.h"
#include "common/bson/array_key.h"
#include "common/bson/writer.h"
#include "common/query/numbers/decimal.h"
#include "common/query/type_names.h"

bool expr_is_int32(const bson_value_t *v, int64_t *out) {
  return value_is_number(v) && value_is_integral(v, out) && *out >= INT32_MIN && *out <= INT32_MAX;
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

bool expr_account(struct evaluation *v, const bson_value_t *made) {
  v->produced += expr_value_bytes(made);
  if (v->stopped || !memory_check(v->err)) {
    v->stopped = true;
    return false;
  }
  return v->produced + arena_bytes(v->scratch) <= EXPR_MAX_BYTES || out_of_memory(v);
}

bool expr_sort(struct evaluation *v, void *array, size_t n, size_t size, int (*compare)(const void *a, const void *b)) {
  if (v->stopped || !budget_sort(v->budget, array, n, size, compare, v->err)) v->stopped = true;
  return !v->stopped;
}

bool expr_truthy(const bson_value_t *v) {
  return !value_is_nullish(v) && value_truthy(v);
}

struct buf *expr_writer_begin(struct evaluation *v) {
  enum { TYPICAL_BYTES = 100 };
  struct buf *bytes = arena_zalloc(v->scratch, sizeof *bytes);
  arena_on_free(v->scratch, buf_release, bytes);
  (void)buf_reserve(bytes, TYPICAL_BYTES);
  (void)writer_begin(bytes);
  return bytes;
}

bson_value_t expr_writer_end(struct buf *bytes, bson_type_t type) {
  writer_end(bytes, 0);
  return value_raw(type, bytes->data, bytes->len);
}

// --- arrays under construction ---

void array_begin(struct array_builder *b, struct evaluation *v) {
  *b = (struct array_builder){.v = v, .bytes = expr_writer_begin(v)};
}

// Spends for an addition of this many bytes. Returns false if the evaluation is stopped.
static inline bool admit(const struct array_builder *b, size_t bytes) {
  return expr_spend(b->v, 1) && (b->bytes->len + bytes < EXPR_MAX_BYTES || out_of_memory(b->v));
}

// Writes the type and the key of the next element. Returns the address of its value, which the caller must fill.
static inline uint8_t *begin_element(struct array_builder *b, uint8_t type, size_t bytes) {
  size_t start = b->bytes->len;
  uint8_t *value = writer_element(b->bytes, b->n++, bytes);
  b->bytes->data[start] = type;
  return value;
}

void array_add(struct array_builder *b, const bson_value_t *v) {
  char text[ARRAY_KEY_BYTES];
  const char *key;
  if (!admit(b, expr_value_bytes(v))) return;
  if (v->value_type == BSON_TYPE_INT32) {
    writer_set_u32(begin_element(b, BSON_TYPE_INT32, sizeof(int32_t)), (uint32_t)v->value.v_int32);
  } else if (value_is_missing(v)) {
    (void)begin_element(b, BSON_TYPE_NULL, 0);
  } else {
    (void)array_key(b->n++, &key, text);
    writer_value(b->bytes, key, v);
  }
}

void array_add_element(struct array_builder *b, const struct elements *walk) {
  size_t bytes = walk->next - walk->value;
  if (admit(b, bytes)) memcpy(begin_element(b, walk->data[walk->at], bytes), walk->data + walk->value, bytes);
}

// Starts an empty builder with the bytes of an array. Returns false if the array's last key is not its position.
static bool copy_with_keys(struct array_builder *b, const bson_value_t *array) {
  char text[ARRAY_KEY_BYTES];
  const char *key;
  struct elements walk = array_walk(array);
  size_t start = walk.next, n = array_walk_skip(&walk, SIZE_MAX);
  if (!n || !admit(b, walk.end - start)) return true;
  (void)array_key((uint32_t)n - 1, &key, text);
  if (strcmp(elements_name(&walk), key) != 0) return false;
  buf_add(b->bytes, walk.data + start, walk.end - start);
  b->n = (uint32_t)n;
  (void)expr_spend(b->v, n);
  return true;
}

void array_add_all(struct array_builder *b, const bson_value_t *array) {
  if (!b->n && copy_with_keys(b, array)) return;
  for (struct elements walk = array_walk(array); !b->v->stopped && elements_next(&walk);) array_add_element(b, &walk);
}

bson_value_t array_end(struct array_builder *b) {
  b->v->array_bytes += b->bytes->len;
  return expr_writer_end(b->bytes, BSON_TYPE_ARRAY);
}

void array_restart(struct array_builder *b) {
  b->bytes->len = b->n = 0;
  (void)writer_begin(b->bytes);
}

size_t array_length(const bson_value_t *array) {
  struct elements walk = array_walk(array);
  return array_walk_skip(&walk, SIZE_MAX);
}

bson_value_t *array_elements(struct arena *a, const bson_value_t *array, size_t *n) {
  bson_value_t *out = arena_alloc(a, array_length(array) * sizeof *out);
  *n = 0;
  for (struct elements walk = array_walk(array); array_walk_next(&walk, &out[*n]);) (*n)++;
  return out;
}

// --- documents under construction ---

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
  ARENA_PUSH(b->v->scratch, b->fields, b->n, b->cap, (struct object_field){name, *v});
  if (b->places) {
    remember_place(b, b->n - 1);
  } else if (b->n == FEW) {
    b->places = map_in_arena(b->v->scratch);
    for (size_t i = 0; i < b->n; i++) remember_place(b, i);
  }
}

bson_value_t object_end(struct object_builder *b) {
  struct buf *doc = expr_writer_begin(b->v);
  for (size_t i = 0; i < b->n && expr_spend(b->v, 1); i++) {
    if (doc->len + expr_value_bytes(&b->fields[i].value) > EXPR_MAX_BYTES) {
      out_of_memory(b->v);
      break;
    }
    writer_value(doc, b->fields[i].name, &b->fields[i].value);
  }
  return expr_writer_end(doc, BSON_TYPE_DOCUMENT);
}
