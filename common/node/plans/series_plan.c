// See series_plan.h.
#include "common/node/plans/series_plan.h"

#include <string.h>

#include "common/base/tunables.h"
#include "common/bson/doc.h"
#include "common/node/catalog/time_series_catalog.h"
#include "common/query/index/index_form.h"
#include "common/query/metadata.h"

static bool orders_series(const struct index *i, const char *meta_field) {
  bson_iter_t first;
  return i->form->plain && !i->form->collation && !i->multikey && !i->sparse && !i->partial_filter &&
         bson_iter_init(&first, i->key) && bson_iter_next(&first) && BSON_ITER_HOLDS_NUMBER(&first) &&
         !strcmp(bson_iter_key(&first), meta_field);
}

static bool is_large(const struct collection *c) {
  int64_t measurements = 0;
  for (size_t i = 0; i < c->n_files; i++) measurements += c->files[i]->count;
  return measurements >= tunables.series_plan_from;
}

bool series_plan_consider(const struct planning *g, const struct plan *first, struct candidate *out) {
  const struct collection *c = g->collection;
  const struct query *q = g->query;
  struct time_series t;
  if (q->explained || q->natural || q->hint_name || q->hint_key || g->access->view ||
      metadata_asked(q->options.metadata) || !collection_time_series(c, &t) || !t.meta_field)
    return false;
  if (first->n_branches || (first->bounds.n_fields && strcmp(first->bounds.fields[0].path, t.time_field) != 0))
    return false;
  const struct match *filter = is_large(c) ? match_part_inside(g->arena, q->match, t.meta_field) : NULL;
  for (size_t i = 0; filter && i < c->n_indexes; i++) {
    if (!orders_series(c->indexes[i], t.meta_field) || !candidate_consider(g, c->indexes[i], true, 0, out)) continue;
    out->plan.series_filter = filter;
    return true;
  }
  return false;
}
