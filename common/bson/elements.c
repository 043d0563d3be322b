// Finding and copying the fields of a document, as bytes.
#include "common/bson/doc.h"
#include "common/bson/elements.h"

const uint8_t element_sizes[UINT8_MAX + 1] = {
    [BSON_TYPE_DOUBLE] = 8,
    [BSON_TYPE_UTF8] = ELEMENT_COUNTED | 4,
    [BSON_TYPE_DOCUMENT] = ELEMENT_COUNTED,
    [BSON_TYPE_ARRAY] = ELEMENT_COUNTED,
    [BSON_TYPE_BINARY] = ELEMENT_COUNTED | 5,
    [BSON_TYPE_UNDEFINED] = 0,
    [BSON_TYPE_OID] = 12,
    [BSON_TYPE_BOOL] = 1,
    [BSON_TYPE_DATE_TIME] = 8,
    [BSON_TYPE_NULL] = 0,
    [BSON_TYPE_REGEX] = ELEMENT_TWO_TEXTS,
    [BSON_TYPE_DBPOINTER] = ELEMENT_COUNTED | 16,
    [BSON_TYPE_CODE] = ELEMENT_COUNTED | 4,
    [BSON_TYPE_SYMBOL] = ELEMENT_COUNTED | 4,
    [BSON_TYPE_CODEWSCOPE] = ELEMENT_COUNTED,
    [BSON_TYPE_INT32] = 4,
    [BSON_TYPE_TIMESTAMP] = 8,
    [BSON_TYPE_INT64] = 8,
    [BSON_TYPE_DECIMAL128] = 16,
};

bool doc_get_n(const bson_t *doc, const char *name, size_t n, bson_iter_t *it) {
  struct elements e = elements_of(doc);
  return elements_find(&e, name, n) && elements_iter(&e, it);
}

// Not inlined: an iterator needs a frame that is aligned to 128 bytes.
__attribute__((noinline)) static bool rare_value(const struct elements *e, bson_value_t *out) {
  bson_iter_t it;
  if (!elements_iter(e, &it)) return false;
  *out = *bson_iter_value(&it);
  return true;
}

bool elements_value(const struct elements *e, bson_value_t *out) {
  enum { LEAST = 5 }; // the smallest string or document: its length and a zero
  uint8_t *at = (uint8_t *)e->data + e->value;
  uint32_t len = (uint32_t)(e->next - e->value);
  uint64_t bits;
  *out = (bson_value_t){.value_type = e->data[e->at]};
  switch (out->value_type) {
  case BSON_TYPE_INT32: out->value.v_int32 = (int32_t)elements_integer(e); return true;
  case BSON_TYPE_INT64:
  case BSON_TYPE_DATE_TIME:
  case BSON_TYPE_DOUBLE:
    memcpy(&bits, at, sizeof bits);
    out->value.v_int64 = (int64_t)le64toh(bits);
    return true;
  case BSON_TYPE_TIMESTAMP:
    memcpy(&bits, at, sizeof bits);
    out->value.v_timestamp.timestamp = (uint32_t)(le64toh(bits) >> 32);
    out->value.v_timestamp.increment = (uint32_t)le64toh(bits);
    return true;
  case BSON_TYPE_BOOL: out->value.v_bool = *at; return *at <= 1;
  case BSON_TYPE_OID: memcpy(&out->value.v_oid, at, sizeof out->value.v_oid); return true;
  case BSON_TYPE_UTF8:
    out->value.v_utf8.str = (char *)at + sizeof len;
    out->value.v_utf8.len = len - LEAST;
    return len >= LEAST && !at[len - 1];
  case BSON_TYPE_DOCUMENT:
  case BSON_TYPE_ARRAY:
    out->value.v_doc.data = at;
    out->value.v_doc.data_len = len;
    return len >= LEAST;
  default: return rare_value(e, out);
  }
}

bool doc_value(const bson_t *doc, const char *name, bson_value_t *out) {
  struct elements e = elements_of(doc);
  return elements_find(&e, name, strlen(name)) && elements_value(&e, out);
}

void elements_pick(const bson_t *doc, const char *const *names, size_t n, bson_value_t *out) {
  for (size_t i = 0; i < n; i++) out[i].value_type = BSON_TYPE_EOD;
  for (struct elements e = elements_of(doc); elements_next(&e);) {
    const char *name = elements_name(&e);
    for (size_t i = 0; i < n; i++) {
      if (*name != *names[i] || out[i].value_type != BSON_TYPE_EOD || strcmp(name, names[i]) != 0) continue;
      if (!elements_value(&e, &out[i])) out[i].value_type = BSON_TYPE_EOD;
    }
  }
}

// Collects the bytes of the fields and appends them at once, which is cheaper than appending each field.
void elements_append(bson_t *to, const bson_t *from, bool (*leaves_out)(const char *name, const void *ctx),
                     const void *ctx) {
  uint8_t small[1024], *bytes = from->len <= sizeof small ? small : bson_malloc(from->len);
  size_t len = sizeof(uint32_t);
  for (struct elements e = elements_of(from); elements_next(&e);) {
    if (leaves_out(elements_name(&e), ctx)) continue;
    memcpy(bytes + len, e.data + e.at, e.next - e.at);
    len += e.next - e.at;
  }
  bytes[len++] = 0;
  uint32_t size = htole32((uint32_t)len);
  memcpy(bytes, &size, sizeof size);
  bson_t kept;
  if (bson_init_static(&kept, bytes, len)) bson_concat(to, &kept);
  if (bytes != small) bson_free(bytes);
}
