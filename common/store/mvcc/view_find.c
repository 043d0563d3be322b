// Finds single documents in a view.
#include "common/store/catalog/description.h"
#include "common/store/mvcc/view_internal.h"
#include "common/store/reads/relocation.h"

static const struct version *version_with(struct view *v, struct view_collection *p, const struct index *i,
                                          struct key key) {
  if (!p || !p->n) return NULL;
  struct view_index *x = view_rows(v, p, i, ROWS_UNLIMITED);
  const struct ordered_row *row = view_row_find(v, x, key, INT64_MIN, false);
  while (row && key_compare(row->key, key) == 0) {
    const struct version *version = view_row_version(v, x, row);
    if (version) return version;
    row = view_row_find(v, x, key, row->rid + 1, false);
  }
  return NULL;
}

// A shared version is copied, because the history may discard it while `a` lives.
static const bson_t *document_in(struct arena *a, const struct view *v, const struct version *x) {
  bson_t doc;
  if (!version_document(v, x, &doc)) return NULL;
  return (v->reader.shared_time ? arena_bson_copy : arena_bson_view)(a, x->data, doc.len);
}

bool view_find_id(struct view *v, struct collection *c, struct arena *a, const bson_value_t *id, uint32_t *file,
                  int64_t *rid, const bson_t **doc) {
  __attribute__((cleanup(buf_cleanup))) struct buf encoded = {0};
  struct view_collection *p = view_part(v, c);
  if (p && p->n) {
    collection_id_key(c, &encoded, id);
    const struct version *x = version_with(v, p, c->indexes[0], (struct key){encoded.data, encoded.len});
    if (x) {
      if (file) *file = x->file;
      if (rid) *rid = x->rid;
      if (doc) *doc = document_in(a, v, x);
      return true;
    }
  }
  int64_t at;
  if (!store_find_id(c, a, id, file, &at, doc) || view_version(v, p, at)) return false;
  if (rid) *rid = at;
  return true;
}

bool view_find_rid(struct view *v, struct collection *c, struct arena *a, uint32_t *file, int64_t rid,
                   const bson_t **doc) {
  const struct version *x = view_version(v, view_part(v, c), rid);
  // If the view has advanced, the row may come from a discarded version, which has no file.
  if (!x && v->shown > v->time) return store_follow_rid(c, a, file, rid, doc);
  if (!x) return store_find_rid(c, a, *file, rid, doc);
  if (x->own) *file = x->file;
  if (doc) *doc = document_in(a, v, x);
  return x->data != NULL;
}

bool view_find_unique(struct view *v, struct collection *c, const struct index *i, struct key key, int64_t *rid) {
  struct view_collection *p = view_part(v, c);
  const struct version *x = version_with(v, p, i, key);
  uint32_t file;
  if (x) *rid = x->rid;
  return x || (store_find_unique(c, i, key, &file, rid) && !view_version(v, p, *rid));
}
