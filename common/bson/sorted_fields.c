// See sorted_fields.h. Sorting does not change the size of a document, so elements are copied to their new offsets.
#include "common/bson/sorted_fields.h"

#include <string.h>

#include "common/bson/doc.h"
#include "common/bson/elements.h"

struct field {
  const uint8_t *at;   // the type byte, which the name follows
  uint32_t value, len; // the offset of the value from `at`, and the size of the whole element
};

struct sorting {
  struct arena *arena;
  struct budget *budget;
  struct error *err;
};

static int compare_names(const void *x, const void *y) {
  return strcmp((const char *)((const struct field *)x)->at + 1, (const char *)((const struct field *)y)->at + 1);
}

static struct field field_of(const struct elements *e) {
  return (struct field){e->data + e->at, (uint32_t)(e->value - e->at), (uint32_t)(e->next - e->at)};
}

static bool has_fields(const struct field *f) {
  return *f->at == BSON_TYPE_DOCUMENT || *f->at == BSON_TYPE_ARRAY;
}

// Sorts the value of an element. `to` already holds an unsorted copy of the element.
static bool sort_value(const struct sorting *s, const struct field *f, uint8_t *to) {
  struct field *fields = NULL;
  size_t n = 0, cap = 0;
  for (struct elements e = elements_in(f->at + f->value, f->len - f->value); elements_next(&e);) {
    if (!budget_spend(s->budget, 1, s->err)) return false;
    ARENA_PUSH(s->arena, fields, n, cap, field_of(&e));
  }
  if (*f->at == BSON_TYPE_DOCUMENT && !budget_sort(s->budget, fields, n, sizeof *fields, compare_names, s->err))
    return false;
  to += f->value + sizeof(uint32_t);
  for (size_t i = 0; i < n; to += fields[i++].len) {
    memcpy(to, fields[i].at, fields[i].len);
    if (!budget_spend(s->budget, 1, s->err) || (has_fields(&fields[i]) && !sort_value(s, &fields[i], to))) return false;
  }
  return true;
}

const bson_t *doc_sort_within(struct arena *a, const bson_t *doc, const char *name, struct budget *b,
                              struct error *err) {
  struct elements e = elements_of(doc);
  if (!elements_find(&e, name, strlen(name))) return doc;
  struct field f = field_of(&e);
  if (!has_fields(&f)) return doc;
  uint8_t *copy = arena_memdup(a, bson_get_data(doc), doc->len);
  return sort_value(&(struct sorting){a, b, err}, &f, copy + e.at) ? arena_bson_view(a, copy, doc->len) : NULL;
}
