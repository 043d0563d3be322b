// Metadata as fields of documents. See metadata.h.
#include "common/query/metadata.h"

#include "common/query/values.h"

static const char *const FIELDS[META_KINDS] = {"$textScore", "$dis", "$pt", "$sortValues", "$indexKey"};

void metadata_forget(struct metadata *m) {
  for (size_t i = 0; i < META_KINDS; i++) m->value[i] = value_missing();
}

void metadata_write(const struct metadata *m, bson_t *to) {
  for (size_t i = 0; i < META_KINDS; i++) {
    if (m->asked[i] && !value_is_missing(&m->value[i])) doc_append_value(to, FIELDS[i], &m->value[i]);
  }
}

const bson_t *metadata_written(const struct metadata *m, struct arena *a) {
  if (!metadata_asked(m)) return NULL;
  bson_t *fields = arena_bson(a);
  metadata_write(m, fields);
  return fields;
}

bson_value_t metadata_field(const bson_t *from, enum metadata_kind kind) {
  bson_value_t v;
  return doc_value(from, FIELDS[kind], &v) ? v : value_missing();
}

void metadata_read(struct metadata *m, const bson_t *from) {
  for (enum metadata_kind kind = 0; from && kind < META_KINDS; kind++) m->value[kind] = metadata_field(from, kind);
}

const bson_t *metadata_take(struct metadata *m, struct arena *a, const bson_t *from) {
  bson_t *rest = arena_bson(a);
  metadata_read(m, from);
  bson_copy_to_excluding_noinit(from, rest, FIELDS[META_SCORE], FIELDS[META_DISTANCE], FIELDS[META_PLACE],
                                FIELDS[META_SORT_KEY], FIELDS[META_INDEX_KEY], NULL);
  return rest;
}
