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

static void add_value(struct array_writer *w, bson_value_t element) {
  char digits[16];
  const char *key;
  (void)bson_uint32_to_string(w->n++, &key, digits, sizeof digits);
  doc_append_value(w->array, key, &element);
}

void array_add_doc(struct array_writer *w, const bson_t *element) {
  add_value(w, value_doc(element));
}

void array_add_str(struct array_writer *w, const char *element) {
  add_value(w, value_str(element));
}
