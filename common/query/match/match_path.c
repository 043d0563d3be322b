// See match_path.h. The matcher itself walks the path, for a condition whose test reports each value and never holds.
#include "common/query/match/match_path.h"

#include "common/query/match/match_internal.h"

struct match_path {
  struct match_node node; // comes first, because the test receives only the node
  struct match_runtime runtime;
  void (*fn)(void *ctx, const bson_value_t *v);
  void *ctx;
};

static bool report(const struct match_node *n, const bson_value_t *v) {
  const struct match_path *p = (const struct match_path *)n;
  if (v) p->fn(p->ctx, v);
  return false;
}

struct match_path *match_path_new(struct arena *a, const char *path, struct budget *budget) {
  struct match_path *p = arena_zalloc(a, sizeof *p);
  p->runtime.budget = budget;
  p->node = (struct match_node){.kind = MATCH_EQ, .test = report, .runtime = &p->runtime};
  p->node.parts = path_parts(a, path, &p->node.n_parts);
  return p;
}

void match_path_each(struct match_path *p, const bson_t *doc, void (*fn)(void *ctx, const bson_value_t *v), void *ctx) {
  p->fn = fn;
  p->ctx = ctx;
  (void)match_node_doc(&p->node, bson_get_data(doc), doc->len, NULL);
}
