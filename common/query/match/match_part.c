#include "common/query/match/match_part.h"

#include <string.h>

#include "common/query/match/match_internal.h"

// Adds the fields that the node uses to *used. Returns false if it needs a field that is not in `fields`.
static bool stays_within(const struct match_node *n, const struct index_bounds *b, uint32_t fields, uint32_t *used) {
  if (n->kind == MATCH_AND || n->kind == MATCH_OR || n->kind == MATCH_NOR || n->kind == MATCH_NOT) {
    for (size_t i = 0; i < n->n; i++) {
      if (!stays_within(n->children[i], b, fields, used)) return false;
    }
    return true;
  }
  for (size_t i = 0; n->test && n->kind != MATCH_GEO && i < b->n_fields; i++) {
    if (!(fields >> i & 1) || strcmp(b->fields[i].path, n->path) != 0) continue;
    *used |= 1u << i;
    return true;
  }
  return false;
}

// Returns an empty copy of a conjunction, to which the caller can add any of its conditions.
static struct match *without_conditions(struct arena *a, const struct match *m) {
  struct match *part = arena_memdup(a, m, sizeof *m);
  struct match_node *all = part->root = arena_memdup(a, m->root, sizeof *all);
  all->children = arena_alloc(a, all->n * sizeof(struct match_node *));
  all->n = 0;
  return part;
}

struct match_part match_part_of(struct arena *a, const struct match *m, const struct index_bounds *b, uint32_t fields) {
  uint32_t used = 0;
  if (stays_within(m->root, b, fields, &used)) return (struct match_part){m, used, true};
  struct match_part out = {0};
  if (m->root->kind != MATCH_AND) return out;
  struct match *part = without_conditions(a, m);
  struct match_node *all = part->root;
  for (size_t i = 0; i < m->root->n; i++) {
    used = 0;
    if (!stays_within(m->root->children[i], b, fields, &used)) continue;
    all->children[all->n++] = m->root->children[i];
    out.fields |= used;
    out.match = part;
  }
  return out;
}

static bool compares_inside(const struct match_node *n, const char *field) {
  if (n->kind == MATCH_AND || n->kind == MATCH_OR || n->kind == MATCH_NOR || n->kind == MATCH_NOT) {
    for (size_t i = 0; i < n->n; i++) {
      if (!compares_inside(n->children[i], field)) return false;
    }
    return n->n > 0;
  }
  bool compares = (n->kind >= MATCH_EQ && n->kind <= MATCH_REGEX) || n->kind == MATCH_EXISTS || n->kind == MATCH_IN;
  return compares && !strncmp(n->path, field, strlen(field)) && n->path[strlen(field)] == '.';
}

const struct match *match_part_inside(struct arena *a, const struct match *m, const char *field) {
  if (compares_inside(m->root, field)) return m;
  if (m->root->kind != MATCH_AND) return NULL;
  struct match *part = without_conditions(a, m);
  for (size_t i = 0; i < m->root->n; i++) {
    if (compares_inside(m->root->children[i], field)) part->root->children[part->root->n++] = m->root->children[i];
  }
  return part->root->n ? part : NULL;
}

static bool demands(const struct match_node *n, const char *path) {
  for (size_t i = 0; n->kind == MATCH_AND && i < n->n; i++) {
    if (demands(n->children[i], path)) return true;
  }
  return n->kind == MATCH_EXISTS && strcmp(n->path, path) == 0;
}

bool match_demands_field(const struct match *m, const char *path) {
  return demands(m->root, path);
}

static bool may_bound(const struct match_node *n, const char *path) {
  if (n->path) return strncmp(n->path, path, strlen(n->path)) == 0 || match_node_always_false(n);
  for (size_t i = 0; i < n->n; i++) {
    if (may_bound(n->children[i], path)) return true;
  }
  return n->kind == MATCH_FALSE;
}

bool match_may_bound(const struct match *m, const char *path) {
  return may_bound(m->root, path);
}

static bool admits_whole_index(const struct match_node *n, const char *path) {
  size_t len = n->path ? strlen(n->path) : 0;
  if (len && (strncmp(n->path, path, len) != 0 || (path[len] && path[len] != '.'))) return false;
  const char *rest = path + len + (path[len] == '.');
  if (n->kind == MATCH_AND || n->kind == MATCH_ELEM_OBJECT || n->kind == MATCH_ELEM_VALUE) {
    for (size_t i = 0; i < n->n; i++) {
      if (admits_whole_index(n->children[i], rest)) return true;
    }
  }
  bson_type_t type = n->value.value_type;
  bool is_range = n->kind >= MATCH_LTE && n->kind <= MATCH_GTE;
  bool spans_types = type == BSON_TYPE_ARRAY || type == BSON_TYPE_MINKEY || type == BSON_TYPE_MAXKEY;
  return !*rest && (n->kind == MATCH_EXISTS || n->kind == MATCH_TYPE || (is_range && spans_types));
}

bool match_admits_whole_index(const struct match *m, const char *path) {
  return admits_whole_index(m->root, path);
}

void match_begin_planning(const struct match *m) {
  m->runtime->planned = true;
  m->runtime->planning_tick = budget_ticks;
}

bool match_planning_is_late(const struct match *m) {
  enum { PLANNING_MS = 150 }; // planning does not yield, and its last index may take another 100 ms
  return m->runtime->planned && budget_ticks - m->runtime->planning_tick >= PLANNING_MS / BUDGET_TICK_MS;
}
