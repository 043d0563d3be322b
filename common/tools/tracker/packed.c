#include "common/tools/tracker/packed.h"

void packed_append(bson_t *out, const char *field, const void *elements, size_t bytes) {
  if (bytes > 0) BSON_APPEND_BINARY(out, field, BSON_SUBTYPE_BINARY, elements, (uint32_t)bytes);
}

void *packed_read(struct arena *a, const bson_t *doc, const char *field, size_t element_bytes, size_t *n) {
  bson_value_t v;
  *n = doc_value(doc, field, &v) && v.value_type == BSON_TYPE_BINARY ? v.value.v_binary.data_len / element_bytes : 0;
  return *n > 0 ? arena_memdup(a, v.value.v_binary.data, *n * element_bytes) : NULL;
}
