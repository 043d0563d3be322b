// See diff.h.
#include "common/query/update/diff.h"

#include <stdlib.h>
#include <string.h>

#include "common/base/map.h"
#include "common/bson/array_key.h"
#include "common/bson/doc.h"

struct application {
  struct arena *arena;
  struct error *err;
  size_t padding; // bytes of all nulls that were added to arrays
};

struct field_change {
  char kind; // d, u, i or s, as in the diff; 0 after an update was applied in place
  const char *name;
  bson_value_t value;
  struct field_change *next;
};

static bool apply_to_document(struct application *x, const bson_t *before, const bson_t *diff, bson_t *out);
static bool apply_to_array(struct application *x, const bson_t *before, const bson_t *diff, bson_t *out);

static bool malformed(struct application *x, const char *field) {
  return error_set(x->err, ERR_FailedToParse, "The field '%s' of an update's diff is not valid", field);
}

// `before` is NULL beyond the end of an array.
static bool append_nested(struct application *x, const char *name, const bson_iter_t *before,
                          const bson_value_t *nested, bson_t *out) {
  bson_t child;
  if (nested->value_type != BSON_TYPE_DOCUMENT) return malformed(x, name);
  const bson_t *diff = VALUE_DOC(nested);
  bool array = doc_has(diff, "a");
  if (!before || bson_iter_type(before) != (array ? BSON_TYPE_ARRAY : BSON_TYPE_DOCUMENT))
    return BSON_APPEND_NULL(out, name);
  const bson_t *old = ITER_DOC(before);
  (void)(array ? bson_append_array_begin : bson_append_document_begin)(out, name, -1, &child);
  bool ok = (array ? apply_to_array : apply_to_document)(x, old, diff, &child);
  (void)(array ? bson_append_array_end : bson_append_document_end)(out, &child);
  return ok;
}

// --- documents ---

struct field_changes {
  struct map *by_name;
  struct field_change *first, **end;
};

static bool add_change(struct application *x, struct field_changes *all, char kind, const char *name, bson_iter_t *it) {
  struct field_change *c = arena_alloc(x->arena, sizeof *c);
  *c = (struct field_change){.kind = kind, .name = name, .value = *bson_iter_value(it)};
  if (map_gets(all->by_name, name)) return malformed(x, name);
  (void)map_puts(all->by_name, name, c);
  *all->end = c;
  all->end = &c->next;
  return true;
}

static bool read_changes(struct application *x, const bson_t *diff, struct field_changes *all) {
  bson_iter_t field;
  for (bson_iter_t it = doc_iter(diff); bson_iter_next(&it);) {
    const char *key = bson_iter_key(&it);
    if (*key == 's') {
      if (!add_change(x, all, 's', key + 1, &it)) return false;
      continue;
    }
    if (strlen(key) != 1 || !strchr("dui", *key) || !BSON_ITER_HOLDS_DOCUMENT(&it) || !bson_iter_recurse(&it, &field))
      return malformed(x, key);
    while (bson_iter_next(&field))
      if (!add_change(x, all, *key, bson_iter_key(&field), &field)) return false;
  }
  return true;
}

static bool change_fields(struct application *x, const bson_t *before, const struct field_changes *all, bson_t *out) {
  for (bson_iter_t it = doc_iter(before); bson_iter_next(&it);) {
    struct field_change *c = map_gets(all->by_name, bson_iter_key(&it));
    if (!c) {
      doc_append_iter(out, NULL, &it);
    } else if (c->kind == 'u') {
      doc_append_value(out, c->name, &c->value);
      c->kind = 0;
    } else if (c->kind == 's' && !append_nested(x, c->name, &it, &c->value, out)) {
      return false;
    }
  }
  for (const struct field_change *c = all->first; c; c = c->next)
    if (c->kind == 'u' || c->kind == 'i') doc_append_value(out, c->name, &c->value);
  return true;
}

static bool apply_to_document(struct application *x, const bson_t *before, const bson_t *diff, bson_t *out) {
  struct field_changes all = {.by_name = map_new()};
  all.end = &all.first;
  bool ok = read_changes(x, diff, &all) && change_fields(x, before, &all, out);
  map_free(all.by_name, NULL);
  return ok;
}

// --- arrays ---

struct array_walk {
  bson_iter_t old;
  bool has_old; // `old` is at the element with the index `at`
  int64_t at;
  char text[ARRAY_KEY_BYTES];
};

static const char *index_name(struct array_walk *w) {
  const char *name;
  (void)array_key((uint32_t)w->at, &name, w->text);
  return name;
}

static void advance(struct array_walk *w) {
  w->has_old = w->has_old && bson_iter_next(&w->old);
  w->at++;
}

// Keeps the elements before `end`, and adds nulls if there are too few.
static bool keep_until(struct application *x, struct array_walk *w, int64_t end, bson_t *out) {
  for (; w->at < end; advance(w)) {
    const char *name = index_name(w);
    if (w->has_old) {
      doc_append_iter(out, name, &w->old);
      continue;
    }
    x->padding += strlen(name) + 2;
    if (x->padding > DOC_MAX_BYTES)
      return error_set(x->err, ERR_BSONObjectTooLarge, "An update's diff makes an array larger than a document can be");
    BSON_APPEND_NULL(out, name);
  }
  return true;
}

static bool apply_to_array(struct application *x, const bson_t *before, const bson_t *diff, bson_t *out) {
  struct array_walk w = {0};
  int64_t length = doc_i64(diff, "l", -1);
  if (length < 0 && doc_has(diff, "l")) return malformed(x, "l");
  w.has_old = doc_first(before, &w.old);
  for (bson_iter_t it = doc_iter(diff); bson_iter_next(&it);) {
    const char *key = bson_iter_key(&it);
    char *end;
    if (!strcmp(key, "a") || !strcmp(key, "l")) continue;
    if (*key != 'u' && *key != 's') return malformed(x, key);
    int64_t index = strtoll(key + 1, &end, 10);
    if (end == key + 1 || *end || index < w.at || (length >= 0 && index >= length)) return malformed(x, key);
    if (!keep_until(x, &w, index, out)) return false;
    if (*key == 'u')
      doc_append_iter(out, index_name(&w), &it);
    else if (!append_nested(x, index_name(&w), w.has_old ? &w.old : NULL, bson_iter_value(&it), out))
      return false;
    advance(&w);
  }
  return keep_until(x, &w, length >= 0 ? length : (int64_t)bson_count_keys(before), out);
}

const bson_t *diff_apply(struct arena *a, const bson_t *before, const bson_t *diff, struct error *err) {
  bson_t *after = arena_bson(a);
  return apply_to_document(&(struct application){.arena = a, .err = err}, before, diff, after) ? after : NULL;
}
