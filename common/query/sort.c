// Sort patterns and the sort keys of documents.
#include "common/bson/doc_array.h"
#include "common/bson/elements.h"
#include "common/query/sort_internal.h"

#include <string.h>

#include "common/bson/compare.h"
#include "common/bson/key.h"
#include "common/bson/path.h"
#include "common/query/values.h"

[[nodiscard]] static bool parse_direction(struct arena *a, const bson_iter_t *at, bool *descending, int *kind,
                                          struct error *err) {
  bson_iter_t it = *at;
  const bson_value_t *v = bson_iter_value(&it);
  if (value_is_doc(v)) {
    bson_iter_t meta;
    if (!value_iter(v, &meta) || !bson_iter_next(&meta) || strcmp(bson_iter_key(&meta), "$meta") != 0)
      return error_set(err, 17312, "$meta is the only expression supported by $sort right now");
    const bson_value_t *what = bson_iter_value(&meta);
    bool nearest = value_equals_text(what, SORT_NEAREST_FIRST);
    *kind = value_equals_text(what, "textScore")                    ? META_SCORE
            : nearest || value_equals_text(what, "geoNearDistance") ? META_DISTANCE
                                                                    : -1;
    if (*kind < 0) return error_set(err, 31138, "Illegal $meta sort: %s", value_text(a, v));
    *descending = !nearest; // MongoDB also sorts distances in descending order
    return !bson_iter_next(&meta) ||
           error_set(err, ERR_FailedToParse, "Cannot have additional keys in a $meta sort specification");
  }
  if (!value_is_number(v)) {
    return error_set(err, 15974, "Illegal key in $sort specification: %s: %s", bson_iter_key(&it), value_text(a, v));
  }
  int64_t n = value_i64(v); // truncates, so 1.5 counts as 1
  if (n != 1 && n != -1) {
    return error_set(err, 15975, "$sort key ordering must be 1 (for ascending) or -1 (for descending)");
  }
  *descending = n < 0;
  return true;
}

struct sort *sort_parse(struct arena *a, const bson_t *spec, struct error *err) {
  struct sort *s = arena_zalloc(a, sizeof *s);
  s->pattern = doc_copy(a, spec);
  size_t n = bson_count_keys(spec);
  if (n > SORT_MAX_FIELDS)
    return error_null(err, 13103, "too many keys in sort pattern: at most %d are allowed", SORT_MAX_FIELDS);
  s->fields = arena_alloc(a, n * sizeof *s->fields);
  bson_iter_t it = doc_iter(s->pattern);
  for (; bson_iter_next(&it); s->n++) {
    struct sort_field *f = &s->fields[s->n];
    f->path = bson_iter_key(&it);
    f->meta = -1;
    if (!path_check(f->path, err) || !parse_direction(a, &it, &f->descending, &f->meta, err)) return NULL;
  }
  return s;
}

const bson_t *sort_pattern(const struct sort *s) {
  return s->pattern;
}

bool sort_begins_with_score(const struct sort *s) {
  return s->n && s->fields[0].meta == META_SCORE;
}

bool sort_by_metadata(const struct sort *s) {
  for (size_t i = 0; i < s->n; i++) {
    if (s->fields[i].meta >= 0) return true;
  }
  return false;
}

bool sort_describe_by(struct sort *s, struct metadata *m, struct error *err) {
  s->metadata = m;
  for (size_t i = 0; i < s->n; i++) {
    int kind = s->fields[i].meta;
    if (kind < 0) continue;
    if (!m->given[kind])
      return error_set(err, 40218, "query requires %s metadata, but it is not available",
                       kind == META_SCORE ? "text score" : "$geoNear distance");
    m->asked[kind] = true;
  }
  return true;
}

void sort_collate(struct sort *s, const struct collation *c) {
  s->collation = c;
}

// --- keys ---

enum { EMPTY_DOCUMENT = 5 }; // bytes

// The position of the walk along one field's path. It is at `value`, and `rest` is the remaining path, or NULL at the
// end.
struct cursor {
  const char *rest;
  bson_value_t value;
  bool picked; // the value was selected by an array index, so it is not expanded even if it is an array
};

static void arrive(struct cursor *c, bson_value_t v) {
  c->value = v;
  c->rest = NULL;
}

// Returns true if a document in the array has a field with this name, which is also the index of an element.
static bool is_ambiguous(const bson_value_t *array, const char *name, size_t len) {
  bson_iter_t field;
  for (bson_iter_t it = value_elements(array); bson_iter_next(&it);) {
    if (BSON_ITER_HOLDS_DOCUMENT(&it) && bson_iter_recurse(&it, &field) && bson_iter_find_w_len(&field, name, (int)len))
      return true;
  }
  return false;
}

// Walks through documents until the path ends, a field is missing (which gives null), or an array must be expanded. A
// numeric component indexes into an array. Returns the first array that was indexed, or NULL.
static const uint8_t *walk(struct cursor *c, bool *ambiguous) {
  const uint8_t *indexed = NULL;
  while (c->rest) {
    bson_value_t field;
    bool array = value_is_array(&c->value), digits = true;
    size_t len = array || value_is_doc(&c->value) ? path_part_length(c->rest, c->value.value.v_doc.data_len) : 0;
    for (size_t i = 0; array && digits && i < len; i++) digits = c->rest[i] >= '0' && c->rest[i] <= '9';
    if (array && !digits) return indexed;
    if (!array && !value_is_doc(&c->value)) {
      arrive(c, value_null());
      return indexed;
    }
    struct elements e = elements_in(c->value.value.v_doc.data, c->value.value.v_doc.data_len);
    bool found = elements_find(&e, c->rest, len) && elements_value(&e, &field);
    if (!found && array) return indexed;
    if (array && !indexed) indexed = c->value.value.v_doc.data;
    if (array) *ambiguous |= is_ambiguous(&c->value, c->rest, len);
    c->value = found ? field : value_null();
    c->rest = found && c->rest[len] ? c->rest + len + 1 : NULL;
    c->picked = array;
  }
  if (c->picked && value_is_array(&c->value) && c->value.value.v_doc.data_len == EMPTY_DOCUMENT)
    c->value.value_type = BSON_TYPE_UNDEFINED; // an empty array sorts below null
  return indexed;
}

// Returns whether both values are the same bytes of a document. A field outside the array is the same for each element.
static bool is_same_place(const bson_value_t *a, const bson_value_t *b) {
  if (a->value_type != b->value_type) return false;
  switch (a->value_type) {
  case BSON_TYPE_UTF8: return a->value.v_utf8.str == b->value.v_utf8.str;
  case BSON_TYPE_SYMBOL: return a->value.v_symbol.symbol == b->value.v_symbol.symbol;
  case BSON_TYPE_DOCUMENT:
  case BSON_TYPE_ARRAY: return a->value.v_doc.data == b->value.v_doc.data;
  case BSON_TYPE_BINARY: return a->value.v_binary.data == b->value.v_binary.data;
  case BSON_TYPE_REGEX: return a->value.v_regex.regex == b->value.v_regex.regex;
  case BSON_TYPE_CODE: return a->value.v_code.code == b->value.v_code.code;
  case BSON_TYPE_CODEWSCOPE: return a->value.v_codewscope.code == b->value.v_codewscope.code;
  case BSON_TYPE_DBPOINTER: return a->value.v_dbpointer.collection == b->value.v_dbpointer.collection;
  default: return false;
  }
}

struct search_field {
  // A field outside an inner array is compared again for each element of that array, so its last comparison is cached.
  bson_value_t last;
  int order;
  // Under a collation, comparing with a long string can read all of it each time, so sort keys are compared instead.
  struct buf best_key; // empty until it is needed
};

struct search {
  const struct sort *sort;
  bson_value_t *best; // the least key so far
  bool any;
  enum sort_key_fault fault;
  struct search_field *fields;
  struct buf key;
};

static int compare_with_best(struct search *x, size_t i, const bson_value_t *v) {
  enum { SHORT_BYTES = 64 };
  const struct collation *c = x->sort->collation;
  if (!c || (x->best[i].value_type == BSON_TYPE_UTF8 && x->best[i].value.v_utf8.len <= SHORT_BYTES))
    return value_compare_by(c, v, &x->best[i]);
  struct buf *best = &x->fields[i].best_key;
  if (!best->len) key_append_by(c, best, &x->best[i], false);
  buf_clear(&x->key);
  key_append_by(c, &x->key, v, false);
  return key_compare((struct key){x->key.data, x->key.len}, (struct key){best->data, best->len});
}

static void consider(struct search *x, const struct cursor *at) {
  int order = x->any ? 0 : -1;
  for (size_t i = 0; !order && i < x->sort->n; i++) {
    struct search_field *f = &x->fields[i];
    if (!is_same_place(&at[i].value, &f->last)) f->order = compare_with_best(x, i, &at[i].value);
    f->last = at[i].value;
    order = x->sort->fields[i].descending ? -f->order : f->order;
  }
  for (size_t i = 0; order < 0 && i < x->sort->n; i++) {
    if (!is_same_place(&at[i].value, &x->best[i])) buf_clear(&x->fields[i].best_key);
    x->best[i] = x->fields[i].last = at[i].value;
    x->fields[i].order = 0;
  }
  x->any = true;
}

static bool stands_at_array(const struct cursor *c) {
  // An array that is itself an element is a value like any other.
  return value_is_array(&c->value) && (c->rest ? *c->rest != 0 : !c->picked);
}

// Advances every path. All paths that meet an array, either to expand it or to index into it, must meet the same one
// first.
static enum sort_key_fault walk_all(const struct sort *s, struct cursor *at, const bool *is_element) {
  const uint8_t *first = NULL;
  bool ambiguous = false, parallel = false;
  for (size_t i = 0; i < s->n; i++) {
    const uint8_t *met = walk(&at[i], &ambiguous);
    if (!met && stands_at_array(&at[i]) && (at[i].rest || !is_element[i])) met = at[i].value.value.v_doc.data;
    if (!first) first = met;
    parallel |= met && met != first;
  }
  return ambiguous ? SORT_KEY_AMBIGUOUS : parallel ? SORT_KEY_PARALLEL : SORT_KEY_FINE;
}

// Tries every element of the array that the paths lead into; all that lead into the same one move together.
// is_element[i] means that path i has ended at an element of an array, which is not expanded again.
static void expand(struct search *x, struct cursor *at, const bool *is_element) {
  const uint8_t *array = NULL;
  bson_value_t entered = value_missing();
  enum sort_key_fault fault = walk_all(x->sort, at, is_element);
  if (fault != SORT_KEY_FINE) x->fault = fault;
  for (size_t i = 0; i < x->sort->n; i++) {
    if (!stands_at_array(&at[i]) || (is_element[i] && !at[i].rest)) continue;
    if (!array)
      entered = at[i].value;
    else if (array != at[i].value.value.v_doc.data)
      x->fault = SORT_KEY_PARALLEL;
    if (!array) array = entered.value.v_doc.data;
  }
  // Parallel arrays have as many combinations as the product of their lengths.
  if (x->fault == SORT_KEY_PARALLEL) return;
  if (!array) {
    consider(x, at);
    return;
  }
  bson_iter_t it;
  bool any = false;
  struct cursor next[x->sort->n]; // at most SORT_MAX_FIELDS; usually few, which matters as this recurses
  bool element[x->sort->n];
  for (value_iter(&entered, &it); x->fault != SORT_KEY_PARALLEL && bson_iter_next(&it); any = true) {
    memcpy(next, at, x->sort->n * sizeof *next);
    memcpy(element, is_element, x->sort->n * sizeof *element);
    for (size_t i = 0; i < x->sort->n; i++) {
      if (!value_is_array(&at[i].value) || at[i].value.value.v_doc.data != array) continue;
      next[i].value = *bson_iter_value(&it);
      next[i].picked = false;
      // A path that continues does not descend into nested arrays.
      if (next[i].rest && value_is_array(&next[i].value)) arrive(&next[i], value_null());
      element[i] = !next[i].rest; // a path that continues may still end at an array, which is then expanded
    }
    expand(x, next, element);
  }
  if (any) return;
  for (size_t i = 0; i < x->sort->n; i++) {
    if (!value_is_array(&at[i].value) || at[i].value.value.v_doc.data != array) continue;
    // An empty array sorts below null.
    arrive(&at[i], at[i].rest ? value_null() : (bson_value_t){.value_type = BSON_TYPE_UNDEFINED});
  }
  expand(x, at, is_element);
}

static bson_value_t metadata_of(const struct sort *s, const bson_t *doc, enum metadata_kind kind) {
  bson_value_t v = s->metadata ? s->metadata->value[kind] : metadata_field(doc, kind);
  return value_is_missing(&v) ? value_null() : v;
}

enum sort_key_fault sort_key_of(const struct sort *s, const bson_t *doc, bson_value_t *key) {
  struct cursor at[SORT_MAX_FIELDS];
  bool arrays = false, is_element[SORT_MAX_FIELDS] = {false};
  for (size_t i = 0; i < s->n; i++) {
    int meta = s->fields[i].meta;
    at[i] = (struct cursor){.rest = meta < 0 ? s->fields[i].path : NULL, .value = value_doc(doc)};
    if (meta >= 0) at[i].value = metadata_of(s, doc, (enum metadata_kind)meta);
  }
  enum sort_key_fault fault = walk_all(s, at, is_element);
  for (size_t i = 0; i < s->n; i++) {
    key[i] = at[i].value;
    arrays |= value_is_array(&at[i].value);
  }
  if (fault != SORT_KEY_FINE || !arrays) return fault;
  struct search_field fields[s->n];
  memset(fields, 0, sizeof fields);
  struct search x = {.sort = s, .best = key, .fields = fields};
  expand(&x, at, is_element);
  for (size_t i = 0; s->collation && i < s->n; i++) buf_free(&fields[i].best_key);
  buf_free(&x.key);
  return x.fault;
}

bool sort_key_append_checked(const struct sort *s, const bson_t *doc, struct buf *to, struct error *err) {
  bson_value_t key[SORT_MAX_FIELDS];
  enum sort_key_fault fault = sort_key_of(s, doc, key);
  if (fault == SORT_KEY_PARALLEL) return error_set(err, ERR_BadValue, "cannot sort with keys that are parallel arrays");
  for (size_t i = 0; i < s->n; i++) key_append_by(s->collation, to, &key[i], s->fields[i].descending);
  return fault == SORT_KEY_FINE ||
         error_set(
             err, SORT_AMBIGUOUS_PATH,
             "Ambiguous field name found in array (do not use numeric field names in embedded elements in an array)");
}

void sort_key_append(const struct sort *s, const bson_t *doc, struct buf *to) {
  bson_value_t key[SORT_MAX_FIELDS];
  sort_key_of(s, doc, key);
  for (size_t i = 0; i < s->n; i++) key_append_by(s->collation, to, &key[i], s->fields[i].descending);
}

void sort_element_key_append(const struct sort *s, const bson_value_t *element, struct buf *to) {
  bson_t doc = BSON_INITIALIZER;
  if (value_is_doc(element)) doc_view(&doc, element->value.v_doc.data, element->value.v_doc.data_len);
  for (size_t i = 0; i < s->n; i++) {
    bson_value_t v;
    if (!path_get(&doc, s->fields[i].path, &v)) v = value_null();
    key_append_by(s->collation, to, &v, s->fields[i].descending);
  }
}

void sort_key_values(const struct sort *s, const bson_t *doc, bson_t *array) {
  bson_value_t key[SORT_MAX_FIELDS];
  sort_key_of(s, doc, key);
  struct bson_array values = {.bson = array};
  for (size_t i = 0; i < s->n; i++) bson_array_add_value(&values, key[i]);
}

void sort_key_append_values(const struct sort *s, const bson_t *array, struct buf *to) {
  bson_iter_t it = doc_iter(array);
  for (size_t i = 0; i < s->n && bson_iter_next(&it); i++) {
    key_append_by(s->collation, to, bson_iter_value(&it), s->fields[i].descending);
  }
}
