// Reads what key.c writes.
#include "common/bson/key_fields.h"

#include <math.h>
#include <string.h>

#include "common/bson/doc.h"

// The first byte of a value.
enum {
  KEY_UNDEFINED = 2,
  KEY_NULL = 7,
  KEY_NEGATIVE = 13,
  KEY_ZERO = 14,
  KEY_POSITIVE = 15,
  KEY_STRING = 17,
  KEY_DOCUMENT = 22,
  KEY_ARRAY = 27,
  KEY_BINARY = 32,
  KEY_OID = 37,
  KEY_BOOL = 42,
  KEY_DATE = 47,
  KEY_TIMESTAMP = 49,
  KEY_REGEX = 52,
  KEY_DBPOINTER = 57,
  KEY_CODE = 62,
  KEY_CODE_WITH_SCOPE = 67,
};

// --- traits ---

enum { MET_INT32 = 1, MET_INT64 = 2, MET_WHOLE_DOUBLE = 4, MET_OTHER = 8 };

uint8_t key_type_bit(const bson_value_t *v) {
  switch (v->value_type) {
  case BSON_TYPE_INT32: return MET_INT32;
  case BSON_TYPE_INT64: return MET_INT64;
  case BSON_TYPE_DOUBLE:
    if (v->value.v_double == 0 && signbit(v->value.v_double)) return MET_OTHER;
    return v->value.v_double == trunc(v->value.v_double) ? MET_WHOLE_DOUBLE : 0;
  case BSON_TYPE_DECIMAL128:
  case BSON_TYPE_SYMBOL: return MET_OTHER;
  default: return 0;
  }
}

void key_traits_add(struct key_traits *restrict to, const struct key_traits *restrict more) {
  for (size_t i = 0; i < KEY_MAX_FIELDS; i++) {
    to->types[i] |= more->types[i];
    to->arrays[i] |= more->arrays[i];
  }
}

// --- lengths ---

struct reader {
  struct key key;
  size_t at;
  uint8_t flip; // 0xFF where the bytes are inverted
};

static struct reader reader_of(struct key k, bool descending) {
  return (struct reader){.key = k, .flip = descending ? 0xFF : 0};
}

// Returns 0 beyond the end of the key, which terminates every loop over a value.
static uint8_t next_byte(struct reader *r) {
  return r->at < r->key.len ? r->key.data[r->at++] ^ r->flip : 0;
}

static uint64_t next_integer(struct reader *r, int bytes) {
  uint64_t n = 0;
  while (bytes--) n = n << 8 | next_byte(r);
  return n;
}

static void skip(struct reader *r, uint64_t n) {
  r->at += n < r->key.len - r->at ? n : r->key.len - r->at;
}

static void skip_to_zero(struct reader *r) {
  while (next_byte(r)) continue;
}

static void skip_text(struct reader *r) {
  do skip_to_zero(r);
  while (next_byte(r));
}

// Returns false if the number is more precise than a double.
static bool read_magnitude(struct reader *r, bool negative, double *out) {
  uint8_t flip = r->flip;
  if (negative) r->flip ^= 0xFF;
  uint64_t bits = next_integer(r, sizeof bits);
  memcpy(out, &bits, sizeof bits);
  bool exact = next_byte(r) == 1;
  if (!exact) {
    skip(r, sizeof(uint16_t));
    skip_to_zero(r);
  }
  r->flip = flip;
  return exact;
}

static void skip_content(struct reader *r, uint8_t type);

static void skip_fields(struct reader *r) {
  while (next_byte(r)) {
    skip_to_zero(r);
    skip_content(r, next_byte(r));
  }
}

// The recursion is bounded by the depth of the document from which the key was made.
static void skip_content(struct reader *r, uint8_t type) {
  double ignored;
  switch (type) {
  case KEY_NEGATIVE:
  case KEY_POSITIVE: (void)read_magnitude(r, type == KEY_NEGATIVE, &ignored); break;
  case KEY_STRING:
  case KEY_CODE: skip_text(r); break;
  case KEY_DOCUMENT: skip_fields(r); break;
  case KEY_ARRAY:
    for (uint8_t element; (element = next_byte(r));) skip_content(r, element);
    break;
  case KEY_BINARY: skip(r, next_integer(r, sizeof(uint32_t)) + 1); break;
  case KEY_OID: skip(r, sizeof(bson_oid_t)); break;
  case KEY_BOOL: skip(r, 1); break;
  case KEY_DATE:
  case KEY_TIMESTAMP: skip(r, sizeof(uint64_t)); break;
  case KEY_REGEX:
    skip_to_zero(r);
    skip_to_zero(r);
    break;
  case KEY_DBPOINTER: skip(r, next_integer(r, sizeof(uint32_t)) + sizeof(bson_oid_t)); break;
  case KEY_CODE_WITH_SCOPE:
    skip_text(r);
    skip_fields(r);
    break;
  default: break; // each remaining type has only one value
  }
}

size_t key_field_length(struct key k, bool descending) {
  struct reader r = reader_of(k, descending);
  skip_content(&r, next_byte(&r));
  return r.at;
}

// --- values ---

static bool read_number(struct reader *r, uint8_t type, uint8_t types, bson_value_t *out) {
  double d = 0;
  if (type != KEY_ZERO && !read_magnitude(r, type == KEY_NEGATIVE, &d)) return false;
  *out = value_real(type == KEY_NEGATIVE ? -d : d);
  if (d != trunc(d) || types == MET_WHOLE_DOUBLE) return true;
  *out = types == MET_INT32 ? value_number(value_i64(out)) : value_int64(value_i64(out));
  return types == MET_INT32 || types == MET_INT64;
}

static void read_string(struct arena *a, struct reader *r, bson_value_t *out) {
  char *text = arena_alloc(a, r->key.len);
  uint32_t n = 0;
  for (uint8_t byte; (byte = next_byte(r)) || next_byte(r);) text[n++] = (char)byte;
  text[n] = 0;
  *out = (bson_value_t){.value_type = BSON_TYPE_UTF8, .value.v_utf8 = {.str = text, .len = n}};
}

static bool read_binary(struct arena *a, struct reader *r, bson_value_t *out) {
  uint32_t n = (uint32_t)next_integer(r, sizeof n);
  bson_subtype_t subtype = next_byte(r);
  if (n > r->key.len) return false;
  uint8_t *data = arena_alloc(a, n + 1);
  for (uint32_t i = 0; i < n; i++) data[i] = next_byte(r);
  *out = (bson_value_t){.value_type = BSON_TYPE_BINARY, .value.v_binary = {data, n, subtype}};
  return true;
}

bool key_field_value(struct arena *a, struct key field, bool descending, uint8_t types, bson_value_t *out) {
  struct reader r = reader_of(field, descending);
  uint8_t type = next_byte(&r);
  switch (type) {
  case KEY_NEGATIVE:
  case KEY_ZERO:
  case KEY_POSITIVE: return !(types & MET_OTHER) && read_number(&r, type, types, out);
  case KEY_STRING: read_string(a, &r, out); return !(types & MET_OTHER);
  case KEY_BINARY: return read_binary(a, &r, out);
  case KEY_OID:
    out->value_type = BSON_TYPE_OID;
    for (size_t i = 0; i < sizeof(bson_oid_t); i++) out->value.v_oid.bytes[i] = next_byte(&r);
    return true;
  case KEY_BOOL: *out = value_bool(next_byte(&r)); return true;
  case KEY_DATE:
    out->value_type = BSON_TYPE_DATE_TIME;
    out->value.v_datetime = (int64_t)(next_integer(&r, sizeof(uint64_t)) ^ (UINT64_C(1) << 63));
    return true;
  default: return false;
  }
}

bool key_field_is_nullish(struct key field, bool descending) {
  struct reader r = reader_of(field, descending);
  uint8_t type = next_byte(&r);
  return type == KEY_NULL || type == KEY_UNDEFINED;
}
