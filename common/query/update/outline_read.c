// Combines outlines with the values that they omit. See outline.h.
#include <stdlib.h>
#include <string.h>

#include "common/base/memory.h"
#include "common/bson/doc_array.h"
#include "common/query/update/outline_builder.h"

// --- the format of MongoDB's oplog ---

static void fill_fields(const bson_iter_t *names, struct field_finder *after, bson_t *out) {
  bson_iter_t it, value;
  bool ok = bson_iter_recurse(names, &it);
  bson_t *part = DOC_BEGIN(out, bson_iter_key(names));
  while (ok && bson_iter_next(&it)) {
    if (BSON_ITER_HOLDS_BOOL(&it))
      BSON_APPEND_BOOL(part, bson_iter_key(&it), false);
    else if (field_find(after, bson_iter_key(&it), &value))
      doc_append_iter(part, NULL, &value);
  }
  bson_append_document_end(out, part);
}

// Finds the document or array with this name.
static bool find_below(struct field_finder *f, const char *name, bson_t *out) {
  bson_iter_t it;
  if (!field_find(f, name, &it) || !(BSON_ITER_HOLDS_DOCUMENT(&it) || BSON_ITER_HOLDS_ARRAY(&it))) return false;
  iter_doc(out, &it);
  return true;
}

static void fill_below(struct arena *a, const bson_iter_t *it, struct field_finder *after, bson_t *out) {
  bson_t value;
  const bson_t *outline = ITER_DOC(it);
  if (!find_below(after, bson_iter_key(it) + 1, &value)) return;
  bson_t *part = DOC_BEGIN(out, bson_iter_key(it));
  outline_diff(a, outline, &value, part);
  bson_append_document_end(out, part);
}

void outline_diff(struct arena *a, const bson_t *outline, const bson_t *after, bson_t *out) {
  bson_iter_t it, value;
  struct field_finder fields = {0};
  if (!bson_iter_init(&it, outline) || !bson_iter_init(&fields.begin, after)) return;
  while (bson_iter_next(&it)) {
    const char *name = bson_iter_key(&it);
    if (name[0] == 's')
      fill_below(a, &it, &fields, out);
    else if (BSON_ITER_HOLDS_DOCUMENT(&it))
      fill_fields(&it, &fields, out);
    else if (!BSON_ITER_HOLDS_NULL(&it))
      doc_append_iter(out, NULL, &it); // copies the fields `a` and `l` of an array's diff
    else if (field_find(&fields, name + 1, &value))
      doc_append_iter(out, name, &value);
  }
  field_finder_free(&fields);
}

// --- the values alone ---

static void copy_field(struct field_finder *after, const char *name, bson_t *out) {
  bson_iter_t value;
  if (field_find(after, name, &value)) doc_append_iter(out, NULL, &value);
}

void outline_excerpt(const bson_t *outline, const bson_t *after, bson_t *out) {
  bson_iter_t it;
  struct field_finder fields = {0};
  if (!bson_iter_init(&it, outline) || !bson_iter_init(&fields.begin, after)) return;
  while (bson_iter_next(&it)) {
    const char *name = bson_iter_key(&it);
    bson_t value;
    if (name[0] == 's') {
      if (!find_below(&fields, name + 1, &value)) continue;
      const bson_t *below = ITER_DOC(&it);
      bson_t *part = DOC_BEGIN(out, name + 1);
      outline_excerpt(below, &value, part);
      bson_append_document_end(out, part);
    } else if (BSON_ITER_HOLDS_DOCUMENT(&it) && name[0] != 'd') {
      for (bson_iter_t field = iter_children(&it); bson_iter_next(&field);)
        copy_field(&fields, bson_iter_key(&field), out);
    } else if (BSON_ITER_HOLDS_NULL(&it)) {
      copy_field(&fields, name + 1, out);
    }
  }
  field_finder_free(&fields);
}

// --- the format of change events ---

struct path {
  const struct path *outer; // NULL at the top level
  const char *text;         // dotted
  const char *name;
  bool of_array;  // name is an index
  bool ambiguous; // the components cannot be recovered from the dotted text alone
};

struct description {
  struct arena *arena;
  bson_t *updated;
  struct bson_array removed, truncated;
  bson_t *paths;
};

static bool is_number(const char *name) {
  size_t digits = strspn(name, "0123456789");
  return digits && !name[digits] && (name[0] != '0' || !name[1]);
}

static struct path step(const struct description *d, const struct path *outer, const char *name, bool of_array) {
  struct path p = {.outer = outer, .text = name, .name = name, .of_array = of_array};
  p.ambiguous = !of_array && (strchr(name, '.') || (outer && is_number(name)));
  if (!outer) return p;
  p.text = arena_printf(d->arena, "%s.%s", outer->text, name);
  p.ambiguous |= outer->ambiguous;
  return p;
}

static void append_names(const struct path *p, struct bson_array *array) {
  if (p->outer) append_names(p->outer, array);
  if (p->of_array)
    bson_array_add_value(array, value_int32((int32_t)strtol(p->name, NULL, 10)));
  else
    bson_array_add_str(array, p->name);
}

static void note_path(struct description *d, const struct path *p) {
  if (!p->ambiguous || !d->paths) return;
  struct bson_array names = BSON_ARRAY_BEGIN(d->paths, p->text);
  append_names(p, &names);
  bson_array_end(d->paths, &names);
}

static void describe_field(struct description *d, const struct path *p, struct field_finder *after, bool removed) {
  bson_iter_t it;
  if (removed)
    bson_array_add_str(&d->removed, p->text);
  else if (field_find(after, p->name, &it))
    doc_append_iter(d->updated, p->text, &it);
  note_path(d, p);
}

static void describe_truncation(struct description *d, const struct path *p, const bson_iter_t *length) {
  bson_t *one = BSON_ARRAY_BEGIN_DOC(&d->truncated);
  BSON_APPEND_UTF8(one, "field", p->text);
  BSON_APPEND_INT32(one, "newSize", (int32_t)iter_i64(length));
  bson_array_end_doc(&d->truncated, one);
  note_path(d, p);
}

static void describe(struct description *d, const struct path *at, const bson_t *outline, const bson_t *after) {
  bson_iter_t it;
  bool array = doc_bool(outline, "a", false);
  struct field_finder fields = {0};
  if (!bson_iter_init(&it, outline) || !bson_iter_init(&fields.begin, after)) return;
  while (bson_iter_next(&it) && memory_check(NULL)) { // Every path repeats the names of its parents.
    const char *name = bson_iter_key(&it);
    if (name[0] == 's') {
      struct path p = step(d, at, name + 1, array);
      bson_t value;
      const bson_t *below = ITER_DOC(&it);
      if (find_below(&fields, name + 1, &value)) describe(d, &p, below, &value);
    } else if (BSON_ITER_HOLDS_DOCUMENT(&it)) {
      for (bson_iter_t field = iter_children(&it); bson_iter_next(&field) && memory_check(NULL);) {
        struct path p = step(d, at, bson_iter_key(&field), false);
        describe_field(d, &p, &fields, name[0] == 'd');
      }
    } else if (BSON_ITER_HOLDS_NULL(&it)) {
      struct path p = step(d, at, name + 1, true);
      describe_field(d, &p, &fields, false);
    } else if (name[0] == 'l') {
      describe_truncation(d, at, &it);
    }
  }
  field_finder_free(&fields);
}

void outline_description(struct arena *a, const bson_t *outline, const bson_t *after, bool expanded, bson_t *out) {
  struct description d = {a, arena_bson(a), {arena_bson(a)}, {arena_bson(a)}, expanded ? arena_bson(a) : NULL};
  describe(&d, NULL, outline, after);
  BSON_APPEND_DOCUMENT(out, "updatedFields", d.updated);
  BSON_APPEND_ARRAY(out, "removedFields", d.removed.bson);
  BSON_APPEND_ARRAY(out, "truncatedArrays", d.truncated.bson);
  if (expanded) BSON_APPEND_DOCUMENT(out, "disambiguatedPaths", d.paths);
}
