#include "common/node/plans/candidate.h"

#include <string.h>

#include "common/bson/collation.h"
#include "common/bson/compare.h"
#include "common/bson/doc.h"
#include "common/node/internal.h"
#include "common/node/plans/plan_keys.h"
#include "common/node/plans/plan_order.h"
#include "common/query/geo/near.h"
#include "common/query/index/index_form.h"
#include "common/query/index/wildcard.h"
#include "common/query/match/intervals.h"
#include "common/store/mvcc/view.h"

static bool field_is_points(const struct field_bounds *f) {
  for (size_t i = 0; i < f->n; i++) {
    if (!interval_is_point(&f->intervals[i])) return false;
  }
  return f->n > 0;
}

static bool lies_within(const struct interval *in, const struct interval *o) {
  int low = value_compare(&o->low, &in->low), high = value_compare(&in->high, &o->high);
  return (low < 0 || (low == 0 && (o->low_inclusive || !in->low_inclusive))) &&
         (high < 0 || (high == 0 && (o->high_inclusive || !in->high_inclusive)));
}

// Returns true if every interval of `inner` lies within one of `outer`. Both lists are sorted and have no overlaps.
static bool intervals_within(const struct field_bounds *inner, const struct field_bounds *outer) {
  size_t k = 0;
  for (size_t i = 0; i < inner->n; i++) {
    const struct interval *in = &inner->intervals[i];
    while (k + 1 < outer->n && value_compare(&outer->intervals[k].high, &in->low) < 0) k++;
    // If outer interval k ends at the value where `in` begins, the next outer interval may contain `in`.
    bool found = k < outer->n && lies_within(in, &outer->intervals[k]);
    if (!found && !(k + 1 < outer->n && lies_within(in, &outer->intervals[k + 1]))) return false;
  }
  return true;
}

// Returns true if the query implies a partial index's {path: condition}. The query's bounds on the path must lie within
// the condition's bounds, and those must be exact. The query's conditions are not intersected, because the field may be
// an array. Any bounds that exclude null imply {$exists: true}.
static bool implies_condition(struct arena *a, const struct match *m, const struct collation *c, const char *path,
                              const bson_t *condition) {
  bson_t *pattern = doc_of_int32(a, path, 1);
  struct index_bounds query, wanted;
  bool bounded = bounds_build_by(a, m, c, pattern, true, &query);
  bson_iter_t it, op;
  bson_iter_init_find(&it, condition, path);
  if (BSON_ITER_HOLDS_DOCUMENT(&it) && bson_iter_recurse(&it, &op) && bson_iter_next(&op) &&
      !strcmp(bson_iter_key(&op), "$exists") && value_truthy(bson_iter_value(&op)) && !bson_iter_next(&op)) {
    bson_value_t null = value_null();
    struct interval at_null = {.low = null, .high = null, .low_inclusive = true, .high_inclusive = true};
    struct field_bounds missing = {.intervals = &at_null, .n = 1};
    return match_demands_field(m, path) || !intervals_within(&missing, &query.fields[0]);
  }
  struct match *alone = match_parse(a, condition, &(struct match_options){.collation = c}, NULL);
  if (!bounded || !alone || !bounds_build_by(a, alone, c, pattern, false, &wanted) || !wanted.fields[0].exact)
    return false;
  return intervals_within(&query.fields[0], &wanted.fields[0]);
}

static bool filter_implies(struct arena *a, const struct match *m, const struct collation *c,
                           const bson_t *partial_filter);

// Returns true if the query implies all filters of an $and, or one filter of an $or.
static bool implies_list(struct arena *a, const struct match *m, const struct collation *c, const bson_iter_t *list) {
  enum { MOST_BYTES = 4096 }; // a longer list would use up the planning time of every query
  bool any = !strcmp(bson_iter_key(list), "$or");
  if ((!any && strcmp(bson_iter_key(list), "$and") != 0) || !BSON_ITER_HOLDS_ARRAY(list)) return false;
  if (iter_child(a, list)->len > MOST_BYTES) return false;
  for (bson_iter_t it = iter_children(list); bson_iter_next(&it);) {
    if (match_planning_is_late(m)) return false;
    if (filter_implies(a, m, c, iter_child(a, &it)) == any) return any;
  }
  return !any;
}

static bool filter_implies(struct arena *a, const struct match *m, const struct collation *c,
                           const bson_t *partial_filter) {
  for (bson_iter_t it = doc_iter(partial_filter); bson_iter_next(&it);) {
    if (bson_iter_key(&it)[0] == '$') {
      if (!implies_list(a, m, c, &it)) return false;
      continue;
    }
    bson_t *condition = arena_bson(a);
    doc_append_iter(condition, NULL, &it);
    if (!implies_condition(a, m, c, bson_iter_key(&it), condition)) return false;
  }
  return true;
}

static bool bound(struct arena *a, const struct match *m, const struct index *index, const bson_t *pattern,
                  const struct plan *p, size_t choice, struct index_bounds *out) {
  const struct collation *c = index->form->collation;
  if (index_is_text(index)) { // only its words are multikey, because its other fields cannot contain arrays
    bool bounded = bounds_build_by(a, m, c, pattern, false, out);
    out->exact = out->covers_filter = false;
    return bounded;
  }
  if (!p->plain) return bounds_build_by(a, m, c, pattern, p->multikey, out);
  return bounds_build_for(a, m, &(struct bounds_index){pattern, c, p->arrays, choice}, out);
}

// Returns true if a document without the index's first field cannot match the filter. Only then may a sparse index
// answer the query, because it omits the documents that have none of its fields. The test computes bounds on the
// field's values, because the bounds of a hashed index are hashes.
static bool first_field_excludes_missing(struct arena *a, const struct match *m, const struct index *index,
                                         const struct plan *p) {
  bson_iter_t first = doc_iter(index->key);
  if (!bson_iter_next(&first)) return false;
  bson_t *pattern = doc_of_int32(a, bson_iter_key(&first), 1);
  struct index_bounds values;
  if (p->plain && match_demands_field(m, bson_iter_key(&first))) return true;
  if (!bound(a, m, index, pattern, p, 0, &values) || !values.n_fields) return false;
  bson_value_t null = value_null();
  struct interval at_null = {.low = null, .high = null, .low_inclusive = true, .high_inclusive = true};
  struct field_bounds missing = {.intervals = &at_null, .n = 1};
  return !intervals_within(&missing, &values.fields[0]);
}

// Returns true if the filter bounds a geospatial or text field of the index. If `path` is not NULL, only that field
// counts. Other filters cannot use such an index, because it omits the documents that have no locations or words.
static bool bounds_special(const struct index *index, const struct index_bounds *b, const char *path) {
  bson_iter_t it = doc_iter(index->key);
  for (size_t i = 0; i < b->n_fields && bson_iter_next(&it); i++) {
    struct interval_set set = {b->fields[i].intervals, b->fields[i].n};
    if (BSON_ITER_HOLDS_UTF8(&it) && !intervals_is_all(&set) && (!path || !strcmp(path, b->fields[i].path)))
      return true;
  }
  return false;
}

bool index_is_text(const struct index *index) {
  return index->form->type && !strcmp(index->form->type->name, "text");
}

static bool is_special(const struct index *index) {
  const char *type = index->form->type ? index->form->type->name : "";
  return index_is_text(index) || !strcmp(type, "2dsphere") || !strcmp(type, "2d");
}

const char *special_path(const struct match *m) {
  bool in_or;
  if (match_near(m)) return match_near(m)->path;
  return match_text(m, &in_or) && !in_or ? "_fts" : NULL;
}

// If a multikey index has an earlier field under the same parent as the field of a $near, the parent may be an array
// whose elements meet the two conditions separately. Only one of the fields can then be bounded. The $near cannot run
// without its bounds, so this function gives them back and widens the earlier field instead.
static void prefer_near(struct arena *a, const struct match *m, const struct index *index, struct index_bounds *b) {
  const char *path = match_near(m)->path;
  size_t parent = strcspn(path, ".") + 1; // with the dot
  struct index_bounds together;
  struct interval_set all = intervals_all(a);
  if (!bounds_build_by(a, m, index->form->collation, index->key, false, &together) ||
      !bounds_special(index, &together, path))
    return;
  size_t i = 0;
  for (; strcmp(b->fields[i].path, path) != 0; i++) {
    struct field_bounds *f = &b->fields[i];
    if (strncmp(f->path, path, parent) == 0) *f = (struct field_bounds){f->path, f->direction, all.list, all.n, false};
  }
  b->fields[i] = together.fields[i];
}

// Returns whether the filter fixes the fields before the words. A field without any possible value counts as fixed.
static bool leads_to_words(const struct index *index, const struct index_bounds *b) {
  for (size_t i = 0; i < b->n_fields && strcmp(b->fields[i].path, "_fts") != 0; i++) {
    if (b->fields[i].n && !field_is_points(&b->fields[i])) return false;
  }
  return true;
}

static void describe(const struct planning *g, const struct index *i, struct plan *p) {
  struct view *v = g->access ? g->access->view : NULL;
  p->index_name = i->name;
  p->index_id = i->id;
  p->index_key = i->key;
  p->unique = i->unique;
  p->sparse = i->sparse;
  p->partial = i->partial_filter != NULL;
  p->collated = i->form->collation != NULL;
  p->multikey = v ? view_multikey(v, g->collection, i) : i->multikey;
  p->plain = i->form->plain;
  if (!p->plain || !p->multikey) return;
  struct key_traits traits = {0};
  collection_index_traits(g->collection, i, &traits);
  if (v) view_index_traits(v, g->collection, i, &traits);
  // The traits must show where the multikey index has its arrays.
  p->plain = memcmp(p->arrays, traits.arrays, sizeof p->arrays) != 0;
  memcpy(p->arrays, traits.arrays, sizeof p->arrays);
}

static size_t leading_points(const struct index_bounds *b, size_t from) {
  size_t n = 0;
  while (from + n < b->n_fields && field_is_points(&b->fields[from + n])) n++;
  return n;
}

// Evaluates a wildcard index. The first field of its keys is the path that the query uses.
static bool consider_wildcard(const struct planning *g, bool hinted, struct candidate *c) {
  const struct match *m = g->query->match;
  struct plan *p = &c->plan;
  if (special_path(m) || !wildcard_bounds(g->arena, m, c->index->form, hinted, &p->index_key, &p->bounds)) return false;
  c->points = leading_points(&p->bounds, 1);
  c->constrained = p->bounds.n_constrained - (p->bounds.n_constrained > 0);
  return true;
}

// Returns true if the index has a key within the bounds for every matching document.
static bool is_complete(const struct planning *g, const struct candidate *c) {
  const struct index *i = c->index;
  const struct index_bounds *b = &c->plan.bounds;
  if (!c->plan.plain && is_special(i))
    return (c->constrained || match_near(g->query->match)) && bounds_special(i, b, NULL) &&
           (!index_is_text(i) || leads_to_words(i, b));
  return !i->sparse || first_field_excludes_missing(g->arena, g->query->match, i, &c->plan);
}

static void consider_order(const struct planning *g, struct candidate *c) {
  enum {
    MOST_STATEMENTS = 1000, // the SQL statements that may be open at once
    // Limits the filter's size times the number of parts, because each part's ranges are computed without yielding.
    MOST_BYTES = 1 << 20,
  };
  const struct query *q = g->query;
  struct plan *p = &c->plan;
  if (!q->sort || !collation_same(q->options.collation, c->index->form->collation)) return;
  size_t most = p->plain && !q->min && !q->max ? c->points : 0;
  if ((q->min || q->max) && p->multikey) return;
  for (size_t split = 0, parts = 1;; split++) {
    p->gives_sort = plan_gives_sort(p, split, q->sort_spec, &p->backward);
    if (p->gives_sort) c->split = split;
    if (p->gives_sort || split == most) return;
    parts *= p->bounds.fields[split].n;
    if (parts > PLAN_MAX_BRANCHES || parts * g->collection->n_files > MOST_STATEMENTS ||
        parts * q->filter->len > MOST_BYTES)
      return;
  }
}

static bool is_beside_the_point(const struct query *q, const struct index *index) {
  bson_iter_t first;
  if (!index->form->plain || q->sort || q->distinct) return false;
  return doc_first(index->key, &first) && !match_may_bound(q->match, bson_iter_key(&first));
}

bool candidate_consider(const struct planning *g, const struct index *index, bool hinted, size_t choice,
                        struct candidate *out) {
  const struct query *q = g->query;
  struct plan *p = &out->plan;
  if (!index->ready || index->hidden || (!hinted && is_beside_the_point(q, index))) return false;
  if (index->partial_filter && !hinted &&
      !filter_implies(g->arena, q->match, index->form->collation, index->partial_filter))
    return false;
  *out = (struct candidate){.index = index};
  describe(g, index, p);
  if (index->form->type == &wildcard_type) return consider_wildcard(g, hinted, out);
  bool bounded = bound(g->arena, q->match, index, index->key, p, choice, &p->bounds);
  out->constrained = p->bounds.n_constrained;
  const char *must = special_path(q->match);
  // $near has no other plan. As in MongoDB, any condition on the first field admits the index, even one without bounds.
  if (match_near(q->match) && is_special(index)) bounded |= match_may_bound(q->match, p->bounds.fields[0].path);
  if (bounded && match_near(q->match) && p->multikey && is_special(index) && !bounds_special(index, &p->bounds, must))
    prefer_near(g->arena, q->match, index, &p->bounds);
  if (must && !(bounded && is_special(index) && bounds_special(index, &p->bounds, must))) return false;
  if (!hinted && !is_complete(g, out)) return false;
  p->all_points = p->bounds.all_points;
  p->covers_filter = p->plain ? p->bounds.exact : p->bounds.covers_filter;
  out->points = leading_points(&p->bounds, 0);
  out->unique_point = index->unique && out->points == p->bounds.n_fields;
  consider_order(g, out);
  // A sparse or partial index omits documents, so it is selective even without bounds.
  bool selects = (p->sparse || p->partial) && p->plain && match_demands_field(q->match, p->bounds.fields[0].path);
  selects |= g->whole_indexes && match_admits_whole_index(q->match, p->bounds.fields[0].path);
  bool useful = bounded || hinted || p->gives_sort || selects;
  if (useful || q->distinct) plan_use_keys(g->arena, q, g->access, p);
  // The store finds a document by its _id directly, so the keys alone save nothing. A row of the ids file is valid only
  // if its document exists.
  if (index->id == 0 && (p->all_points || index->in_ids_file)) p->keys.alone = p->keys.picks = false;
  return useful || p->keys.value_fields == 1;
}

bool candidate_better(const struct candidate *x, const struct candidate *y) {
  const struct plan *p = &x->plan, *q = &y->plan;
  if (x->unique_point != y->unique_point) return x->unique_point;
  if (x->points != y->points) return x->points > y->points;
  if (x->constrained != y->constrained) return x->constrained > y->constrained;
  if (!p->keys.value_fields != !q->keys.value_fields) return p->keys.value_fields;
  if (p->keys.alone != q->keys.alone) return p->keys.alone;
  if (p->gives_sort != q->gives_sort) return p->gives_sort;
  if (p->bounds.n_fields != q->bounds.n_fields) return p->bounds.n_fields < q->bounds.n_fields;
  return p->index_id < q->index_id;
}
