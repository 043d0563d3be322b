// Applies the rewrites to a parsed pipeline, and limits the fields that its stages hold or copy.
#include "common/query/pipeline/narrowing.h"
#include "common/query/pipeline/rewrite/rewrite.h"

[[nodiscard]] static bool rewrite_stages(struct pipeline *p, struct optimize_options o, struct error *err) {
  struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
  struct rewrite r = {.arena = a,
                      .vars = p->vars,
                      .may_collate = !o.knows_collation || pipeline_collation(p),
                      .may_spill = p->spilling.disk != NULL,
                      .has_plain_ids = o.has_plain_ids};
  for (size_t i = 0; i < p->n; i++)
    rewrite_add(&r, (struct rewrite_stage){p->stages[i]->type->name, p->stages[i]->spec, p->stages[i]});
  if (o.routing) o.routing->filter = doc_copy(p->arena, rewrite_target_filter(&r));
  rewrite_run(&r);
  if (o.routing) o.routing->held_by_collation = r.held_by_collation && !o.knows_collation;
  p->n = 0;
  struct stage_parser parser = {.arena = p->arena, .pipeline = p, .vars = p->vars, .err = err};
  for (const struct rewrite_stage *s = r.stages; s < r.stages + r.n; s++) {
    if (!s->parsed) {
      if (!pipeline_add_stage(&parser, s->name, &s->spec)) return false;
      continue;
    }
    pipeline_append(p, s->parsed);
    if (s->pushed)
      (stage_is(s->parsed, "$lookup") ? stage_lookup_restrict : stage_union_restrict)(s->parsed, s->pushed);
  }
  pipeline_join_neighbours(p);
  return true;
}

bool pipeline_optimize(struct pipeline *p, struct optimize_options o, struct error *err) {
  if ((p->n > 1 || o.routing) && !rewrite_stages(p, o, err)) return false;
  struct optimize_options of_facets = {.knows_collation = o.knows_collation};
  for (size_t i = 0; i < p->n; i++) {
    for (const struct facet *f = stage_facets_of(p->stages[i]); f; f = f->next) {
      if (!pipeline_optimize(f->pipeline, of_facets, err)) return false;
    }
  }
  return narrowing_plan(p, o.has_plain_ids, err);
}
