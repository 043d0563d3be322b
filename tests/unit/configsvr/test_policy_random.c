// Checks the balancer's policy on random clusters against all its rules. The checker works on a model with integer
// keys, and shares no code with the policy. It accepts any choice among equally loaded shards.
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <cmocka.h>
#include <string.h>

#include "common/bson/doc.h"
#include "common/sharding/balancer_policy.h"
#include "tests/support/environment.h"

// The bounds 0 and KEYS stand for MinKey and MaxKey. Zone 0 consists of the keys outside all zone ranges.
enum { KEYS = 100, MAX_SHARDS = 8, ZONES = 4, MAX_RANGES = 6, MAX_ROUNDS = 1000, NONE = -1 };
enum { UNKNOWN_SHARD = MAX_SHARDS }; // owns chunks, but is missing from the policy's input

static const char *const shard_names[] = {"s0", "s1", "s2", "s3", "s4", "s5", "s6", "s7", "s8"};
static const char *const zone_names[] = {NULL, "eu", "eu-west", "us"};
static const bson_t *pattern, *bounds[KEYS + 1];
static struct key keys[KEYS + 1];

struct model_shard {
  bool draining, available, in_zone[ZONES];
  int64_t bytes, chunks, zone_chunks[ZONES]; // take_inventory() computes these fields and the next
  int first_movable[ZONES];
};

struct model_chunk {
  int min, max, shard;
  int64_t bytes;
  bool jumbo;
};

struct model {
  int number, round, n_shards, n_chunks;
  struct model_shard shards[MAX_SHARDS + 1];
  struct model_chunk chunks[KEYS];
  struct policy_zone ranges[MAX_RANGES];
  size_t n_ranges;
  int zone_at[KEYS];
  bool is_zone_bound[KEYS + 1], classic, attempt_jumbo;
  int64_t chunk_bytes;
};

#define REQUIRE(m, condition)                                                                                          \
  do {                                                                                                                 \
    if (!(condition)) fail_msg("Cluster %d violates a rule in round %d: %s", (m)->number, (m)->round, #condition);     \
  } while (0)

// --- the situations that the generator must reach ---

#define SITUATIONS(X)                                                                                                  \
  X(SPLIT)                                                                                                             \
  X(SPLIT_BEYOND_LIMIT)                                                                                                \
  X(TWO_DRAINS)                                                                                                        \
  X(TWO_ZONE_REPAIRS)                                                                                                  \
  X(TWO_IMBALANCES)                                                                                                    \
  X(ALL_REASONS)                                                                                                       \
  X(DRAIN_AVOIDS_OTHER_ZONE)                                                                                           \
  X(AVOIDS_BUSY)                                                                                                       \
  X(AVOIDS_DRAINING)                                                                                                   \
  X(DRAIN_LEAVES_JUMBO)                                                                                                \
  X(DRAIN_HAS_NO_RECIPIENT)                                                                                            \
  X(MISPLACED_JUMBO_MOVES)                                                                                             \
  X(MISPLACED_JUMBO_STAYS)                                                                                             \
  X(ZONE_HAS_NO_RECIPIENT)                                                                                             \
  X(IMBALANCE_IN_ZONE)                                                                                                 \
  X(LARGEST_CANNOT_DONATE)                                                                                             \
  X(UNKNOWN_OWNER)                                                                                                     \
  X(SIZE_AT_THRESHOLD)                                                                                                 \
  X(SIZE_BELOW_THRESHOLD)                                                                                              \
  X(DONOR_AT_AVERAGE) X(RECIPIENT_AT_AVERAGE) X(CLASSIC_19) X(CLASSIC_20) X(CLASSIC_79) X(CLASSIC_80)
#define AS_CONSTANT(name) name,
#define AS_STRING(name) #name,
enum { SITUATIONS(AS_CONSTANT) N_SITUATIONS };
static const char *const situation_names[] = {SITUATIONS(AS_STRING)};
static int reached[N_SITUATIONS];

// --- the generator ---

static int below(int n) {
  return (int)(test_random() % (uint64_t)n);
}

static bool chance(int percent) {
  return below(100) < percent;
}

static void generate_zones(struct model *m) {
  for (int end = 0, n = 1 + below(MAX_RANGES); n > 0; n--) {
    int min = chance(50) ? end : end + below(20), length = 1 + below(40), zone = 1 + below(ZONES - 1);
    if (min >= KEYS) return;
    end = BSON_MIN(min + length, KEYS);
    m->ranges[m->n_ranges++] = (struct policy_zone){keys[min], keys[end], zone_names[zone]};
    m->is_zone_bound[min] = m->is_zone_bound[end] = true;
    for (int k = min; k < end; k++) m->zone_at[k] = zone;
  }
}

static void generate_chunks(struct model *m, int64_t unit) {
  static const int classic_steps[] = {19, 20, 79, 80};
  int cuts = m->classic && !m->n_ranges ? classic_steps[below(4)] - 1 : below(40);
  int owners = 1 + below(m->n_shards), jumbo_percent = 20 * below(3), unknown_percent = chance(10) ? 10 : 0;
  bool follows_zones = chance(70);
  for (int min = 0, max = 1; max <= KEYS; max++) {
    bool is_cut = max == KEYS || below(KEYS - max) < cuts;
    cuts -= is_cut;
    if (!is_cut && !(follows_zones && m->is_zone_bound[max])) continue;
    struct model_chunk *c = &m->chunks[m->n_chunks++];
    *c = (struct model_chunk){.min = min, .max = max, .jumbo = chance(jumbo_percent)};
    c->shard = chance(unknown_percent) ? UNKNOWN_SHARD : (m->number + below(owners)) % m->n_shards;
    c->bytes = unit * below((int)(m->chunk_bytes / unit) + 1) + (c->jumbo ? 2 * m->chunk_bytes : 0);
    min = max;
  }
}

static void generate(struct model *m) {
  // Small sizes often meet a threshold exactly, and large sizes exceed 32 bits.
  int64_t unit = chance(80) ? 1 : 1 << 28;
  int draining_percent = 20 * below(3);
  m->chunk_bytes = unit * (1 + below(4));
  m->classic = chance(35);
  m->attempt_jumbo = chance(50);
  m->n_shards = 1 + below(MAX_SHARDS);
  for (struct model_shard *s = m->shards; s < m->shards + m->n_shards; s++) {
    s->draining = chance(draining_percent);
    for (int zone = 0; zone < ZONES; zone++) s->in_zone[zone] = !zone || chance(45);
  }
  if (chance(75)) generate_zones(m);
  generate_chunks(m, unit);
}

static struct chunk_map *make_map(const struct model *m) {
  struct chunk chunks[KEYS];
  for (int i = 0; i < m->n_chunks; i++) {
    const struct model_chunk *c = &m->chunks[i];
    chunks[i] = (struct chunk){.min = keys[c->min],
                               .max = keys[c->max],
                               .min_doc = bounds[c->min],
                               .max_doc = bounds[c->max],
                               .shard = shard_names[c->shard],
                               .major = 1,
                               .minor = (uint32_t)i,
                               .jumbo = c->jumbo};
  }
  struct chunk_map *map =
      chunk_map_make(pattern, &(struct chunk_version){.timestamp = 1}, chunks, (size_t)m->n_chunks, NULL);
  assert_non_null(map);
  return map;
}

static struct policy_shard *make_shards(struct arena *a, const struct model *m) {
  struct policy_shard *shards = arena_alloc(a, MAX_SHARDS * sizeof *shards);
  for (int i = 0; i < m->n_shards; i++) {
    const struct model_shard *s = &m->shards[i];
    bson_t *tags = arena_bson(a);
    for (int zone = 1, n = 0; zone < ZONES; zone++)
      if (s->in_zone[zone]) bson_append_utf8(tags, arena_printf(a, "%d", n++), -1, zone_names[zone], -1);
    shards[i] =
        (struct policy_shard){shard_names[i], s->draining, bson_empty(tags) ? NULL : tags, s->bytes, s->available};
  }
  return shards;
}

// --- the rules ---

static void take_inventory(struct model *m) {
  for (struct model_shard *s = m->shards; s <= m->shards + UNKNOWN_SHARD; s++) {
    s->bytes = s->chunks = 0;
    memset(s->zone_chunks, 0, sizeof s->zone_chunks);
    for (int zone = 0; zone < ZONES; zone++) s->first_movable[zone] = NONE;
  }
  for (int i = m->n_chunks - 1; i >= 0; i--) {
    const struct model_chunk *c = &m->chunks[i];
    struct model_shard *s = &m->shards[c->shard];
    s->bytes += c->bytes;
    s->chunks++;
    s->zone_chunks[m->zone_at[c->min]]++;
    if (!c->jumbo) s->first_movable[m->zone_at[c->min]] = i;
  }
}

static bool may_receive(const struct model_shard *s, int zone) {
  return s->available && !s->draining && s->in_zone[zone];
}

static bool may_donate(const struct model_shard *s, int zone) {
  return s->available && s->first_movable[zone] != NONE;
}

static int64_t load(const struct model *m, const struct model_shard *s, int zone, enum move_reason reason) {
  if (!m->classic) return s->bytes;
  return reason == REASON_IMBALANCE ? s->zone_chunks[zone] : s->chunks;
}

// Returns true if a drain or a zone violation, as selected by `reason`, requires a migration that is possible now.
static bool must_leave(const struct model *m, const struct model_chunk *c, enum move_reason reason) {
  const struct model_shard *owner = &m->shards[c->shard];
  int zone = m->zone_at[c->min];
  bool applies = reason == REASON_DRAINING ? owner->draining && !c->jumbo
                                           : !owner->in_zone[zone] && (!c->jumbo || m->attempt_jumbo);
  for (int i = 0; applies && owner->available && i < m->n_shards; i++)
    if (may_receive(&m->shards[i], zone)) return true;
  return false;
}

static bool counts_are_uneven(const struct model *m, int zone, int64_t difference) {
  int64_t total = 0;
  for (int i = 0; i < m->n_shards; i++) total += m->shards[i].zone_chunks[zone];
  reached[CLASSIC_19] += total == 19 && difference == 2;
  reached[CLASSIC_20] += total == 20 && difference == 3;
  reached[CLASSIC_79] += total == 79 && difference == 4;
  reached[CLASSIC_80] += total == 80 && difference == 7;
  return difference >= 8 || (difference >= 4 && total < 80) || (difference >= 2 && total < 20);
}

static bool sizes_are_uneven(const struct model *m, int zone, int64_t donor, int64_t recipient) {
  int64_t total = 0, members = 0, excess = donor - recipient - 3 * m->chunk_bytes;
  for (const struct model_shard *s = m->shards; s < m->shards + m->n_shards; s++) {
    members += s->in_zone[zone];
    total += s->in_zone[zone] ? s->bytes : 0;
  }
  int64_t average = total / members;
  bool straddles = recipient < average && average < donor;
  reached[SIZE_AT_THRESHOLD] += straddles && excess == 0;
  reached[SIZE_BELOW_THRESHOLD] += straddles && excess == -1;
  reached[DONOR_AT_AVERAGE] += excess >= 0 && donor == average;
  reached[RECIPIENT_AT_AVERAGE] += excess >= 0 && recipient == average;
  return straddles && excess >= 0;
}

static bool must_balance(const struct model *m, const struct model_shard *from, const struct model_shard *to,
                         int zone) {
  if (!may_donate(from, zone) || !may_receive(to, zone)) return false;
  return m->classic ? counts_are_uneven(m, zone, from->zone_chunks[zone] - to->zone_chunks[zone])
                    : sizes_are_uneven(m, zone, from->bytes, to->bytes);
}

// Tries every chunk and every pair of available shards. Returns REASON_NONE if no migration is required.
static enum move_reason most_urgent_reason(const struct model *m) {
  for (int i = 0; i < m->n_chunks; i++)
    if (must_leave(m, &m->chunks[i], REASON_DRAINING)) return REASON_DRAINING;
  for (int i = 0; i < m->n_chunks; i++)
    if (must_leave(m, &m->chunks[i], REASON_ZONE)) return REASON_ZONE;
  for (int zone = 0; zone < ZONES; zone++)
    for (int from = 0; from < m->n_shards; from++)
      for (int to = 0; to < m->n_shards; to++)
        if (must_balance(m, &m->shards[from], &m->shards[to], zone)) return REASON_IMBALANCE;
  return REASON_NONE;
}

// --- the checker ---

static struct model_chunk *find_chunk(struct model *m, const struct chunk *c) {
  int i = 0;
  while (i < m->n_chunks && key_compare(keys[m->chunks[i].min], c->min) != 0) i++;
  REQUIRE(m, i < m->n_chunks && key_compare(keys[m->chunks[i].max], c->max) == 0);
  REQUIRE(m, strcmp(c->shard, shard_names[m->chunks[i].shard]) == 0);
  return &m->chunks[i];
}

// Checks that the recipient is the least loaded shard that may receive the chunk.
static void check_recipient(const struct model *m, const struct model_shard *to, int zone, enum move_reason reason) {
  REQUIRE(m, may_receive(to, zone));
  for (const struct model_shard *smaller = m->shards; smaller < m->shards + m->n_shards; smaller++) {
    if (load(m, smaller, zone, reason) >= load(m, to, zone, reason)) continue;
    REQUIRE(m, !may_receive(smaller, zone));
    reached[DRAIN_AVOIDS_OTHER_ZONE] += reason == REASON_DRAINING && may_receive(smaller, 0);
    reached[AVOIDS_BUSY] += smaller->in_zone[zone] && !smaller->draining;
    reached[AVOIDS_DRAINING] += smaller->in_zone[zone] && smaller->available;
  }
}

// Checks that the most loaded shard with a movable chunk in the zone donates its first such chunk.
static void check_imbalance(const struct model *m, const struct model_chunk *c, const struct model_shard *to) {
  const struct model_shard *from = &m->shards[c->shard];
  int zone = m->zone_at[c->min];
  REQUIRE(m, must_balance(m, from, to, zone));
  REQUIRE(m, c == &m->chunks[from->first_movable[zone]]);
  reached[IMBALANCE_IN_ZONE] += zone != 0;
  for (const struct model_shard *larger = m->shards; larger < m->shards + m->n_shards; larger++) {
    if (load(m, larger, zone, REASON_IMBALANCE) <= load(m, from, zone, REASON_IMBALANCE)) continue;
    REQUIRE(m, !may_donate(larger, zone));
    reached[LARGEST_CANNOT_DONATE] += larger->available;
  }
  // The zones are balanced before the keys outside them.
  for (int other = 1; !zone && other < ZONES; other++) REQUIRE(m, !must_balance(m, from, to, other));
}

// Checks a migration and applies it. The inventory keeps the state of the round's start, as the policy's input does.
static void check_move(struct model *m, const struct policy_move *move) {
  struct model_chunk *c = find_chunk(m, &move->chunk);
  int to = move->to[1] - '0';
  REQUIRE(m, strcmp(move->from, shard_names[c->shard]) == 0 && to != c->shard);
  REQUIRE(m, move->reason != REASON_NONE && move->reason == most_urgent_reason(m));
  REQUIRE(m, move->whole == m->classic);
  REQUIRE(m, move->force_jumbo == (move->reason == REASON_DRAINING || c->jumbo ? 2 : 0));
  check_recipient(m, &m->shards[to], m->zone_at[c->min], move->reason);
  if (move->reason == REASON_IMBALANCE) {
    check_imbalance(m, c, &m->shards[to]);
  } else {
    REQUIRE(m, must_leave(m, c, move->reason));
    for (const struct model_chunk *earlier = m->chunks; earlier < c; earlier++)
      REQUIRE(m, !must_leave(m, earlier, move->reason));
  }
  reached[MISPLACED_JUMBO_MOVES] += c->jumbo;
  m->shards[c->shard].available = m->shards[to].available = false;
  c->shard = to;
}

static void check_moves(struct model *m, const struct policy_move *moves, size_t n) {
  int count[REASON_IMBALANCE + 1] = {0};
  for (int i = 0; i < m->n_chunks; i++)
    for (int k = m->chunks[i].min + 1; k < m->chunks[i].max; k++) REQUIRE(m, !m->is_zone_bound[k]);
  for (size_t i = 0; i < n; i++) {
    check_move(m, &moves[i]);
    count[moves[i].reason]++;
  }
  REQUIRE(m, most_urgent_reason(m) == REASON_NONE);
  reached[TWO_DRAINS] += count[REASON_DRAINING] > 1;
  reached[TWO_ZONE_REPAIRS] += count[REASON_ZONE] > 1;
  reached[TWO_IMBALANCES] += count[REASON_IMBALANCE] > 1;
  reached[ALL_REASONS] += count[REASON_DRAINING] && count[REASON_ZONE] && count[REASON_IMBALANCE];
}

// Checks that the split points are the chunk's first zone bounds, and splits the chunk there.
static void check_split(struct model *m, const struct policy_input *in, const struct chunk *crossing) {
  struct model_chunk *c = find_chunk(m, crossing);
  const struct key *points[4 * MAX_RANGES];
  size_t limit = 1 + (size_t)below(MAX_RANGES), n = policy_zone_bounds_within(in, crossing, points, limit), inside = 0;
  for (int k = c->min + 1; k < c->max; k++) {
    if (!m->is_zone_bound[k] || ++inside > limit) continue;
    REQUIRE(m, inside <= n && key_compare(*points[inside - 1], keys[k]) == 0);
    c->bytes /= 2;
    memmove(c + 1, c, (size_t)(m->chunks + m->n_chunks++ - c) * sizeof *c);
    c[0].max = c[1].min = k;
    c++;
  }
  REQUIRE(m, n > 0 && n == BSON_MIN(inside, limit));
  reached[inside > limit ? SPLIT_BEYOND_LIMIT : SPLIT]++;
}

// Returns true if the round changed the cluster.
static bool run_round(struct model *m, int busy_percent) {
  struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
  for (int i = 0; i < m->n_shards; i++) m->shards[i].available = !chance(busy_percent);
  take_inventory(m);
  struct chunk_map *map = make_map(m);
  struct policy_input in = {.chunks = map,
                            .shards = make_shards(a, m),
                            .n_shards = (size_t)m->n_shards,
                            .zones = m->ranges,
                            .n_zones = m->n_ranges,
                            .chunk_bytes = m->chunk_bytes,
                            .attempt_jumbo = m->attempt_jumbo,
                            .classic = m->classic};
  struct policy_move moves[KEYS];
  struct chunk crossing = {0};
  size_t n = policy_balance(&in, moves, &crossing);
  if (crossing.shard) {
    REQUIRE(m, n == 0);
    check_split(m, &in, &crossing);
  } else {
    check_moves(m, moves, n);
  }
  // The balancer passes these flags on to the round's next collection.
  for (int i = 0; i < m->n_shards; i++) REQUIRE(m, in.shards[i].available == m->shards[i].available);
  bool changed = n > 0 || crossing.shard;
  chunk_map_unref(map);
  m->round++;
  return changed;
}

static void count_stranded_chunks(const struct model *m) {
  for (const struct model_chunk *c = m->chunks; c < m->chunks + m->n_chunks; c++) {
    if (c->shard == UNKNOWN_SHARD)
      reached[UNKNOWN_OWNER]++;
    else if (m->shards[c->shard].draining)
      reached[c->jumbo ? DRAIN_LEAVES_JUMBO : DRAIN_HAS_NO_RECIPIENT]++;
    else if (!m->shards[c->shard].in_zone[m->zone_at[c->min]])
      reached[c->jumbo && !m->attempt_jumbo ? MISPLACED_JUMBO_STAYS : ZONE_HAS_NO_RECIPIENT]++;
  }
}

static void make_keys(struct arena *a) {
  bson_t *ascending = arena_bson(a);
  BSON_APPEND_INT32(ascending, "k", 1);
  pattern = ascending;
  for (int k = 0; k <= KEYS; k++) {
    bson_t *bound = arena_bson(a);
    if (k == 0)
      BSON_APPEND_MINKEY(bound, "k");
    else if (k == KEYS)
      BSON_APPEND_MAXKEY(bound, "k");
    else
      BSON_APPEND_INT32(bound, "k", k);
    bounds[k] = bound;
    keys[k] = bound_key(a, bound);
  }
}

static void random_clusters_converge_and_obey_all_rules(void **state) {
  struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
  make_keys(a);
  for (int number = 0; number < test_rounds(2000, 20000); number++) {
    struct model m = {.number = number};
    generate(&m);
    for (int busy_rounds = below(4); busy_rounds > 0; busy_rounds--) run_round(&m, 30);
    while (run_round(&m, 0)) REQUIRE(&m, m.round < MAX_ROUNDS);
    count_stranded_chunks(&m);
  }
  for (int i = 0; i < N_SITUATIONS; i++)
    if (!reached[i]) fail_msg("No cluster reached the situation %s", situation_names[i]);
}

int main(void) {
  const struct CMUnitTest tests[] = {cmocka_unit_test(random_clusters_converge_and_obey_all_rules)};
  return cmocka_run_group_tests(tests, NULL, NULL);
}
