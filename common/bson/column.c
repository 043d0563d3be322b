// See column.h.
//
// A column is a sequence of items that ends with a zero byte. The first byte of an item gives its kind:
// - A literal is a BSON element with an empty name.
// - A run is 1 to 16 Simple-8b words, which pack the differences between successive values.
// - An interleaved section is a reference document, followed by the literals and runs of all its scalar fields in the
//   order in which a reader needs them, and a zero byte.
#include "common/bson/column.h"

#include <math.h>
#include <string.h>

#include "common/bson/array_key.h"
#include "common/bson/doc.h"

__extension__ typedef unsigned __int128 wide;

enum {
  FIRST_RUN = 0x80, // this run holds differences of bit patterns; later ones scale doubles to integers
  LAST_RUN = 0xDF,
  SECTION_WITHOUT_ARRAYS = 0xF0,
  SECTION = 0xF1,
  SECTION_OF_ARRAYS = 0xF2,
  REPEAT_SELECTOR = 15,
  REPEAT_UNIT = 120,
};

// The state of a sequence of scalar values.
struct stream {
  bson_value_t value; // the latest value; may point into `bytes`
  uint8_t bytes[sizeof(wide) + 1];
  wide encoded; // the latest value as an integer
  uint64_t slope;
  double scale;         // 0 for bit patterns
  const uint8_t *words; // the unread words of the run
  unsigned n_words;
  uint64_t slots; // the unread slots of the word
  unsigned n_slots, width, shift_bits, shift_unit;
  wide difference; // the latest slot, zigzag-encoded
  bool absent;     // the latest slot stands for a row without a value
};

struct decoder {
  struct arena *arena;
  const uint8_t *at, *end;
  bson_t *out;
  uint32_t row;
  struct column_limits *limits;
  bool arrays; // the section splits arrays into their elements
};

// --- Simple-8b ---

static bool load_word(struct stream *s) {
  static const uint8_t plain[] = {0, 1, 2, 3, 4, 5, 6, 7, 8, 10, 12, 15, 20, 30, 60};
  // Selectors 7 and 8 have variants whose slots end with a count of trailing zeros.
  static const uint8_t extended[2][16] = {{7, 6, 7, 8, 9, 11, 14, 18, 28, 56},
                                          {8, 8, 9, 11, 14, 18, 28, 56, 9, 11, 14, 18, 28, 56}};
  uint64_t word;
  memcpy(&word, s->words, sizeof word);
  word = BSON_UINT64_FROM_LE(word);
  s->words += sizeof word;
  s->n_words--;
  unsigned selector = word & 15, variant = word >> 4 & 15;
  s->width = s->shift_bits = 0;
  if (selector == REPEAT_SELECTOR) {
    s->n_slots = (variant + 1) * REPEAT_UNIT;
    return true;
  }
  bool has_variants = selector == 7 || selector == 8;
  unsigned header = has_variants ? 8 : 4;
  s->width = has_variants ? extended[selector - 7][variant] : plain[selector];
  if (!s->width) return false;
  if (has_variants && variant) s->shift_bits = selector == 8 && variant >= 8 ? 5 : 4;
  s->shift_unit = selector == 8 ? 4 : 1;
  s->slots = word >> header;
  s->n_slots = (64 - header) / s->width;
  return true;
}

static bool load_slot(struct stream *s) {
  if (!s->n_slots && !load_word(s)) return false;
  s->n_slots--;
  if (!s->width) return true; // the previous slot repeats
  uint64_t mask = (UINT64_C(1) << s->width) - 1, slot = s->slots & mask;
  s->slots >>= s->width;
  s->absent = slot == mask;
  s->difference = (wide)(slot >> s->shift_bits) << (slot & ((1U << s->shift_bits) - 1)) * s->shift_unit;
  return true;
}

// --- values as integers ---

// The bytes of an ObjectId that can differ, from the least significant.
static const uint8_t oid_order[] = {11, 3, 10, 2, 9, 1, 0};

static wide from_bytes(const void *data, size_t n, bool big_endian) {
  const uint8_t *p = data;
  wide x = 0;
  for (size_t i = 0; n <= sizeof x && i < n; i++) x = x << 8 | p[big_endian ? i : n - 1 - i];
  return x;
}

static wide encode(const bson_value_t *v, double scale) {
  uint64_t bits = 0;
  switch (v->value_type) {
  case BSON_TYPE_DOUBLE:
    if (scale != 0) return (uint64_t)llround(v->value.v_double * scale);
    memcpy(&bits, &v->value.v_double, sizeof bits);
    return bits;
  case BSON_TYPE_INT32: bits = (uint64_t)v->value.v_int32; return bits;
  case BSON_TYPE_INT64: return (uint64_t)v->value.v_int64;
  case BSON_TYPE_BOOL: return v->value.v_bool;
  case BSON_TYPE_DATE_TIME: return (uint64_t)v->value.v_datetime;
  case BSON_TYPE_TIMESTAMP: return (uint64_t)v->value.v_timestamp.timestamp << 32 | v->value.v_timestamp.increment;
  case BSON_TYPE_OID:
    for (size_t i = 0; i < sizeof oid_order; i++) bits |= (uint64_t)v->value.v_oid.bytes[oid_order[i]] << 8 * i;
    return bits;
  case BSON_TYPE_UTF8: return from_bytes(v->value.v_utf8.str, v->value.v_utf8.len, true);
  case BSON_TYPE_CODE: return from_bytes(v->value.v_code.code, v->value.v_code.code_len, true);
  case BSON_TYPE_BINARY: return from_bytes(v->value.v_binary.data, v->value.v_binary.data_len, false);
  case BSON_TYPE_DECIMAL128: return (wide)v->value.v_decimal128.high << 64 | v->value.v_decimal128.low;
  default: return 0;
  }
}

static void decode_text(struct stream *s, char **text, uint32_t *len) {
  size_t start = sizeof(wide);
  s->bytes[start] = 0;
  for (wide x = s->encoded; x; x >>= 8) s->bytes[--start] = (uint8_t)x;
  *text = (char *)s->bytes + start;
  *len = (uint32_t)(sizeof(wide) - start);
}

// Sets the value from `encoded`. Returns false if values of its type have no differences.
static bool decode(struct stream *s) {
  bson_value_t *v = &s->value;
  uint64_t low = (uint64_t)s->encoded;
  switch (v->value_type) {
  case BSON_TYPE_DOUBLE:
    memcpy(&v->value.v_double, &low, sizeof low);
    if (s->scale != 0) v->value.v_double = (double)(int64_t)low / s->scale;
    return true;
  case BSON_TYPE_INT32: v->value.v_int32 = (int32_t)low; return true;
  case BSON_TYPE_INT64: v->value.v_int64 = (int64_t)low; return true;
  case BSON_TYPE_BOOL: v->value.v_bool = low != 0; return true;
  case BSON_TYPE_DATE_TIME: v->value.v_datetime = (int64_t)low; return true;
  case BSON_TYPE_TIMESTAMP:
    v->value.v_timestamp.timestamp = (uint32_t)(low >> 32);
    v->value.v_timestamp.increment = (uint32_t)low;
    return true;
  case BSON_TYPE_OID:
    for (size_t i = 0; i < sizeof oid_order; i++) v->value.v_oid.bytes[oid_order[i]] = (uint8_t)(low >> 8 * i);
    return true;
  case BSON_TYPE_UTF8: decode_text(s, &v->value.v_utf8.str, &v->value.v_utf8.len); return true;
  case BSON_TYPE_CODE: decode_text(s, &v->value.v_code.code, &v->value.v_code.code_len); return true;
  case BSON_TYPE_BINARY:
    for (size_t i = 0; i < sizeof(wide); i++) s->bytes[i] = (uint8_t)(s->encoded >> 8 * i);
    v->value.v_binary.data = s->bytes;
    return v->value.v_binary.data_len <= sizeof(wide);
  case BSON_TYPE_DECIMAL128:
    v->value.v_decimal128 = (bson_decimal128_t){.low = low, .high = (uint64_t)(s->encoded >> 64)};
    return true;
  default: return false;
  }
}

static bool apply_slot(struct stream *s) {
  bson_type_t type = s->value.value_type;
  wide step = s->difference >> 1 ^ -(s->difference & 1);
  // These types tend to grow steadily, so their slots hold differences of differences.
  if (type == BSON_TYPE_DATE_TIME || type == BSON_TYPE_TIMESTAMP || type == BSON_TYPE_OID)
    step = s->slope += (uint64_t)step;
  s->encoded += step;
  return !step || decode(s);
}

// --- items ---

static void begin_stream(struct stream *s, const bson_value_t *v) {
  *s = (struct stream){.value = *v, .encoded = encode(v, 0)};
}

static size_t length_at(const struct decoder *d, const uint8_t *p) {
  return d->end - p < 4 ? SIZE_MAX / 2 : (size_t)from_bytes(p, 4, false);
}

// Returns the size of the value of the literal at d->at. The result may exceed the input.
static size_t literal_size(const struct decoder *d) {
  const uint8_t *p = d->at + 2;
  size_t left = (size_t)(d->end - p), n;
  switch (*d->at) {
  case BSON_TYPE_BOOL: return 1;
  case BSON_TYPE_INT32: return 4;
  case BSON_TYPE_DOUBLE:
  case BSON_TYPE_DATE_TIME:
  case BSON_TYPE_TIMESTAMP:
  case BSON_TYPE_INT64: return 8;
  case BSON_TYPE_OID: return 12;
  case BSON_TYPE_DECIMAL128: return 16;
  case BSON_TYPE_UTF8:
  case BSON_TYPE_CODE:
  case BSON_TYPE_SYMBOL: return 4 + length_at(d, p);
  case BSON_TYPE_BINARY: return 5 + length_at(d, p);
  case BSON_TYPE_DBPOINTER: return 16 + length_at(d, p);
  case BSON_TYPE_DOCUMENT:
  case BSON_TYPE_ARRAY:
  case BSON_TYPE_CODEWSCOPE: return length_at(d, p);
  case BSON_TYPE_REGEX:
    n = strnlen((const char *)p, left) + 1;
    return n > left ? n : n + strnlen((const char *)p + n, left - n) + 1;
  default: return 0;
  }
}

// Wraps the literal in a document, so that it can be validated and read.
static bool read_literal(struct decoder *d, struct stream *s) {
  if (d->end - d->at < 2 || d->at[1]) return false;
  size_t size = 2 + literal_size(d), total = size + 5;
  if (size > (size_t)(d->end - d->at)) return false;
  uint8_t *wrapped = arena_zalloc(d->arena, total);
  for (size_t i = 0; i < 4; i++) wrapped[i] = (uint8_t)(total >> 8 * i);
  memcpy(wrapped + 4, d->at, size);
  d->at += size;
  struct error ignored;
  bson_value_t v;
  if (!doc_validate(wrapped, total, &ignored)) return false;
  const bson_t *doc = DOC_VIEW(wrapped, total);
  if (!doc_value(doc, "", &v)) return false;
  begin_stream(s, &v);
  return true;
}

static bool begin_run(struct decoder *d, struct stream *s) {
  static const double scales[] = {0, 1, 10, 100, 1e4, 1e8};
  s->scale = scales[(*d->at - FIRST_RUN) >> 4];
  s->n_words = (*d->at & 15) + 1U;
  s->words = d->at + 1;
  size_t size = s->n_words * sizeof(uint64_t);
  if (size > (size_t)(d->end - s->words)) return false;
  d->at = s->words + size;
  if (s->value.value_type == BSON_TYPE_DOUBLE) s->encoded = encode(&s->value, s->scale);
  return true;
}

static bool needs_item(const struct stream *s) {
  return !s->n_slots && !s->n_words;
}

// Advances the stream by one row, and appends the row's value if it has one.
static bool append_next(struct decoder *d, struct stream *s, const char *name, bson_t *to) {
  if (needs_item(s) && d->at == d->end) return false;
  if (needs_item(s) && (*d->at < FIRST_RUN || *d->at > LAST_RUN)) {
    if (!read_literal(d, s)) return false;
  } else if ((needs_item(s) && !begin_run(d, s)) || !load_slot(s) || (!s->absent && !apply_slot(s))) {
    return false;
  }
  if (!s->absent && s->value.value_type != BSON_TYPE_EOD) doc_append_value(to, name, &s->value);
  return true;
}

// --- interleaved sections ---

static bool take_step(struct decoder *d) {
  if (!d->limits->steps) return false;
  d->limits->steps--;
  return true;
}

static bool is_split(const struct decoder *d, const bson_iter_t *it) {
  return BSON_ITER_HOLDS_DOCUMENT(it) || (d->arrays && BSON_ITER_HOLDS_ARRAY(it));
}

// Returns the number of scalar fields. Begins a stream for each of them unless `streams` is NULL.
static size_t begin_fields(const struct decoder *d, const bson_t *reference, struct stream *streams) {
  size_t n = 0;
  for (bson_iter_t it = doc_iter(reference); bson_iter_next(&it);) {
    if (is_split(d, &it)) {
      const bson_t *child = ITER_DOC(&it);
      n += begin_fields(d, child, streams ? streams + n : NULL);
      continue;
    }
    if (streams) begin_stream(&streams[n], bson_iter_value(&it));
    n++;
  }
  return n;
}

// Appends one row of a part of the reference. A part whose fields are all absent is itself absent.
static bool append_part(struct decoder *d, const bson_t *reference, bool array, struct stream **next, const char *name,
                        bson_t *to) {
  bson_t part = BSON_INITIALIZER, child;
  bson_iter_t it;
  bool ok = true;
  for (bson_iter_init(&it, reference); ok && bson_iter_next(&it);) {
    iter_doc(&child, &it);
    ok = take_step(d) &&
         (is_split(d, &it) ? append_part(d, &child, BSON_ITER_HOLDS_ARRAY(&it), next, bson_iter_key(&it), &part)
                           : append_next(d, (*next)++, bson_iter_key(&it), &part));
  }
  bson_value_t v = array ? value_array(&part) : value_doc(&part);
  if (ok && (!bson_empty(&part) || bson_empty(reference))) doc_append_value(to, name, &v);
  bson_destroy(&part);
  return ok;
}

// Returns the name of the next row, or NULL if the column exceeds a limit.
static const char *next_row(struct decoder *d, char text[ARRAY_KEY_BYTES]) {
  const char *name;
  if (d->row == d->limits->rows || d->out->len > d->limits->bytes || !take_step(d)) return NULL;
  (void)array_key(d->row++, &name, text);
  return name;
}

static bool read_section(struct decoder *d) {
  uint8_t kind = *d->at++;
  size_t size = length_at(d, d->at);
  struct error ignored;
  if (size > (size_t)(d->end - d->at) || !doc_validate(d->at, size, &ignored)) return false;
  const bson_t *reference = DOC_VIEW(d->at, size);
  d->at += size;
  d->arrays = kind != SECTION_WITHOUT_ARRAYS;
  size_t n = begin_fields(d, reference, NULL);
  if (!n || n > d->limits->bytes / sizeof(struct stream)) return false;
  struct stream *streams = arena_alloc(d->arena, n * sizeof *streams);
  (void)begin_fields(d, reference, streams);
  while (!needs_item(streams) || (d->at < d->end && *d->at)) {
    char text[ARRAY_KEY_BYTES];
    const char *name = next_row(d, text);
    struct stream *next = streams;
    if (!name || !append_part(d, reference, kind == SECTION_OF_ARRAYS, &next, name, d->out)) return false;
  }
  if (d->at == d->end) return false;
  d->at++;
  return true;
}

static bool read_items(struct decoder *d) {
  struct stream s = {0};
  while (!needs_item(&s) || (d->at < d->end && *d->at)) {
    if (needs_item(&s) && *d->at >= SECTION_WITHOUT_ARRAYS && *d->at <= SECTION_OF_ARRAYS) {
      if (!read_section(d)) return false;
      s = (struct stream){0};
      continue;
    }
    char text[ARRAY_KEY_BYTES];
    const char *name = next_row(d, text);
    if (!name || !append_next(d, &s, name, d->out)) return false;
  }
  return d->end - d->at == 1 && d->out->len <= d->limits->bytes;
}

bool column_decode(const uint8_t *data, size_t len, struct column_limits *limits, bson_t *out, struct error *err) {
  struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
  struct decoder d = {.arena = a, .at = data, .end = data + len, .out = out, .limits = limits};
  // The literals are valid, but a difference can turn a string into bytes that are not UTF-8.
  bool ok = len && read_items(&d) && doc_validate(bson_get_data(out), out->len, NULL);
  return ok || error_set(err, ERR_BadValue, "a compressed column is malformed or too large");
}
