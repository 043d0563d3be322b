// Applies an update's tree to a document: walks both side by side and writes the new document.
#include <string.h>

#include "common/base/memory.h"
#include "common/bson/array_key.h"
#include "common/query/update/update_internal.h"

enum { MAX_PADDING = 1500000 }; // nulls that setting a far array element may create

// Computes the new value of a node's field. `old` and *out are missing if the field is absent before or after the
// update.
static bool apply_node(const struct update_node *n, struct update_run *r, const bson_value_t *old, bson_value_t *out);

// Checks a document or an array while it is built. One operator can copy its operand into every element of an array.
static bool may_grow(const struct update_run *r, const bson_t *out) {
  enum { MAX_BUFFER = 125 * 1024 * 1024 };
  if (out->len > MAX_BUFFER)
    return error_set(r->err, 13548, "BufBuilder attempted to grow() to %u bytes, past the 125MB limit.", out->len);
  return memory_check(r->err) && budget_check(r->budget, r->err);
}

// Returns the name of the document's field that a step selects. For `$`, that is the index of the matched element.
static const char *field_name(const struct update_node *n, const struct update_run *r) {
  return n->step == STEP_POSITIONAL ? arena_printf(r->arena, "%d", r->position) : n->name;
}

static const char *element_text(const struct update_node *n, struct update_run *r, const bson_value_t *v) {
  return arena_printf(r->arena, "%s: %s", n->name, value_text(r->arena, v));
}

static bool not_viable(const struct update_node *child, const struct update_node *n, struct update_run *r,
                       const bson_value_t *v) {
  return error_set(r->err, ERR_PathNotViable, "Cannot create field '%s' in element {%s}", field_name(child, r),
                   element_text(n, r, v));
}

// --- documents ---

// Returns the child that applies to a document's field.
static const struct update_node *child_named(const struct update_node *n, const struct update_run *r, const char *name,
                                             size_t len) {
  const struct update_node *child = update_tree_child(n, name, len);
  if (child && child->step != STEP_POSITIONAL) return child;
  child = update_tree_child(n, "$", 1);
  return child && child->step == STEP_POSITIONAL && strcmp(field_name(child, r), name) == 0 ? child : NULL;
}

// Rejects a new top-level field that begins with '$' in an existing document, as a replacement does.
static bool may_begin(const struct update_node *child, const struct update_run *r) {
  if (child->name[0] != '$' || r->insert || !update_tree_creates(child, r)) return true;
  return error_set(
      r->err, ERR_DollarPrefixedFieldName,
      "The dollar ($) prefixed field '%s' in '%s' is not allowed in the context of an update's replacement "
      "document. Consider using an aggregation pipeline with $replaceWith.",
      child->name, child->path);
}

// If several children fail, MongoDB reports the error of the first child, regardless of the order of the document's
// fields.
struct first_fault {
  size_t place;              // the position of the first failed child; later children need not be applied
  const struct error *error; // NULL if no child has failed, or if the caller wants no error
};

static void note_fault(struct first_fault *f, const struct update_node *child, struct update_run *r) {
  *f = (struct first_fault){child->place, r->err ? arena_memdup(r->arena, r->err, sizeof *r->err) : NULL};
}

static bool apply_fields(const struct update_node *n, struct update_run *r, const bson_value_t *old, bson_t *out) {
  bson_value_t v, missing = value_missing();
  bool *there = arena_zalloc(r->arena, n->n);
  struct first_fault fault = {.place = n->n};
  if (!value_is_missing(old)) {
    for (bson_iter_t it = value_elements(old); bson_iter_next(&it);) {
      const bson_value_t *field = bson_iter_value(&it);
      if (!budget_check(r->budget, r->err)) return false;
      const struct update_node *child = child_named(n, r, bson_iter_key(&it), bson_iter_key_len(&it));
      if (!child || there[child->place]) {
        doc_append_value(out, bson_iter_key(&it), field);
        continue;
      }
      there[child->place] = true;
      if (!may_grow(r, out)) return false;
      if (child->place > fault.place) continue;
      if (!apply_node(child, r, field, &v)) {
        if (r->budget && r->budget->left <= 0) return false; // the budget has interrupted the update
        note_fault(&fault, child, r);
      } else if (!value_is_missing(&v)) {
        doc_append_value(out, bson_iter_key(&it), &v);
      }
    }
  }
  for (size_t i = 0; i < fault.place; i++) {
    if (there[i]) continue;
    if (n->path[0] == 0 && !may_begin(n->children[i], r)) return false;
    if (!apply_node(n->children[i], r, &missing, &v) || !may_grow(r, out)) return false;
    if (!value_is_missing(&v)) doc_append_value(out, field_name(n->children[i], r), &v);
  }
  if (fault.error) *r->err = *fault.error;
  return fault.place == n->n;
}

static bool refuse_positional(const struct update_run *r) {
  return error_set(r->err, ERR_BadValue, "The positional operator did not find the match needed from the query.");
}

// Rejects $[] and $[id] on a value that is not an array.
static bool refuse_array_steps(const struct update_node *n, struct update_run *r, const bson_value_t *old) {
  for (size_t i = 0; i < n->n; i++) {
    const struct update_node *child = n->children[i];
    if (child->step == STEP_FIELD || !update_tree_acts(child, r)) continue;
    if (child->step == STEP_POSITIONAL) {
      if (r->position < 0) return refuse_positional(r);
      continue;
    }
    if (value_is_missing(old)) {
      return error_set(r->err, ERR_BadValue,
                       "The path '%s' must exist in the document in order to apply array updates.", n->path);
    }
    return error_set(r->err, ERR_BadValue, "Cannot apply array updates to non-array element %s",
                     element_text(n, r, old));
  }
  return true;
}

// --- arrays ---

static bool apply_to_element(const struct update_node *n, struct update_run *r, const bson_value_t *old,
                             bson_value_t *out) {
  if (!apply_node(n, r, old, out)) return false;
  if (!value_is_missing(out)) return true;
  *out = value_null(); // a removed element becomes null, so the others keep their indexes
  r->rewrote = true;
  return true;
}

static bool apply_element(const struct update_node *n, const struct element_steps *steps, struct update_run *r,
                          uint32_t i, const bson_value_t *v, bson_value_t *out) {
  size_t count = update_element_speakers(steps, n, r, i, v);
  *out = *v;
  for (size_t k = 0; k < steps->n; k++) {
    if (steps->list[k]->filter && !match_ok(steps->list[k]->filter, r->err)) return false;
  }
  if (count == 0) return true;
  const struct update_node *joined = update_tree_merge(r, steps->of, count);
  return joined && apply_to_element(joined, r, v, out);
}

static void append_element(bson_t *out, int64_t i, const bson_value_t *v) {
  char text[ARRAY_KEY_BYTES];
  const char *key;
  (void)array_key((uint32_t)i, &key, text);
  doc_append_value(out, key, v);
}

// Appends the elements whose indexes are beyond the array's end, and fills the gaps with nulls.
static bool append_new_elements(const struct update_node *n, struct update_run *r, int64_t size, bson_t *out) {
  bson_value_t v, missing = value_missing(), null = value_null();
  for (size_t k = 0; k < n->n; k++) { // children are in the order of their index
    const struct update_node *child = n->children[k];
    int64_t index = child->step == STEP_POSITIONAL ? r->position : child->index;
    if (child->step == STEP_ALL || child->step == STEP_FILTERED || index < size) continue;
    if (!apply_node(child, r, &missing, &v)) return false;
    if (value_is_missing(&v)) continue;
    if (index - size > MAX_PADDING) {
      return error_set(r->err, ERR_BadValue, "the update at '%s' would fill an array with more than %d nulls",
                       child->path, MAX_PADDING);
    }
    for (; size < index; size++) {
      append_element(out, size, &null);
      if (!budget_spend(r->budget, 1, r->err)) return false;
    }
    append_element(out, size++, &v);
    if (!may_grow(r, out)) return false;
  }
  return true;
}

static bool apply_array(const struct update_node *n, struct update_run *r, const bson_value_t *old, bson_t *out) {
  for (size_t k = 0; k < n->n; k++) {
    const struct update_node *child = n->children[k];
    if (child->step == STEP_POSITIONAL && r->position < 0) {
      return refuse_positional(r);
    }
    bool name = child->step == STEP_FIELD && child->index < 0;
    if (!name || !update_tree_minds(child, r)) continue;
    if (child->leaf && child->leaf->op == &UPDATE_RENAME_TO)
      return error_set(r->err, ERR_BadValue, "The destination field cannot be an array element, '%s'", child->path);
    return not_viable(child, n, r, old);
  }
  bson_value_t v;
  int64_t i = 0;
  const struct element_steps steps = update_element_steps(r->arena, n);
  for (bson_iter_t it = value_elements(old); bson_iter_next(&it); i++) {
    if (!apply_element(n, &steps, r, (uint32_t)i, bson_iter_value(&it), &v)) return false;
    append_element(out, i, &v);
    if (!may_grow(r, out) || !budget_spend(r->budget, 2, r->err)) return false;
  }
  return append_new_elements(n, r, i, out);
}

// --- any node ---

static bool apply_node(const struct update_node *n, struct update_run *r, const bson_value_t *old, bson_value_t *out) {
  *out = *old;
  if (n->leaf) return !update_leaf_is_active(n->leaf, r) || n->leaf->op->apply(n->leaf, r, old, out);
  if (value_is_array(old)) {
    bson_t *array = arena_bson(r->arena);
    if (!apply_array(n, r, old, array)) return false;
    *out = value_array(array);
    return true;
  }
  bool document = value_is_doc(old), missing = value_is_missing(old);
  if (!refuse_array_steps(n, r, old)) return false;
  if (missing && !update_tree_creates(n, r)) return true;
  if (!document && !missing) {
    for (size_t i = 0; i < n->n; i++) {
      if (update_tree_minds(n->children[i], r)) return not_viable(n->children[i], n, r, old);
    }
    return true;
  }
  bson_t *doc = arena_bson(r->arena);
  if (!apply_fields(n, r, old, doc)) return false;
  if (!missing || !bson_empty(doc)) *out = value_doc(doc);
  return true;
}

bool update_apply_tree(const struct update_node *root, struct update_run *r, bson_t *out) {
  bson_value_t whole = value_doc(r->doc);
  return apply_fields(root, r, &whole, out);
}

bool update_node_rewrites(const struct update_node *n, const struct update_run *r, const bson_value_t *old,
                          bool is_element) {
  if (!update_tree_may_rewrite(n, r)) return false;
  struct update_run trial = *r;
  struct error ignored;
  bson_value_t out;
  trial.err = &ignored;
  trial.rewrote = false;
  return (is_element ? apply_to_element : apply_node)(n, &trial, old, &out) && trial.rewrote;
}
