// Chooses a collection's initial chunks: a single chunk, one chunk for each shard if the key is hashed, or chunks that
// follow the zones.
#include "common/sharding/initial_chunks.h"

#include <string.h>

#include "common/bson/compare.h"
#include "common/bson/doc.h"

struct list {
  struct arena *arena;
  struct initial_chunk *chunks;
  size_t n, cap;
};

static void add(struct list *l, const bson_t *min, const bson_t *max, const char *shard) {
  ARENA_PUSH(l->arena, l->chunks, l->n, l->cap, (struct initial_chunk){min, max, shard});
}

void hashed_split_points(size_t n, int64_t *points) {
  if (n < 2) return;
  int64_t step = INT64_MAX / (int64_t)n * 2;
  // An even number of pieces has a point at 0; an odd one has 0 in the middle of a piece.
  int64_t first = n % 2 == 0 ? -(int64_t)(n / 2 - 1) * step : -(step / 2) - (int64_t)(n / 2 - 1) * step;
  points[0] = first;
  for (size_t i = 1; i < n - 1; i++) points[i] = points[i - 1] + step;
}

const bson_t *hashed_bound(struct arena *a, const struct shard_key *key, const bson_t *like, int64_t hash) {
  bson_t *prefix = arena_bson(a);
  bson_iter_t it = doc_iter(like);
  for (int i = 0; i < key->hashed && bson_iter_next(&it); i++) doc_append_iter(prefix, NULL, &it);
  BSON_APPEND_INT64(prefix, key->paths[key->hashed], hash);
  return shard_key_extend(key, a, prefix, false);
}

// --- MongoDB's shuffle: the minimal standard generator with its default seed, used as the C++ library uses it ---

enum { GENERATOR_MIN = 1, GENERATOR_MAX = 2147483646 };

static uint64_t draw(uint64_t *state) {
  return *state = *state * 16807 % 2147483647;
}

// Returns a uniformly distributed number from 0 to range-1.
static uint64_t draw_below(uint64_t *state, uint64_t range) {
  uint64_t scaling = (uint64_t)(GENERATOR_MAX - GENERATOR_MIN) / range, past = range * scaling, x;
  do { // this ends, because at least half of all draws are below `past`
    x = draw(state) - GENERATOR_MIN;
  } while (x >= past);
  return x / scaling;
}

static void swap(size_t *order, size_t a, size_t b) {
  size_t t = order[a];
  order[a] = order[b];
  order[b] = t;
}

void initial_shard_order(size_t n, size_t *order) {
  for (size_t i = 0; i < n; i++) order[i] = i;
  if (n < 2) return;
  uint64_t state = 1;
  size_t i = 1;
  if (n % 2 == 0) swap(order, i++, draw_below(&state, 2));
  // The remaining elements are placed in pairs, with two positions from each draw. That is valid for up to 46340
  // shards, which no cluster reaches.
  for (; i < n; i += 2) {
    uint64_t both = draw_below(&state, (uint64_t)(i + 1) * (i + 2));
    swap(order, i, both / (i + 2));
    swap(order, i + 1, both % (i + 2));
  }
}

// --- the policies ---

[[nodiscard]] static bool shard_order(struct arena *a, const struct initial_chunks_spec *spec, const char ***out,
                                      size_t *n, struct error *err) {
  const char **usable = arena_alloc(a, spec->n_shards * sizeof *usable);
  size_t count = 0;
  for (size_t i = 0; i < spec->n_shards; i++)
    if (!spec->shards[i].draining) usable[count++] = spec->shards[i].name;
  if (count == 0) return error_set(err, ERR_ShardNotFound, "No non-draining shard found");
  size_t *order = arena_alloc(a, count * sizeof *order);
  initial_shard_order(count, order);
  *out = arena_alloc(a, count * sizeof **out);
  for (size_t i = 0; i < count; i++) (*out)[i] = usable[order[i]];
  *n = count;
  return true;
}

// Cuts the range by the hashed field into one chunk for each of the shards.
static void spread(struct list *l, const struct shard_key *key, const bson_t *min, const bson_t *end,
                   const char *const *shards, size_t n) {
  int64_t *points = arena_alloc(l->arena, n * sizeof *points);
  hashed_split_points(n, points);
  for (size_t i = 0; i < n; i++) {
    const bson_t *max = i + 1 < n ? hashed_bound(l->arena, key, min, points[i]) : end;
    add(l, min, max, shards[i]);
    min = max;
  }
}

[[nodiscard]] static bool one_per_shard(struct list *l, const struct initial_chunks_spec *spec, struct error *err) {
  const char **shards;
  size_t n;
  if (!shard_order(l->arena, spec, &shards, &n, err)) return false;
  spread(l, spec->key, shard_key_global_min(spec->key, l->arena), shard_key_global_max(spec->key, l->arena), shards, n);
  return true;
}

enum { // MongoDB's codes without a name
  PRESPLIT_NOT_POSSIBLE = 31387,
  PRESPLIT_OPEN_PREFIX = 31388,
  PRESPLIT_HASH_GIVEN = 31389,
  PRESPLIT_SAME_PREFIX = 31390,
  PRESPLIT_SUFFIX_GIVEN = 31391,
  PRESPLIT_NOT_WHOLE = 31412,
};

// Checks that presplitHashedZones can split the zone. The zone must include all hashes for the prefix values at its
// lower bound.
[[nodiscard]] static bool check_presplit(const struct shard_key *key, const struct tag_type *z, struct error *err) {
  static const char what[] = "presplitHashedZones cannot cut zone";
  if (key->hashed == 0)
    return (bound_is_all(z->min, BSON_TYPE_MINKEY) && bound_is_all(z->max, BSON_TYPE_MAXKEY)) ||
           error_set(err, PRESPLIT_NOT_WHOLE,
                     "%s %s: a key that begins with a hash needs one zone from MinKey to MaxKey", what, z->tag);
  bool differs = false;
  bson_iter_t min = doc_iter(z->min);
  bson_iter_t max = doc_iter(z->max);
  for (int i = 0; bson_iter_next(&min) && bson_iter_next(&max); i++) {
    bool least = BSON_ITER_HOLDS_MINKEY(&min);
    if (i < key->hashed && (least || BSON_ITER_HOLDS_MAXKEY(&min)))
      return error_set(err, PRESPLIT_OPEN_PREFIX, "%s %s: its min needs a value for %s", what, z->tag, key->paths[i]);
    if (i >= key->hashed && !least)
      return error_set(err, i == key->hashed ? PRESPLIT_HASH_GIVEN : PRESPLIT_SUFFIX_GIVEN,
                       "%s %s: its min needs MinKey for %s", what, z->tag, key->paths[i]);
    if (i < key->hashed) differs |= value_compare(bson_iter_value(&min), bson_iter_value(&max)) != 0;
  }
  return differs || error_set(err, PRESPLIT_SAME_PREFIX, "%s %s: its min and max must differ before the hashed field",
                              what, z->tag);
}

[[nodiscard]] static bool presplit(struct list *l, const struct initial_chunks_spec *spec, const struct tag_type *z,
                                   struct error *err) {
  const char **shards = arena_alloc(l->arena, spec->n_shards * sizeof *shards);
  size_t n = 0;
  if (!check_presplit(spec->key, z, err)) return false;
  for (size_t i = 0; i < spec->n_shards; i++)
    if (!spec->shards[i].draining && tags_name_zone(spec->shards[i].tags, z->tag)) shards[n++] = spec->shards[i].name;
  spread(l, spec->key, z->min, z->max, shards, n);
  return true;
}

// Returns the shard for a zone range. The zone's shards get its ranges in rotation.
static const char *next_of_zone(const struct initial_chunks_spec *spec, size_t range) {
  const char *zone = spec->zones[range].tag;
  size_t turn = 0, of_zone = 0;
  for (size_t i = 0; i < range; i++) turn += strcmp(spec->zones[i].tag, zone) == 0;
  for (size_t i = 0; i < spec->n_shards; i++)
    of_zone += !spec->shards[i].draining && tags_name_zone(spec->shards[i].tags, zone);
  for (size_t i = 0; of_zone > 0 && i < spec->n_shards; i++) {
    if (spec->shards[i].draining || !tags_name_zone(spec->shards[i].tags, zone)) continue;
    if (turn % of_zone == 0) return spec->shards[i].name;
    turn--;
  }
  return NULL;
}

[[nodiscard]] static bool along_zones(struct list *l, const struct initial_chunks_spec *spec, struct error *err) {
  const char **shards;
  size_t n, holes = 0;
  if (!shard_order(l->arena, spec, &shards, &n, err)) return false;
  const bson_t *at = shard_key_global_min(spec->key, l->arena);
  for (size_t i = 0; i < spec->n_zones; i++) {
    const struct tag_type *z = &spec->zones[i];
    if (!shard_key_is_bound(spec->key, z->min) || !shard_key_is_bound(spec->key, z->max)) {
      return error_set(err, ERR_InvalidOptions, "the zone range [%s, %s) does not fit the shard key %s",
                       doc_text(l->arena, z->min), doc_text(l->arena, z->max), doc_text(l->arena, spec->key->pattern));
    }
    if (doc_compare_values(at, z->min) < 0) add(l, at, z->min, shards[holes++ % n]);
    const char *shard = next_of_zone(spec, i);
    if (!shard)
      return error_set(err, ERR_CannotCreateChunkDistribution,
                       "no shard is in zone %s, which has a range of the collection", z->tag);
    if (!spec->presplit_hashed_zones)
      add(l, z->min, z->max, shard);
    else if (!presplit(l, spec, z, err))
      return false;
    at = z->max;
  }
  const bson_t *end = shard_key_global_max(spec->key, l->arena);
  if (doc_compare_values(at, end) < 0) add(l, at, end, shards[holes % n]);
  return true;
}

bool initial_chunks(struct arena *a, const struct initial_chunks_spec *spec, struct initial_chunk **out, size_t *n,
                    struct error *err) {
  struct list l = {.arena = a};
  if (spec->presplit_hashed_zones && (!spec->empty || !spec->n_zones || spec->key->hashed < 0))
    return error_set(err, PRESPLIT_NOT_POSSIBLE,
                     "presplitHashedZones needs an empty collection, zones, and a shard key with a hashed field");
  bool ok = true;
  if (spec->unsplittable || !spec->empty || (spec->n_zones == 0 && spec->key->hashed != 0))
    add(&l, shard_key_global_min(spec->key, a), shard_key_global_max(spec->key, a), spec->primary);
  else if (spec->n_zones == 0)
    ok = one_per_shard(&l, spec, err);
  else
    ok = along_zones(&l, spec, err);
  *out = l.chunks;
  *n = l.n;
  return ok;
}

const bson_t *initial_chunks_array(struct arena *a, const struct initial_chunk *chunks, size_t n) {
  bson_t *array = arena_bson(a);
  for (size_t i = 0; i < n; i++) {
    BCON_APPEND(array, BCON_UTF8(arena_printf(a, "%zu", i)), "{", "min", BCON_DOCUMENT(chunks[i].min), "max",
                BCON_DOCUMENT(chunks[i].max), "shard", BCON_UTF8(chunks[i].shard), "}");
  }
  return array;
}
