// Encoding values as KeyString. See key_string.h.
#include "common/service/streams/key_string.h"

#include <math.h>
#include <string.h>

#include "common/bson/compare.h"
#include "common/bson/doc.h"

enum {
  NUMBER = 0x1E, // also NaN
  // A negative number has the type byte of its magnitude mirrored at KEY_STRING_ZERO, and inverted bytes.
  BELOW_ONE = 0x2A,
  ABOVE_INT64 = 0x33,
};

// Returns the byte that stands for the type in front of a field name, and in front of most values.
static uint8_t type_byte(bson_type_t type) {
  switch (type) {
  case BSON_TYPE_MINKEY: return 0x0A;
  case BSON_TYPE_UNDEFINED: return 0x0F;
  case BSON_TYPE_DOUBLE:
  case BSON_TYPE_INT32:
  case BSON_TYPE_INT64:
  case BSON_TYPE_DECIMAL128: return NUMBER;
  case BSON_TYPE_UTF8:
  case BSON_TYPE_SYMBOL: return 0x3C;
  case BSON_TYPE_DOCUMENT: return 0x46;
  case BSON_TYPE_ARRAY: return 0x50;
  case BSON_TYPE_BINARY: return 0x5A;
  case BSON_TYPE_OID: return 0x64;
  case BSON_TYPE_BOOL: return KEY_STRING_FALSE;
  case BSON_TYPE_DATE_TIME: return 0x78;
  case BSON_TYPE_TIMESTAMP: return KEY_STRING_TIMESTAMP;
  case BSON_TYPE_REGEX: return 0x8C;
  case BSON_TYPE_DBPOINTER: return 0x96;
  case BSON_TYPE_CODE: return 0xA0;
  case BSON_TYPE_CODEWSCOPE: return 0xAA;
  case BSON_TYPE_MAXKEY: return 0xF0;
  default: return KEY_STRING_NULL;
  }
}

static void add_big_endian(struct buf *to, uint64_t value, int bytes) {
  while (bytes--) buf_add_byte(to, (uint8_t)(value >> 8 * bytes));
}

// --- numbers ---

static void add_magnitude(struct buf *to, bool negative, int type, uint64_t value, int bytes) {
  buf_add_byte(to, (uint8_t)(negative ? 2 * KEY_STRING_ZERO - type : type));
  add_big_endian(to, negative ? ~value : value, bytes);
}

static int bytes_of(uint64_t value) {
  return 8 - __builtin_clzll(value) / 8;
}

static uint64_t bits_of(double d) {
  uint64_t bits;
  memcpy(&bits, &d, sizeof bits);
  return bits;
}

// The integer part is doubled, and its lowest bit says whether a fraction follows in the rest of eight bytes.
static void add_with_integer_part(struct buf *to, bool negative, uint64_t integer, double fraction) {
  int bytes = bytes_of(integer << 1), type = KEY_STRING_ONE_BYTE + bytes - 1, fraction_bits = 8 * (8 - bytes);
  if (fraction == 0)
    add_magnitude(to, negative, type, integer << 1, bytes);
  else
    add_magnitude(to, negative, type, (integer << 1 | 1) << fraction_bits | (uint64_t)ldexp(fraction, fraction_bits),
                  8);
}

static void add_double(struct buf *to, double d) {
  double m = fabs(d);
  if (isnan(d) || d == 0)
    buf_add_byte(to, isnan(d) ? NUMBER : KEY_STRING_ZERO);
  else if (m >= 0x1p63)
    add_magnitude(to, d < 0, ABOVE_INT64, isinf(m) ? UINT64_MAX : bits_of(m) << 1 & (uint64_t)INT64_MAX, 8);
  else if (m >= 1)
    add_with_integer_part(to, d < 0, (uint64_t)m, m - floor(m));
  else if (m >= 0x1p-255)
    add_magnitude(to, d < 0, BELOW_ONE, bits_of(m) << 2, 8);
  else
    add_magnitude(to, d < 0, BELOW_ONE, (bits_of(m * 0x1p256) << 1) + (UINT64_C(1) << 62), 8);
}

static void add_integer(struct buf *to, int64_t n) {
  if (n == 0 || n == INT64_MIN)
    add_double(to, (double)n);
  else
    add_with_integer_part(to, n < 0, (uint64_t)(n < 0 ? -n : n), 0);
}

// --- other values ---

static void add_text(struct buf *to, const char *text, size_t len) {
  for (size_t i = 0; i < len; i++) {
    buf_add_byte(to, (uint8_t)text[i]);
    if (!text[i]) buf_add_byte(to, 0xFF);
  }
  buf_add_byte(to, 0);
}

static void add_fields(struct buf *to, const uint8_t *data, size_t len, bool named) {
  bson_iter_t it;
  for (bool more = bson_iter_init_from_data(&it, data, len); more && bson_iter_next(&it);) {
    if (named) buf_add_byte(to, type_byte(bson_iter_type(&it)));
    if (named) add_text(to, bson_iter_key(&it), bson_iter_key_len(&it));
    key_string_append(to, bson_iter_value(&it));
  }
  buf_add_byte(to, 0);
}

static void add_binary(struct buf *to, const bson_value_t *v) {
  uint32_t len = v->value.v_binary.data_len;
  buf_add_byte(to, len < 0xFF ? (uint8_t)len : 0xFF);
  if (len >= 0xFF) add_big_endian(to, len, 4);
  buf_add_byte(to, (uint8_t)v->value.v_binary.subtype);
  if (len) buf_add(to, v->value.v_binary.data, len);
}

static void add_content(struct buf *to, const bson_value_t *v) {
  switch (v->value_type) {
  case BSON_TYPE_UTF8: add_text(to, v->value.v_utf8.str, v->value.v_utf8.len); break;
  case BSON_TYPE_SYMBOL: add_text(to, v->value.v_symbol.symbol, v->value.v_symbol.len); break;
  case BSON_TYPE_CODE: add_text(to, v->value.v_code.code, v->value.v_code.code_len); break;
  case BSON_TYPE_DOCUMENT:
  case BSON_TYPE_ARRAY:
    add_fields(to, v->value.v_doc.data, v->value.v_doc.data_len, v->value_type == BSON_TYPE_DOCUMENT);
    break;
  case BSON_TYPE_BINARY: add_binary(to, v); break;
  case BSON_TYPE_OID: buf_add(to, v->value.v_oid.bytes, sizeof v->value.v_oid.bytes); break;
  case BSON_TYPE_DATE_TIME: add_big_endian(to, (uint64_t)v->value.v_datetime ^ UINT64_C(1) << 63, 8); break;
  case BSON_TYPE_TIMESTAMP:
    add_big_endian(to, (uint64_t)v->value.v_timestamp.timestamp << 32 | v->value.v_timestamp.increment, 8);
    break;
  case BSON_TYPE_REGEX:
    add_text(to, v->value.v_regex.regex, strlen(v->value.v_regex.regex));
    add_text(to, v->value.v_regex.options, strlen(v->value.v_regex.options));
    break;
  case BSON_TYPE_DBPOINTER:
    add_big_endian(to, v->value.v_dbpointer.collection_len, 4);
    buf_add(to, v->value.v_dbpointer.collection, v->value.v_dbpointer.collection_len);
    buf_add(to, v->value.v_dbpointer.oid.bytes, sizeof v->value.v_dbpointer.oid.bytes);
    break;
  case BSON_TYPE_CODEWSCOPE:
    add_text(to, v->value.v_codewscope.code, v->value.v_codewscope.code_len);
    add_fields(to, v->value.v_codewscope.scope_data, v->value.v_codewscope.scope_len, true);
    break;
  default: break;
  }
}

void key_string_append(struct buf *to, const bson_value_t *v) {
  switch (v->value_type) {
  case BSON_TYPE_INT32: add_integer(to, v->value.v_int32); break;
  case BSON_TYPE_INT64: add_integer(to, v->value.v_int64); break;
  case BSON_TYPE_DOUBLE:
  case BSON_TYPE_DECIMAL128: add_double(to, value_double(v)); break;
  case BSON_TYPE_BOOL: buf_add_byte(to, v->value.v_bool ? KEY_STRING_TRUE : KEY_STRING_FALSE); break;
  default: buf_add_byte(to, type_byte(v->value_type)); add_content(to, v);
  }
}

static bool rounds(const bson_value_t *v) {
  bson_t inner;
  switch (v->value_type) {
  case BSON_TYPE_DECIMAL128:
    return value_compare(v, &(bson_value_t){.value_type = BSON_TYPE_DOUBLE, .value.v_double = value_double(v)}) != 0;
  case BSON_TYPE_DOCUMENT:
  case BSON_TYPE_ARRAY:
    return bson_init_static(&inner, v->value.v_doc.data, v->value.v_doc.data_len) && key_string_rounds(&inner);
  case BSON_TYPE_CODEWSCOPE:
    return bson_init_static(&inner, v->value.v_codewscope.scope_data, v->value.v_codewscope.scope_len) &&
           key_string_rounds(&inner);
  default: return false;
  }
}

bool key_string_rounds(const bson_t *doc) {
  for (bson_iter_t it = doc_iter(doc); bson_iter_next(&it);)
    if (rounds(bson_iter_value(&it))) return true;
  return false;
}
