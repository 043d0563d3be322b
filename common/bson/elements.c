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
  for (struct elements e = elements_of(doc); elements_next(&e);) {
    if (elements_name_length(&e) != n) continue;
    size_t same = 0;
    while (same < n && elements_name(&e)[same] == name[same]) same++;
    if (same == n) return elements_iter(&e, it);
  }
  return false;
}

// Their bytes are gathered and appended at once, which is cheaper than appending each.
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
