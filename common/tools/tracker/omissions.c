// Reports the gaps in the evidence: the operations without a source line, and those that belong to the tests.
#include "common/bson/doc.h"
#include "common/bson/doc_array.h"
#include "common/tools/tracker/report_parts.h"
#include "common/tools/tracker/tracker.h"

enum { TEST_SHAPES_BYTES = 1024 * 1024 };

struct listing {
  const char *ns;
  struct bson_array shapes;
  int64_t omitted;
};

static bool list_shape(void *ctx, const void *key, size_t len, void *value) {
  struct listing *l = ctx;
  const struct shape_record *s = value;
  if (s->tests.count == 0) return true;
  if (l->shapes.bytes >= TEST_SHAPES_BYTES) {
    l->omitted++;
    return true;
  }
  bson_t *doc = BCON_NEW("ns", BCON_UTF8(l->ns), "method", BCON_UTF8(method_name(s->method)), "shape",
                         BCON_DOCUMENT((bson_t *)s->shape));
  tally_append(&s->tests, doc);
  bson_array_add(&l->shapes, doc);
  bson_destroy(doc);
  return true;
}

static bool list_collection(void *ctx, const void *key, size_t len, void *value) {
  struct listing *l = ctx;
  const struct collection_record *c = value;
  l->ns = c->ns;
  map_each(c->shapes, list_shape, l);
  return true;
}

void omissions_append(struct arena *a, struct records *all, bson_t *reply) {
  static const char *const names[GAPS] = {
      [GAP_NO_HOOKS] = "noHooks",       [GAP_NODE_HOOK] = "nodeHookMissing", [GAP_PYTHON_HOOK] = "pythonHookMissing",
      [GAP_LANGUAGE] = "otherLanguage", [GAP_NO_CALLER] = "noCaller",        [GAP_SOURCE_MAP] = "noSourceMap"};
  struct listing l = {.shapes.bson = arena_bson(a)};
  bson_t *gaps = arena_bson(a);
  for (enum gap gap = 0; gap < GAPS; gap++) {
    if (all->gaps[gap] > 0) doc_append_num(gaps, names[gap], all->gaps[gap]);
  }
  map_each(all->collections, list_collection, &l);
  BCON_APPEND(reply, "withoutLine", BCON_DOCUMENT(gaps), "testShapes", BCON_ARRAY(l.shapes.bson));
  if (l.omitted > 0) doc_append_num(reply, "omittedTestShapes", l.omitted);
}
