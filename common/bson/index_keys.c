// Index keys of a document.
//
// Without arrays a document has one key. Where a path meets an array, the document has a key for each element; all
// paths that meet an array must meet the same one (CannotIndexParallelArrays), and are expanded together.
#include "common/bson/index_keys.h"

#include <string.h>

#include "common/base/breath.h"
#include "common/base/memory.h"
#include "common/bson/collation.h"
#include "common/bson/doc.h"
#include "common/bson/elements.h"
#include "common/bson/hash.h"
#include "common/bson/key_order.h"
#include "common/bson/path.h"

struct field {
  const char *rest;   // the path that remains below `value`; NULL if the value is final
  bson_value_t value; // the value that the walk has reached; EOD = missing
  const char *name;   // the whole path, for errors
  bool descending, hashed;
  bson_value_t stored; // the final value as the keys have it; EOD until it is computed
};

struct extraction {
  struct arena *arena;
  const struct collation *collation;
  struct index_keys *out;
  size_t n_fields;
  bool any_present;
  struct buf key; // the key that is being built
};

// Follows a field's path through documents until it ends, reaches a missing field, or reaches an array that must be
// expanded.
static void walk(struct field *f) {
  while (f->rest) {
    bool array = f->value.value_type == BSON_TYPE_ARRAY;
    if (!array && f->value.value_type != BSON_TYPE_DOCUMENT) {
      f->value = (bson_value_t){.value_type = BSON_TYPE_EOD};
      f->rest = NULL;
      return;
    }
    const bson_t *doc = VALUE_DOC(&f->value);
    size_t len = path_part_length(f->rest, doc->len);
    // A numeric component indexes into the array; otherwise the array is expanded by the caller.
    if (array && !path_part_is_digits(f->rest, len)) return;
    bson_iter_t it;
    bool found = doc_get_n(doc, f->rest, len, &it);
    // If the array has no such index, the component is treated as a field name in the array's documents.
    if (!found && array) return;
    f->value = found ? *bson_iter_value(&it) : (bson_value_t){.value_type = BSON_TYPE_EOD};
    f->rest = found && f->rest[len] ? f->rest + len + 1 : NULL;
  }
}

// Returns the index of the path's component that the walk has reached.
static size_t component_at(const struct field *f) {
  size_t dots = 0;
  for (const char *c = f->name; *c && c + 1 != f->rest; c++) dots += *c == '.';
  return dots;
}

// The array is at the part of the path before `end`.
[[nodiscard]] static bool refuse_hashed_array(const char *path, const char *end, struct error *err) {
  return error_set(err, INDEX_HASHED_ARRAY,
                   "Error: hashed indexes do not currently support array values. Found array at path: %.*s",
                   (int)(end - path), path);
}

bool index_keys_add(struct arena *a, struct index_keys *to, const struct buf *key, struct error *err) {
  breath_tick();
  to->bytes += key->len + INDEX_KEY_OVERHEAD;
  if (to->bytes > INDEX_KEYS_MAX_BYTES && !to->unlimited)
    return error_set(err, ERR_CannotBuildIndexKeys, "The keys of the document in one index exceed the limit of %d MB",
                     INDEX_KEYS_MAX_BYTES >> 20);
  ARENA_PUSH(a, to->keys, to->n, to->cap, key_copy(a, key));
  return true;
}

static bson_value_t stored_value(struct arena *a, const struct collation *c, bson_value_t v, bool hashed) {
  if (c) v = collation_value(a, c, &v);
  return hashed ? value_int64(bson_hash64(&v, 0)) : v;
}

// Computes what the keys contain for a field whose value is final, unless that has been done.
static void settle(struct extraction *x, struct field *f, size_t position) {
  if (f->stored.value_type != BSON_TYPE_EOD) return;
  bson_value_t v = f->value.value_type == BSON_TYPE_EOD ? value_null() : f->value;
  if (f->value.value_type != BSON_TYPE_EOD) x->any_present = true;
  x->out->traits.types[position] |= key_type_bit(&v);
  f->stored = stored_value(x->arena, x->collation, v, f->hashed);
}

[[nodiscard]] static bool add_key(struct extraction *x, struct field *fields, struct error *err) {
  buf_clear(&x->key);
  for (size_t i = 0; i < x->n_fields; i++) {
    settle(x, &fields[i], i);
    key_append(&x->key, &fields[i].stored, fields[i].descending);
    if (x->key.len > INDEX_KEYS_MAX_BYTES && !x->out->unlimited) break;
  }
  return index_keys_add(x->arena, x->out, &x->key, err);
}

[[nodiscard]] static bool extract(struct extraction *x, const struct field *from, int depth, struct error *err) {
  struct field fields[KEY_MAX_FIELDS];
  memcpy(fields, from, x->n_fields * sizeof *fields);
  const struct field *expanded = NULL;
  for (size_t i = 0; i < x->n_fields; i++) {
    struct field *f = &fields[i];
    walk(f);
    if (f->value.value_type != BSON_TYPE_ARRAY) continue;
    if (depth > 0 && !f->rest && from[i].value.value_type == BSON_TYPE_ARRAY && !from[i].rest)
      continue; // a nested array is indexed as a single value
    if (f->hashed) {
      return refuse_hashed_array(f->name, f->rest ? f->rest - 1 : f->name + strlen(f->name), err);
    }
    if (expanded && expanded->value.value.v_doc.data != f->value.value.v_doc.data) {
      return error_set(err, ERR_CannotIndexParallelArrays, "cannot index parallel arrays [%s] [%s]", f->name,
                       expanded->name);
    }
    expanded = f;
    x->out->traits.arrays[i] |= key_array_bit(component_at(f));
  }
  if (!expanded) return add_key(x, fields, err);
  x->out->multikey = true;
  // A long value can have a short collation key or hash, so the limit on the keys' size does not bound that work.
  for (size_t i = 0; i < x->n_fields; i++) {
    if (fields[i].value.value_type != BSON_TYPE_ARRAY) settle(x, &fields[i], i);
  }
  const uint8_t *array_data = expanded->value.value.v_doc.data;
  const bson_t *array = DOC_VIEW(array_data, expanded->value.value.v_doc.data_len);
  bool any = false;
  for (bson_iter_t it = doc_iter(array); bson_iter_next(&it);) {
    struct field element[KEY_MAX_FIELDS];
    memcpy(element, fields, x->n_fields * sizeof *element);
    for (size_t i = 0; i < x->n_fields; i++) {
      if (fields[i].value.value_type != BSON_TYPE_ARRAY || fields[i].value.value.v_doc.data != array_data) continue;
      element[i].value = *bson_iter_value(&it);
      // If the path continues, a nested array is not expanded, so the field counts as missing.
      if (element[i].rest && element[i].value.value_type == BSON_TYPE_ARRAY) {
        element[i].value = (bson_value_t){.value_type = BSON_TYPE_EOD};
        element[i].rest = NULL;
      }
    }
    any = true;
    if (!extract(x, element, depth + 1, err)) return false;
  }
  if (any) return true;
  // For an empty array, the key is undefined if the path ends at the array, and null if it continues.
  for (size_t i = 0; i < x->n_fields; i++) {
    if (fields[i].value.value_type != BSON_TYPE_ARRAY || fields[i].value.value.v_doc.data != array_data) continue;
    fields[i].value.value_type = fields[i].rest ? BSON_TYPE_EOD : BSON_TYPE_UNDEFINED;
    fields[i].rest = NULL;
  }
  return add_key(x, fields, err);
}

static bool is_ascending(const struct index_keys *k) {
  for (size_t i = 1; i < k->n; i++) {
    if (key_compare(k->keys[i - 1], k->keys[i]) >= 0) return false;
  }
  return true;
}

void index_keys_sort(struct index_keys *k) {
  if (is_ascending(k)) return;
  struct ordered_key *order = keys_order(k->keys, k->n);
  struct key *given = memcpy(memory_resize(NULL, k->n * sizeof *given), k->keys, k->n * sizeof *given);
  size_t n = 0;
  for (size_t i = 0; i < k->n; i++) {
    struct key key = given[order[i].position];
    breath_tick();
    if (!n || order[i].prefix != order[i - 1].prefix || key_compare(key, k->keys[n - 1]) != 0) k->keys[n++] = key;
  }
  k->n = n;
  memory_free(given);
  memory_free(order);
}

// Handles the common case, in which no path meets an array and there is only one key. Returns false otherwise.
static bool plain_key(struct arena *a, const struct collation *c, const bson_t *pattern, const bson_t *doc,
                      struct index_keys *out) {
  __attribute__((cleanup(buf_cleanup))) struct buf key = {0};
  bool any_present = false;
  struct elements e = elements_of(pattern);
  bson_value_t v, kind;
  for (size_t n = 0; elements_next(&e) && elements_value(&e, &kind); n++) {
    bool array, there = path_get_single(doc, elements_name(&e), &v, &array);
    if ((!there && array) || n == KEY_MAX_FIELDS) return false;
    any_present = any_present || there;
    if (!there) v = value_null();
    out->traits.types[n] = key_type_bit(&v);
    v = stored_value(a, c, v, kind.value_type == BSON_TYPE_UTF8);
    key_append(&key, &v, value_is_number(&kind) && value_i64(&kind) < 0);
    if (key.len > INDEX_KEYS_MAX_BYTES) return false; // the general case reports it
  }
  out->keys = arena_alloc(a, sizeof *out->keys);
  out->keys[0] = key_copy(a, &key);
  out->n = 1;
  out->all_missing = !any_present;
  return true;
}

bool index_keys_of(struct arena *a, const bson_t *pattern, const bson_t *doc, struct index_keys *out,
                   struct error *err) {
  return index_keys_by(a, NULL, pattern, doc, out, err);
}

bool index_keys_by(struct arena *a, const struct collation *c, const bson_t *pattern, const bson_t *doc,
                   struct index_keys *out, struct error *err) {
  *out = (struct index_keys){0};
  return index_keys_add_fields(a, c, pattern, doc, out, err);
}

bool index_keys_add_fields(struct arena *a, const struct collation *c, const bson_t *pattern, const bson_t *doc,
                           struct index_keys *out, struct error *err) {
  if (plain_key(a, c, pattern, doc, out)) return true;
  struct extraction x = {.arena = a, .collation = c, .out = out};
  struct field fields[KEY_MAX_FIELDS];
  for (bson_iter_t it = doc_iter(pattern); bson_iter_next(&it);) {
    if (x.n_fields == KEY_MAX_FIELDS)
      return error_set(err, ERR_CannotCreateIndex, "an index has at most %d fields", KEY_MAX_FIELDS);
    struct field *f = &fields[x.n_fields++];
    f->rest = f->name = bson_iter_key(&it);
    f->value = value_doc(doc);
    f->stored.value_type = BSON_TYPE_EOD;
    f->hashed = BSON_ITER_HOLDS_UTF8(&it);
    f->descending = iter_is_number(&it) && iter_i64(&it) < 0;
  }
  bool ok = extract(&x, fields, 0, err);
  buf_free(&x.key);
  if (!ok) return false;
  out->all_missing = !x.any_present;
  index_keys_sort(out);
  return true;
}

// Returns the bytes of the whole top-level element, or a length of 0 if there is none.
static struct key top_field(const bson_t *doc, const char *name, size_t len) {
  bson_iter_t it;
  if (!doc_get_n(doc, name, len, &it)) return (struct key){0};
  uint32_t begin = bson_iter_offset(&it), end = bson_iter_next(&it) ? bson_iter_offset(&it) : doc->len - 1;
  return (struct key){bson_get_data(doc) + begin, end - begin};
}

bool index_fields_same(const bson_t *pattern, const bson_t *x, const bson_t *y) {
  for (bson_iter_t it = doc_iter(pattern); bson_iter_next(&it);) {
    const char *path = bson_iter_key(&it);
    size_t len = strcspn(path, ".");
    if (key_compare(top_field(x, path, len), top_field(y, path, len)) != 0) return false;
  }
  return true;
}

// --- the documents that an index accepts ---

bool index_is_choosy(const bson_t *pattern) {
  for (bson_iter_t it = doc_iter(pattern); bson_iter_next(&it);) {
    if (BSON_ITER_HOLDS_UTF8(&it)) return true;
  }
  return index_has_positions(pattern);
}

bool index_has_positions(const bson_t *pattern) {
  for (bson_iter_t it = doc_iter(pattern); bson_iter_next(&it);) {
    for (const char *at = strchr(bson_iter_key(&it), '.'); at; at = strchr(at, '.')) {
      at++;
      if (path_part_is_digits(at, strcspn(at, "."))) return true;
    }
  }
  return false;
}

// Checks that the path neither passes through an array nor ends at one.
[[nodiscard]] static bool is_free_of_arrays(const bson_t *doc, const char *path, struct error *err) {
  bson_t at;
  doc_view(&at, bson_get_data(doc), doc->len);
  for (const char *rest = path; *rest;) {
    bson_iter_t it;
    size_t len = strcspn(rest, ".");
    if (!doc_get_n(&at, rest, len, &it)) return true;
    if (BSON_ITER_HOLDS_ARRAY(&it)) return refuse_hashed_array(path, rest + len, err);
    if (!BSON_ITER_HOLDS_DOCUMENT(&it)) return true;
    iter_doc(&at, &it);
    rest += len + (rest[len] == '.');
  }
  return true;
}

[[nodiscard]] static bool is_clear(const bson_iter_t *at, const char *path, struct error *err);

// Checks a path that continues into an array. It follows the index if the component is one that the array has, and
// otherwise it follows each of the array's documents.
[[nodiscard]] static bool is_clear_in_array(const bson_t *array, const char *path, struct error *err) {
  bson_iter_t element;
  size_t len = path_part_length(path, array->len);
  bool by_position = path_part_is_digits(path, len) && doc_get_n(array, path, len, &element);
  for (bson_iter_t it = doc_iter(array); bson_iter_next(&it);) {
    bson_iter_t field;
    if (!BSON_ITER_HOLDS_DOCUMENT(&it)) continue;
    const bson_t *doc = ITER_DOC(&it);
    if (by_position && doc_get_n(doc, path, len, &field)) {
      return error_set(err, INDEX_AMBIGUOUS,
                       "Ambiguous field name found in array (do not use numeric field names in embedded elements in an "
                       "array), field: '%.*s'",
                       (int)len, path);
    }
    if (!by_position && !is_clear(&it, path, err)) return false;
  }
  return !by_position || !path[len] || is_clear(&element, path + len + 1, err);
}

// Checks that the rest of a path is unambiguous from this value on. The recursion is bounded by the path's length.
static bool is_clear(const bson_iter_t *at, const char *path, struct error *err) {
  bson_iter_t it;
  if (!BSON_ITER_HOLDS_DOCUMENT(at) && !BSON_ITER_HOLDS_ARRAY(at)) return true;
  const bson_t *doc = ITER_DOC(at);
  if (BSON_ITER_HOLDS_ARRAY(at)) return is_clear_in_array(doc, path, err);
  size_t len = path_part_length(path, doc->len);
  return !path[len] || !doc_get_n(doc, path, len, &it) || is_clear(&it, path + len + 1, err);
}

bool index_takes(const bson_t *pattern, const bson_t *doc, struct error *err) {
  bson_iter_t at;
  bool hashed = false;
  for (struct elements e = elements_of(pattern); elements_next(&e);) hashed |= e.data[e.at] == BSON_TYPE_UTF8;
  for (struct elements e = elements_of(pattern); elements_next(&e);) {
    const char *path = elements_name(&e);
    size_t len = strcspn(path, ".");
    if (hashed && !is_free_of_arrays(doc, path, err)) return false;
    if (!hashed && path[len] && doc_get_n(doc, path, len, &at) && !is_clear(&at, path + len + 1, err)) return false;
  }
  return true;
}
