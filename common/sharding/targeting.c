// Finds the shards that a filter targets. They own either the one chunk of an exact key, or the chunks that overlap the
// filter's bounds.
#include "common/sharding/targeting.h"

#include <stdlib.h>

#include "common/base/string_list.h"
#include "common/query/match/bounds.h"
#include "common/query/match/implied.h"

enum { TARGET_RANGES_MAX = 4000000 }; // MongoDB's limit of combinations (error 17439)

struct collector {
  struct arena *arena;
  struct owner_list owners;
};

static bool target_one(struct arena *a, const struct chunk_map *m, const bson_t *key, bool exact, struct targets *out) {
  struct chunk c;
  chunk_map_find(m, bound_point(a, key), &c);
  *out = (struct targets){.shards = arena_memdup(a, &c.shard, sizeof c.shard), .n = 1, .exact_key = exact};
  return true;
}

static const bson_value_t min_key = {.value_type = BSON_TYPE_MINKEY}, max_key = {.value_type = BSON_TYPE_MAXKEY};

static void remove_bounds(struct arena *a, struct field_bounds *f) {
  f->intervals = arena_alloc(a, sizeof *f->intervals);
  f->intervals[0] = (struct interval){min_key, max_key, true, true};
  f->n = 1;
}

// Removes a field's bounds if they involve strings. The routing table orders strings differently from a collation, so
// such bounds cannot restrict the targets.
static void widen(struct arena *a, struct field_bounds *f) {
  for (size_t i = 0; i < f->n; i++) {
    if (!value_may_collate(&f->intervals[i].low) && !value_may_collate(&f->intervals[i].high)) continue;
    remove_bounds(a, f);
    return;
  }
}

static bool is_point(const struct key *low, const struct key *high) {
  return key_compare(*low, *high) == 0;
}

static struct key encode(struct arena *a, const bson_value_t *v) {
  __attribute__((cleanup(buf_cleanup))) struct buf b = {0};
  key_append(&b, v, false);
  return key_copy(a, &b);
}

// Adds the owners of one range of keys. The fields before `multiplied` are single points, and the field `multiplied`
// contributes its interval i. Each later field contributes the start of its first interval and the end of its last.
static void target_range(struct collector *t, const struct chunk_map *m, const struct index_bounds *b,
                         size_t multiplied, size_t i) {
  __attribute__((cleanup(buf_cleanup))) struct buf low = {0}, high = {0};
  for (size_t f = 0; f < b->n_fields; f++) {
    const struct field_bounds *fb = &b->fields[f];
    const struct interval *first = &fb->intervals[f == multiplied ? i : 0];
    const struct interval *last = &fb->intervals[f == multiplied ? i : fb->n - 1];
    key_append(&low, &first->low, false);
    key_append(&high, &last->high, false);
  }
  // The upper end counts as inclusive, also for `$lt`.
  chunk_map_add_owners(m, (struct shard_point){{low.data, low.len}}, (struct shard_point){{high.data, high.len}},
                       &t->owners);
}

[[nodiscard]] static bool target_bounds(struct collector *t, const struct chunk_map *m, struct index_bounds *b,
                                        bool simple_collation, struct budget *budget, struct error *err) {
  size_t multiplied = 0;
  bool points = true; // all fields so far are fixed
  for (size_t f = 0; f < b->n_fields; f++) {
    struct field_bounds *fb = &b->fields[f];
    if (!simple_collation) widen(t->arena, fb);
    if (fb->n == 0) return true; // nothing can match
    if (!points) continue;
    multiplied = f;
    struct key low = encode(t->arena, &fb->intervals[0].low), high = encode(t->arena, &fb->intervals[0].high);
    points = fb->n == 1 && is_point(&low, &high);
  }
  size_t ranges = b->fields[multiplied].n;
  if (ranges > TARGET_RANGES_MAX)
    return error_set(err, 17439, "The filter has %zu ranges of the shard key, more than %d", ranges, TARGET_RANGES_MAX);
  for (size_t i = 0; i < ranges; i++) {
    target_range(t, m, b, multiplied, i);
    if (!budget_spend(budget, 10, err)) return false;
  }
  return true;
}

bool target_filter(struct arena *a, const struct chunk_map *m, const struct match *filter, bool simple_collation,
                   struct targets *out, struct error *err) {
  const struct shard_key *key = chunk_map_key(m);
  const bson_t *fixed;
  if (shard_key_of_filter(key, a, filter, &fixed) && (simple_collation || !shard_key_filter_has_strings(key, filter)))
    return target_one(a, m, fixed, true, out);
  struct collector t = {.arena = a, .owners = chunk_map_no_owners(m, a)};
  struct index_bounds bounds;
  bounds_build(a, filter, key->pattern, false, &bounds);
  // MongoDB's router derives no bounds from a text search, or from a filter such as {k: {$in: []}}.
  bool in_or, unbounded = match_text(filter, &in_or) || match_always_false(filter);
  for (size_t i = 0; unbounded && i < bounds.n_fields; i++) remove_bounds(a, &bounds.fields[i]);
  if (!target_bounds(&t, m, &bounds, simple_collation, match_budget(filter), err)) return false;
  // The filter is contradictory, but one shard must still produce the empty reply.
  if (t.owners.n == 0) return target_one(a, m, shard_key_global_min(key, a), false, out);
  qsort(t.owners.names, t.owners.n, sizeof *t.owners.names, string_list_compare);
  *out = (struct targets){.shards = t.owners.names, .n = t.owners.n};
  return true;
}
