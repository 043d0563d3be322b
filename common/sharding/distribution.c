// Chooses the split points of a resharded collection, and the shard of each chunk.
#include "common/sharding/distribution.h"

#include <stdlib.h>
#include <string.h>

#include "common/base/budget.h"
#include "common/bson/compare.h"
#include "common/bson/doc.h"

enum {
  USUAL_CHUNKS = 90,
  MOST_CHUNKS = 8192,
  SAMPLES_A_CHUNK = 10,
  LEAST_SAMPLES = 2000,
  MOST_SAMPLES = 100000, // the coordinator sorts them in memory
  NO_CHUNKS = 4952602,   // MongoDB's code without a name
};

// --- the request ---

// A prefix of the key is completed with MinKey.
[[nodiscard]] static bool parse_bound(struct arena *a, const struct shard_key *key, const bson_t *range,
                                      const char *field, const bson_t **out, struct error *err) {
  bson_t given;
  bson_iter_t it;
  size_t n = 0;
  if (!doc_doc(range, field, &given))
    return error_set(err, ERR_InvalidOptions, "The range %s needs both min and max", doc_text(a, range));
  bool fits = !bson_empty(&given);
  for (bson_iter_init(&it, &given); fits && bson_iter_next(&it); n++) {
    bool hash = BSON_ITER_HOLDS_INT64(&it) || BSON_ITER_HOLDS_MINKEY(&it) || BSON_ITER_HOLDS_MAXKEY(&it);
    fits = n < key->n && !strcmp(bson_iter_key(&it), key->paths[n]) && (hash || key->hashed != (int)n);
  }
  if (fits) *out = shard_key_extend(key, a, &given, false);
  return (fits && shard_key_is_bound(key, *out)) ||
         error_set(err, ERR_InvalidOptions, "%s is not a valid bound of the shard key %s", doc_text(a, &given),
                   doc_text(a, key->pattern));
}

[[nodiscard]] static bool parse_range(struct arena *a, const struct shard_key *key, const bson_t *range,
                                      const bson_t **min, const bson_t **max, struct error *err) {
  if (!parse_bound(a, key, range, "min", min, err) || !parse_bound(a, key, range, "max", max, err)) return false;
  return doc_compare_values(*min, *max) < 0 ||
         error_set(err, ERR_BadValue, "The range %s is empty", range_text(a, *min, *max));
}

static int zone_order(const void *a, const void *b) {
  return doc_compare_values(((const struct tag_type *)a)->min, ((const struct tag_type *)b)->min);
}

[[nodiscard]] static bool parse_zones(struct arena *a, const bson_t *list, struct distribution *d, struct error *err) {
  d->zones = arena_zalloc(a, bson_count_keys(list) * sizeof *d->zones);
  for (bson_iter_t it = doc_iter(list); bson_iter_next(&it);) {
    struct tag_type *z = &d->zones[d->n_zones++];
    const bson_t *zone = ITER_DOC(&it);
    z->tag = doc_str(zone, "zone", NULL);
    if (!z->tag) return error_set(err, ERR_BadValue, "Each of zones must be {zone, min, max}");
    if (!parse_range(a, d->key, zone, &z->min, &z->max, err)) return false;
  }
  qsort(d->zones, d->n_zones, sizeof *d->zones, zone_order);
  for (size_t i = 1; i < d->n_zones; i++)
    if (doc_compare_values(d->zones[i - 1].max, d->zones[i].min) > 0)
      return error_set(err, ERR_BadValue, "Zone ranges must not overlap");
  return true;
}

static bool has_bounds(const struct distribution *d) {
  return d->n_wanted && d->wanted[0].min;
}

static int chunk_order(const void *a, const void *b) {
  return doc_compare_values(((const struct initial_chunk *)a)->min, ((const struct initial_chunk *)b)->min);
}

[[nodiscard]] static bool check_cover(struct distribution *d, struct error *err) {
  qsort(d->wanted, d->n_wanted, sizeof *d->wanted, chunk_order);
  bool whole = bound_is_all(d->wanted[0].min, BSON_TYPE_MINKEY) &&
               bound_is_all(d->wanted[d->n_wanted - 1].max, BSON_TYPE_MAXKEY);
  for (size_t i = 1; whole && i < d->n_wanted; i++) whole = !doc_compare_values(d->wanted[i - 1].max, d->wanted[i].min);
  return whole || error_set(err, ERR_InvalidOptions,
                            "The ranges of shardDistribution must go from MinKey to MaxKey without gap or overlap");
}

[[nodiscard]] static bool check_shard(const struct distribution *d, const char *name, struct error *err) {
  if (!name) return error_set(err, ERR_InvalidOptions, "Each of shardDistribution must name a shard");
  for (size_t i = 0; i < d->n_shards; i++)
    if (!strcmp(d->shards[i].name, name) && !d->shards[i].draining) return true;
  return error_set(err, ERR_ShardNotFound, "Shard %s not found, or it is draining", name);
}

[[nodiscard]] static bool parse_wanted(struct arena *a, const bson_t *list, struct distribution *d, struct error *err) {
  d->wanted = arena_zalloc(a, bson_count_keys(list) * sizeof *d->wanted);
  for (bson_iter_t it = doc_iter(list); bson_iter_next(&it);) {
    struct initial_chunk *w = &d->wanted[d->n_wanted++];
    const bson_t *range = ITER_DOC(&it);
    w->shard = doc_str(range, "shard", NULL);
    bool bounded = doc_has(range, "min") || doc_has(range, "max");
    if (!check_shard(d, w->shard, err) || (bounded && !parse_range(a, d->key, range, &w->min, &w->max, err)))
      return false;
    if (bounded != has_bounds(d))
      return error_set(err, ERR_InvalidOptions, "All of shardDistribution must have bounds, or none");
  }
  if (!d->n_wanted) return error_set(err, ERR_InvalidOptions, "shardDistribution must not be empty");
  return !has_bounds(d) || check_cover(d, err);
}

bool distribution_parse(struct arena *a, const bson_t *command, struct distribution *d, struct error *err) {
  bson_t zones, wanted;
  bool has_zones = doc_doc(command, "zones", &zones), has_wanted = doc_doc(command, "shardDistribution", &wanted);
  int64_t n = doc_i64(command, "numInitialChunks", USUAL_CHUNKS);
  if (n < 1) return error_set(err, NO_CHUNKS, "numInitialChunks should be > 0");
  if (n > MOST_CHUNKS || (has_zones && bson_count_keys(&zones) > MOST_CHUNKS) ||
      (has_wanted && bson_count_keys(&wanted) > MOST_CHUNKS))
    return error_set(err, ERR_InvalidOptions, "A resharding takes at most %d chunks or zones", MOST_CHUNKS);
  d->n_chunks = (size_t)doc_i64(command, "numInitialChunks", 0);
  int64_t samples = doc_i64(command, "numSamplesPerChunk", 0);
  d->chunk_samples = samples > 0 ? (size_t)BSON_MIN(samples, MOST_SAMPLES) : 0;
  return (!has_zones || parse_zones(a, &zones, d, err)) && (!has_wanted || parse_wanted(a, &wanted, d, err));
}

// --- Choosing the split points ---

static size_t pieces(const struct distribution *d) {
  return d->n_chunks ? d->n_chunks : USUAL_CHUNKS;
}

size_t distribution_sample_size(const struct distribution *d) {
  if (has_bounds(d) || pieces(d) == 1) return 0;
  size_t wanted = LEAST_SAMPLES + pieces(d) * BSON_MAX(d->chunk_samples, SAMPLES_A_CHUNK);
  return BSON_MIN(wanted, MOST_SAMPLES);
}

struct cuts {
  const bson_t **at;
  size_t n;
};

static int key_order(const void *a, const void *b) {
  return doc_compare_values(*(const bson_t *const *)a, *(const bson_t *const *)b);
}

static bool is_inner_bound(const struct distribution *d, const bson_t *key) {
  return shard_key_is_bound(d->key, key) && !bound_is_all(key, BSON_TYPE_MINKEY) &&
         !bound_is_all(key, BSON_TYPE_MAXKEY);
}

// Returns true if a chunk can begin at key i of the sorted sample.
static bool may_cut(const struct distribution *d, const bson_t *const *sample, size_t i) {
  return doc_compare_values(sample[i - 1], sample[i]) != 0 && is_inner_bound(d, sample[i]);
}

// Counts the distinct bounds of the zones that lie inside the key space. Each begins a chunk, whatever the sample is.
static size_t count_zone_bounds(const struct distribution *d) {
  size_t n = 0;
  for (size_t i = 0; i < d->n_zones; i++) {
    bool follows = i > 0 && doc_compare_values(d->zones[i - 1].max, d->zones[i].min) == 0;
    n += !follows && !bound_is_all(d->zones[i].min, BSON_TYPE_MINKEY);
    n += !bound_is_all(d->zones[i].max, BSON_TYPE_MAXKEY);
  }
  return n;
}

// MongoDB sorts a random sample with `step` keys for each chunk, and cuts at the last key of each step. A larger sample
// stands for the average one. Returns the number of chunks that the distinct cuts make.
static size_t count_chunks(const bson_t *const *sorted, size_t n, size_t chunks, size_t step) {
  size_t made = 1;
  for (size_t i = 1, begin = 0; begin < n; i++) {
    size_t end = BSON_MIN(n, BSON_MAX(i * step, i * n / chunks));
    made += begin == 0 || doc_compare_values(sorted[begin - 1], sorted[end - 1]) != 0;
    begin = end;
  }
  return made;
}

size_t distribution_possible_chunks(const bson_t *const *sorted, size_t n, size_t chunks) {
  return count_chunks(sorted, n, chunks, SAMPLES_A_CHUNK);
}

[[nodiscard]] static bool check_sample(const struct distribution *d, const bson_t *const *sorted, size_t n,
                                       struct error *err) {
  size_t possible = pieces(d), made;
  size_t step =
      BSON_MIN(d->chunk_samples ? d->chunk_samples : SAMPLES_A_CHUNK, (MOST_SAMPLES - LEAST_SAMPLES) / possible);
  for (; (made = count_chunks(sorted, n, possible, step) + count_zone_bounds(d)) < possible; possible = made)
    if (!budget_spend(d->budget, possible, err)) return false;
  return possible == pieces(d) ||
         error_set(
             err, TOO_FEW_KEYS,
             "The shard key does not have enough cardinality for %zu chunks, because each needs about %zu documents "
             "and a key value of its own. Set numInitialChunks to %zu or less, or insert more documents",
             pieces(d), step, possible);
}

// Chooses split points so that each chunk gets an equal share of the keys that the earlier chunks have left. The shares
// are recomputed because a frequent key makes its chunk exceed its share.
static void cut_by_sample(const struct distribution *d, const bson_t *const *sample, size_t n, struct cuts *c) {
  size_t possible = 0, left = pieces(d), begin = 0;
  for (size_t i = 1; i < n; i++) possible += may_cut(d, sample, i);
  // As in MongoDB, the empty range below the smallest key can be a chunk too.
  if (possible + count_zone_bounds(d) + 1 < left && n && is_inner_bound(d, sample[0])) c->at[c->n++] = sample[0];
  for (size_t i = 1; i < n && left > 1; i++) {
    if (!may_cut(d, sample, i)) continue;
    bool needed = possible-- < left;
    if (!needed && (i - begin) * left < n - begin) continue;
    c->at[c->n++] = sample[i];
    begin = i;
    left--;
  }
}

static void cut_by_hash(struct arena *a, const struct distribution *d, struct cuts *c) {
  size_t n = pieces(d);
  int64_t *points = arena_alloc(a, n * sizeof *points);
  hashed_split_points(n, points);
  for (size_t i = 0; i + 1 < n; i++) c->at[c->n++] = hashed_bound(a, d->key, d->key->pattern, points[i]);
}

// Collects the chunk bounds in order, including both ends of the key space. The list may contain duplicates.
[[nodiscard]] static bool find_cuts(struct arena *a, const struct distribution *d, const bson_t **sample, size_t n,
                                    struct cuts *c, struct error *err) {
  *c = (struct cuts){.at = arena_alloc(a, (pieces(d) + d->n_wanted + 2 * d->n_zones + 2) * sizeof(const bson_t *))};
  if (!budget_sort(d->budget, sample, n, sizeof(const bson_t *), key_order, err)) return false;
  if (!has_bounds(d) && !check_sample(d, sample, n, err)) return false;
  if (has_bounds(d))
    for (size_t i = 0; i < d->n_wanted; i++) c->at[c->n++] = d->wanted[i].min;
  else if (d->key->hashed == 0)
    cut_by_hash(a, d, c);
  else
    cut_by_sample(d, sample, n, c);
  for (size_t i = 0; i < d->n_zones; i++) {
    c->at[c->n++] = d->zones[i].min;
    c->at[c->n++] = d->zones[i].max;
  }
  c->at[c->n++] = shard_key_global_min(d->key, a);
  c->at[c->n++] = shard_key_global_max(d->key, a);
  return budget_sort(d->budget, c->at, c->n, sizeof(const bson_t *), key_order, err);
}

// --- Assigning the chunks to shards ---

struct dealer { // visits the chunks in key order
  const struct distribution *d;
  size_t zone, wanted; // the first zone and the first requested range that do not end before the chunk
  size_t *given;       // the number of chunks assigned to each shard
};

static bool is_wanted(const struct dealer *x, const char *shard) {
  const struct distribution *d = x->d;
  if (has_bounds(d)) return !strcmp(d->wanted[x->wanted].shard, shard);
  for (size_t i = 0; i < d->n_wanted; i++)
    if (!strcmp(d->wanted[i].shard, shard)) return true;
  return !d->n_wanted;
}

// Assigns the chunk to the eligible shard that has the fewest chunks so far.
[[nodiscard]] static bool deal(struct dealer *x, struct initial_chunk *c, struct error *err) {
  const struct distribution *d = x->d;
  while (x->zone < d->n_zones && doc_compare_values(d->zones[x->zone].max, c->min) <= 0) x->zone++;
  while (has_bounds(d) && doc_compare_values(d->wanted[x->wanted].max, c->min) <= 0) x->wanted++;
  bool in_zone = x->zone < d->n_zones && doc_compare_values(d->zones[x->zone].min, c->min) <= 0;
  const char *zone = in_zone ? d->zones[x->zone].tag : NULL;
  size_t best = d->n_shards;
  for (size_t i = 0; i < d->n_shards; i++) {
    const struct shard_type *s = &d->shards[i];
    if (best < d->n_shards && x->given[i] >= x->given[best]) continue;
    if (!s->draining && (!zone || tags_name_zone(s->tags, zone)) && is_wanted(x, s->name)) best = i;
  }
  if (best == d->n_shards && !zone) return error_set(err, ERR_ShardNotFound, "No non-draining shard found");
  if (best == d->n_shards)
    return error_set(err, d->n_wanted ? ERR_InvalidOptions : ERR_CannotCreateChunkDistribution,
                     "No shard that may get a range of zone %s is in that zone", zone);
  x->given[best]++;
  c->shard = d->shards[best].name;
  return true;
}

bool distribution_chunks(struct arena *a, const struct distribution *d, const bson_t **sample, size_t n_sample,
                         struct initial_chunk **out, size_t *n, struct error *err) {
  struct dealer dealer = {.d = d, .given = arena_zalloc(a, d->n_shards * sizeof(size_t))};
  struct cuts c;
  if (!find_cuts(a, d, sample, n_sample, &c, err)) return false;
  *out = arena_alloc(a, c.n * sizeof **out);
  *n = 0;
  const bson_t *min = c.at[0];
  for (size_t i = 1; i < c.n; i++) {
    if (!doc_compare_values(min, c.at[i])) continue;
    (*out)[*n] = (struct initial_chunk){.min = min, .max = c.at[i]};
    if (!deal(&dealer, &(*out)[(*n)++], err)) return false;
    min = c.at[i];
  }
  return true;
}
