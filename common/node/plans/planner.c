// Chooses an index. See planner.h for the rules.
#include "common/node/plans/planner.h"

#include <string.h>

#include "common/bson/collation.h"
#include "common/bson/doc.h"
#include "common/node/internal.h"
#include "common/node/plans/index_ranking.h"
#include "common/node/plans/or_plan.h"
#include "common/node/plans/random_sample.h"
#include "common/node/plans/plan_keys.h"
#include "common/node/plans/series_plan.h"
#include "common/node/plans/table_scans.h"
#include "common/query/geo/near.h"
#include "common/query/index/index_form.h"
#include "common/query/index/wildcard.h"
#include "common/query/match/match_part.h"
#include "common/query/pipeline/pipeline.h"
#include "common/query/text/text.h"
#include "common/sharding/chunk_map.h"
#include "common/sharding/shard_key.h"

// Leaves the ranking empty if the hint is a wildcard index that answers only the branches of an $or.
[[nodiscard]] static bool rank_hinted(const struct planning *g, bool tries, struct ranking *r, struct error *err) {
  const struct query *q = g->query;
  const struct index *index;
  if (!hinted_index(g->arena, g->collection, q, &index, err)) return false;
  rank_index(g, index, true, tries, r);
  if (r->n || index->form->type != &wildcard_type) return true;
  if (q->min || q->max) return error_set(err, 51174, "The index chosen is not compatible with min/max");
  struct plan by_branches;
  if (or_plans(g, false, &by_branches)) return true;
  error_set(err, ERR_NoQueryExecutionPlans,
            "$hint: refusing to build whole-index solution, because it's a wildcard index");
  return error_prefix(err, "error processing query: ns=%s: planner returned error", g->collection->ns);
}

static enum ownership_filter place_ownership(const struct planning *g, const struct plan *p) {
  const struct access *x = g->access;
  if (!x || !x->filtered || !x->owner_map) return OWNERSHIP_NONE;
  const bson_t *fixed;
  // Under a collation, an equality also matches other shard key values, so it does not fix the shard key.
  if (!g->query->options.collation &&
      shard_key_of_filter(chunk_map_key(x->owner_map), g->arena, g->query->match, &fixed))
    return OWNERSHIP_KEY_FIXED;
  return p->keys.shard_points || p->keys.alone || p->keys.picks ? OWNERSHIP_ON_KEY : OWNERSHIP_ON_DOC;
}

static struct key encode_end(struct arena *a, const bson_t *end, const struct index_form *f) {
  struct buf encoded __attribute__((cleanup(buf_cleanup))) = {0};
  if (!end) return (struct key){0};
  bson_value_t plain = value_doc(end), value = collation_value(a, f->collation, &plain);
  key_append_doc(&encoded, value_child(a, &value), f->pattern);
  return key_copy(a, &encoded);
}

static bool has_strings(const bson_t *end) {
  for (bson_iter_t it = doc_iter(end); bson_iter_next(&it);)
    if (BSON_ITER_HOLDS_UTF8(&it) || BSON_ITER_HOLDS_SYMBOL(&it) || BSON_ITER_HOLDS_DOCUMENT(&it) ||
        BSON_ITER_HOLDS_ARRAY(&it))
      return true;
  return false;
}

// Replaces the plan's ranges with the query's min and max. The filter must then be tested on every document.
[[nodiscard]] static bool plan_ends(struct arena *a, const struct query *q, const struct index_form *f, struct plan *p,
                                    struct error *err) {
  bool other = !collation_same(q->options.collation, f->collation) && (has_strings(q->min) || has_strings(q->max));
  if (other || f->type == &wildcard_type || !doc_same_names(q->min ? q->min : q->max, p->index_key))
    return error_set(err, 51174, "The index chosen is not compatible with min/max");
  struct key_range *range = arena_alloc(a, sizeof *range);
  *range = (struct key_range){encode_end(a, q->min, f), encode_end(a, q->max, f)};
  if (q->min && q->max && key_compare(range->low, range->high) >= 0)
    return error_set(err, 51175,
                     "The value provided for min() does not come before the value provided for max() in the hinted "
                     "index");
  p->min = q->min;
  p->max = q->max;
  p->ranges = range;
  p->n_ranges = 1;
  p->sieve = NULL;
  p->empty = p->all_points = p->bounds.all_points = false;
  p->covers_filter = match_always_true(q->match);
  return true;
}

// Tells $text which fields and languages the collection's text index has.
[[nodiscard]] static bool bind_text(const struct collection *c, const struct query *q, struct error *err) {
  bool in_or;
  struct text_query *text = match_text(q->match, &in_or);
  if (!text) return true;
  if (q->hint_name || q->hint_key) return error_set(err, ERR_BadValue, "text and hint not allowed in same query");
  for (size_t i = 0; i < c->n_indexes; i++) {
    if (!index_is_text(c->indexes[i]) || !c->indexes[i]->ready || c->indexes[i]->hidden) continue;
    text_query_bind_index(text, c->indexes[i]->spec); // a write's query outlives its plans
    return true;
  }
  return error_set(err, ERR_IndexNotFound, "text index required for $text query");
}

// Returns true if $sample can draw random documents. The draws read the files, so they cannot serve a view.
static bool may_draw(const struct planning *g) {
  const struct query *q = g->query;
  return q->sample && match_always_true(q->match) && !q->sort && !q->natural && !(g->access && g->access->view) &&
         draws_are_worth(g->collection, q->sample->size);
}

static void plan_everything(const struct planning *g, struct plan *out) {
  const struct query *q = g->query;
  *out =
      (struct plan){.backward = q->natural < 0, .by_order = q->natural, .covers_filter = match_always_true(q->match)};
  out->drawn = may_draw(g);
  if (out->drawn || !g->collection->traits->clustered) return;
  const struct index *by_id = g->collection->indexes[0];
  out->index_name = arena_strdup(g->arena, by_id->name);
  out->index_key = doc_copy(g->arena, by_id->key);
  out->summary = arena_strdup(g->arena, by_id->form->summary);
  out->collated = by_id->form->collation != NULL;
  out->unique = out->by_order = true;
}

// Returns whether a rival would read at least the keys of the best plan, and would also fetch each document. That is so
// if the filter names only their common first field, and the rival's keys hide the values behind a collation.
static bool is_hopeless(const struct query *q, const struct plan *rival, const struct plan *best) {
  return rival->collated && !q->options.collation && !rival->sparse && !rival->partial && best->keys.filter.whole &&
         best->keys.filter.fields == 1 && !strcmp(rival->bounds.fields[0].path, best->bounds.fields[0].path);
}

enum { MOST_PLANS = 1 + PLAN_MAX_RIVALS + OR_MAX_PLANS };

// Builds the plans worth trying, with the most promising first. Returns their number, which is at least 1. `out` must
// have room for MOST_PLANS.
static size_t make_plans(const struct planning *g, const struct ranking *r, bool tries, struct plan *out) {
  const struct query *q = g->query;
  size_t n = 0;
  if (r->n) plan_use(g->arena, r->list, &out[n++]);
  if (r->n && (!tries || candidate_is_clear(r->list, q->sort))) return n;
  if ((!r->n || (!q->hint_name && !q->hint_key)) && !q->natural) n += or_plans(g, tries, &out[n]);
  for (size_t i = 1; i < r->n; i++)
    if (!is_hopeless(q, &r->list[i].plan, &r->list->plan)) plan_use(g->arena, &r->list[i], &out[n++]);
  if (!n) plan_everything(g, &out[n++]);
  struct candidate by_series;
  if (n == 1 && tries && !g->required && series_plan_consider(g, out, &by_series))
    plan_use(g->arena, &by_series, &out[n++]);
  return n;
}

[[nodiscard]] static bool check_query(const struct query *q, struct error *err) {
  if ((q->min || q->max) && !q->hint_name && !q->hint_key)
    return error_set(err, ERR_NoQueryExecutionPlans, "%s",
                     q->natural ? "min and max are incompatible with $natural"
                                : "When using min()/max() a hint of which index to use must be provided");
  return !q->natural || !special_path(q->match) ||
         error_set(err, ERR_BadValue, "geoNear and text expressions are not allowed with $natural");
}

// Returns true for the filter {_id: value}. It finds at most one document, which MongoDB does not sort, so an invalid
// sort key causes no error either.
static bool is_lookup_by_id(const struct query *q, const struct plan *p) {
  bson_iter_t it, first;
  if (!p->index_name || p->index_id || !p->unique || !p->all_points || q->skip || q->hint_name || q->hint_key)
    return false;
  if (bson_count_keys(q->filter) != 1 || !doc_get(q->filter, "_id", &it) || BSON_ITER_HOLDS_REGEX(&it)) return false;
  return !BSON_ITER_HOLDS_DOCUMENT(&it) || !bson_iter_recurse(&it, &first) || !bson_iter_next(&first) ||
         bson_iter_key(&first)[0] != '$';
}

bool plan_choose(struct arena *a, const struct collection *c, const struct query *q, const struct access *x,
                 struct plan *out, struct error *err) {
  enum { MOST_BYTES = 256 << 10 }; // the largest filter that gets rival plans, which are made without yielding
  struct planning g = {a, c, q, x, special_path(q->match)};
  const struct near *near = match_near(q->match);
  bool ends = q->min || q->max, hinted = q->hint_name || q->hint_key;
  bool tries = x && !ends && !near && q->filter->len <= MOST_BYTES;
  struct ranking r;
  r.n = 0;
  match_begin_planning(q->match);
  if (!check_query(q, err) || !bind_text(c, q, err) || (hinted && !rank_hinted(&g, tries, &r, err))) return false;
  if (!hinted && !q->natural) rank_indexes(&g, tries, &r);
  // Parse Server reads "field=NAME " from this message to create the missing index.
  if (!r.n && g.required && !(near && q->near_may_scan))
    return error_set(err, ERR_NoQueryExecutionPlans,
                     "error processing query: ns=%s field=%s planner returned error :: caused by :: %s", c->ns,
                     g.required,
                     near ? "unable to find index for $geoNear query"
                          : "failed to use text index to satisfy $text query (if text index is compound, are equality "
                            "predicates given for all prefix fields?)");
  struct plan plans[MOST_PLANS];
  size_t n = make_plans(&g, &r, tries, plans);
  // A collection scan is faster than fetching every document through an index, so the index is the last resort.
  g.whole_indexes = x && !hinted && !q->natural && !table_scan_check(c, q, plans, NULL);
  if (g.whole_indexes) {
    rank_indexes(&g, tries, &r);
    n = make_plans(&g, &r, tries, plans);
  }
  if (ends && r.n && !plan_ends(a, q, r.list->index->form, plans, err)) return false;
  for (struct plan *p = plans; p < plans + n; p++) {
    p->by_order |= q->natural != 0;
    p->needs_sort = q->sort && !p->gives_sort && !is_lookup_by_id(q, p);
    p->near = near;
    p->by_distance = near && !q->sort;
    p->ownership = place_ownership(&g, p);
    if (p->ownership == OWNERSHIP_KEY_FIXED) p->keys.shard_points = plan_has_points(p, x);
  }
  *out = plans[0];
  out->n_rivals = n - 1;
  if (n > 1) out->rivals = arena_memdup(a, plans + 1, (n - 1) * sizeof *plans);
  return !x || table_scan_check(c, q, out, err);
}
