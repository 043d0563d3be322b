// Edits the list of stages, and reads specifications that may be malformed.
#include "common/base/invariant.h"
#include "common/bson/path.h"
#include "common/query/pipeline/rewrite/internal.h"

void rewrite_insert(struct rewrite *r, size_t at, struct rewrite_stage stage) {
  INVARIANT(at <= r->n);
  r->stages = arena_grow(r->arena, r->stages, r->n, &r->capacity, sizeof stage);
  memmove(r->stages + at + 1, r->stages + at, (r->n++ - at) * sizeof stage);
  r->stages[at] = stage;
}

void rewrite_add(struct rewrite *r, struct rewrite_stage stage) {
  rewrite_insert(r, r->n, stage);
}

struct rewrite_stage rewrite_remove(struct rewrite *r, size_t at) {
  INVARIANT(at < r->n);
  struct rewrite_stage stage = r->stages[at];
  memmove(r->stages + at, r->stages + at + 1, (--r->n - at) * sizeof stage);
  return stage;
}

bool rewrite_is(const struct rewrite *r, size_t at, const char *name) {
  return at < r->n && strcmp(r->stages[at].name, name) == 0;
}

bool rewrite_spend(struct rewrite *r, size_t bytes) {
  enum { MAX_WORK = 16 << 20 };
  r->work += bytes;
  return r->work <= MAX_WORK && (!r->vars || budget_check(variables_budget(r->vars), NULL));
}

size_t spec_bytes(const bson_value_t *spec) {
  if (value_is_string(spec)) return spec->value.v_utf8.len;
  return value_is_doc(spec) || value_is_array(spec) ? spec->value.v_doc.data_len : 0;
}

void spec_open(const bson_value_t *spec, bson_iter_t *it) {
  static const uint8_t empty[] = {5, 0, 0, 0, 0};
  if (!(value_is_doc(spec) || value_is_array(spec)) || !value_iter(spec, it))
    (void)bson_iter_init_from_data(it, empty, sizeof empty);
}

size_t spec_count(const bson_value_t *spec) {
  size_t n = 0;
  bson_iter_t it;
  for (spec_open(spec, &it); bson_iter_next(&it);) n++;
  return n;
}

bson_value_t spec_field(const bson_value_t *spec, const char *name) {
  bson_value_t found = value_missing();
  bson_iter_t it;
  for (spec_open(spec, &it); bson_iter_find(&it, name);) found = *bson_iter_value(&it);
  return found;
}

const char *spec_text(bson_value_t spec) {
  return value_is_string(&spec) ? spec.value.v_utf8.str : "";
}

const char *spec_operator(const bson_value_t *spec, bson_value_t *argument) {
  bson_iter_t it;
  spec_open(spec, &it);
  bool found = value_is_doc(spec) && bson_iter_next(&it) && bson_iter_key(&it)[0] == '$';
  if (argument) *argument = found ? *bson_iter_value(&it) : value_missing();
  return found ? bson_iter_key(&it) : "";
}

const char *spec_path(const bson_value_t *expression) {
  const char *text = spec_text(*expression);
  if (text[0] != '$') return NULL;
  if (text[1] != '$') return text + 1;
  const char *dot = strchr(text, '.');
  return dot && (path_begins(text, "$$ROOT") || path_begins(text, "$$CURRENT")) ? dot + 1 : NULL;
}

bson_t *spec_document(struct arena *a, const char *name, bson_value_t value) {
  return doc_of_value(a, name, &value);
}

const bson_t *spec_join(struct arena *a, const char *name, const struct bson_array *list) {
  bson_t first;
  if (list->n > 1) return spec_document(a, name, value_array(list->bson));
  return list->n && doc_doc(list->bson, "0", &first) ? arena_bson_view(a, bson_get_data(&first), first.len) : NULL;
}

bool path_has_position(const char *path) {
  for (;; path++) {
    size_t len = strcspn(path, ".");
    if (path_part_is_digits(path, len)) return true;
    path += len;
    if (!*path) return false;
  }
}
