// The tree of an update: paths, conflicts, merging.
#include "common/query/update/update_internal.h"

#include <string.h>

#include "common/base/budget.h"
#include "common/base/arena_map.h"
#include "common/bson/array_key.h"
#include "common/bson/path.h"

struct update_node *update_tree_child(const struct update_node *n, const char *name, size_t len) {
  if (n->by_name) return map_get(n->by_name, name, len);
  for (size_t i = 0; i < n->n; i++) {
    if (strncmp(n->children[i]->name, name, len) == 0 && !n->children[i]->name[len]) return n->children[i];
  }
  return NULL;
}

static void add_child(struct arena *a, struct update_node *to, struct update_node *child) {
  enum { MANY = 16 };               // beyond this, a map finds the children, because an update may name 100,000 fields
  if ((to->n & (to->n + 1)) == 0) { // the array is full whenever n is 2^k - 1
    struct update_node **grown = arena_alloc(a, (2 * to->n + 1) * sizeof(struct update_node *));
    if (to->n) memcpy(grown, to->children, to->n * sizeof(struct update_node *));
    to->children = grown;
  }
  to->children[to->n++] = child;
  if (to->by_name) {
    map_puts(to->by_name, child->name, child);
  } else if (to->n == MANY) {
    to->by_name = map_in_arena(a);
    for (size_t i = 0; i < to->n; i++) map_puts(to->by_name, to->children[i]->name, to->children[i]);
  }
}

// The order in which new fields are created.
static int compare_names(const void *a, const void *b) {
  const struct update_node *x = *(struct update_node *const *)a, *y = *(struct update_node *const *)b;
  if (x->index >= 0 && y->index >= 0) return (x->index > y->index) - (x->index < y->index);
  return strcmp(x->name, y->name);
}

[[nodiscard]] static bool sort_children(struct update_node *n, struct budget *b, struct error *err) {
  // Do not use qsort(). If indexes and names are mixed, this order is not transitive, which a merge sort tolerates.
  if (!budget_sort(b, n->children, n->n, sizeof(struct update_node *), compare_names, err)) return false;
  for (size_t i = 0; i < n->n; i++) n->children[i]->place = i;
  return true;
}

bool update_tree_sort(struct update_node *n, struct budget *b, struct error *err) {
  if (!budget_check(b, err) || !sort_children(n, b, err)) return false;
  for (size_t i = 0; i < n->n; i++) {
    if (!update_tree_sort(n->children[i], b, err)) return false;
  }
  return true;
}

static int64_t index_of(const char *name, size_t len) {
  if (len == 0 || len > 9 || (len > 1 && name[0] == '0')) return -1;
  int64_t n = 0;
  for (size_t i = 0; i < len; i++) {
    if (name[i] < '0' || name[i] > '9') return -1;
    n = n * 10 + (name[i] - '0');
  }
  return n;
}

// Finds out what kind of step a component is: a name, `$`, `$[]` or `$[id]`.
static bool classify(struct update_parser *p, struct update_node *n, const char *full, bool first) {
  size_t len = strlen(n->name);
  n->index = index_of(n->name, len);
  if (n->name[0] != '$') return true;
  bool positional = len == 1, all = strcmp(n->name, "$[]") == 0;
  bool filtered = !all && len > 3 && n->name[1] == '[' && n->name[len - 1] == ']';
  if (!positional && !all && !filtered) return true; // an ordinary field name
  if (first) {
    return error_set(p->err, ERR_BadValue, "Cannot have %s (i.e. '%s') element in the first position in path '%s'",
                     positional ? "positional" : "array filter identifier", n->name, full);
  }
  n->step = positional ? STEP_POSITIONAL : all ? STEP_ALL : STEP_FILTERED;
  struct array_filter *f = filtered && p->filters_by_name ? map_get(p->filters_by_name, n->name + 2, len - 3) : NULL;
  if (f) {
    f->used = true;
    n->filter = f->match;
  }
  if (filtered && !n->filter) {
    return error_set(p->err, ERR_BadValue, "No array filter found for identifier '%.*s' in path '%s'", (int)len - 3,
                     n->name + 2, full);
  }
  return true;
}

// $[] and $[id] cannot stand beside a name, an index or $.
static bool speaks_of_many(const struct update_node *n) {
  return n->step == STEP_ALL || n->step == STEP_FILTERED;
}

static bool conflict(struct update_parser *p, const char *path, const char *at) {
  return error_set(p->err, 40, "Updating the path '%s' would create a conflict at '%s'", path, at);
}

bool update_tree_leaf(struct update_parser *p, const char *path, struct update_leaf *l) {
  struct update_node *node = p->root;
  size_t positionals = 0;
  if (!path_fits(path, p->err)) return false;
  if (!*path) return error_set(p->err, ERR_EmptyFieldName, "An empty update path is not valid.");
  for (const char *at = path;;) {
    if (!budget_check(p->budget, p->err)) return false;
    size_t len = strcspn(at, ".");
    if (len == 0) {
      return error_set(p->err, ERR_EmptyFieldName,
                       "The update path '%s' contains an empty field name, which is not allowed.", path);
    }
    positionals += len == 1 && at[0] == '$';
    if (positionals > 1) {
      return error_set(p->err, ERR_BadValue, "Too many positional (i.e. '$') elements found in path '%s'", path);
    }
    bool last = !at[len];
    const char *so_far = arena_strndup(p->arena, path, (size_t)(at - path) + len);
    struct update_node *child = update_tree_child(node, at, len);
    if (child && (last || child->leaf)) return conflict(p, path, so_far);
    if (!child) {
      child = arena_zalloc(p->arena, sizeof *child);
      child->name = arena_strndup(p->arena, at, len);
      child->path = so_far;
      if (!classify(p, child, path, node == p->root)) return false;
      if (node->n && speaks_of_many(node->children[0]) != speaks_of_many(child)) return conflict(p, path, node->path);
      add_child(p->arena, node, child);
    }
    node = child;
    if (last) break;
    at += len + 1;
  }
  node->leaf = l;
  return true;
}

struct update_node *update_tree_merge(const struct update_run *r, struct update_node *const *nodes, size_t n) {
  struct arena *a = r->arena;
  if (n == 1) return nodes[0];
  for (size_t i = 0; i < n; i++) {
    if (!nodes[i]->leaf) continue;
    return error_null(r->err, 40, "Update created a conflict at '%s'", nodes[i]->path);
  }
  struct update_node *out = arena_alloc(a, sizeof *out);
  *out = *nodes[0];
  out->children = NULL;
  out->by_name = NULL;
  out->n = 0;
  struct update_node **same = arena_alloc(a, n * sizeof(struct update_node *));
  for (size_t i = 0; i < n; i++) {
    for (size_t k = 0; k < nodes[i]->n; k++) {
      const struct update_node *child = nodes[i]->children[k];
      if (!budget_check(r->budget, r->err)) return NULL;
      if (update_tree_child(out, child->name, strlen(child->name))) continue; // already merged
      size_t count = 0;
      for (size_t other = i; other < n; other++) {
        struct update_node *found = update_tree_child(nodes[other], child->name, strlen(child->name));
        if (found) same[count++] = found;
      }
      // Sorting sets a node's `place`, so a node that still belongs to its own parent is copied.
      struct update_node *joined =
          count == 1 ? arena_memdup(a, child, sizeof *child) : update_tree_merge(r, same, count);
      if (!joined) return NULL;
      add_child(a, out, joined);
    }
  }
  return sort_children(out, r->budget, r->err) ? out : NULL;
}

// Returns false if the leaf does nothing in this run. Such a leaf does not create its path either.
bool update_leaf_is_active(const struct update_leaf *l, const struct update_run *r) {
  bson_value_t v;
  // If the budget ends the run, its next check reports that.
  if (l->source) return budget_check(r->budget, NULL) && path_get(r->doc, l->source, &v);
  return r->insert || strcmp(l->op->name, "$setOnInsert") != 0;
}

static bool any_leaf(const struct update_node *n, const struct update_run *r,
                     bool (*is)(const struct update_leaf *l, const struct update_run *r)) {
  if (n->leaf) return is(n->leaf, r);
  for (size_t i = 0; i < n->n; i++) {
    if (any_leaf(n->children[i], r, is)) return true;
  }
  return false;
}

static bool creates(const struct update_leaf *l, const struct update_run *r) {
  return l->op->path == PATH_CREATES && update_leaf_is_active(l, r);
}

static bool minds(const struct update_leaf *l, const struct update_run *r) {
  return l->op->path == PATH_STRICT || creates(l, r);
}

static bool may_rewrite(const struct update_leaf *l, const struct update_run *r) {
  const char *name = l->op->name;
  return !strcmp(name, "$push") || !strcmp(name, "$inc") || !strcmp(name, "$mul") || !strcmp(name, "$unset");
}

bool update_tree_may_rewrite(const struct update_node *n, const struct update_run *r) {
  return any_leaf(n, r, may_rewrite);
}

bool update_tree_creates(const struct update_node *n, const struct update_run *r) {
  return any_leaf(n, r, creates);
}

bool update_tree_minds(const struct update_node *n, const struct update_run *r) {
  return any_leaf(n, r, minds);
}

bool update_tree_acts(const struct update_node *n, const struct update_run *r) {
  return any_leaf(n, r, update_leaf_is_active);
}

// --- elements of arrays ---

struct element_steps update_element_steps(struct arena *a, const struct update_node *n) {
  struct element_steps s = {0};
  for (size_t k = 0; k < n->n; k++) s.n += n->children[k]->step != STEP_FIELD;
  s.list = arena_alloc(a, s.n * sizeof(struct update_node *));
  s.of = arena_alloc(a, (s.n + 1) * sizeof(struct update_node *));
  s.n = 0;
  for (size_t k = 0; k < n->n; k++) {
    if (n->children[k]->step != STEP_FIELD) s.list[s.n++] = n->children[k];
  }
  return s;
}

static bool speaks_of(const struct update_node *child, const struct update_run *r, uint32_t i, const bson_value_t *v) {
  return child->step == STEP_POSITIONAL ? r->position == (int)i
                                        : child->step == STEP_ALL || match_value(child->filter, v);
}

size_t update_element_speakers(const struct element_steps *s, const struct update_node *n, const struct update_run *r,
                               uint32_t i, const bson_value_t *v) {
  char text[ARRAY_KEY_BYTES];
  const char *name;
  size_t len = array_key(i, &name, text), count = 0;
  for (size_t k = 0; k < s->n; k++) {
    if (speaks_of(s->list[k], r, i, v)) s->of[count++] = s->list[k];
  }
  struct update_node *named = update_tree_child(n, name, len);
  if (named) s->of[count++] = named;
  return count;
}
