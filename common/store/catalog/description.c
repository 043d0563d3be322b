// See description.h.
#include "common/store/catalog/description.h"

#include "common/query/index/index_form.h"

bool collection_allows(const struct collection *c, enum collection_feature feature, struct error *err) {
  return collection_kind_allows(c->kind, feature, c->ns, err);
}

bool namespace_allows(struct store *s, const char *ns, enum collection_feature feature, struct error *err) {
  const struct collection *c = store_collection(s, ns);
  if (!c) c = store_view(s, ns);
  return !c || collection_allows(c, feature, err);
}

const struct collation *collection_collation(const struct collection *c) {
  return c->n_indexes ? c->indexes[0]->form->collation : NULL;
}

void collection_id_key(const struct collection *c, struct buf *to, const bson_value_t *id) {
  key_append_by(collection_collation(c), to, id, false);
}

bool collection_id_is_unique(const struct collection *c) {
  return c->indexes[0]->unique;
}

struct scan *collection_scan_id(struct arena *a, struct collection *c, const bson_value_t *id, uint32_t file) {
  struct buf encoded __attribute__((cleanup(buf_cleanup))) = {0};
  collection_id_key(c, &encoded, id);
  struct key key = {encoded.data, encoded.len};
  struct key_range range = {.low = key, .high = key_prefix_end(a, key)};
  return scan_open(a, c,
                   &(struct scan_spec){.index = c->indexes[0], .ranges = &range, .n_ranges = 1, .only_file = file});
}

// A shard key compares strings byte by byte, so it can separate two _ids that a collation considers equal.
bool collection_id_fixes_range(const struct collection *c) {
  return !c->indexes[0]->in_ids_file && !collection_collation(c);
}
