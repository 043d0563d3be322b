// Applies projections to documents.
//
// The document's fields come first, in their original order. New computed fields follow in the order of the
// specification. Below an array, a nested projection applies to each element that is a document.
#include <string.h>

#include "common/bson/doc_array.h"
#include "common/bson/edit.h"
#include "common/bson/elements.h"
#include "common/bson/field_subset.h"
#include "common/query/projection_internal.h"
#include "common/query/values.h"

struct application {
  const struct projection *p;
  struct arena *scratch;
  const bson_t *doc; // the document against which expressions are evaluated
  struct error *err;
  struct buf *out;
  bool *too_deep;    // may be NULL
  int nested_arrays; // the number of arrays directly inside arrays around the current value; $slice does not enter them
};

static bool apply_document(struct application *x, const struct projection_node *n, const bson_value_t *doc);

static bool append_computed(struct application *x, const struct projection_node *n) {
  enum { MAX_BYTES = 1 << 30 }; // the length of a document must fit an int32
  bson_value_t v;
  if (!expression_eval(n->expr, x->scratch, x->doc, &v, x->err)) return false;
  writer_value(x->out, n->name, &v);
  return x->out->len <= MAX_BYTES ||
         error_set(x->err, ERR_ExceededMemoryLimit, "The result of a projection exceeds %d bytes", MAX_BYTES);
}

// --- nested fields ---

// Appends the projected value under the name, unless nothing is left of it.
static bool apply_value(struct application *x, const struct projection_node *n, const char *name,
                        const bson_value_t *v) {
  static uint8_t empty[] = {5, 0, 0, 0, 0};
  static const bson_value_t no_fields = {BSON_TYPE_DOCUMENT, .value.v_doc = {.data = empty, .data_len = sizeof empty}};
  if (!n->adds && !value_is_doc(v) && !value_is_array(v)) {
    if (x->p->mode != PROJECT_INCLUDE) writer_value(x->out, name, v);
    return true;
  }
  if (!value_is_array(v)) { // a computed field below a scalar replaces that scalar
    (void)writer_field(x->out, BSON_TYPE_DOCUMENT, name, 0);
    return apply_document(x, n, value_is_doc(v) ? v : &no_fields);
  }
  size_t start = writer_begin_field(x->out, BSON_TYPE_ARRAY, name);
  struct elements e = elements_in(v->value.v_doc.data, v->value.v_doc.data_len);
  bson_value_t element;
  for (uint32_t i = 0; elements_next(&e) && elements_value(&e, &element);) {
    char text[16], *key = text + sizeof text - 1;
    size_t before = x->out->len;
    *key = 0;
    for (uint32_t rest = i; rest || !*key; rest /= 10) *--key = (char)('0' + rest % 10);
    x->nested_arrays += value_is_array(&element);
    if (!budget_check(x->p->budget, x->err) || !apply_value(x, n, key, &element)) return false;
    x->nested_arrays -= value_is_array(&element);
    i += x->out->len > before;
  }
  writer_end(x->out, start);
  return true;
}

// --- $slice and $elemMatch ---

static bson_value_t elements_from(struct application *x, const bson_value_t *array, int64_t first, int64_t count) {
  struct bson_array kept = {.bson = arena_bson(x->scratch)};
  int64_t i = 0;
  for (bson_iter_t it = value_elements(array); bson_iter_next(&it); i++) {
    if (i < first) continue;
    if (i - first >= count) break;
    bson_array_add_value(&kept, *bson_iter_value(&it));
  }
  return value_array(kept.bson);
}

static bson_value_t apply_slice(struct application *x, const struct projection_node *n, const bson_value_t *v) {
  if (!value_is_array(v) || x->nested_arrays) return *v;
  int64_t size = (int64_t)value_count(v), first = n->skip, count = n->limit;
  if (count < 0) { // take the last elements; the form [skip, limit] has no negative limit
    first = count <= -size ? 0 : size + count;
    count = size;
  } else if (first < 0) {
    first = first <= -size ? 0 : size + first;
  }
  return elements_from(x, v, first, count);
}

// Appends an array with only the first matching element. Appends nothing if no element matches.
static bool append_elem_match(struct application *x, const struct projection_node *n, const bson_value_t *v) {
  if (!value_is_array(v)) return true;
  for (bson_iter_t it = value_elements(v); bson_iter_next(&it);) {
    bson_t one;
    bson_init(&one);
    doc_append_value(&one, "0", bson_iter_value(&it));
    bson_value_t array = value_array(&one);
    bool found = match_value(n->match, &array);
    if (found) writer_value(x->out, n->name, &array);
    bson_destroy(&one);
    if (found) return true;
    if (!match_ok(n->match, x->err)) return false;
  }
  return true;
}

// --- documents ---

// Checks the depth of the top-level field that was written from offset `from` on, if there is one.
static void check_depth(struct application *x, size_t from) {
  enum { SHALLOW_BYTES = 1024 }; // a level takes at least 7 bytes
  if (!x->too_deep || x->out->len - from <= SHALLOW_BYTES) return;
  // The field is framed as a document for the check. The buffer always has a zero after its last byte.
  uint8_t saved[sizeof(uint32_t)], *frame = x->out->data + from - sizeof saved;
  size_t len = sizeof saved + x->out->len - from + 1;
  memcpy(saved, frame, sizeof saved);
  writer_set_u32(frame, len);
  *x->too_deep |= !doc_nests_within(frame, len, DOC_MAX_RESULT_DEPTH);
  memcpy(frame, saved, sizeof saved);
}

// Handles a field that the projection changes. Clears *done if the field belongs after the document's own fields.
static bool apply_field(struct application *x, const struct projection_node *n, struct elements field, bool *done) {
  bson_value_t v;
  *done = true;
  if (n->kind == NODE_EXCLUDE || !elements_value(&field, &v)) return true;
  switch (n->kind) {
  case NODE_SLICE:
    v = apply_slice(x, n, &v);
    writer_value(x->out, n->name, &v);
    return true;
  case NODE_COMPUTED: *done = x->p->mode == PROJECT_ADD; return !*done || append_computed(x, n);
  case NODE_ELEM_MATCH: *done = x->p->mode == PROJECT_EXCLUDE; return !*done || append_elem_match(x, n, &v);
  default: return apply_value(x, n, n->name, &v);
  }
}

// Appends a field that belongs after the document's own fields.
static bool append_new(struct application *x, const struct projection_node *n, const bson_value_t *doc) {
  bson_value_t v = value_missing();
  if (n->kind == NODE_COMPUTED) return append_computed(x, n);
  if (n->kind != NODE_ELEM_MATCH) return apply_value(x, n, n->name, &v);
  struct elements e = elements_in(doc->value.v_doc.data, doc->value.v_doc.data_len);
  return !elements_find(&e, n->name, strlen(n->name)) || !elements_value(&e, &v) || append_elem_match(x, n, &v);
}

static bool apply_document(struct application *x, const struct projection_node *n, const bson_value_t *doc) {
  // Without computed fields nothing follows, so the work does not depend on the number of children.
  bool ignored, *done = n->adds ? arena_zalloc(x->scratch, n->n) : NULL, keeps_others = x->p->mode != PROJECT_INCLUDE;
  struct elements e = elements_in(doc->value.v_doc.data, doc->value.v_doc.data_len);
  size_t start = writer_begin(x->out), run = e.next; // the unchanged fields from `run` on are not copied yet
  // As on MongoDB, a list of top-level fields ends when it has them all, so a scan need not read the rest.
  uint64_t missing = !start && !keeps_others && !n->adds && n->n < 64 ? (UINT64_C(1) << n->n) - 1 : UINT64_MAX;
  bool ends_early = missing != UINT64_MAX;
  while (missing && elements_next(&e)) {
    const struct projection_node *child = NULL;
    if (n->hashes >> field_name_hash(elements_name(&e), elements_name_length(&e)) & 1) {
      if (!budget_check(x->p->budget, x->err)) return false;
      child = projection_child(n, elements_name(&e), elements_name_length(&e));
    }
    if (child && ends_early) missing &= ~(UINT64_C(1) << child->place);
    if (child ? child->kind == NODE_INCLUDE : keeps_others) continue;
    writer_span(x->out, e.data, run, e.at);
    run = e.next;
    if (!child) continue;
    size_t from = x->out->len;
    if (!apply_field(x, child, e, done ? &done[child->place] : &ignored)) return false;
    if (!start && child->adds && !child->keeps_depth) check_depth(x, from);
  }
  writer_span(x->out, e.data, run, missing ? e.at : e.next);
  for (size_t i = 0; done && i < n->n; i++) {
    size_t from = x->out->len;
    if (done[i] || !n->children[i]->adds) continue;
    if (!budget_check(x->p->budget, x->err) || !append_new(x, n->children[i], doc)) return false;
    if (!start && !n->children[i]->keeps_depth) check_depth(x, from);
  }
  writer_end(x->out, start);
  return true;
}

// --- the positional operator ---

// Copies the value, and reduces the first array on the path to the element that the query matched.
static bool cut_down(struct application *x, const char *path, int position, const bson_value_t *v, bson_value_t *out) {
  *out = *v;
  if (value_is_array(v)) {
    if (position < 0)
      return error_set(x->err, 51246, "positional operator '.$' couldn't find a matching element in the array");
    *out = elements_from(x, v, position, 1);
    return out->value.v_doc.data_len > 5 || error_set(x->err, 51247, "positional operator '.$' element mismatch");
  }
  if (!path || !value_is_doc(v)) return true;
  size_t len = strcspn(path, ".");
  const char *rest = path[len] ? path + len + 1 : NULL;
  bson_t *doc = arena_bson(x->scratch);
  for (bson_iter_t it = value_elements(v); bson_iter_next(&it);) {
    bson_value_t field = *bson_iter_value(&it);
    bool named = bson_iter_key_len(&it) == len && !memcmp(bson_iter_key(&it), path, len);
    if (named && !cut_down(x, rest, position, bson_iter_value(&it), &field)) return false;
    doc_append_value(doc, bson_iter_key(&it), &field);
  }
  *out = value_doc(doc);
  return true;
}

bool projection_build(const struct projection *p, struct arena *scratch, const bson_t *doc, const bson_t *passed_on,
                      const bson_t **out, bool *too_deep, struct error *err) {
  enum { NEW_BYTES = 32, FIRST_BYTES = 100 };
  struct application x = {.p = p, .scratch = scratch, .doc = doc, .err = err};
  x.too_deep = too_deep;
  x.out = arena_buf(scratch, p->mode == PROJECT_ADD ? passed_on->len + NEW_BYTES : FIRST_BYTES);
  bson_value_t whole = value_doc(passed_on);
  if (p->positional) {
    int position;
    match_doc_position(p->match, doc, &position);
    if (!cut_down(&x, p->positional, position, &whole, &whole)) return false;
  }
  if (!apply_document(&x, p->root, &whole)) return false;
  *out = arena_bson_view(scratch, x.out->data, x.out->len);
  // A condition that the budget has interrupted just returns false, so check the budget again to report the error.
  return budget_spend(p->budget, 1, err);
}

bool projection_apply(const struct projection *p, struct arena *scratch, const bson_t *doc, bson_t *out,
                      struct error *err) {
  const bson_t *result;
  if (!projection_build(p, scratch, doc, doc, &result, NULL, err)) return false;
  bson_concat(out, result);
  return true;
}
