// The collection starts as one chunk on its primary shard. The balancer's policy then chooses migrations until it finds
// no more, and each donor finds the end of the range with the real split points. The sample stands in for the index.
// For a large collection, dealing.c computes the result directly.
#include "deploy/cli/plan/placement.h"

#include <math.h>
#include <stdlib.h>

#include "common/base/invariant.h"
#include "common/bson/doc.h"
#include "common/sharding/balancer_policy.h"
#include "common/sharding/initial_chunks.h"
#include "common/sharding/split_points.h"
#include "deploy/cli/plan/dealing.h"

enum {
  FEW_CHUNKS = 4,
  MAX_CHUNKS = 256, // for which the balancer's policy runs
  CHUNKS_FOR_A_SHARD = 32,
  MAX_ROUNDS_FOR_A_CHUNK = 8,
  MAX_ENTRIES = 1 << 16, // of the simulated index
};

struct simulation {
  struct arena *arena;
  const struct key_values *values;
  struct placed_key *placed;
  double growth, chunk_bytes;
  bool is_literal; // it uses the real chunk size and the real documents
  double entries_per_document;
  int64_t most_documents; // the current donor cannot migrate a range with more documents
  // By the position of a value: the index entries and the bytes of all values before it.
  int64_t *entries_before;
  double *bytes_before;
  struct policy_shard *shards;
  struct split_spec *stored; // by shard
  uint32_t version;
};

bool fits_few_chunks(const struct plan_settings *settings, int64_t bytes) {
  return (double)bytes * settings->growth < FEW_CHUNKS * (double)settings->chunk_bytes;
}

static void release_chunks(void *placed) {
  chunk_map_unref(((struct placed_key *)placed)->chunks);
}

static struct chunk chunk_between(struct arena *a, const bson_t *min, const bson_t *max, const char *shard,
                                  uint32_t version) {
  return (struct chunk){.min = bound_key(a, min),
                        .max = bound_key(a, max),
                        .min_doc = min,
                        .max_doc = max,
                        .shard = shard,
                        .major = version};
}

static void make_map(struct arena *a, const bson_t *pattern, const struct chunk *chunks, size_t n,
                     struct placed_key *out) {
  struct error err;
  out->chunks = chunk_map_make(pattern, &(struct chunk_version){0}, chunks, n, &err);
  INVARIANT(out->chunks);
  arena_on_free(a, release_chunks, out);
}

void place_evenly(struct arena *a, const char *path, size_t shards, struct placed_key *out) {
  struct chunk chunks[MAX_PLANNED_SHARDS];
  int64_t points[MAX_PLANNED_SHARDS];
  struct shard_key key = {.n = 1, .paths = &path, .hashed = 0};
  bson_t *pattern = doc_of_str(a, path, "hashed");
  key.pattern = pattern;
  hashed_split_points(shards, points);
  const bson_t *min = shard_key_global_min(&key, a);
  for (size_t i = 0; i < shards; i++) {
    const bson_t *max = i + 1 < shards ? hashed_bound(a, &key, min, points[i]) : shard_key_global_max(&key, a);
    chunks[i] = chunk_between(a, min, max, arena_printf(a, "%zu", i), 1);
    min = max;
  }
  *out = (struct placed_key){.shards = shards};
  make_map(a, pattern, chunks, shards, out);
}

// --- ranges, as positions of values ---

static const bson_t *bound_at(const struct simulation *s, size_t position) {
  const struct shard_key *key = &s->values->proposal->key;
  if (position == 0) return shard_key_global_min(key, s->arena);
  if (position == s->values->n) return shard_key_global_max(key, s->arena);
  return key_value_document(s->arena, s->values, &s->values->all[position], true);
}

static size_t position_of(const struct simulation *s, struct key bound) {
  size_t low = 0, high = s->values->n;
  while (low < high) {
    size_t middle = low + (high - low) / 2;
    if (key_compare(s->values->all[middle].encoded, bound) < 0)
      low = middle + 1;
    else
      high = middle;
  }
  return low;
}

static int64_t bytes_between(const struct simulation *s, size_t start, size_t end) {
  return llround(s->bytes_before[end]) - llround(s->bytes_before[start]);
}

static bool is_immovable(const struct simulation *s, size_t position) {
  const struct key_value *v = &s->values->all[position];
  return v->own_documents * (v->grows ? s->growth : 1) > (double)s->most_documents;
}

// Returns the end of the range that a donor migrates from the start of a chunk.
static size_t find_split(const struct simulation *s, size_t donor, size_t start, size_t end) {
  __attribute__((cleanup(arena_cleanup))) struct arena *a = arena_new();
  struct split_points *points = split_points_new(a, &s->stored[donor]);
  const bson_t *unused = arena_bson(a);
  size_t first = end, n;
  if (!points) return end;
  do {
    struct key restart = split_points_restart(points);
    if (!restart.len) first = end;
    for (size_t i = restart.len ? position_of(s, restart) : start; i < end && !split_points_enough(points); i++) {
      for (int64_t entry = s->entries_before[i]; entry < s->entries_before[i + 1]; entry++) {
        if (!split_points_feed(points, s->values->all[i].encoded)) continue;
        split_points_take(points, s->values->all[i].encoded, unused);
        if (first == end) first = i;
      }
    }
  } while (!split_points_end(points));
  (void)split_points_result(points, &n);
  return n ? first : end;
}

// Gives [start, split) to a shard, and leaves [split, end) with the donor.
static bool commit(struct simulation *s, const char *donor, const char *owner, size_t start, size_t split, size_t end,
                   bool jumbo) {
  struct error err;
  struct chunk changed[2] = {chunk_between(s->arena, bound_at(s, start), bound_at(s, split), owner, ++s->version)};
  changed[0].jumbo = jumbo;
  if (split < end) changed[1] = chunk_between(s->arena, changed[0].max_doc, bound_at(s, end), donor, ++s->version);
  struct chunk_map *next = chunk_map_update(s->placed->chunks, changed, split < end ? 2 : 1, &err);
  if (!next) return false; // a document whose key is MaxKey cannot be a bound
  chunk_map_unref(s->placed->chunks);
  s->placed->chunks = next;
  return true;
}

static void add_to_shard(struct simulation *s, size_t shard, size_t start, size_t end, int sign) {
  s->shards[shard].size += sign * bytes_between(s, start, end);
  s->stored[shard].bytes = s->shards[shard].size;
  s->stored[shard].records += sign * (s->entries_before[end] - s->entries_before[start]);
  if (sign > 0) memset(s->placed->owners + start, (int)shard, end - start);
}

static int64_t average_document_bytes(const struct simulation *s, size_t shard) {
  const struct split_spec *stored = &s->stored[shard];
  return stored->records
             ? (int64_t)((double)stored->bytes / s->growth * s->entries_per_document / (double)stored->records)
             : 0;
}

static bool migrate(struct simulation *s, const struct policy_move *m) {
  size_t from = strtoul(m->from, NULL, 10), to = strtoul(m->to, NULL, 10);
  size_t start = position_of(s, m->chunk.min), end = position_of(s, m->chunk.max), split = start;
  if (start == end) return false;
  s->most_documents = chunk_most_documents(s->values->study->settings->chunk_bytes, average_document_bytes(s, from));
  while (split < end && is_immovable(s, split)) split++;
  if (split > start) return commit(s, m->from, m->from, start, split, end, true);
  for (size_t limit = find_split(s, from, start, end); split < limit && !is_immovable(s, split);) split++;
  // A range of the sample can be much larger than a real chunk, and it would then move back and forth forever.
  if (!s->is_literal && bytes_between(s, start, split) >= s->shards[from].size - s->shards[to].size)
    return commit(s, m->from, m->from, start, split, end, true);
  add_to_shard(s, from, start, split, -1);
  add_to_shard(s, to, start, split, 1);
  return commit(s, m->from, m->to, start, split, end, false);
}

static void balance(struct simulation *s, size_t max_rounds) {
  struct policy_move moves[MAX_PLANNED_SHARDS / 2];
  for (bool progress = true; progress && max_rounds--;) {
    struct chunk_map *before = chunk_map_ref(s->placed->chunks); // the moves point into it
    struct policy_input input = {
        .chunks = before, .shards = s->shards, .n_shards = s->placed->shards, .chunk_bytes = (int64_t)s->chunk_bytes};
    for (size_t i = 0; i < input.n_shards; i++) s->shards[i].available = true;
    size_t n = policy_balance(&input, moves, NULL);
    progress = false;
    for (size_t i = 0; i < n; i++) progress |= migrate(s, &moves[i]);
    chunk_map_unref(before);
  }
}

static void build_index(struct simulation *s) {
  const struct key_values *values = s->values;
  double documents = 0;
  s->entries_per_document = fmin(1, MAX_ENTRIES / (double)values->study->sample.documents);
  s->entries_before = arena_zalloc(s->arena, (values->n + 1) * sizeof *s->entries_before);
  s->bytes_before = arena_zalloc(s->arena, (values->n + 1) * sizeof *s->bytes_before);
  for (size_t i = 0; i < values->n; i++) {
    documents += values->all[i].documents;
    s->entries_before[i + 1] = llround(documents * s->entries_per_document);
    s->bytes_before[i + 1] = s->bytes_before[i] + values->all[i].bytes * s->growth;
  }
}

// Builds a routing table with one chunk for each run of values that have the same owner.
static void map_owners(struct arena *a, const struct simulation *s) {
  const uint8_t *owners = s->placed->owners;
  struct chunk *chunks = arena_alloc(s->arena, s->values->n * sizeof *chunks);
  const struct key_value *all = s->values->all;
  struct key min = bound_key(s->arena, bound_at(s, 0)), global_max = bound_key(s->arena, bound_at(s, s->values->n));
  size_t n = 0;
  for (size_t end = 1; end <= s->values->n; end++) {
    struct key max = end < s->values->n ? all[end].encoded : global_max;
    // A document whose key is MaxKey cannot be a bound.
    if (end < s->values->n && (owners[end] == owners[end - 1] || !key_compare(max, global_max))) continue;
    chunks[n++] = (struct chunk){
        .min = min, .max = max, .max_doc = bound_at(s, end), .shard = s->shards[owners[end - 1]].name, .major = 1};
    min = max;
  }
  make_map(a, s->values->proposal->key.pattern, chunks, n, s->placed);
}

void place_values(struct arena *a, const struct key_values *values, size_t shards, struct placed_key *out) {
  __attribute__((cleanup(arena_cleanup))) struct arena *scratch = arena_new();
  const struct sample *sample = &values->study->sample;
  const struct plan_settings *settings = values->study->settings;
  struct simulation s = {.arena = scratch, .values = values, .placed = out, .growth = settings->growth, .version = 1};
  double bytes = (double)sample->bytes * s.growth;
  s.chunk_bytes = (double)settings->chunk_bytes;
  if (fits_few_chunks(settings, sample->bytes)) s.chunk_bytes = ceil(bytes / (double)(CHUNKS_FOR_A_SHARD * shards));
  s.is_literal = s.chunk_bytes == (double)settings->chunk_bytes && s.growth == 1;
  s.shards = arena_zalloc(scratch, shards * sizeof *s.shards);
  s.stored = arena_alloc(scratch, shards * sizeof *s.stored);
  for (size_t i = 0; i < shards; i++) {
    s.shards[i].name = arena_printf(scratch, "%zu", i);
    s.stored[i] = (struct split_spec){.policy = SPLIT_BY_SIZE, .chunk_bytes = (int64_t)s.chunk_bytes, .limit = 1};
  }
  *out = (struct placed_key){.shards = shards, .owners = arena_alloc(a, values->n)};
  if (bytes > MAX_CHUNKS * s.chunk_bytes) {
    deal_values(values, shards, s.chunk_bytes, out->owners);
    map_owners(a, &s);
    return;
  }
  build_index(&s);
  add_to_shard(&s, 0, 0, values->n, 1);
  struct chunk whole = chunk_between(scratch, bound_at(&s, 0), bound_at(&s, values->n), s.shards[0].name, s.version);
  make_map(a, values->proposal->key.pattern, &whole, 1, out);
  balance(&s, (size_t)MAX_ROUNDS_FOR_A_CHUNK * MAX_CHUNKS + values->n);
}
