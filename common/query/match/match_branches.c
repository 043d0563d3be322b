// See match_branches.h.
#include "common/query/match/match_branches.h"

#include "common/query/match/match_internal.h"

// Returns true if a document that matches the node matches all its children. The child of an $expr is the filter that
// it implies.
static bool requires_children(const struct match_node *n) {
  return n->kind == MATCH_AND || n->kind == MATCH_EXPR;
}

// Finds a required $or, after skipping *skip of them. An explicit one sorts before any that an $expr implies.
static struct match_node *find_or(struct match_node *n, size_t *skip) {
  if (n->kind == MATCH_OR) return (*skip)-- ? NULL : n;
  struct match_node *found = NULL;
  for (size_t i = 0; requires_children(n) && !found && i < n->n; i++) found = find_or(n->children[i], skip);
  return found;
}

// Copies the nodes above `either`, and replaces it with `branch`. `alone` omits all other conditions. Returns NULL if
// `either` is not below `n`.
static struct match_node *replace(struct arena *a, const struct match_node *n, const struct match_node *either,
                                  struct match_node *branch, bool alone) {
  if (n == either) return branch;
  for (size_t i = 0; requires_children(n) && i < n->n; i++) {
    struct match_node *child = replace(a, n->children[i], either, branch, alone);
    if (!child) continue;
    // Conjunctions stay flat, as the parser leaves them, so that each condition can be tested on a key by itself.
    bool flattens = n->kind == MATCH_AND && child->kind == MATCH_AND;
    struct match_node *copy = arena_memdup(a, n, sizeof *n);
    copy->children = arena_alloc(a, ((alone ? 1 : n->n) + child->n) * sizeof(struct match_node *));
    copy->n = 0;
    for (size_t k = 0; !alone && k < i; k++) copy->children[copy->n++] = n->children[k];
    for (size_t k = 0; flattens && k < child->n; k++) copy->children[copy->n++] = child->children[k];
    if (!flattens) copy->children[copy->n++] = child;
    for (size_t k = i + 1; !alone && k < n->n; k++) copy->children[copy->n++] = n->children[k];
    return copy;
  }
  return NULL;
}

static struct match *with_root(struct arena *a, const struct match *m, struct match_node *root) {
  struct match *out = arena_memdup(a, m, sizeof *m);
  out->root = root;
  return out;
}

size_t match_split(struct arena *a, struct match_branch from, size_t which, size_t most, struct match_branch **out) {
  const struct match *m = from.whole;
  struct match_node *within = (from.bare ? from.bare : m)->root;
  const struct match_node *either = find_or(within, &which);
  if (!either || either->n > most) return either ? either->n : 0;
  *out = arena_alloc(a, either->n * sizeof **out);
  for (size_t i = 0; i < either->n; i++) {
    (*out)[i].whole = with_root(a, m, replace(a, m->root, either, either->children[i], false));
    (*out)[i].bare = with_root(a, m, replace(a, within, either, either->children[i], !from.bare));
  }
  return either->n;
}

static bool only_compares(const struct match_node *n) {
  for (size_t i = 0; i < n->n; i++) {
    if (!only_compares(n->children[i])) return false;
  }
  return !n->n_regexes && n->kind <= MATCH_TYPE;
}

const struct match *match_comparisons(struct arena *a, const struct match *m) {
  if (only_compares(m->root)) return m;
  if (m->root->kind != MATCH_AND) return NULL;
  struct match_node *all = arena_memdup(a, m->root, sizeof *all);
  all->children = arena_alloc(a, all->n * sizeof(struct match_node *));
  all->n = 0;
  for (size_t i = 0; i < m->root->n; i++) {
    if (only_compares(m->root->children[i])) all->children[all->n++] = m->root->children[i];
  }
  return all->n ? with_root(a, m, all) : NULL;
}
