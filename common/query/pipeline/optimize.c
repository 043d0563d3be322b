// Rearranges a pipeline so that it gives the same for less work.
#include "common/query/pipeline/dependencies.h"
#include "common/query/transform.h"

static bool gives_one_for_each(const struct stage *s) {
  return transform_is_stage(s->type->name) || stage_is(s, "$lookup") || stage_is(s, "$graphLookup");
}

// $skip and $limit go before the stages that leave number and order of documents alone, where they may meet a $sort.
static void advance_limits(struct pipeline *p) {
  for (size_t i = 1; i < p->n; i++) {
    struct stage *s = p->stages[i];
    if (!stage_is(s, "$limit") && !stage_is(s, "$skip")) continue;
    for (; s->at && gives_one_for_each(p->stages[s->at - 1]); s->at--) {
      p->stages[s->at] = p->stages[s->at - 1];
      p->stages[s->at]->at++;
    }
    p->stages[s->at] = s;
  }
}

static bool holds_documents(const struct stage *s) {
  int64_t limit;
  if (stage_sort_of(s, &limit)) return !limit;
  return stage_facets_of(s) || stage_is(s, "$bucketAuto") || stage_is(s, "$_internalGroupEnds") ||
         stage_is(s, "$_internalSetWindowFields");
}

// Stages that hold their input hold only the fields that are needed.
static bool narrow_inputs(struct pipeline *p, struct error *err) {
  size_t first = 0;
  while (first < p->n && !holds_documents(p->stages[first])) first++;
  struct dependencies d = {.arena = p->arena, .whole = true};
  for (size_t i = p->n; i-- > first;) {
    struct stage *s = p->stages[i];
    depend_through(&d, s);
    const bson_t *projection = holds_documents(s) ? dependencies_projection(&d) : NULL;
    if (!projection) continue;
    bson_value_t spec = value_doc(projection);
    s->narrow = transform_parse(p->arena, "$project", &spec, p->vars, err);
    if (!s->narrow) return false;
  }
  return true;
}

bool pipeline_optimize(struct pipeline *p, struct error *err) {
  // A $match may come before every stage, and the halves of a split have to be pipelines again.
  if (p->n > 1 && p->n < PIPELINE_MAX_STAGES / 3 && !pipeline_advance_matches(p, err)) return false;
  advance_limits(p);
  pipeline_join_neighbours(p);
  for (size_t i = 0; i < p->n; i++) {
    for (const struct facet *f = stage_facets_of(p->stages[i]); f; f = f->next) {
      if (!pipeline_optimize(f->pipeline, err)) return false;
    }
  }
  return narrow_inputs(p, err);
}
