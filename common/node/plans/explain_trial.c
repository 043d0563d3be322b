#include "common/node/plans/explain_trial.h"

#include "common/bson/doc.h"
#include "common/bson/doc_array.h"
#include "common/node/plans/trial.h"

void explain_rejected(struct arena *a, const struct trial *t, const struct tree_shape *shape, bson_t *out) {
  struct bson_array list = {.bson = arena_bson(a)};
  for (size_t i = 0; t && i < t->n; i++) {
    if (&t->entrants[i] == t->winner || t->entrants[i].repeats) continue;
    struct plan_tree tree;
    bson_t *plan = arena_bson(a);
    plan_tree_make(&tree, t->x->query, &t->entrants[i].plan, shape);
    BSON_APPEND_BOOL(plan, "isCached", false);
    plan_tree_append(a, &tree, plan);
    bson_array_add(&list, plan);
  }
  BSON_APPEND_ARRAY(out, "rejectedPlans", list.bson);
}

static const bson_t *tried(struct arena *a, const struct entrant *e, struct tree_shape shape) {
  struct plan_tree tree;
  bson_t *out = arena_bson(a), *stages = arena_bson(a);
  shape.root = STAGE_EOF; // a trial does not count, write or sort
  plan_tree_make(&tree, e->run.x->query, &e->plan, &shape);
  tree.counters = &e->tried;
  tree.returned = e->plan.needs_sort || e->tried.matched < shape.skip ? 0 : e->tried.matched - shape.skip;
  plan_tree_append(a, &tree, stages);
  doc_append_num(out, "nReturned", tree.returned);
  doc_append_num(out, "executionTimeMillisEstimate", e->tried.micros / 1000);
  doc_append_num(out, "totalKeysExamined", e->tried.keys);
  doc_append_num(out, "totalDocsExamined", e->tried.docs);
  BSON_APPEND_DOCUMENT(out, "executionStages", stages);
  return out;
}

void explain_tried(struct arena *a, const struct trial *t, const struct tree_shape *shape, bson_t *out) {
  struct bson_array list = {.bson = arena_bson(a)};
  if (t) bson_array_add(&list, tried(a, t->winner, *shape));
  for (size_t i = 0; t && i < t->n; i++) {
    if (&t->entrants[i] != t->winner && !t->entrants[i].repeats)
      bson_array_add(&list, tried(a, &t->entrants[i], *shape));
  }
  BSON_APPEND_ARRAY(out, "allPlansExecution", list.bson);
}
