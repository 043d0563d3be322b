#include "common/bson/doc_array.h"

#include <string.h>

struct array_reader array_at(const bson_t *doc, const char *path) {
  struct array_reader r = {0};
  bson_iter_t top, array;
  r.valid =
      bson_iter_init(&top, doc) && bson_iter_find_descendant(&top, path, &array) && bson_iter_recurse(&array, &r.it);
  return r;
}

static bool advance(struct array_reader *r, bson_type_t type) {
  r->valid = r->valid && bson_iter_next(&r->it) && bson_iter_type(&r->it) == type;
  return r->valid;
}

bool array_next_doc(struct array_reader *r, bson_t *element) {
  if (!advance(r, BSON_TYPE_DOCUMENT)) return false;
  iter_doc(element, &r->it);
  return true;
}

bool array_next_str(struct array_reader *r, const char **element) {
  if (!advance(r, BSON_TYPE_UTF8)) return false;
  *element = bson_iter_utf8(&r->it, NULL);
  return true;
}

bool array_find_doc(const bson_t *doc, const char *path, const char *field, const char *value, bson_t *element) {
  for (struct array_reader r = array_at(doc, path); array_next_doc(&r, element);)
    if (!strcmp(doc_str(element, field, ""), value)) return true;
  return false;
}

const bson_t **array_docs(struct arena *a, const bson_t *doc, const char *path, size_t *n) {
  struct array_reader r = array_at(doc, path);
  size_t count = 0;
  for (bson_iter_t it = r.it; r.valid && bson_iter_next(&it);) count++;
  const bson_t **list = arena_zalloc(a, (count + 1) * sizeof(bson_t *));
  for (size_t i = 0; i < count && bson_iter_next(&r.it); i++) {
    bson_t element;
    iter_doc(&element, &r.it);
    list[i] = arena_bson_view(a, bson_get_data(&element), element.len);
  }
  if (n) *n = count;
  return list;
}

struct bson_array bson_array_begin(bson_t *parent, const char *name, bson_t *storage) {
  bson_append_array_begin(parent, name, -1, storage);
  return (struct bson_array){.bson = storage};
}

void bson_array_end(bson_t *parent, struct bson_array *a) {
  bson_append_array_end(parent, a->bson);
}

struct bson_array bson_array_resume(bson_t *array) {
  return (struct bson_array){.bson = array, .n = bson_count_keys(array)};
}

void bson_array_add_str(struct bson_array *a, const char *s) {
  bson_append_utf8(a->bson, bson_array_next_key(a), -1, s, -1);
}

void bson_array_add_value(struct bson_array *a, bson_value_t v) {
  doc_append_value(a->bson, bson_array_next_key(a), &v);
}

void bson_array_add_iter(struct bson_array *a, const bson_iter_t *it) {
  doc_append_iter(a->bson, bson_array_next_key(a), it);
}

bson_t *bson_array_begin_doc(struct bson_array *a, bson_t *doc) {
  return doc_begin(a->bson, bson_array_next_key(a), doc);
}

void bson_array_end_doc(struct bson_array *a, bson_t *doc) {
  bson_append_document_end(a->bson, doc);
}
