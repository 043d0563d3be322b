// Derives the intervals of each field of a key pattern from a filter's tree.
//
// The tree is walked once. Each node yields a set of values for each field of the pattern, which is a superset of the
// values in the documents that satisfy the node. If a node has no condition on a field, or one that intervals cannot
// express, the set contains all values.
#include "common/query/match/bounds.h"

#include <string.h>

#include "common/bson/collation.h"
#include "common/bson/compare.h"
#include "common/bson/hash.h"
#include "common/bson/index_keys.h"
#include "common/bson/key_fields.h"
#include "common/query/match/bounds_geo.h"
#include "common/query/match/bounds_leaf.h"
#include "common/query/match/match_internal.h"
#include "common/query/match/match_part.h"
#include "common/query/values.h"

struct field_set {
  struct interval_set set;
  bool touched; // there is a condition on the field
  bool exact;   // the set expresses that condition exactly
};

// The sets of all fields for one node.
struct node_bounds {
  struct field_set *fields;
  bool covers; // the sets together are equivalent to the node
};

struct builder {
  struct arena *arena;
  const struct match *match;
  size_t n_fields;
  const int *directions;
  const char *const *kinds; // for each field, a type such as "hashed" or "2dsphere", or NULL if it has a direction
  const char *const *paths;
  const uint8_t *arrays; // for each field, its array components (struct key_traits); NULL if unknown
  bool multikey;         // the index contains arrays; used if `arrays` is NULL
  bool has_positions;    // a path of a multikey index may name an array element
  size_t choice, *conflicts;
  size_t *combined; // the number of intervals that were intersected or united so far
  bool in_expression;
  const struct collation *collation; // the collation of the keys; NULL = simple
  bool same_collation;               // the match has the same collation
};

// --- arrays ---

// Returns a bit for each component of a field's path that may be an array, except those that an $elemMatch has already
// entered. `rest` is the part of the path below that $elemMatch.
static unsigned open_arrays(const struct builder *b, size_t field, const char *rest) {
  if (!rest || !*rest) return 0;
  unsigned arrays = b->arrays ? b->arrays[field] : b->multikey ? UINT8_MAX : 0;
  size_t entered = 0;
  for (const char *c = b->paths[field]; arrays && c < rest; c++) entered += *c == '.';
  return arrays & ~(key_array_bit(entered) - 1u);
}

// Returns whether all arrays on the fields' paths are known. A shard key has none.
static bool knows_arrays(const struct builder *b) {
  return b->arrays || b->match->runtime->for_targeting;
}

// Returns a bit for each leading component that the two paths share.
static unsigned common_components(const char *x, const char *y) {
  unsigned common = 0;
  for (size_t i = 0;; i++) {
    size_t n = strcspn(x, ".");
    if (n != strcspn(y, ".") || memcmp(x, y, n) != 0) return common;
    common |= key_array_bit(i);
    if (!x[n] || !y[n]) return common;
    x += n + 1;
    y += n + 1;
  }
}

// --- nodes ---

static struct node_bounds silent(const struct builder *b, bool covers) {
  struct node_bounds out = {arena_alloc(b->arena, b->n_fields * sizeof *out.fields), covers};
  for (size_t i = 0; i < b->n_fields; i++) out.fields[i] = (struct field_set){intervals_all(b->arena), false, true};
  return out;
}

static struct node_bounds contradiction(const struct builder *b) {
  struct node_bounds out = silent(b, true);
  for (size_t i = 0; i < b->n_fields; i++) out.fields[i] = (struct field_set){{NULL, 0}, true, true};
  return out;
}

static bool is_contradiction(const struct builder *b, const struct node_bounds *n) {
  for (size_t i = 0; i < b->n_fields; i++) {
    if (n->fields[i].set.n == 0) return true;
  }
  return false;
}

// `paths` holds the paths of the pattern's fields, relative to the value against which the node is evaluated. An entry
// is NULL if its field does not lie below that value.
static struct node_bounds node_bounds(const struct builder *b, const struct match_node *n, const char *const *paths);

static bool has_text(const bson_value_t *v) {
  return value_canonical_type(v->value_type) == value_canonical_type(BSON_TYPE_UTF8) || value_is_doc(v) ||
         value_is_array(v);
}

// Returns true if a leaf compares strings, or values that may contain strings. Regular expressions do not count,
// because no collation affects them.
static bool speaks_of_text(const struct match_node *n) {
  for (size_t i = 0; i < n->n_in; i++) {
    if (has_text(&n->in[i])) return true;
  }
  return (n->kind == MATCH_EQ || (n->kind >= MATCH_LTE && n->kind <= MATCH_GTE)) && has_text(&n->value);
}

// Returns the leaf with its operands converted by the index's collation, as the keys are.
static const struct match_node *collated(const struct builder *b, const struct match_node *n) {
  if (!b->collation || !speaks_of_text(n)) return n;
  struct match_node *out = arena_memdup(b->arena, n, sizeof *n);
  if (n->kind != MATCH_IN) out->value = collation_value(b->arena, b->collation, &n->value);
  out->in = arena_alloc(b->arena, n->n_in * sizeof *out->in);
  for (size_t i = 0; i < n->n_in; i++) out->in[i] = collation_value(b->arena, b->collation, &n->in[i]);
  return out;
}

static struct node_bounds leaf_bounds(const struct builder *b, const struct match_node *n, const char *const *paths) {
  struct node_bounds out = silent(b, false);
  for (size_t i = 0; i < b->n_fields; i++) {
    if (!paths[i] || strcmp(paths[i], n->path) != 0) continue;
    struct field_set *f = &out.fields[i];
    if (b->kinds[i] && strcmp(b->kinds[i], "hashed") != 0) {
      if (n->kind == MATCH_GEO && match_planning_is_late(b->match)) continue;
      f->touched = bounds_of_place(b->arena, b->kinds[i], n, &f->set);
      f->exact = false;
      continue;
    }
    f->touched = true;
    f->exact = false;
    if (!b->same_collation && speaks_of_text(n)) continue; // the index sorts strings by another collation
    const struct match_node *leaf = collated(b, n);
    if (b->in_expression && n->kind != MATCH_EQ && n->kind != MATCH_IN && !knows_arrays(b)) continue;
    // MongoDB's router does not hash the values inside $elemMatch.
    if (b->match->runtime->for_targeting && !b->directions[i] && paths != b->paths) continue;
    struct leaf_field field = {.arena = b->arena,
                               .collated = b->collation != NULL,
                               .arrays = b->arrays ? b->arrays[i] : b->multikey,
                               .null_is_exact = b->arrays && !strchr(b->paths[i], '.'),
                               .of_expression = b->in_expression};
    f->set = b->directions[i] == 0 ? bounds_of_hashes(b->arena, leaf) : bounds_of_leaf(&field, leaf, &f->exact);
    out.covers = f->exact;
  }
  return out;
}

enum { POINTS = 3 };

// Ranks how much a set narrows a scan. Points rank highest, followed by intervals that are bounded at both ends.
static int narrowness(const struct interval_set *s) {
  if (intervals_is_all(s)) return 0;
  if (intervals_are_points(s)) return POINTS;
  return s->list[0].low.value_type != BSON_TYPE_MINKEY && s->list[s->n - 1].high.value_type != BSON_TYPE_MAXKEY ? 2 : 1;
}

// Counts the work of combining `n` intervals. Returns false if the work would exceed its limit, and the caller then
// keeps wider bounds. Planning cannot yield, and a filter can make it combine a large set again and again.
static bool may_combine(const struct builder *b, size_t n) {
  enum { MOST_COMBINED = 1 << 20 };
  if (*b->combined + n > MOST_COMBINED) return false;
  *b->combined += n;
  return true;
}

// Combines the set `by` of a further condition with the field's set so far. If the field may hold arrays, different
// elements can satisfy the two conditions, so only one of the sets may be used. Returns true if `by` was chosen in that
// case.
static bool narrow(const struct builder *b, struct field_set *to, const struct field_set *by, bool intersect) {
  if (!by->touched) return false;
  if (!to->touched) {
    *to = *by;
    return true;
  }
  if (intersect && !may_combine(b, to->set.n + by->set.n)) {
    if (narrowness(&by->set) == POINTS && by->set.n < to->set.n) to->set = by->set;
    to->exact = false;
    return false;
  }
  if (intersect) {
    to->set = intervals_intersect(b->arena, &to->set, &by->set);
    to->exact &= by->exact;
    return false;
  }
  size_t conflict = ++*b->conflicts;
  bool better = b->choice ? b->choice == conflict + 1 : narrowness(&by->set) > narrowness(&to->set);
  if (better) to->set = by->set;
  to->exact = false;
  return better;
}

// Different elements of an array `a` can satisfy conditions on "a.b" and "a.c", and their keys are then in different
// index entries. Only the first such field may therefore keep its bounds. from[k] identifies the condition that gave
// field k its set.
static void separate(const struct builder *b, struct field_set *fields, const char *const *paths, const size_t *from) {
  for (size_t k = 1; k < b->n_fields; k++) {
    for (size_t i = 0; i < k && fields[k].touched; i++) {
      if (!fields[i].touched || from[i] == from[k]) continue;
      if (!(open_arrays(b, i, paths[i]) & common_components(b->paths[i], b->paths[k]))) continue;
      fields[k].set = intervals_all(b->arena);
      fields[k].exact = false;
      break;
    }
  }
}

static struct node_bounds and_bounds(const struct builder *b, const struct match_node *n, const char *const *paths) {
  struct node_bounds out = silent(b, true);
  size_t *from = arena_zalloc(b->arena, b->n_fields * sizeof *from);
  for (size_t i = 0; i < n->n; i++) {
    struct node_bounds child = node_bounds(b, n->children[i], paths);
    out.covers &= child.covers;
    for (size_t k = 0; k < b->n_fields; k++) {
      if (narrow(b, &out.fields[k], &child.fields[k], !open_arrays(b, k, paths[k]))) from[k] = i;
    }
  }
  separate(b, out.fields, paths, from);
  for (size_t k = 0; k < b->n_fields; k++) out.covers &= out.fields[k].exact;
  return out;
}

static struct node_bounds or_bounds(const struct builder *b, const struct match_node *n, const char *const *paths) {
  struct node_bounds out = silent(b, true);
  struct interval_set **sets = arena_alloc(b->arena, b->n_fields * sizeof(struct interval_set *));
  for (size_t k = 0; k < b->n_fields; k++) sets[k] = arena_alloc(b->arena, n->n * sizeof **sets);
  size_t branches = 0, touched = 0;
  for (size_t i = 0; i < n->n; i++) {
    struct node_bounds child = node_bounds(b, n->children[i], paths);
    out.covers &= child.covers;
    if (is_contradiction(b, &child)) continue; // a branch that nothing satisfies adds nothing
    for (size_t k = 0; k < b->n_fields; k++) {
      sets[k][branches] = child.fields[k].set;
      out.fields[k].touched |= child.fields[k].touched;
      out.fields[k].exact &= child.fields[k].exact;
    }
    branches++;
  }
  if (!branches) return contradiction(b);
  for (size_t k = 0; k < b->n_fields; k++) {
    size_t intervals = 0;
    for (size_t i = 0; i < branches; i++) intervals += sets[k][i].n;
    // Uniting one interval from each branch is linear in the filter, so only the further ones count.
    if (intervals <= branches || may_combine(b, intervals - branches))
      out.fields[k].set = intervals_union(b->arena, sets[k], branches);
    else
      out.covers = out.fields[k].exact = false;
    touched += out.fields[k].touched;
  }
  // If the branches restrict several fields, the bounds are inexact, because the product of the unions is larger than
  // the union of the products.
  for (size_t k = 0; k < b->n_fields && touched > 1; k++) out.fields[k].exact &= !out.fields[k].touched;
  out.covers &= touched <= 1;
  return out;
}

static struct interval_set key_of_missing(const struct builder *b, size_t field) {
  bson_value_t null = value_null();
  struct interval key = interval_point(b->directions[field] ? null : value_int64(bson_hash64(&null, 0)));
  return intervals_from(b->arena, &key, 1);
}

// Returns the bounds of a negation. They are the complement of the condition's set if that set is exact. For a negated
// $exists, they are the key of a missing field, which is null.
static struct node_bounds not_bounds(const struct builder *b, const struct match_node *n, const char *const *paths) {
  const struct match_node *child = n->children[0];
  struct node_bounds out = silent(b, false);
  bool simple =
      child->kind == MATCH_EQ || child->kind == MATCH_IN || (child->kind >= MATCH_LTE && child->kind <= MATCH_GTE);
  if (!simple) {
    const char *path = n->path ? n->path : child->path;
    for (size_t i = 0; path && i < b->n_fields; i++) {
      if (!paths[i] || strcmp(paths[i], path) != 0) continue;
      out.fields[i].touched = true;
      out.fields[i].exact = false;
      if (child->kind == MATCH_EXISTS && knows_arrays(b)) out.fields[i].set = key_of_missing(b, i);
    }
    return out;
  }
  struct node_bounds inner = leaf_bounds(b, child, paths);
  for (size_t i = 0; i < b->n_fields; i++) {
    struct field_set *f = &out.fields[i];
    if (!inner.fields[i].touched) continue;
    f->touched = true;
    // The key of {a: [[1]]} for "a.0" is 1, although the document matches {"a.0": {$ne: 1}}.
    f->exact = inner.fields[i].exact && !b->has_positions;
    if (f->exact) f->set = intervals_complement(b->arena, &inner.fields[i].set);
    // In an array, another element may have the excluded value, so the document must still be tested.
    if (open_arrays(b, i, paths[i])) inner.covers = f->exact = false;
  }
  out.covers = inner.covers;
  return out;
}

// Returns the bounds of an $elemMatch on documents, whose children have paths relative to the array.
static struct node_bounds elem_object_bounds(const struct builder *b, const struct match_node *n,
                                             const char *const *paths) {
  const char **below = arena_alloc(b->arena, b->n_fields * sizeof *below);
  size_t len = strlen(n->path);
  for (size_t i = 0; i < b->n_fields; i++) {
    bool inside = paths[i] && strncmp(paths[i], n->path, len) == 0 && paths[i][len] == '.';
    below[i] = inside ? paths[i] + len + 1 : NULL;
  }
  return node_bounds(b, n->children[0], below);
}

// Returns the bounds of an $elemMatch on values. All children apply to the same element, so their sets may be
// intersected.
static struct node_bounds elem_value_bounds(const struct builder *b, const struct match_node *n,
                                            const char *const *paths) {
  const char **self = arena_alloc(b->arena, b->n_fields * sizeof *self);
  for (size_t i = 0; i < b->n_fields; i++) {
    // A nested $elemMatch gives no bounds, because a nested array is indexed as a single key.
    self[i] = paths[i] && *paths[i] && strcmp(paths[i], n->path) == 0 ? "" : NULL;
  }
  return and_bounds(b, n, self);
}

static struct node_bounds expr_bounds(const struct builder *b, const struct match_node *n, const char *const *paths) {
  struct builder inside = *b;
  inside.in_expression = true;
  return and_bounds(&inside, n, paths);
}

static struct node_bounds node_bounds(const struct builder *b, const struct match_node *n, const char *const *paths) {
  struct node_bounds out;
  switch (n->kind) {
  case MATCH_AND: return and_bounds(b, n, paths);
  case MATCH_OR: return or_bounds(b, n, paths);
  case MATCH_NOT: return not_bounds(b, n, paths);
  case MATCH_TRUE: return silent(b, true);
  case MATCH_NOR: return n->n == 1 ? not_bounds(b, n, paths) : silent(b, false); // as in MongoDB
  case MATCH_SCHEMA: return silent(b, false);
  case MATCH_EXPR: out = expr_bounds(b, n, paths); break;
  case MATCH_FALSE: return contradiction(b);
  case MATCH_IN: return match_node_always_false(n) ? contradiction(b) : leaf_bounds(b, n, paths);
  case MATCH_ELEM_OBJECT: out = elem_object_bounds(b, n, paths); break;
  case MATCH_ELEM_VALUE: out = elem_value_bounds(b, n, paths); break;
  default: return leaf_bounds(b, n, paths);
  }
  // These bounds are never exact. An interval cannot express that $elemMatch requires an array, or that $expr
  // distinguishes null from a missing field.
  out.covers = false;
  for (size_t i = 0; i < b->n_fields; i++) out.fields[i].exact &= !out.fields[i].touched;
  return out;
}

// --- the result ---

// The bounds fit if they consist of single values followed by one field with any intervals. If those intervals are
// points, the next field may have one interval too. All later fields must be unbounded.
bool bounds_fit_ranges(const struct index_bounds *b) {
  size_t i = 0;
  while (i < b->n_fields && b->fields[i].n == 1 && interval_is_point(&b->fields[i].intervals[0])) i++;
  if (i < b->n_fields) {
    struct interval_set s = {b->fields[i].intervals, b->fields[i].n};
    i++;
    if (intervals_are_points(&s) && i < b->n_fields && b->fields[i].n == 1) i++;
  }
  for (; i < b->n_fields; i++) {
    struct interval_set s = {b->fields[i].intervals, b->fields[i].n};
    if (!intervals_is_all(&s)) return false;
  }
  return true;
}

static void summarize(struct index_bounds *out) {
  out->all_points = true;
  bool leading = true;
  for (size_t i = 0; i < out->n_fields; i++) {
    struct interval_set s = {out->fields[i].intervals, out->fields[i].n};
    leading &= !intervals_is_all(&s);
    out->n_constrained += leading;
    out->all_points &= s.n == 1 && interval_is_point(&s.list[0]);
  }
  out->covers_filter &= bounds_fit_ranges(out);
}

static bool build(struct arena *a, const struct match *m, const struct bounds_index *index, bool multikey,
                  struct index_bounds *out) {
  const bson_t *pattern = index->pattern;
  *out = (struct index_bounds){.n_fields = bson_count_keys(pattern)};
  out->fields = arena_zalloc(a, out->n_fields * sizeof *out->fields);
  int *directions = arena_alloc(a, out->n_fields * sizeof *directions);
  const char **kinds = arena_alloc(a, out->n_fields * sizeof *kinds);
  const char **paths = arena_alloc(a, out->n_fields * sizeof *paths);
  size_t i = 0;
  bson_iter_t it = doc_iter(pattern);
  for (; bson_iter_next(&it); i++) {
    paths[i] = arena_strdup(a, bson_iter_key(&it));
    // The stored keys truncate a direction in the same way, so -0.5 is ascending (common/bson/index_keys.c).
    directions[i] = BSON_ITER_HOLDS_UTF8(&it) ? 0 : iter_i64(&it) < 0 ? -1 : 1;
    kinds[i] = BSON_ITER_HOLDS_UTF8(&it) ? arena_strdup(a, bson_iter_utf8(&it, NULL)) : NULL;
  }
  size_t combined = 0;
  struct builder b = {.arena = a,
                      .match = m,
                      .combined = &combined,
                      .n_fields = out->n_fields,
                      .directions = directions,
                      .kinds = kinds,
                      .paths = paths,
                      .arrays = index->arrays,
                      .multikey = multikey,
                      .has_positions = multikey && index_has_positions(pattern),
                      .choice = index->choice,
                      .conflicts = &out->conflicts,
                      .collation = index->collation,
                      .same_collation = collation_same(m->runtime->collation, index->collation)};
  struct node_bounds root = node_bounds(&b, m->root, paths);
  for (i = 0; i < out->n_fields; i++) {
    const struct field_set *f = &root.fields[i];
    out->fields[i] = (struct field_bounds){paths[i], directions[i], f->set.list, f->set.n, f->exact};
  }
  out->exact = out->covers_filter = root.covers && !multikey;
  summarize(out);
  return out->n_constrained > 0;
}

bool bounds_build(struct arena *a, const struct match *m, const bson_t *pattern, bool multikey,
                  struct index_bounds *out) {
  return bounds_build_by(a, m, NULL, pattern, multikey, out);
}

bool bounds_build_by(struct arena *a, const struct match *m, const struct collation *c, const bson_t *pattern,
                     bool multikey, struct index_bounds *out) {
  return build(a, m, &(struct bounds_index){.pattern = pattern, .collation = c}, multikey, out);
}

bool bounds_build_for(struct arena *a, const struct match *m, const struct bounds_index *index,
                      struct index_bounds *out) {
  return build(a, m, index, false, out);
}
