// See rewrite.h.
#include "common/query/pipeline/rewrite/internal.h"

enum { MAX_PARSED_STAGES = 5 * PIPELINE_MAX_STAGES }; // $fill becomes up to five stages

void rewrite_run(struct rewrite *r) {
  if (r->n < 2 || r->n > MAX_PARSED_STAGES) return;
  move_matches(r);
  move_limits(r); // a $sort takes its limit along only if they are adjacent
  move_sorts(r);
  move_limits(r);
  move_matches_into_joins(r);
}

bool filter_is_guard(const bson_t *filter) {
  bson_value_t v = value_doc(filter);
  return spec_is_guard(&v);
}

static const bson_t *leading_filter(const struct rewrite *r) {
  struct bson_array parts = {.bson = arena_bson(r->arena)};
  bson_value_t query = rewrite_is(r, 0, "$geoNear") ? spec_field(&r->stages[0].spec, "query") : value_missing();
  if (value_is_doc(&query)) bson_array_add_value(&parts, query);
  for (size_t i = 0; rewrite_is(r, i, "$match"); i++) {
    const bson_value_t *filter = &r->stages[i].spec;
    if (value_is_doc(filter) && spec_count(filter)) bson_array_add_value(&parts, *filter);
  }
  return parts.n ? spec_join(r->arena, "$and", &parts) : parts.bson;
}

const bson_t *rewrite_target_filter(const struct rewrite *r) {
  if (r->n < 2 || r->n > MAX_PARSED_STAGES) return leading_filter(r);
  struct rewrite copy = *r;
  copy.stages = arena_memdup(r->arena, r->stages, r->n * sizeof *r->stages);
  copy.capacity = r->n;
  copy.selects_shards = true;
  move_matches(&copy);
  return leading_filter(&copy);
}
