// See zone_rows.h.
#include "common/sharding/zone_rows.h"

#include "common/bson/compare.h"
#include "common/bson/doc.h"

bson_t *zone_rows_filter(struct arena *a, const char *ns, bool ignored) {
  return ARENA_BCON(a, "ns", BCON_UTF8(ns), "ignored", "{", "$exists", BCON_BOOL(ignored), "}");
}

const bson_t *zone_row_doc(struct arena *a, const struct tag_type *range, bool ignored) {
  bson_t *doc = arena_bson(a);
  bson_concat(doc, tag_type_doc(a, range));
  if (ignored) BSON_APPEND_BOOL(doc, "ignored", true);
  return doc;
}

const struct tag_type *zone_starting_at(const struct tag_type *ranges, size_t n, const bson_t *min) {
  for (size_t i = 0; i < n; i++)
    if (doc_compare(ranges[i].min, min) == 0) return &ranges[i];
  return NULL;
}
