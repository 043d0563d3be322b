// The nodes of a filter's tree, and the memory that testing one may use.
#include <string.h>

#include "common/query/match/match_internal.h"

struct match_node *match_node_new(struct match_parser *p, enum match_kind kind, const char *name, const char *path) {
  struct match_node *n = arena_zalloc(p->arena, sizeof *n);
  n->kind = kind;
  n->name = name;
  n->runtime = p->runtime;
  if (path) {
    n->path = path;
    n->parts = path_parts(p->arena, path, &n->n_parts);
  }
  return n;
}

void match_node_add(struct match_parser *p, struct match_node *to, struct match_node *child) {
  if (to->kind == MATCH_AND && child->kind == MATCH_AND) {
    for (size_t i = 0; i < child->n; i++) match_node_add(p, to, child->children[i]);
    return;
  }
  // The capacity is always one less than a power of two, so the array is full at those sizes.
  if ((to->n & (to->n + 1)) == 0) {
    struct match_node **grown = arena_alloc(p->arena, (2 * to->n + 1) * sizeof(struct match_node *));
    if (to->n) memcpy(grown, to->children, to->n * sizeof(struct match_node *));
    to->children = grown;
  }
  to->children[to->n++] = child;
}

struct path_part *path_parts(struct arena *a, const char *path, size_t *n) {
  *n = 1;
  for (const char *c = path; *c; c++) *n += *c == '.';
  struct path_part *parts = arena_alloc(a, *n * sizeof *parts);
  const char *at = path;
  for (size_t i = 0; i < *n; i++) {
    size_t len = strcspn(at, ".");
    parts[i] = (struct path_part){arena_strndup(a, at, len), len, -1};
    bool digits = len > 0 && len <= 10 && (len == 1 || at[0] != '0'); // "01" names a field, never an element
    int64_t index = 0;
    for (size_t k = 0; digits && k < len; k++) {
      digits = at[k] >= '0' && at[k] <= '9';
      index = index * 10 + (at[k] - '0');
    }
    if (digits) parts[i].index = index;
    at += len + 1;
  }
  return parts;
}

struct arena *match_scratch(struct match_runtime *r) {
  if (!r->scratch) r->scratch = arena_new();
  return r->scratch;
}
