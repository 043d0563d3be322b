// Chooses an index. See planner.h for the rules.
#include "common/node/plans/planner.h"

#include <stdio.h>
#include <string.h>

#include "common/bson/collation.h"
#include "common/bson/compare.h"
#include "common/bson/doc.h"
#include "common/node/catalog/clustered.h"
#include "common/node/internal.h"
#include "common/node/plans/plan_keys.h"
#include "common/query/geo/near.h"
#include "common/query/index/index_form.h"
#include "common/query/index/wildcard.h"
#include "common/query/match/intervals.h"
#include "common/query/text/text.h"
#include "common/sharding/chunk_map.h"
#include "common/sharding/shard_key.h"

struct candidate {
  const struct index *index;
  bool multikey;
  struct index_bounds bounds;
  size_t points; // leading fields that are fixed to single values or lists of them
  size_t fields;
  bool unique_point;
  bool gives_sort, backward;
  bool suffices;         // keys_suffice()
  const bson_t *pattern; // of a wildcard index: for the path that it answers by; else NULL
};

static size_t n_constrained(const struct candidate *c) {
  return c->bounds.n_constrained - (c->pattern && c->bounds.n_constrained);
}

static bool field_is_points(const struct field_bounds *f) {
  for (size_t i = 0; i < f->n; i++) {
    if (!interval_is_point(&f->intervals[i])) return false;
  }
  return f->n > 0;
}

static bool field_is_fixed(const struct index_bounds *b, size_t field) {
  return field < b->n_fields && b->fields[field].n == 1 && interval_is_point(&b->fields[field].intervals[0]);
}

// The index's order is the sort's when the sort's fields are the index's, in order and all in the same or all in the
// opposite direction; index fields that are fixed to one value may be skipped.
bool plan_gives_sort(const bson_t *index_key, const struct index_bounds *b, const bson_t *sort, bool *backward) {
  bson_iter_t want, have;
  bson_iter_init(&want, sort);
  bson_iter_init(&have, index_key);
  int direction = 0; // of the index against the sort: 1 same, -1 opposite, 0 not known yet
  size_t field = 0;
  bool more = bson_iter_next(&have);
  while (bson_iter_next(&want)) {
    if (!iter_is_number(&want)) return false; // {$meta: ...}
    while (more && strcmp(bson_iter_key(&have), bson_iter_key(&want))) {
      if (!field_is_fixed(b, field)) return false;
      more = bson_iter_next(&have);
      field++;
    }
    if (!more || !iter_is_number(&have)) return false; // a hashed field has no order
    int relation = (iter_i64(&want) < 0 ? -1 : 1) * (iter_i64(&have) < 0 ? -1 : 1);
    if (!field_is_fixed(b, field)) {
      if (direction && direction != relation) return false;
      direction = relation;
    }
    more = bson_iter_next(&have);
    field++;
  }
  *backward = direction < 0;
  return true;
}

static bool lies_within(const struct interval *in, const struct interval *o) {
  int low = value_compare(&o->low, &in->low), high = value_compare(&in->high, &o->high);
  return (low < 0 || (low == 0 && (o->low_inclusive || !in->low_inclusive))) &&
         (high < 0 || (high == 0 && (o->high_inclusive || !in->high_inclusive)));
}

// Whether every interval of `inner` lies within one of `outer`. Both lists are in order, and their intervals apart.
static bool intervals_within(const struct field_bounds *inner, const struct field_bounds *outer) {
  size_t k = 0;
  for (size_t i = 0; i < inner->n; i++) {
    const struct interval *in = &inner->intervals[i];
    while (k + 1 < outer->n && value_compare(&outer->intervals[k].high, &in->low) < 0) k++;
    // The next one has it where this one ends at the point with which it begins.
    bool found = k < outer->n && lies_within(in, &outer->intervals[k]);
    if (!found && !(k + 1 < outer->n && lies_within(in, &outer->intervals[k + 1]))) return false;
  }
  return true;
}

// {path: condition} of a partial index follows from the query when the query's values of the path, each condition taken
// alone (as for an array), lie within the condition's, and those say all of it. {$exists: true} follows from any bounds
// without null.
static bool implies_condition(struct arena *a, const struct match *m, const struct collation *c, const char *path,
                              const bson_t *condition) {
  bson_t *pattern = arena_bson(a);
  BSON_APPEND_INT32(pattern, path, 1);
  struct index_bounds query, wanted;
  if (!bounds_build_by(a, m, c, pattern, true, &query) || !query.n_fields) return false;
  bson_iter_t it, op;
  bson_iter_init_find(&it, condition, path);
  if (BSON_ITER_HOLDS_DOCUMENT(&it) && bson_iter_recurse(&it, &op) && bson_iter_next(&op) &&
      !strcmp(bson_iter_key(&op), "$exists") && bson_iter_as_bool(&op) && !bson_iter_next(&op)) {
    bson_value_t null = value_null();
    struct interval at_null = {.low = null, .high = null, .low_inclusive = true, .high_inclusive = true};
    struct field_bounds missing = {.intervals = &at_null, .n = 1};
    return !intervals_within(&missing, &query.fields[0]);
  }
  struct match *alone = match_parse(a, condition, &(struct match_options){.collation = c}, NULL);
  if (!alone || !bounds_build_by(a, alone, c, pattern, false, &wanted) || !wanted.fields[0].exact) return false;
  return intervals_within(&query.fields[0], &wanted.fields[0]);
}

bool plan_filter_implies(struct arena *a, const struct match *m, const struct collation *c,
                         const bson_t *partial_filter) {
  bson_iter_t it;
  bson_iter_init(&it, partial_filter);
  while (bson_iter_next(&it)) {
    if (bson_iter_key(&it)[0] == '$') return false;
    bson_t *condition = arena_bson(a);
    doc_append_iter(condition, NULL, &it);
    if (!implies_condition(a, m, c, bson_iter_key(&it), condition)) return false;
  }
  return true;
}

// A sparse index lacks the documents without any of its fields; it may answer only what such a document cannot match.
// Bounds of the field's values say so, also for a hashed index, whose own bounds are of hashes.
static bool first_field_excludes_missing(struct arena *a, const struct match *m, const struct index *index,
                                         bool multikey) {
  bson_iter_t first;
  bson_iter_init(&first, index->key);
  if (!bson_iter_next(&first)) return false;
  bson_t *pattern = arena_bson(a);
  BSON_APPEND_INT32(pattern, bson_iter_key(&first), 1);
  struct index_bounds values;
  if (!bounds_build_by(a, m, index->form->collation, pattern, multikey, &values) || !values.n_fields) return false;
  bson_value_t null = value_null();
  struct interval at_null = {.low = null, .high = null, .low_inclusive = true, .high_inclusive = true};
  struct field_bounds missing = {.intervals = &at_null, .n = 1};
  return !intervals_within(&missing, &values.fields[0]);
}

// Whether the filter says something of a field that the index has as places or words (of `path` alone, if it is given):
// others find nothing in it, for documents without them are left out.
static bool bounds_special(const struct index *index, const struct index_bounds *b, const char *path) {
  bson_iter_t it;
  bson_iter_init(&it, index->key);
  for (size_t i = 0; i < b->n_fields && bson_iter_next(&it); i++) {
    struct interval_set set = {b->fields[i].intervals, b->fields[i].n};
    if (BSON_ITER_HOLDS_UTF8(&it) && !intervals_is_all(&set) && (!path || !strcmp(path, b->fields[i].path)))
      return true;
  }
  return false;
}

static bool is_text(const struct index *index) {
  return index->form->type && !strcmp(index->form->type->name, "text");
}

static bool is_special(const struct index *index) {
  const char *type = index->form->type ? index->form->type->name : "";
  return is_text(index) || !strcmp(type, "2dsphere") || !strcmp(type, "2d");
}

// The field that an index must answer for: that of $near, or the words of $text. NULL: any index will do, or none.
static const char *special_path(const struct match *m) {
  bool in_or;
  if (match_near(m)) return match_near(m)->path;
  return match_text(m, &in_or) && !in_or ? "_fts" : NULL;
}

// The fields before the words have to be given.
static bool leads_to_words(const struct index *index, const struct index_bounds *b) {
  for (size_t i = 0; i < b->n_fields && strcmp(b->fields[i].path, "_fts") != 0; i++) {
    if (!field_is_points(&b->fields[i])) return false;
  }
  return true;
}

// Looks at one index. hinted: it is used whatever it offers, also when a sparse or partial one lacks documents that the
// filter matches.
static bool consider(struct arena *a, const struct collection *c, const struct query *q, const struct access *x,
                     const struct index *index, bool hinted, struct candidate *out) {
  *out = (struct candidate){.index = index, .fields = bson_count_keys(index->key)};
  if (!index->ready || index->hidden) return false;
  out->multikey = x && x->view ? view_multikey(x->view, c, index) : index->multikey;
  const struct collation *collation = index->form->collation;
  const char *must = special_path(q->match);
  if (index->form->type == &wildcard_type) {
    if (must || !wildcard_bounds(a, q->match, index->form, hinted, &out->pattern, &out->bounds)) return false;
    while (1 + out->points < out->bounds.n_fields && field_is_points(&out->bounds.fields[1 + out->points]))
      out->points++;
    return !index->partial_filter || hinted || plan_filter_implies(a, q->match, collation, index->partial_filter);
  }
  bool bounded = bounds_build_by(a, q->match, collation, index->key, out->multikey, &out->bounds);
  if (index->partial_filter && !hinted && !plan_filter_implies(a, q->match, collation, index->partial_filter))
    return false;
  if (must && !(bounded && is_special(index) && bounds_special(index, &out->bounds, must))) return false;
  if (is_special(index) && !hinted && !(bounded && bounds_special(index, &out->bounds, NULL))) return false;
  if (is_text(index) && !hinted && !leads_to_words(index, &out->bounds)) return false;
  if (q->sort && !out->multikey) {
    out->gives_sort = collation_same(q->options.collation, collation) &&
                      plan_gives_sort(index->key, &out->bounds, q->sort_spec, &out->backward);
  }
  if (index->sparse && !hinted && !is_special(index) &&
      !(bounded && first_field_excludes_missing(a, q->match, index, out->multikey)))
    return false;
  out->suffices = keys_suffice(q, x, index, &out->bounds, out->multikey);
  if (!bounded) return hinted || out->gives_sort || (out->suffices && keys_lead_to_values(q, index));
  while (out->points < out->bounds.n_fields && field_is_points(&out->bounds.fields[out->points])) out->points++;
  out->unique_point = (index->unique || index->id == 0) && out->points == out->fields;
  return true;
}

static bool better(const struct candidate *x, const struct candidate *y) {
  if (x->unique_point != y->unique_point) return x->unique_point;
  if (x->points != y->points) return x->points > y->points;
  size_t cx = n_constrained(x), cy = n_constrained(y);
  if ((cx > 0) != (cy > 0)) return cx > 0;
  if (cx != cy) return cx > cy;
  if (x->suffices != y->suffices) return x->suffices;
  if (x->gives_sort != y->gives_sort) return x->gives_sort;
  if (x->fields != y->fields) return x->fields < y->fields;
  return x->index->id < y->index->id;
}

const struct index *index_beside(const struct collection *c, const struct index *index) {
  for (size_t i = 0; i < c->n_indexes; i++) {
    if (c->indexes[i] != index && doc_compare(c->indexes[i]->key, index->key) == 0) return c->indexes[i];
  }
  return NULL;
}

static bool hinted_index(struct arena *a, const struct collection *c, const struct query *q, const struct index **out,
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

static bool choose_candidate(struct arena *a, const struct collection *c, const struct query *q, const struct access *x,
                             struct candidate *best, bool *found, struct error *err) {
  *found = false;
  if (q->hint_name || q->hint_key) {
    const struct index *index;
    if (!hinted_index(a, c, q, &index, err)) return false;
    *found = consider(a, c, q, x, index, true, best);
    if (*found || index->form->type != &wildcard_type) return true;
    if (q->min || q->max) return error_set(err, 51174, "The index chosen is not compatible with min/max");
    error_set(err, ERR_NoQueryExecutionPlans,
              "$hint: refusing to build whole-index solution, because it's a wildcard index");
    return error_prefix(err, "error processing query: ns=%s: planner returned error", c->ns);
  }
  if (q->natural) return true;
  for (size_t i = 0; i < c->n_indexes; i++) {
    struct candidate one;
    if (!consider(a, c, q, x, c->indexes[i], false, &one)) continue;
    if (!*found || better(&one, best)) *best = one;
    *found = true;
  }
  return true;
}

static enum ownership_filter place_ownership(struct arena *a, const struct query *q, const struct access *x,
                                             const struct plan *p) {
  if (!x || !x->filtered || !x->owner_map) return OWNERSHIP_NONE;
  const struct shard_key *key = chunk_map_key(x->owner_map);
  const bson_t *fixed;
  // Under a collation other keys than the one that is named match too.
  if (!q->options.collation && shard_key_of_filter(key, a, q->match, &fixed)) return OWNERSHIP_KEY_FIXED;
  if (p->index_name && !p->collated && shard_key_leads(key, p->index_key) && p->covers_filter && !p->multikey) {
    return OWNERSHIP_ON_KEY;
  }
  return OWNERSHIP_ON_DOC;
}

static void plan_use(struct arena *a, const struct query *q, const struct candidate *from, struct plan *out) {
  const struct index *i = from->index;
  out->index_name = arena_strdup(a, i->name);
  out->index_id = i->id;
  out->index_key = from->pattern ? from->pattern : doc_copy(a, i->key);
  out->unique = i->unique;
  out->sparse = i->sparse;
  out->partial = i->partial_filter != NULL;
  out->collated = i->form->collation != NULL;
  out->multikey = from->multikey;
  out->bounds = from->bounds;
  out->covers_filter = out->bounds.covers_filter && !from->multikey;
  out->all_points = out->bounds.all_points;
  out->backward = from->gives_sort && from->backward;
  out->gives_sort = from->gives_sort;
  out->keys_alone = from->suffices && q->counted;
  out->value_fields = from->suffices ? keys_value_fields(q, i) : 0;
  if (out->bounds.n_constrained == 0) return;
  out->n_ranges = bounds_ranges(a, &out->bounds, out->index_key, PLAN_MAX_RANGES, &out->ranges);
  out->empty = out->n_ranges == 0;
}

static bool fits_index(const bson_t *end, const bson_t *key) {
  bson_iter_t x, y;
  bson_iter_init(&x, end);
  bson_iter_init(&y, key);
  while (bson_iter_next(&y))
    if (!bson_iter_next(&x) || strcmp(bson_iter_key(&x), bson_iter_key(&y)) != 0) return false;
  return !bson_iter_next(&x);
}

static struct key encode_end(struct arena *a, const bson_t *end, const struct index_form *f) {
  struct buf encoded __attribute__((cleanup(buf_cleanup))) = {0};
  if (!end) return (struct key){0};
  bson_value_t plain = value_doc(end), value = collation_value(a, f->collation, &plain);
  key_append_doc(&encoded, value_child(a, &value), f->pattern);
  return key_copy(a, &encoded);
}

static bool has_strings(const bson_t *end) {
  bson_iter_t it;
  for (bool more = end && bson_iter_init(&it, end); more && bson_iter_next(&it);) {
    if (BSON_ITER_HOLDS_UTF8(&it) || BSON_ITER_HOLDS_SYMBOL(&it) || BSON_ITER_HOLDS_DOCUMENT(&it) ||
        BSON_ITER_HOLDS_ARRAY(&it))
      return true;
  }
  return false;
}

// The query's min and max take the place of what the filter says of the index: the filter is applied to every document.
static bool plan_ends(struct arena *a, const struct query *q, const struct index_form *f, struct plan *p,
                      struct error *err) {
  bool other = !collation_same(q->options.collation, f->collation) && (has_strings(q->min) || has_strings(q->max));
  if (other || f->type == &wildcard_type || !fits_index(q->min ? q->min : q->max, p->index_key))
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
  p->empty = p->all_points = p->bounds.all_points = false;
  p->covers_filter = match_always_true(q->match);
  return true;
}

// Tells $text which fields and languages the collection's text index has.
static bool bind_text(struct arena *a, const struct collection *c, const struct query *q, struct error *err) {
  bool in_or;
  struct text_query *text = match_text(q->match, &in_or);
  if (!text) return true;
  if (q->hint_name || q->hint_key) return error_set(err, ERR_BadValue, "text and hint not allowed in same query");
  for (size_t i = 0; i < c->n_indexes; i++) {
    if (!is_text(c->indexes[i]) || !c->indexes[i]->ready || c->indexes[i]->hidden) continue;
    text_query_bind(text, text_fields_read(a, doc_copy(a, c->indexes[i]->spec)));
    return true;
  }
  return error_set(err, ERR_IndexNotFound, "text index required for $text query");
}

// false: there is no $or, or an alternative that no index bounds.
static bool plan_branches(struct arena *a, const struct collection *c, const struct query *q, const struct access *x,
                          struct plan *out) {
  bool in_or;
  size_t n;
  if (q->hint_name || q->hint_key || q->natural || match_near(q->match) || match_text(q->match, &in_or)) return false;
  struct match **either = match_alternatives(a, q->match, &n);
  if (!either || n > PLAN_MAX_BRANCHES) return false;
  // What stands beside the $or is looked at for each of them, while others wait.
  if (!match_is_or(q->match) && n * q->filter->len > PLAN_MAX_BYTES) return false;
  struct plan *branches = arena_zalloc(a, n * sizeof *branches);
  for (size_t i = 0; i < n; i++) {
    struct query one = {.filter = q->filter, .match = either[i], .options = q->options};
    struct candidate best;
    bool found;
    struct error ignored; // only a hint can be wrong
    if (!choose_candidate(a, c, &one, x, &best, &found, &ignored) || !found || !best.bounds.n_constrained) return false;
    plan_use(a, &one, &best, &branches[i]);
  }
  out->branches = branches;
  out->n_branches = n;
  return true;
}

bool plan_choose(struct arena *a, const struct collection *c, const struct query *q, const struct access *x,
                 struct plan *out, struct error *err) {
  *out = (struct plan){0};
  struct candidate best;
  bool found;
  bool ends = q->min || q->max;
  if (ends && !q->hint_name && !q->hint_key)
    return error_set(err, ERR_NoQueryExecutionPlans, "%s",
                     q->natural ? "min and max are incompatible with $natural"
                                : "When using min()/max() a hint of which index to use must be provided");
  if (special_path(q->match) && q->natural)
    return error_set(err, ERR_BadValue, "geoNear and text expressions are not allowed with $natural");
  if (!bind_text(a, c, q, err) || !choose_candidate(a, c, q, x, &best, &found, err)) return false;
  const struct near *near = match_near(q->match);
  if (!found && special_path(q->match))
    return error_set(err, ERR_NoQueryExecutionPlans,
                     "error processing query: ns=%s: planner returned error :: caused by :: %s", c->ns,
                     near ? "unable to find index for $geoNear query"
                          : "failed to use text index to satisfy $text query (if text index is compound, are equality "
                            "predicates given for all prefix fields?)");
  if (found) {
    plan_use(a, q, &best, out);
    if (ends && !plan_ends(a, q, best.index->form, out, err)) return false;
  } else {
    if (!plan_branches(a, c, q, x, out) && clustered_is(c))
      plan_use(a, q, &(struct candidate){.index = c->indexes[0]}, out);
    out->backward = q->natural < 0;
    out->covers_filter = match_always_true(q->match);
  }
  out->by_order = out->gives_sort || out->value_fields || q->natural || (!found && !out->n_branches && clustered_is(c));
  out->needs_sort = q->sort && !out->gives_sort;
  out->near = near;
  out->by_distance = near && !q->sort;
  out->ownership = place_ownership(a, q, x, out);
  return true;
}

void plan_note(struct request *r, const struct plan *p) {
  char text[REQUEST_PLANS] = "IXSCAN {";
  size_t len = strlen(text);
  bson_iter_t it;
  if (p->empty || !p->index_name) {
    request_note_plan(r, p->empty ? "EOF" : "COLLSCAN");
    return;
  }
  for (bool more = bson_iter_init(&it, p->index_key); more && bson_iter_next(&it) && len < sizeof text;) {
    const char *comma = len > strlen("IXSCAN {") ? "," : "", *name = bson_iter_key(&it);
    size_t room = sizeof text - len;
    len += (size_t)(BSON_ITER_HOLDS_UTF8(&it)
                        ? snprintf(text + len, room, "%s %s: \"%s\"", comma, name, bson_iter_utf8(&it, NULL))
                        : snprintf(text + len, room, "%s %s: %lld", comma, name, (long long)iter_i64(&it)));
  }
  if (len < sizeof text) (void)snprintf(text + len, sizeof text - len, " }");
  request_note_plan(r, text);
}

bool plan_scan(const struct collection *c, const struct plan *p, struct scan_spec *out, struct error *err) {
  *out = (struct scan_spec){
      .ranges = p->ranges, .n_ranges = p->n_ranges, .backward = p->backward, .by_order = p->by_order};
  for (size_t i = 0; p->index_name && i < c->n_indexes && !out->index; i++) {
    if (c->indexes[i]->id == p->index_id && c->indexes[i]->ready) out->index = c->indexes[i];
  }
  return out->index || !p->index_name ||
         error_set(err, ERR_QueryPlanKilled, "query plan killed :: index '%s' dropped", p->index_name);
}
