#include "common/node/plans/plan.h"

#include <string.h>

#include "common/node/internal.h"
#include "common/query/match/bounds_checker.h"
#include "common/service/profiling/query_counters.h"

void plan_set_ranges(struct arena *a, struct plan *p) {
  const struct index_bounds *b = &p->bounds;
  bool fit = b->all_points || (bounds_fit_ranges(b) && !bounds_join_ranges(b, PLAN_MAX_RANGES));
  p->sieve = p->plain && !fit ? sieve_new(a, b) : NULL;
  if (b->n_constrained == 0) return;
  p->n_ranges = bounds_ranges(a, b, p->index_key, PLAN_MAX_RANGES, &p->ranges);
  p->empty = p->n_ranges == 0;
}

void plan_join_branches(struct plan *p) {
  p->keys.alone = true;
  for (size_t i = 0; i < p->n_branches; i++) p->keys.alone &= p->branches[i].keys.alone;
  if (p->ownership == OWNERSHIP_ON_KEY || p->ownership == OWNERSHIP_ON_DOC)
    p->ownership = p->keys.alone ? OWNERSHIP_ON_KEY : OWNERSHIP_ON_DOC;
}

bool plan_has_trial(const struct plan *p) {
  for (size_t i = 0; i < p->n_branches; i++) {
    if (p->branches[i].n_rivals) return true;
  }
  return p->n_rivals > 0;
}

size_t plan_field(const struct plan *p, const char *path) {
  size_t i = 0;
  while (i < p->bounds.n_fields && strcmp(p->bounds.fields[i].path, path) != 0) i++;
  return i;
}

void plan_note(struct request *r, const struct plan *p) {
  for (size_t i = 0; !p->index_name && i < p->n_branches; i++) plan_note(r, &p->branches[i]);
  if (!p->index_name && p->n_branches) return;
  bool indexed = p->index_name && !p->series_filter;
  request_note_plan(r, p->empty ? "EOF" : indexed ? p->summary : p->drawn ? "MULTI_ITERATOR" : "COLLSCAN");
  if (!p->empty && !indexed && !p->drawn) query_counters_note_scan(dispatcher_counters(request_node(r)->dispatcher), r);
}

bool plan_scan(const struct collection *c, const struct plan *p, struct scan_spec *out, struct error *err) {
  *out = (struct scan_spec){.ranges = p->ranges,
                            .n_ranges = p->n_ranges,
                            .backward = p->backward,
                            .by_order = p->by_order,
                            .sieve = p->sieve,
                            .every_key = p->keys.value_fields && p->arrays[p->keys.value_fields - 1]};
  for (size_t i = 0; p->index_name && i < c->n_indexes && !out->index; i++) {
    if (c->indexes[i]->id == p->index_id && c->indexes[i]->ready) out->index = c->indexes[i];
  }
  return out->index || !p->index_name ||
         error_set(err, ERR_QueryPlanKilled, "query plan killed :: index '%s' dropped", p->index_name);
}
