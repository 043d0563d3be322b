// See index_ranking.h.
#include "common/node/plans/index_ranking.h"

#include <string.h>

#include "common/bson/compare.h"
#include "common/bson/doc.h"
#include "common/node/catalog/time_series_catalog.h"
#include "common/node/internal.h"
#include "common/node/plans/plan_order.h"
#include "common/query/index/index_form.h"

const struct index *index_beside(const struct collection *c, const struct index *index) {
  for (size_t i = 0; i < c->n_indexes && !index_is_internal(c, index); i++) {
    const struct index *other = c->indexes[i];
    if (other != index && !index_is_internal(c, other) && doc_compare(other->key, index->key) == 0) return other;
  }
  return NULL;
}

bool hinted_index(struct arena *a, const struct collection *c, const struct query *q, const struct index **out,
                  struct error *err) {
  *out = q->hint_name ? collection_index(c, q->hint_name) : collection_index_by_key(c, q->hint_key);
  if (*out && (!(*out)->ready || (*out)->hidden)) *out = NULL;
  const struct index *beside = *out && !q->hint_name ? index_beside(c, *out) : NULL;
  if (*out && !beside) return true;
  if (beside) {
    error_set(err, ERR_IndexNotFound, "Hint matched multiple indexes, must hint by index name. Matched: %s and %s",
              doc_text(a, (*out)->spec), doc_text(a, beside->spec));
  } else {
    error_set(err, ERR_BadValue, "hint provided does not correspond to an existing index");
  }
  return error_prefix(err, "error processing query: ns=%s: planner returned error", c->ns);
}

static void rank(struct ranking *r, const struct candidate *c) {
  size_t at = r->n;
  while (at && candidate_better(c, &r->list[at - 1])) at--;
  if (at > PLAN_MAX_RIVALS) return;
  if (r->n <= PLAN_MAX_RIVALS) r->n++;
  memmove(r->list + at + 1, r->list + at, (r->n - 1 - at) * sizeof *c);
  r->list[at] = *c;
}

void rank_index(const struct planning *g, const struct index *index, bool hinted, bool tries, struct ranking *r) {
  enum { MOST_CHOICES = 4 };
  struct candidate c;
  bool needed = hinted || (g->required && !r->n && !index->form->plain);
  if ((!needed && match_planning_is_late(g->query->match)) || !candidate_consider(g, index, hinted, 0, &c)) return;
  size_t choices = tries && c.plan.plain && c.constrained ? c.plan.bounds.conflicts + 1 : 1;
  if (choices == 1 || choices > MOST_CHOICES) rank(r, &c);
  for (size_t i = 1; choices > 1 && i <= choices && i <= MOST_CHOICES; i++)
    if (candidate_consider(g, index, hinted, i, &c)) rank(r, &c);
}

static bool finds_one(const struct candidate *c) {
  return c->unique_point && c->plan.all_points;
}

enum { REQUIRED = 2000 }; // the promise of an index on the field that $near or $text needs

// Estimates how useful an index is, without computing its bounds. Returns 0 if the filter names none of the index's
// fields, or if the time for planning is up and the query can do without the index.
static int promise_of(const struct planning *g, const struct index *index) {
  enum { LEADING_FIELD = 4, UNIQUE = 1000 };
  const struct match *m = g->query->match;
  bool named = !index->form->plain || index->partial_filter, leads = true;
  int promise = 1 + !index->partial_filter + !index->sparse;
  if (!index->ready || index->hidden) return 0;
  for (bson_iter_t it = doc_iter(index->key); bson_iter_next(&it);) {
    bool bounded = !match_planning_is_late(m) && match_may_bound(m, bson_iter_key(&it));
    named |= bounded;
    leads &= bounded;
    if (leads) promise += LEADING_FIELD;
    if (g->required && BSON_ITER_HOLDS_UTF8(&it) && !strcmp(g->required, bson_iter_key(&it))) promise += REQUIRED;
  }
  return named ? promise + (leads && index->unique ? UNIQUE : 0) : 0;
}

// Ranks at most `most` of the indexes on the filter's fields, and one more if none of them is usable. A query that
// would fail without an index continues until it has one.
static void rank_promising(const struct planning *g, size_t most, bool tries, struct ranking *r) {
  const struct collection *c = g->collection;
  int *promise = arena_alloc(g->arena, c->n_indexes * sizeof *promise);
  for (size_t i = 0; i < c->n_indexes; i++) promise[i] = promise_of(g, c->indexes[i]);
  for (size_t n = 0;; n++) {
    size_t best = 0;
    for (size_t i = 1; i < c->n_indexes; i++)
      if (promise[i] > promise[best]) best = i;
    bool needed = !r->n && promise[best] >= REQUIRED;
    if (promise[best] <= 0 || (n >= most + !r->n && !needed)) break;
    rank_index(g, c->indexes[best], false, tries, r);
    promise[best] = -1;
  }
  for (size_t i = 0; i < c->n_indexes; i++)
    if (!promise[i]) rank_index(g, c->indexes[i], false, tries, r);
}

void rank_indexes(const struct planning *g, bool tries, struct ranking *r) {
  enum {
    // The limit for the filter's size times the number of indexes, whose bounds are computed without yielding.
    MOST_BYTES = 12 << 20,
    LARGE_BYTES = 128 << 10, // a larger filter may use up the time for planning, so the best indexes come first
  };
  const struct collection *c = g->collection;
  size_t bytes = g->query->filter->len;
  r->n = 0;
  if (bytes > LARGE_BYTES) {
    rank_promising(g, BSON_MAX(MOST_BYTES / bytes, 1), tries, r);
    return;
  }
  for (size_t i = 0; i < c->n_indexes && !(r->n && finds_one(r->list)); i++)
    rank_index(g, c->indexes[i], false, tries, r);
}

bool candidate_is_clear(const struct candidate *c, bool sorted) {
  const struct plan *p = &c->plan;
  return finds_one(c) || !bounds_range_count(&p->bounds) || (p->bounds.covers_filter && (!sorted || p->gives_sort));
}

void plan_use(struct arena *a, const struct candidate *from, struct plan *out) {
  *out = from->plan;
  out->index_name = arena_strdup(a, out->index_name);
  out->summary = out->index_key == from->index->key ? arena_strdup(a, from->index->form->summary)
                                                    : index_summary(a, out->index_key);
  out->index_key = doc_copy(a, out->index_key);
  bson_t collation;
  if (out->collated && doc_doc(from->index->spec, "collation", &collation))
    out->index_collation = doc_copy(a, &collation);
  if (from->split) out->keys.value_fields = 0;
  out->by_order = out->gives_sort || out->keys.value_fields;
  plan_set_ranges(a, out);
  if (from->split && !out->empty) plan_split(a, out, from->split);
}
