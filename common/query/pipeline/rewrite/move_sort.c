// Moves $sort, $skip, $limit and $sample forward, so that an index can serve them and later stages get fewer documents.
#include <stdckdint.h>

#include "common/base/invariant.h"
#include "common/bson/compare.h"
#include "common/query/pipeline/rewrite/internal.h"
#include "common/query/variables.h"

// --- limits ---

static bool is_paging(const struct rewrite *r, size_t at) {
  return rewrite_is(r, at, "$limit") || rewrite_is(r, at, "$skip");
}

// Returns the number of documents that the $skip and $limit stages from `at` on read, or 0 if there is no limit.
static int64_t limit_from(const struct rewrite *r, size_t at) {
  for (int64_t sum = 0; is_paging(r, at) && value_is_number(&r->stages[at].spec); at++) {
    if (ckd_add(&sum, sum, value_i64(&r->stages[at].spec))) break;
    if (rewrite_is(r, at, "$limit")) return sum;
  }
  return 0;
}

// Returns the earliest position from which all stages up to `at` keep the order and drop no document.
static size_t earliest(const struct rewrite *r, size_t at, bool may_multiply) {
  for (; at; at--) {
    struct stage_effect e = stage_effect(&r->stages[at - 1]);
    if (!e.keeps_order || !(e.output == OUTPUT_ONE || (may_multiply && e.output == OUTPUT_ONE_OR_MORE))) break;
  }
  return at;
}

// Adds a $limit at `at`. Returns false if it is not needed, or if the pipeline is full.
static bool add_limit(struct rewrite *r, size_t at, int64_t limit) {
  if (!limit || r->n >= REWRITE_MAX_STAGES) return false;
  if (rewrite_is(r, at - 1, "$limit") && limit_from(r, at - 1) <= limit) return false;
  INVARIANT(!stage_unwinds_join(r, at));
  rewrite_insert(r, at, (struct rewrite_stage){"$limit", value_int64(limit)});
  return true;
}

void move_limits(struct rewrite *r) {
  for (size_t i = 1; i < r->n; i++) {
    size_t to = is_paging(r, i) || rewrite_is(r, i, "$sample") ? earliest(r, i, false) : i;
    if (to < i) rewrite_insert(r, to, rewrite_remove(r, i));
  }
  // If every document has at least one result, the first n results come from the first n documents.
  for (size_t i = 1; i < r->n; i++) {
    size_t to = is_paging(r, i) ? earliest(r, i, true) : i;
    if (to < i && add_limit(r, to, limit_from(r, i))) i++;
  }
}

// --- sorts ---

static bool keeps_path(struct rewrite *r, size_t at, const char *path) {
  return stage_trace(r, at, &path) == FIELD_UNTOUCHED;
}

static bool keeps_sorted(struct rewrite *r, size_t at, const bson_value_t *pattern) {
  bson_iter_t it;
  if (!stage_effect(&r->stages[at]).keeps_order || !rewrite_spend(r, spec_bytes(pattern))) return false;
  for (spec_open(pattern, &it); bson_iter_next(&it);) {
    if (!iter_is_number(&it) || !keeps_path(r, at, bson_iter_key(&it))) return false;
  }
  return true;
}

static bool is_prefix(const bson_value_t *pattern, const bson_value_t *of) {
  bson_iter_t it, other;
  spec_open(of, &other);
  for (spec_open(pattern, &it); bson_iter_next(&it);) {
    if (!bson_iter_next(&other) || strcmp(bson_iter_key(&it), bson_iter_key(&other)) != 0 ||
        value_compare(bson_iter_value(&it), bson_iter_value(&other)) != 0)
      return false;
  }
  return true;
}

static bool input_is_sorted(struct rewrite *r, size_t at) {
  const bson_value_t *pattern = &r->stages[at].spec;
  while (at && keeps_sorted(r, at - 1, pattern)) at--;
  return rewrite_is(r, at - 1, "$sort") && is_prefix(pattern, &r->stages[at - 1].spec);
}

// A sort fails if two of its fields are arrays, or if a position is ambiguous. A stored _id is not an array.
static bool sort_may_fail(struct rewrite *r, size_t at) {
  size_t arrays = 0, kept = 0;
  bson_iter_t it;
  while (kept < at && !rewrite_is(r, kept, "$unionWith") && keeps_path(r, kept, "_id")) kept++;
  for (spec_open(&r->stages[at].spec, &it); bson_iter_next(&it);) {
    if (path_has_position(bson_iter_key(&it))) return true;
    arrays += !r->has_plain_ids || kept < at || strcmp(bson_iter_key(&it), "_id") != 0;
  }
  return arrays > 1;
}

// Returns true if the stages from `from` up to `to` keep the fields that the guard reads.
static bool keeps_guard(struct rewrite *r, size_t from, size_t to) {
  while (from < to && keeps_path(r, from, unwound_path(&r->stages[to].spec))) from++;
  return from == to;
}

// Collects the guards of the stages from `from` up to `to`. Returns false if these stages may drop further documents.
static bool collect_guards(struct rewrite *r, size_t from, size_t to, struct bson_array *guards) {
  *guards = (struct bson_array){.bson = arena_bson(r->arena)};
  for (size_t i = from; i < to; i++) {
    if (stage_effect(&r->stages[i]).output != OUTPUT_ANY) continue;
    const bson_t *guard = keeps_guard(r, from, i) ? stage_guard(r, i) : NULL;
    if (!guard) return false;
    bson_array_add(guards, guard);
  }
  return true;
}

static bool admits_sort(struct rewrite *r, size_t at, const bson_value_t *pattern) {
  return stage_effect(&r->stages[at]).admits_sort && !stage_unwinds_join(r, at) && keeps_sorted(r, at, pattern);
}

// Moves the $sort at `at`, and removes a $sort directly before its new place.
//
// With guards (rewrite.h) in front of it, the sort receives only the documents that it would have received anyway. It
// then cannot fail on other documents, and it can keep its limit, which bounds its memory.
static void advance_sort(struct rewrite *r, size_t at) {
  size_t to = at;
  while (to && r->n < REWRITE_MAX_STAGES - 1 && admits_sort(r, to - 1, &r->stages[at].spec)) to--;
  struct bson_array guards = {0};
  int64_t limit = limit_from(r, at + 1);
  bool may_fail = to < at && sort_may_fail(r, at);
  if (to < at && (limit || may_fail) && !collect_guards(r, to, at, &guards)) {
    if (may_fail || !r->may_spill) return;
    limit = guards.n = 0;
  }
  bool limit_can_follow = earliest(r, at, false) <= to;
  rewrite_insert(r, to, rewrite_remove(r, at));
  if (!limit_can_follow) (void)add_limit(r, to + 1, limit);
  if (rewrite_is(r, to - 1, "$sort")) (void)rewrite_remove(r, --to); // the order of ties is unspecified
  if (guards.n)
    rewrite_insert(r, to, (struct rewrite_stage){"$match", value_doc(spec_join(r->arena, "$and", &guards))});
}

void move_sorts(struct rewrite *r) {
  if (r->vars && r->vars->metadata->asked[META_SORT_KEY]) return;
  // The position is counted from the end, because only the stages up to the $sort change.
  for (size_t left = r->n - 1; left; left--) {
    size_t at = r->n - left;
    if (!rewrite_is(r, at, "$sort")) continue;
    if (stage_effect(&r->stages[at - 1]).output == OUTPUT_DEPENDENT && input_is_sorted(r, at))
      (void)rewrite_remove(r, at);
    else
      advance_sort(r, at);
  }
}
