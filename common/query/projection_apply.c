// Applies projections to documents.
//
// Fields of the document come first, in their own order; computed fields that it has not come behind them, in the order
// of the specification. Below an array a nested projection applies to each element that is a document.
#include <string.h>

#include "common/bson/elements.h"
#include "common/query/projection_internal.h"
#include "common/query/values.h"

struct application {
  const struct projection *p;
  struct arena *scratch;
  const bson_t *doc; // what expressions see
  struct error *err;
  int nested_arrays; // the number of arrays directly inside arrays around the current value; $slice does not enter them
};

static bool apply_document(struct application *x, const struct projection_node *n, const bson_value_t *doc,
                           bson_t *out);

static bool append_computed(struct application *x, const struct projection_node *n, bson_t *out) {
  bson_value_t v;
  if (!expression_eval(n->expr, x->scratch, x->doc, &v, x->err)) return false;
  if (!value_is_missing(&v)) doc_append_value(out, n->name, &v);
  return true;
}

// --- nested fields ---

// *result: missing when nothing is left of the value.
static bool apply_value(struct application *x, const struct projection_node *n, const bson_value_t *v,
                        bson_value_t *result) {
  if (!n->adds && !value_is_doc(v) && !value_is_array(v)) {
    *result = x->p->mode == PROJECT_INCLUDE ? value_missing() : *v;
    return true;
  }
  bson_t *out = arena_bson(x->scratch);
  if (value_is_doc(v)) {
    if (!apply_document(x, n, v, out)) return false;
    *result = value_doc(out);
    return true;
  }
  if (!value_is_array(v)) {

    // A computed field below takes the scalar's place.
    bson_value_t none = value_doc(arena_bson(x->scratch));
    if (!apply_document(x, n, &none, out)) return false;
    *result = value_doc(out);
    return true;
  }
  bson_iter_t it;
  uint32_t i = 0;
  for (value_iter(v, &it); bson_iter_next(&it);) {
    bson_value_t kept;
    char text[16];
    const char *key;
    bool nested = BSON_ITER_HOLDS_ARRAY(&it);
    if (!budget_check(x->p->budget, x->err)) return false;
    x->nested_arrays += nested;
    if (!apply_value(x, n, bson_iter_value(&it), &kept)) return false;
    x->nested_arrays -= nested;
    if (value_is_missing(&kept)) continue;
    bson_uint32_to_string(i++, &key, text, sizeof text);
    doc_append_value(out, key, &kept);
  }
  *result = value_array(out);
  return budget_check(x->p->budget, x->err);
}

// --- arrays cut down ---

static bson_value_t elements_from(struct application *x, const bson_value_t *array, int64_t first, int64_t count) {
  bson_t *out = arena_bson(x->scratch);
  bson_iter_t it;
  int64_t i = 0;
  uint32_t kept = 0;
  for (value_iter(array, &it); bson_iter_next(&it); i++) {
    if (i < first) continue;
    if (i - first >= count) break;
    char text[16];
    const char *key;
    bson_uint32_to_string(kept++, &key, text, sizeof text);
    doc_append_value(out, key, bson_iter_value(&it));
  }
  return value_array(out);
}

static bson_value_t apply_slice(struct application *x, const struct projection_node *n, const bson_value_t *v) {
  if (!value_is_array(v) || x->nested_arrays) return *v;
  bson_iter_t it;
  int64_t size = 0, first = n->skip, count = n->limit;
  for (value_iter(v, &it); bson_iter_next(&it);) size++;
  if (count < 0) { // the last ones; "[skip, limit]" has no negative limit
    first = count <= -size ? 0 : size + count;
    count = size;
  } else if (first < 0) {
    first = first <= -size ? 0 : size + first;
  }
  return elements_from(x, v, first, count);
}

// The first element that matches, as an array of one; nothing when none does.
static bool append_elem_match(struct application *x, const struct projection_node *n, const bson_value_t *v,
                              bson_t *out) {
  if (!value_is_array(v)) return true;
  bson_iter_t it;
  for (value_iter(v, &it); bson_iter_next(&it);) {
    bson_t one;
    bson_init(&one);
    doc_append_value(&one, "0", bson_iter_value(&it));
    bson_value_t array = value_array(&one);
    bool found = match_value(n->match, &array);
    if (found) doc_append_value(out, n->name, &array);
    bson_destroy(&one);
    if (found) return true;
    if (!match_ok(n->match, x->err)) return false;
  }
  return true;
}

// --- documents ---

// A field that the document has and the projection speaks of. *done: it needs no second look behind the others.
static bool apply_field(struct application *x, const struct projection_node *n, const bson_value_t *v, bson_t *out,
                        bool *done) {
  bson_value_t result;
  *done = true;
  switch (n->kind) {
  case NODE_INCLUDE: doc_append_value(out, n->name, v); return true;
  case NODE_EXCLUDE: return true;
  case NODE_SLICE:
    result = apply_slice(x, n, v);
    doc_append_value(out, n->name, &result);
    return true;
  case NODE_COMPUTED:
    if (x->p->mode == PROJECT_ADD) return append_computed(x, n, out);
    *done = false;
    return true;
  case NODE_ELEM_MATCH: *done = x->p->mode == PROJECT_EXCLUDE; return !*done || append_elem_match(x, n, v, out);
  default: break;
  }
  if (!apply_value(x, n, v, &result)) return false;
  *done = !value_is_missing(&result);
  if (*done) doc_append_value(out, n->name, &result);
  return true;
}

// What comes behind the document's own fields.
static bool append_rest(struct application *x, const struct projection_node *n, const bson_value_t *doc,
                        const bool *done, bson_t *out) {
  bson_t view;
  bson_value_t v;
  for (size_t i = 0; i < n->n; i++) {
    const struct projection_node *child = n->children[i];
    if (done[i] || !child->adds) continue;
    if (!budget_check(x->p->budget, x->err)) return false;
    if (child->kind == NODE_COMPUTED) {
      if (!append_computed(x, child, out)) return false;
    } else if (child->kind == NODE_ELEM_MATCH) {
      doc_view(&view, doc->value.v_doc.data, doc->value.v_doc.data_len);
      if (doc_value(&view, child->name, &v) && !append_elem_match(x, child, &v, out)) return false;
    } else {
      bson_value_t none = value_doc(arena_bson(x->scratch));
      if (!apply_value(x, child, &none, &v)) return false;
      doc_append_value(out, child->name, &v);
    }
  }
  return true;
}

static bool apply_document(struct application *x, const struct projection_node *n, const bson_value_t *doc,
                           bson_t *out) {
  bson_iter_t it;
  // Without computed fields nothing follows, so the work does not depend on the number of children.
  bool ignored, *done = n->adds ? arena_zalloc(x->scratch, n->n) : NULL;
  for (value_iter(doc, &it); bson_iter_next(&it);) {
    if (!budget_check(x->p->budget, x->err)) return false;
    const struct projection_node *child = projection_child(n, bson_iter_key(&it), bson_iter_key_len(&it));
    if (!child) {
      if (x->p->mode != PROJECT_INCLUDE) doc_append_value(out, bson_iter_key(&it), bson_iter_value(&it));
    } else if (!apply_field(x, child, bson_iter_value(&it), out, done ? &done[child->place] : &ignored)) {
      return false;
    }
  }
  // Each level of a nested result is copied into the level above, which can take long for a deep and large document.
  return (!done || append_rest(x, n, doc, done, out)) && budget_check(x->p->budget, x->err);
}

// --- the positional operator ---

// The value with the first array on the path cut down to the element that the query matched.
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
  bson_iter_t it;
  for (value_iter(v, &it); bson_iter_next(&it);) {
    bson_value_t field = *bson_iter_value(&it);
    bool named = bson_iter_key_len(&it) == len && !memcmp(bson_iter_key(&it), path, len);
    if (named && !cut_down(x, rest, position, bson_iter_value(&it), &field)) return false;
    doc_append_value(doc, bson_iter_key(&it), &field);
  }
  *out = value_doc(doc);
  return true;
}

static bool omits_field(const char *name, const void *ctx) {
  const struct projection *p = ctx;
  const struct projection_node *child = projection_child(p->root, name, strlen(name));
  return child ? child->kind == NODE_EXCLUDE : p->mode == PROJECT_INCLUDE;
}

bool projection_apply(const struct projection *p, struct arena *scratch, const bson_t *doc, bson_t *out,
                      struct error *err) {
  enum { COPIED_AT_ONCE = 16 << 10 }; // bytes; a larger document needs checks of the budget between its fields
  if (p->top_level && doc->len <= COPIED_AT_ONCE) {
    elements_append(out, doc, omits_field, p);
    return budget_spend(p->budget, 1, err);
  }
  struct application x = {.p = p, .scratch = scratch, .doc = doc, .err = err};
  bson_value_t whole = value_doc(doc);
  if (p->positional) {
    int position;
    match_doc_position(p->match, doc, &position);
    if (!cut_down(&x, p->positional, position, &whole, &whole)) return false;
  }
  // Conditions that the budget ended are simply false: it says so once more.
  return apply_document(&x, p->root, &whole, out) && budget_spend(p->budget, 1, err);
}
