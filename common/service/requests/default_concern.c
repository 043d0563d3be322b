// See default_concern.h.
#include "common/service/requests/default_concern.h"

#include "common/bson/doc.h"

bool request_concern_is_partial(const struct request *r) {
  return r->has_write_concern && !doc_has(&r->write_concern, "w");
}

bool request_concern_is_weak(const struct request *r) {
  bson_iter_t w;
  return r->has_write_concern && doc_get(&r->write_concern, "w", &w) && iter_is_number(&w) && iter_i64(&w) <= 1;
}

void request_complete_concern(struct request *r, const bson_t *defaults) {
  if (r->has_write_concern && !request_concern_is_partial(r)) return;
  const bson_t *given = r->has_write_concern ? &r->write_concern : defaults;
  bool has_journal = doc_has(given, "j") || doc_has(given, "fsync");
  bson_t *all = arena_bson(r->op->arena);
  doc_append_field(all, NULL, defaults, "w");
  doc_append_field(all, NULL, has_journal ? given : defaults, "j");
  doc_append_field(all, NULL, has_journal || doc_i64(given, "wtimeout", 0) ? given : defaults, "wtimeout");
  doc_append_field(all, NULL, has_journal ? given : defaults, "fsync");
  doc_append_field(all, NULL, defaults, "provenance");
  r->has_write_concern = bson_init_static(&r->write_concern, bson_get_data(all), all->len);
}
