// Builds the outline of an update with operators, by walking its tree and both versions of the document. See outline.h.
#include <string.h>

#include "common/query/update/outline_builder.h"
#include "common/query/update/update_internal.h"

static void outline_node(struct outline_level *l, const struct update_node *n, const struct update_run *r,
                         const char *name, const bson_iter_t *before, const bson_iter_t *after);

// The old and new fields or elements of one value that operators have changed.
struct versions {
  struct field_finder before, after;
};

static void outline_child(struct outline_level *l, const struct update_node *child, const struct update_run *r,
                          const char *name, struct versions *v) {
  bson_iter_t before, after;
  bool was = field_find(&v->before, name, &before), is = field_find(&v->after, name, &after);
  bool same = was && is && elements_equal(&before, &after) &&
              !update_node_rewrites(child, r, bson_iter_value(&before), l->array);
  // The target of a $rename counts as set, even if its value is the same.
  bool renamed = child->leaf && child->leaf->op == &UPDATE_RENAME_TO && update_leaf_is_active(child->leaf, r);
  if (same && !renamed) return;
  if (same)
    outline_add(l, OUTLINE_UPDATED, name, 0);
  else if (was && is)
    outline_node(l, child, r, name, &before, &after);
  else if (is)
    outline_add(l, OUTLINE_INSERTED, name, 0);
  else if (was)
    outline_add(l, OUTLINE_REMOVED, name, 0);
}

static const char *name_of(const struct update_node *n, const struct update_run *r) {
  return n->step == STEP_POSITIONAL ? arena_printf(r->arena, "%d", r->position) : n->name;
}

static void outline_children(struct outline_level *l, const struct update_node *n, const struct update_run *r,
                             struct versions *v) {
  for (size_t i = 0; i < n->n && budget_check(r->budget, NULL); i++)
    outline_child(l, n->children[i], r, name_of(n->children[i], r), v);
  field_finder_free(&v->before);
  field_finder_free(&v->after);
}

static bool speaks_of_many(const struct update_node *n) {
  for (size_t i = 0; i < n->n; i++)
    if (n->children[i]->step == STEP_ALL || n->children[i]->step == STEP_FILTERED) return true;
  return false;
}

// Outlines operators that may apply to many elements. If they apply to several and only one has changed, that element
// is recorded as a whole. Returns false if more than one has changed, and the whole array then counts as updated.
static bool outline_elements(struct outline_level *l, const struct update_node *n, const struct update_run *r,
                             const struct versions *v) {
  bson_iter_t before = v->before.begin, after = v->after.begin, old, new;
  const struct update_node *speaker = NULL;
  const struct element_steps steps = update_element_steps(r->arena, n);
  size_t meant = 0, changed = 0;
  for (uint32_t i = 0; bson_iter_next(&before) && bson_iter_next(&after); i++) {
    if (!budget_check(r->budget, NULL)) return false;
    size_t speakers = update_element_speakers(&steps, n, r, i, bson_iter_value(&before));
    if (speakers) speaker = steps.of[0];
    meant += speakers;
    bool same = elements_equal(&before, &after);
    for (size_t k = 0; same && k < speakers; k++)
      same = !update_node_rewrites(steps.of[k], r, bson_iter_value(&before), true);
    if (same) continue;
    old = before;
    new = after;
    changed++;
  }
  if (changed > 1 || bson_iter_next(&after)) return false;
  if (changed && meant == 1)
    outline_node(l, speaker, r, bson_iter_key(&new), &old, &new);
  else if (changed)
    outline_add(l, OUTLINE_UPDATED, bson_iter_key(&new), 0);
  return true;
}

// Outlines a $push or $addToSet that has only appended elements. Returns false in any other case.
static bool outline_appended(struct outline_level *l, const struct update_leaf *leaf, struct budget *b,
                             const bson_iter_t *before, const bson_iter_t *after) {
  struct element_bytes was = element_bytes(before), is = element_bytes(after);
  bool adds = strcmp(leaf->op->name, "$push") == 0 || strcmp(leaf->op->name, "$addToSet") == 0;
  if (!adds || leaf->sort || leaf->sort_direction || is.len < was.len) return false;
  // A $push onto an empty array is recorded as an update of the whole array.
  if (was.len == 5 && strcmp(leaf->op->name, "$push") == 0) return false;
  if (memcmp(was.data + 4, is.data + 4, was.len - 5) != 0) return false;
  bson_iter_t x, y;
  if (!bson_iter_recurse(before, &x) || !bson_iter_recurse(after, &y)) return false;
  if (leaf->has_position) { // a position up to the array's length counts as an insertion, not an append
    int64_t n = 0;
    for (bson_iter_t rest = x; bson_iter_next(&rest);) n++;
    if (leaf->position <= n) return false;
  }
  while (bson_iter_next(&y) && budget_check(b, NULL))
    if (!bson_iter_next(&x)) outline_add(l, OUTLINE_UPDATED, bson_iter_key(&y), 0);
  return true;
}

// Outlines the changes inside two different versions of a value. Returns false if the value must be recorded as a
// whole.
static bool outline_below(struct outline_level *l, const struct update_node *n, const struct update_run *r,
                          const bson_iter_t *before, const bson_iter_t *after) {
  struct versions v = {.before.budget = r->budget, .after.budget = r->budget};
  if (n->leaf) return l->array && outline_appended(l, n->leaf, r->budget, before, after);
  if (!bson_iter_recurse(before, &v.before.begin) || !bson_iter_recurse(after, &v.after.begin)) return false;
  if (l->array && speaks_of_many(n)) return outline_elements(l, n, r, &v);
  outline_children(l, n, r, &v);
  return true;
}

static void outline_node(struct outline_level *l, const struct update_node *n, const struct update_run *r,
                         const char *name, const bson_iter_t *before, const bson_iter_t *after) {
  struct outline_level below;
  bool array = BSON_ITER_HOLDS_ARRAY(after);
  if (bson_iter_type(before) == bson_iter_type(after) && (array || BSON_ITER_HOLDS_DOCUMENT(after))) {
    outline_begin(&below, r->arena, array);
    if (outline_below(&below, n, r, before, after) && !outline_is_empty(&below)) {
      outline_add_below(l, name, &below);
      return;
    }
  }
  outline_add(l, OUTLINE_UPDATED, name, 0);
}

const bson_t *update_outline(const struct update *u, struct arena *a, const bson_t *before, const bson_t *after,
                             int position) {
  if (u->kind == UPDATE_REPLACEMENT) return NULL;
  if (u->kind == UPDATE_PIPELINE)
    return doc_equal_bytes(before, after) ? NULL : outline_of_difference(a, before, after);
  struct update_run r = {.arena = a, .doc = before, .position = position, .budget = u->budget};
  struct outline_level l;
  struct versions v = {.before.budget = u->budget, .after.budget = u->budget};
  outline_begin(&l, a, false);
  if (bson_iter_init(&v.before.begin, before) && bson_iter_init(&v.after.begin, after))
    outline_children(&l, u->root, &r, &v);
  return outline_end(&l);
}
