// See with_id.h.
#include "common/bson/with_id.h"

const bson_t *doc_with_id(struct arena *a, const bson_t *doc) {
  if (doc_has(doc, "_id")) return doc;
  bson_t *out = arena_bson(a);
  bson_oid_t id;
  bson_oid_init(&id, NULL);
  bson_append_oid(out, "_id", -1, &id);
  bson_concat(out, doc);
  return out;
}
