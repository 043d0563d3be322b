// The order-preserving encoding of values. This is a stored format.
//
// A value is a type byte followed by its content. The type byte is 0x01 for MinKey, 0xF0 for MaxKey, and otherwise the
// canonical type plus 2, so it is never 0. Integers in the content are big-endian.
//
//   number    There are four type bytes: NaN, negative, zero and positive. NaN and zero have no content. Other numbers
//             have the 8 bytes of their magnitude as a double. The byte 1 follows if that double is exact. Otherwise
//             the byte 2 follows, then the decimal exponent plus 0x8000 in 2 bytes, each decimal digit plus 1, and 00.
//             The whole content of a negative number is inverted.
//   string    The bytes, with 00 written as 00 FF, and then 00 00. Under a collation, the sort key and then 00 00.
//   object    For each field, its type byte, its name, 00 and its whole encoding. Then 00.
//   array     The whole encoding of each element. Then 00.
//   BinData   The length in 4 bytes, the subtype and the bytes.
//   date      8 bytes with the sign bit flipped.
//
// append_content() shows the other types. All bytes of a descending field are inverted.
#include "common/bson/key.h"

#include <endian.h>
#include <string.h>

#include "common/bson/collation.h"
#include "common/bson/compare.h"
#include "common/bson/doc.h"
#include "common/bson/number.h"

enum { TYPE_MIN_KEY = 0x01, TYPE_MAX_KEY = 0xF0, TYPE_NUMBER = 12 };

static uint8_t type_byte(bson_type_t type) {
  if (type == BSON_TYPE_MINKEY) return TYPE_MIN_KEY;
  if (type == BSON_TYPE_MAXKEY) return TYPE_MAX_KEY;
  return (uint8_t)(value_canonical_type(type) + 2);
}

static void append_value(const struct collation *c, struct buf *to, const bson_value_t *v);

static void append_number(struct buf *to, const bson_value_t *v) {
  struct number n;
  number_of(v, &n);
  buf_add_byte(to, (uint8_t)(TYPE_NUMBER + n.cls));
  if (n.cls == NUMBER_NAN || n.cls == NUMBER_ZERO) return;
  uint8_t content[sizeof(uint64_t) + 1 + 2 + NUMBER_MAX_DIGITS + 1];
  uint64_t bits;
  memcpy(&bits, &n.magnitude, sizeof bits);
  bits = htobe64(bits);
  memcpy(content, &bits, sizeof bits);
  size_t len = sizeof bits;
  content[len++] = n.exact ? 1 : 2;
  if (!n.exact) {
    uint16_t exponent = (uint16_t)(n.exponent + 0x8000);
    content[len++] = (uint8_t)(exponent >> 8);
    content[len++] = (uint8_t)exponent;
    for (size_t i = 0; i < n.n_digits; i++) content[len++] = (uint8_t)(n.digits[i] + 1);
    content[len++] = 0;
  }
  if (n.cls == NUMBER_NEGATIVE) {
    for (size_t i = 0; i < len; i++) content[i] = (uint8_t)~content[i];
  }
  buf_add(to, content, len);
}

static void append_text(struct buf *to, const char *s, size_t n) {
  while (n) {
    const char *zero = memchr(s, 0, n);
    size_t part = zero ? (size_t)(zero - s) : n;
    buf_add(to, s, part);
    if (!zero) break;
    buf_add(to, "\0\xFF", 2);
    s += part + 1;
    n -= part + 1;
  }
  buf_add(to, "\0\0", 2);
}

static void append_string(const struct collation *c, struct buf *to, const char *s, size_t n) {
  if (!c) {
    append_text(to, s, n);
    return;
  }
  collation_append_key(c, s, n, to);
  buf_add(to, "\0\0", 2);
}

static void append_u32(struct buf *to, uint32_t n) {
  uint8_t bytes[4] = {(uint8_t)(n >> 24), (uint8_t)(n >> 16), (uint8_t)(n >> 8), (uint8_t)n};
  buf_add(to, bytes, 4);
}

static void append_fields(const struct collation *c, struct buf *to, const uint8_t *data, uint32_t len, bool names) {
  const bson_t *doc = DOC_VIEW(data, len);
  for (bson_iter_t it = doc_iter(doc); bson_iter_next(&it);) {
    if (names) {
      buf_add_byte(to, type_byte(bson_iter_type(&it)));
      buf_add(to, bson_iter_key(&it), strlen(bson_iter_key(&it)) + 1);
    }
    append_value(c, to, bson_iter_value(&it));
  }
  buf_add_byte(to, 0);
}

static void append_content(const struct collation *c, struct buf *to, const bson_value_t *v) {
  switch (v->value_type) {
  case BSON_TYPE_UTF8: append_string(c, to, v->value.v_utf8.str, v->value.v_utf8.len); break;
  case BSON_TYPE_SYMBOL: append_string(c, to, v->value.v_symbol.symbol, v->value.v_symbol.len); break;
  case BSON_TYPE_DOCUMENT: append_fields(c, to, v->value.v_doc.data, v->value.v_doc.data_len, true); break;
  case BSON_TYPE_ARRAY: append_fields(c, to, v->value.v_doc.data, v->value.v_doc.data_len, false); break;
  case BSON_TYPE_BINARY:
    append_u32(to, v->value.v_binary.data_len);
    buf_add_byte(to, (uint8_t)v->value.v_binary.subtype);
    buf_add(to, v->value.v_binary.data, v->value.v_binary.data_len);
    break;
  case BSON_TYPE_OID: buf_add(to, v->value.v_oid.bytes, sizeof v->value.v_oid.bytes); break;
  case BSON_TYPE_BOOL: buf_add_byte(to, v->value.v_bool); break;
  case BSON_TYPE_DATE_TIME: buf_add_u64be(to, (uint64_t)v->value.v_datetime ^ (UINT64_C(1) << 63)); break;
  case BSON_TYPE_TIMESTAMP:
    append_u32(to, v->value.v_timestamp.timestamp);
    append_u32(to, v->value.v_timestamp.increment);
    break;
  case BSON_TYPE_REGEX:
    buf_add(to, v->value.v_regex.regex, strlen(v->value.v_regex.regex) + 1);
    buf_add(to, v->value.v_regex.options, strlen(v->value.v_regex.options) + 1);
    break;
  case BSON_TYPE_DBPOINTER:
    append_u32(to, v->value.v_dbpointer.collection_len);
    buf_add(to, v->value.v_dbpointer.collection, v->value.v_dbpointer.collection_len);
    buf_add(to, v->value.v_dbpointer.oid.bytes, sizeof v->value.v_dbpointer.oid.bytes);
    break;
  case BSON_TYPE_CODE: append_text(to, v->value.v_code.code, v->value.v_code.code_len); break;
  case BSON_TYPE_CODEWSCOPE:
    append_text(to, v->value.v_codewscope.code, v->value.v_codewscope.code_len);
    append_fields(NULL, to, v->value.v_codewscope.scope_data, v->value.v_codewscope.scope_len, true);
    break;
  default: break; // each remaining type has only one value
  }
}

static void append_value(const struct collation *c, struct buf *to, const bson_value_t *v) {
  if (value_is_number(v)) {
    append_number(to, v);
    return;
  }
  buf_add_byte(to, type_byte(v->value_type));
  append_content(c, to, v);
}

void key_append_by(const struct collation *c, struct buf *to, const bson_value_t *v, bool descending) {
  size_t start = to->len;
  append_value(c, to, v);
  if (!descending) return;
  for (size_t i = start; i < to->len; i++) to->data[i] = (uint8_t)~to->data[i];
}

void key_append(struct buf *to, const bson_value_t *v, bool descending) {
  key_append_by(NULL, to, v, descending);
}

void key_append_doc(struct buf *to, const bson_t *doc, const bson_t *pattern) {
  bson_iter_t p;
  bool directed = pattern && bson_iter_init(&p, pattern);
  for (bson_iter_t it = doc_iter(doc); bson_iter_next(&it);) {
    bool descending = directed && bson_iter_next(&p) && iter_is_number(&p) && iter_i64(&p) < 0;
    key_append(to, bson_iter_value(&it), descending);
  }
}

int key_compare(struct key a, struct key b) {
  size_t n = a.len < b.len ? a.len : b.len;
  int order = n ? memcmp(a.data, b.data, n) : 0;
  return order ? order : (a.len > b.len) - (a.len < b.len);
}

struct key key_copy(struct arena *a, const struct buf *from) {
  return (struct key){.data = arena_memdup(a, from->data ? from->data : (const uint8_t *)"", from->len),
                      .len = from->len};
}

struct key key_prefix_end(struct arena *a, struct key k) {
  size_t n = k.len;
  while (n && k.data[n - 1] == 0xFF) n--;
  if (!n) return (struct key){0};
  uint8_t *end = arena_memdup(a, k.data, n);
  end[n - 1]++;
  return (struct key){.data = end, .len = n};
}
