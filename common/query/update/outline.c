// Outlines: building one level, and comparing two versions of a document. See outline.h.
#include <string.h>

#include "common/base/map.h"
#include "common/bson/array_key.h"
#include "common/query/update/outline_builder.h"
#include "common/query/values.h"

enum { EMPTY_BYTES = 5, OVERHEAD_BYTES = 15 }; // an empty document; the oplog's overhead for a diff

void outline_begin(struct outline_level *l, struct arena *a, bool array) {
  *l = (struct outline_level){.arena = a, .array = array, .bytes = EMPTY_BYTES};
  if (!array) return;
  l->below = arena_bson(a);
  BSON_APPEND_BOOL(l->below, "a", true);
  l->bytes = l->below->len;
}

void outline_add(struct outline_level *l, enum outline_part part, const char *name, size_t value_bytes) {
  size_t name_bytes = strlen(name) + 2; // includes the type byte and the terminating zero
  if (l->array) {
    BSON_APPEND_NULL(l->below, arena_printf(l->arena, "u%s", name));
    l->bytes += 1 + name_bytes + value_bytes;
    return;
  }
  bson_t **doc = &l->parts[part];
  if (!*doc) {
    *doc = arena_bson(l->arena);
    l->bytes += 3 + EMPTY_BYTES;
  }
  if (part == OUTLINE_REMOVED)
    BSON_APPEND_BOOL(*doc, name, false);
  else
    BSON_APPEND_NULL(*doc, name);
  l->bytes += name_bytes + value_bytes;
}

void outline_add_below(struct outline_level *l, const char *name, const struct outline_level *below) {
  if (!l->below) l->below = arena_bson(l->arena);
  BSON_APPEND_DOCUMENT(l->below, arena_printf(l->arena, "s%s", name), outline_end(below));
  l->bytes += strlen(name) + 3 + below->bytes;
}

void outline_set_length(struct outline_level *l, int32_t n) {
  BSON_APPEND_INT32(l->below, "l", n);
  l->bytes = l->below->len;
}

bool outline_is_empty(const struct outline_level *l) {
  return l->array ? bson_count_keys(l->below) == 1 : l->bytes == EMPTY_BYTES;
}

const bson_t *outline_end(const struct outline_level *l) {
  static const char *const names[] = {"d", "u", "i"};
  if (l->array) return l->below;
  bson_t *out = arena_bson(l->arena);
  for (size_t i = 0; i < sizeof names / sizeof *names; i++)
    if (l->parts[i]) BSON_APPEND_DOCUMENT(out, names[i], l->parts[i]);
  if (l->below) bson_concat(out, l->below);
  return out;
}

struct element_bytes element_bytes(const bson_iter_t *it) {
  size_t value = it->off + 1 + bson_iter_key_len(it) + 1;
  return (struct element_bytes){it->raw + value, it->next_off - value};
}

bool elements_equal(const bson_iter_t *a, const bson_iter_t *b) {
  struct element_bytes x = element_bytes(a), y = element_bytes(b);
  return bson_iter_type(a) == bson_iter_type(b) && x.len == y.len && memcmp(x.data, y.data, x.len) == 0;
}

static void note_places(struct field_finder *f) {
  bson_iter_t it = f->begin;
  f->places = map_new();
  while (bson_iter_next(&it) && budget_check(f->budget, NULL)) {
    if (!map_gets(f->places, bson_iter_key(&it))) map_puts(f->places, bson_iter_key(&it), (void *)(uintptr_t)it.off);
  }
}

bool field_find(struct field_finder *f, const char *name, bson_iter_t *out) {
  enum { MANY = 16 };
  if (!f->places && ++f->asked > MANY) note_places(f);
  if (!f->places) {
    *out = f->begin;
    return bson_iter_find(out, name);
  }
  // no field begins at offset 0, so 0 means that it is missing.
  uint32_t off = (uint32_t)(uintptr_t)map_gets(f->places, name);
  return off && bson_iter_init_from_data_at_offset(out, f->begin.raw, f->begin.len, off, (uint32_t)strlen(name));
}

void field_finder_free(struct field_finder *f) {
  map_free(f->places, NULL);
}

// --- two versions ---

// Returns false if the diff is not shorter than the new version.
static bool compare(struct outline_level *l, const bson_iter_t *before, const bson_iter_t *after, size_t after_bytes);

// Records a field whose value has changed. It uses a nested diff if that is shorter than the new value.
static void add_changed(struct outline_level *l, const char *name, const bson_iter_t *before,
                        const bson_iter_t *after) {
  struct outline_level below;
  bson_iter_t x, y;
  size_t bytes = element_bytes(after).len;
  bool array = BSON_ITER_HOLDS_ARRAY(after);
  if (bson_iter_type(before) == bson_iter_type(after) && (array || BSON_ITER_HOLDS_DOCUMENT(after))) {
    outline_begin(&below, l->arena, array);
    if (bson_iter_recurse(before, &x) && bson_iter_recurse(after, &y) && compare(&below, &x, &y, bytes)) {
      outline_add_below(l, name, &below);
      return;
    }
  }
  outline_add(l, OUTLINE_UPDATED, name, bytes);
}

static int32_t count_rest(bson_iter_t it) {
  int32_t n = 0;
  while (bson_iter_next(&it)) n++;
  return n;
}

static void compare_elements(struct outline_level *l, bson_iter_t before, bson_iter_t after) {
  int32_t was = count_rest(before), is = count_rest(after);
  if (is < was) outline_set_length(l, is);
  for (int32_t i = 0; i < is && bson_iter_next(&after); i++) {
    char text[ARRAY_KEY_BYTES];
    const char *name;
    (void)array_key((uint32_t)i, &name, text);
    if (i >= was || !bson_iter_next(&before))
      outline_add(l, OUTLINE_UPDATED, name, element_bytes(&after).len);
    else if (!elements_equal(&before, &after))
      add_changed(l, name, &before, &after);
  }
}

// Walks both versions in parallel. A field that has moved counts as removed, and as inserted at its new position. The
// removed fields are listed in reverse order.
static void compare_fields(struct outline_level *l, bson_iter_t before, bson_iter_t after) {
  struct field_finder fields = {.begin = after};
  bson_iter_t rest = after, found;
  const char **removed = NULL;
  size_t n = 0, cap = 0;
  bool more = bson_iter_next(&after);
  while (bson_iter_next(&before)) {
    const char *name = bson_iter_key(&before);
    if (more && strcmp(name, bson_iter_key(&after)) == 0) {
      if (!elements_equal(&before, &after)) add_changed(l, name, &before, &after);
      rest = after;
      more = bson_iter_next(&after);
    } else if (!field_find(&fields, name, &found) || found.off <= rest.off) {
      ARENA_PUSH(l->arena, removed, n, cap, name);
    }
  }
  field_finder_free(&fields);
  while (n) outline_add(l, OUTLINE_REMOVED, removed[--n], 1);
  for (; more; more = bson_iter_next(&after))
    outline_add(l, OUTLINE_INSERTED, bson_iter_key(&after), element_bytes(&after).len);
}

static bool compare(struct outline_level *l, const bson_iter_t *before, const bson_iter_t *after, size_t after_bytes) {
  (l->array ? compare_elements : compare_fields)(l, *before, *after);
  return l->bytes < after_bytes;
}

const bson_t *outline_of_difference(struct arena *a, const bson_t *before, const bson_t *after) {
  struct outline_level l;
  bson_iter_t x, y;
  outline_begin(&l, a, false);
  l.bytes += OVERHEAD_BYTES;
  if (!bson_iter_init(&x, before) || !bson_iter_init(&y, after) || !compare(&l, &x, &y, after->len)) return NULL;
  return outline_end(&l);
}
