// Chooses an index. See planner.h for the rules.
#include "common/node/plans/planner.h"

#include <string.h>

#include "common/bson/collation.h"
#include "common/bson/compare.h"
#include "common/bson/doc.h"
#include "common/node/catalog/time_series_catalog.h"
#include "common/node/internal.h"
#include "common/node/plans/candidate.h"
#include "common/node/plans/random_sample.h"
#include "common/node/plans/plan_keys.h"
#include "common/node/plans/plan_order.h"
#include "common/node/plans/series_plan.h"
#include "common/node/plans/table_scans.h"
#include "common/query/geo/near.h"
#include "common/query/index/index_form.h"
#include "common/query/index/wildcard.h"
#include "common/query/match/intervals.h"
#include "common/query/match/match_part.h"
#include "common/query/pipeline/pipeline.h"
#include "common/query/text/text.h"
#include "common/sharding/chunk_map.h"
#include "common/sharding/shard_key.h"

const struct index *index_beside(const struct collection *c, const struct index *index) {
  for (size_t i = 0; i < c->n_indexes && !index_is_internal(c, index); i++) {
    const struct index *other = c->indexes[i];
    if (other != index && !index_is_internal(c, other) && doc_compare(other->key, index->key) == 0) return other;
  }
  return NULL;
}

[[nodiscard]] static bool hinted_index(struct arena *a, const struct collection *c, const struct query *q,
                                       const struct index **out, struct error *err) {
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

// The best candidates, the best one first.
struct ranking {
  struct candidate list[1 + PLAN_MAX_RIVALS];
  size_t n;
};

static void rank(struct ranking *r, const struct candidate *c) {
  size_t at = r->n;
  while (at && candidate_better(c, &r->list[at - 1])) at--;
  if (at > PLAN_MAX_RIVALS) return;
  if (r->n <= PLAN_MAX_RIVALS) r->n++;
  memmove(r->list + at + 1, r->list + at, (r->n - 1 - at) * sizeof *c);
  r->list[at] = *c;
}

// Ranks the candidates of one index. Only one of several conditions on an array, such as those of $all, can bound the
// scan. If `tries` is set, each condition gives a candidate, because any of them may be the narrowest.
static void rank_index(const struct planning *g, const struct index *index, bool hinted, bool tries,
                       struct ranking *r) {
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

static void rank_indexes(const struct planning *g, bool tries, struct ranking *r) {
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

static bool plan_alternatives(const struct planning *g, bool sorted, struct plan *out);

// Leaves the ranking empty if the hint is a wildcard index that answers only the branches of an $or.
[[nodiscard]] static bool rank_hinted(const struct planning *g, bool tries, struct ranking *r, struct error *err) {
  const struct query *q = g->query;
  const struct index *index;
  if (!hinted_index(g->arena, g->collection, q, &index, err)) return false;
  rank_index(g, index, true, tries, r);
  if (r->n || index->form->type != &wildcard_type) return true;
  if (q->min || q->max) return error_set(err, 51174, "The index chosen is not compatible with min/max");
  struct plan by_branches;
  if (plan_alternatives(g, false, &by_branches)) return true;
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

static void plan_use(struct arena *a, const struct candidate *from, struct plan *out) {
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

// Returns true if the alternative `bare` narrows the scan by itself. If only the conditions outside the $or bounded it,
// every alternative would read the same keys again.
static bool narrows(struct arena *a, const struct match *bare, const struct candidate *c) {
  struct index_bounds b;
  if (!c->plan.plain) return true;
  (void)bounds_build_for(a, bare, &(struct bounds_index){c->index->key, c->index->form->collation, c->plan.arrays}, &b);
  for (size_t i = 0; i < c->constrained; i++)
    if (!intervals_is_all(&(struct interval_set){b.fields[i].intervals, b.fields[i].n})) return true;
  return c->plan.partial;
}

// Chooses the best index for one alternative of an $or. If `sorted` is set, the index must give the sort.
static bool plan_branch(const struct planning *whole, struct match *alternative, const struct match *bare, bool sorted,
                        struct plan *out) {
  struct query q = *whole->query;
  struct planning g = *whole;
  struct ranking r;
  const struct index *hinted;
  r.n = 0;
  q.match = alternative;
  q.distinct = NULL;
  q.limit = 0; // the limit applies to all alternatives together
  g.query = &q;
  if (!q.hint_name && !q.hint_key)
    rank_indexes(&g, false, &r);
  else if (hinted_index(g.arena, g.collection, &q, &hinted, NULL))
    rank_index(&g, hinted, true, false, &r);
  for (struct candidate *c = r.list; c < r.list + r.n && (c->constrained || g.whole_indexes); c++) {
    if (sorted && (!c->plan.gives_sort || c->split || !c->plan.plain)) continue;
    if (c->constrained ? !narrows(g.arena, bare, c) : !match_admits_whole_index(bare, c->plan.bounds.fields[0].path))
      continue;
    if (!sorted) c->plan.gives_sort = c->plan.backward = false;
    c->split = 0;
    plan_use(g.arena, c, out);
    return true;
  }
  return false;
}

// Plans an $or with an index scan for each alternative. If `sorted` is set, the scans are merged in sort order. Returns
// false if there is no $or, or if no index bounds one of its alternatives.
static bool plan_alternatives(const struct planning *g, bool sorted, struct plan *out) {
  enum { MOST_BYTES = 4 << 20 };
  const struct query *q = g->query;
  bool in_or, alone = true;
  size_t n;
  // The conditions outside the $or are analysed again for each alternative, without yielding, so their total size is
  // limited.
  size_t most = match_is_or(q->match) ? PLAN_MAX_BRANCHES : BSON_MIN(PLAN_MAX_BRANCHES, MOST_BYTES / q->filter->len);
  struct match **either = match_alternatives(g->arena, q->match, most, &n);
  if (!either || match_near(q->match) || match_text(q->match, &in_or)) return false;
  struct plan *branches = arena_alloc(g->arena, n * sizeof *branches);
  for (size_t i = 0; i < n; i++) {
    if (!plan_branch(g, either[i], either[n + i], sorted, &branches[i])) return false;
    alone &= branches[i].keys.alone;
  }
  *out = (struct plan){.branches = branches, .n_branches = n, .gives_sort = sorted, .keys.alone = alone};
  return true;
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

// Returns true if no other plan can be much better, because this one reads at most one document, or only documents that
// it returns.
static bool is_clear(const struct query *q, const struct candidate *c) {
  const struct plan *p = &c->plan;
  return finds_one(c) || !bounds_range_count(&p->bounds) || (p->bounds.covers_filter && (!q->sort || p->gives_sort));
}

// Returns whether a rival would read at least the keys of the best plan, and would also fetch each document. That is so
// if the filter names only their common first field, and the rival's keys hide the values behind a collation.
static bool is_hopeless(const struct query *q, const struct plan *rival, const struct plan *best) {
  return rival->collated && !q->options.collation && !rival->sparse && !rival->partial && best->keys.filter.whole &&
         best->keys.filter.fields == 1 && !strcmp(rival->bounds.fields[0].path, best->bounds.fields[0].path);
}

// Builds the plans worth trying, with the most promising first. Returns their number, which is at least 1. `out` must
// have room for 1 + PLAN_MAX_RIVALS.
static size_t make_plans(const struct planning *g, const struct ranking *r, bool tries, struct plan *out) {
  const struct query *q = g->query;
  size_t n = 0;
  if (r->n) plan_use(g->arena, r->list, &out[n++]);
  if (r->n && (!tries || is_clear(q, r->list))) return n;
  if ((!r->n || (!q->hint_name && !q->hint_key)) && !q->natural) {
    if (q->sort && plan_alternatives(g, true, &out[n])) n++;
    if ((tries || !n) && plan_alternatives(g, false, &out[n])) n++;
  }
  for (size_t i = 1; i < r->n && n <= PLAN_MAX_RIVALS; i++)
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
  struct plan plans[1 + PLAN_MAX_RIVALS];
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
