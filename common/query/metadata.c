// Metadata as fields of documents. See metadata.h.
#include "common/query/metadata.h"

#include <string.h>

#include "common/query/values.h"

static const char *const FIELDS[META_KINDS] = {"$textScore", "$dis", "$pt", "$sortValues", "$indexKey"};

void metadata_forget(struct metadata *m) {
  for (size_t i = 0; i < META_KINDS; i++) m->value[i] = value_missing();
}

// Readers take the last field with a kind's name as the metadata. If the document has its own field of that name and
// there is no metadata, an undefined value is appended, so that the document's field is not mistaken for metadata.
void metadata_write(const struct metadata *m, bson_t *to) {
  for (size_t i = 0; i < META_KINDS; i++) {
    if (m->asked[i] && !value_is_missing(&m->value[i]))
      doc_append_value(to, FIELDS[i], &m->value[i]);
    else if (doc_has(to, FIELDS[i]))
      BSON_APPEND_UNDEFINED(to, FIELDS[i]);
  }
}

const bson_t *metadata_written(const struct metadata *m, struct arena *a) {
  if (!metadata_asked(m)) return NULL;
  bson_t *fields = arena_bson(a);
  metadata_write(m, fields);
  return fields;
}

// Sets the value of each kind, and the offset of its field. The offset is 0 if there is none.
static void find_fields(const bson_t *from, bson_value_t *values, uint32_t *offsets) {
  for (size_t i = 0; i < META_KINDS; i++) values[i] = value_missing();
  for (bson_iter_t it = doc_iter(from); bson_iter_next(&it);) {
    for (size_t i = 0; *bson_iter_key(&it) == '$' && i < META_KINDS; i++) {
      if (strcmp(bson_iter_key(&it), FIELDS[i]) != 0) continue;
      values[i] = BSON_ITER_HOLDS_UNDEFINED(&it) ? value_missing() : *bson_iter_value(&it);
      offsets[i] = bson_iter_offset(&it);
    }
  }
}

bson_value_t metadata_field(const bson_t *from, enum metadata_kind kind) {
  bson_value_t values[META_KINDS];
  find_fields(from, values, (uint32_t[META_KINDS]){0});
  return values[kind];
}

void metadata_read(struct metadata *m, const bson_t *from) {
  if (from) find_fields(from, m->value, (uint32_t[META_KINDS]){0});
}

const bson_t *metadata_take(struct metadata *m, struct arena *a, const bson_t *from) {
  bson_t *rest = arena_bson(a);
  uint32_t offsets[META_KINDS] = {0};
  find_fields(from, m->value, offsets);
  for (bson_iter_t it = doc_iter(from); bson_iter_next(&it);) {
    bool own = true;
    for (size_t i = 0; i < META_KINDS; i++) own = own && offsets[i] != bson_iter_offset(&it);
    if (own) doc_append_iter(rest, NULL, &it);
  }
  return rest;
}
