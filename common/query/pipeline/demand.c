#include "common/query/pipeline/demand.h"

#include "common/query/pipeline/dependencies.h"
#include "common/query/pipeline/group_order.h"

// If the stage groups by one field and has no accumulator but $first, returns that field's path. Otherwise returns
// NULL.
static const char *first_of(const struct stage *s) {
  if (stage_is(s, "$_internalGroupEnds")) {
    bson_value_t last = stage_option(s, "last"), by = stage_option(s, "by");
    return value_truthy(&last) ? NULL : group_single_path(&by);
  }
  if (!stage_is(s, "$group")) return NULL;
  for (bson_iter_t it = value_elements(&s->spec); bson_iter_next(&it);) {
    const bson_t *accumulator = ITER_DOC(&it);
    if (strcmp(bson_iter_key(&it), "_id") != 0 && !doc_has(accumulator, "$first")) return NULL;
  }
  bson_value_t id = stage_option(s, "_id");
  return group_single_path(&id);
}

static bool takes_all(const struct pipeline *p) {
  for (size_t i = p->first; i < p->n; i++) {
    enum stage_placement placement = p->stages[i]->type->placement;
    if (placement != PLACE_SHARDS)
      return placement == PLACE_GROUP || placement == PLACE_SORT || placement == PLACE_FACET;
  }
  return false;
}

struct pipeline_demand pipeline_demand(struct arena *a, const struct pipeline *p) {
  struct pipeline_demand out = {0};
  if (p->first == p->n) return out;
  const struct stage *s = p->stages[p->first];
  out.first_of = first_of(s);
  out.takes_all = takes_all(p);
  if (stage_is(s, "$limit")) out.limit = value_i64(&s->spec);
  if (stage_is(s, "$skip")) out.skip = value_i64(&s->spec);
  struct dependencies d = dependencies_of(a, p->stages + p->first, p->n - p->first);
  if (d.whole || d.unsteady) return out;
  bson_t *paths = arena_bson(a);
  for (size_t i = 0; i < d.n; i++) BSON_APPEND_INT32(paths, d.paths[i], 1);
  out.paths = paths;
  out.fields = dependencies_fields(&d);
  return out;
}
