// Chooses the migrations of one collection in three passes: draining shards, zone violations, and imbalance.
#include "common/sharding/balancer_policy.h"

#include <string.h>

enum { NO_ZONE = -1 }; // stands for the keys outside all zones, which any shard may own

enum { NOT_FORCED = 0, FORCED_BY_BALANCER = 2 }; // values of force_jumbo; a forced migration has no size limit

// The chunks that one shard owns in one zone.
struct share {
  int64_t chunks;
  struct chunk first; // the first chunk that is not jumbo; its `shard` is NULL if there is none
  struct chunk jumbo; // a jumbo chunk, which is certain to be found only if there is no other chunk
  bool stuck;         // blocks prevent every migration that would relieve this shard
};

// The state of the passes. Each pass visits a chunk at most once, regardless of the number of migrations.
struct plan {
  const struct policy_input *in;
  struct policy_shard **owners; // indexed by a chunk's shard_number; NULL for an unknown shard
  bool *no_recipient;           // indexed by zone + 1; true if the zone has no available shard left
  size_t draining;              // the number of draining shards that have chunks and no migration yet
  int zone;                     // the zone range that is being visited
  struct share *shares;         // in the order of in->shards
  int64_t zone_chunks;
  struct policy_move *moves;
  size_t n;
};

const char *move_reason_text(enum move_reason r) {
  static const char *const names[] = {"", "draining", "zoneViolation", "chunksImbalance"};
  return names[r];
}

// --- zones ---

// Returns the index of the first zone range that ends above the key.
static size_t zone_above(const struct policy_input *in, struct key key) {
  size_t low = 0, high = in->n_zones;
  while (low < high) {
    size_t mid = low + (high - low) / 2;
    if (key_compare(in->zones[mid].max, key) <= 0) {
      low = mid + 1;
    } else {
      high = mid;
    }
  }
  return low;
}

// Returns the zone range that contains the chunk's lower bound, or NO_ZONE.
static int zone_of(const struct policy_input *in, const struct chunk *c) {
  size_t i = zone_above(in, c->min);
  return i < in->n_zones && key_compare(in->zones[i].min, c->min) <= 0 ? (int)i : NO_ZONE;
}

static bool is_within(const struct key *bound, const struct chunk *c) {
  return key_compare(*bound, c->min) > 0 && key_compare(*bound, c->max) < 0;
}

size_t policy_zone_bounds_within(const struct policy_input *in, const struct chunk *c, const struct key **out,
                                 size_t limit) {
  size_t n = 0;
  const struct key *last = NULL;
  for (size_t i = zone_above(in, c->min); i < in->n_zones && key_compare(in->zones[i].min, c->max) < 0; i++) {
    const struct key *bounds[] = {&in->zones[i].min, &in->zones[i].max};
    for (size_t j = 0; j < 2; j++) {
      bool repeated = last && key_compare(*last, *bounds[j]) == 0; // one zone ends where the next begins
      if (repeated || n == limit || !is_within(bounds[j], c)) continue;
      out[n++] = last = bounds[j];
    }
  }
  return n;
}

// Returns true if the shard may own chunks of the zone. NULL stands for the keys outside all zones.
static bool has_zone(const struct policy_shard *s, const char *zone) {
  return !zone || tags_name_zone(s->tags, zone);
}

static const char *zone_name(const struct policy_input *in, int zone) {
  return zone == NO_ZONE ? NULL : in->zones[zone].name;
}

const char *policy_zone_of(const struct policy_input *in, const struct chunk *c) {
  return zone_name(in, zone_of(in, c));
}

// --- blocks ---

bool policy_block_applies(const struct policy_block *b, const char *shard, const struct chunk *c) {
  return key_compare(b->min, c->max) < 0 && key_compare(c->min, b->max) < 0 && !strcmp(b->shard, shard);
}

static bool is_blocked(const struct policy_input *in, const struct policy_shard *to, const struct chunk *c) {
  for (size_t i = 0; i < in->n_blocks; i++)
    if (policy_block_applies(&in->blocks[i], to->name, c)) return true;
  return false;
}

static void note_prevented(const struct policy_input *in, const struct policy_shard *to, const struct chunk *c,
                           enum move_reason reason) {
  if (in->prevented && !in->prevented->from)
    *in->prevented = (struct policy_move){.from = c->shard, .to = to->name, .chunk = *c, .reason = reason};
}

// --- shards ---

// Returns the shard's bytes, or its number of chunks under the classic policy.
static int64_t load_of(const struct policy_input *in, const struct policy_shard *s) {
  return in->classic ? (int64_t)chunk_map_shard_count(in->chunks, s->name) : s->size;
}

static bool may_receive(const struct policy_shard *s, const char *zone) {
  return s->available && !s->draining && has_zone(s, zone);
}

// Returns the least loaded shard that may receive chunks of the zone, or NULL. If `c` is not NULL, skips the shards
// that are blocked for that chunk.
static struct policy_shard *least_loaded(const struct policy_input *in, const char *zone, const struct chunk *c) {
  struct policy_shard *best = NULL;
  for (size_t i = 0; i < in->n_shards; i++) {
    struct policy_shard *s = &in->shards[i];
    if (!may_receive(s, zone)) continue;
    if ((!best || load_of(in, s) < load_of(in, best)) && !(c && is_blocked(in, s, c))) best = s;
  }
  return best;
}

static void add_move(struct plan *p, struct policy_shard *from, struct policy_shard *to, const struct chunk *c,
                     enum move_reason reason, int force_jumbo) {
  from->available = to->available = false;
  p->moves[p->n++] = (struct policy_move){.from = from->name,
                                          .to = to->name,
                                          .chunk = *c,
                                          .whole = p->in->classic,
                                          .force_jumbo = force_jumbo,
                                          .reason = reason};
}

// Returns NULL if no shard can receive the chunk now.
static struct policy_shard *choose_recipient(struct plan *p, const struct chunk *c, enum move_reason reason) {
  int zone = zone_of(p->in, c);
  const char *name = zone_name(p->in, zone);
  struct policy_shard *best = p->no_recipient[zone + 1] ? NULL : least_loaded(p->in, name, NULL);
  p->no_recipient[zone + 1] = !best;
  if (!best) return NULL;
  struct policy_shard *to = is_blocked(p->in, best, c) ? least_loaded(p->in, name, c) : best;
  if (c->jumbo && !p->in->attempt_jumbo) to = NULL;
  if (!to) note_prevented(p->in, best, c, reason);
  return to;
}

// --- 1: draining ---

// Moves the chunk if its shard is draining. Returns false to end the pass once every draining shard has a migration.
static bool drain_chunk(void *ctx, const struct chunk *c) {
  struct plan *p = ctx;
  struct policy_shard *from = p->owners[c->shard_number];
  if (!from || !from->draining || !from->available || c->jumbo) return true;
  struct policy_shard *to = choose_recipient(p, c, REASON_DRAINING);
  if (!to) return true;
  add_move(p, from, to, c, REASON_DRAINING, FORCED_BY_BALANCER);
  return --p->draining > 0;
}

// --- 2: zones ---

// Visits the chunks of a zone range, and also the chunk that begins at its upper bound.
static void walk_zone(struct plan *p, size_t zone, bool (*fn)(void *ctx, const struct chunk *c)) {
  const struct policy_zone *z = &p->in->zones[zone];
  p->zone = (int)zone;
  chunk_map_each(p->in->chunks, (struct shard_point){z->min}, (struct shard_point){z->max}, fn, p);
}

// Moves the chunk if its shard is outside the zone. Returns false to skip the rest of the zone range.
static bool fix_zone(void *ctx, const struct chunk *c) {
  struct plan *p = ctx;
  const struct policy_input *in = p->in;
  struct policy_shard *from = p->owners[c->shard_number];
  if (!from || !from->available || has_zone(from, zone_name(in, p->zone))) return true;
  if (zone_of(in, c) != p->zone) return false;
  struct policy_shard *to = choose_recipient(p, c, REASON_ZONE);
  if (to) add_move(p, from, to, c, REASON_ZONE, c->jumbo ? FORCED_BY_BALANCER : NOT_FORCED);
  return !p->no_recipient[p->zone + 1];
}

// --- 3: balance ---

static bool count_chunk(void *ctx, const struct chunk *c) {
  struct plan *p = ctx;
  const struct policy_shard *s = p->owners[c->shard_number];
  struct share *share = s ? &p->shares[s - p->in->shards] : NULL;
  bool known = !share || (share->first.shard && !p->in->classic); // only the classic policy needs the count
  if (known || zone_of(p->in, c) != p->zone) return true;
  p->zone_chunks++;
  share->chunks++;
  if (!share->first.shard) *(c->jumbo ? &share->jumbo : &share->first) = *c;
  return true;
}

// Fills p->shares for a zone, which may have several ranges.
static void count_shares(struct plan *p, const char *zone) {
  memset(p->shares, 0, p->in->n_shards * sizeof *p->shares);
  p->zone_chunks = 0;
  p->zone = NO_ZONE;
  if (!zone) chunk_map_all(p->in->chunks, count_chunk, p);
  for (size_t i = 0; zone && i < p->in->n_zones; i++)
    if (strcmp(p->in->zones[i].name, zone) == 0) walk_zone(p, i, count_chunk);
}

// Returns the difference in chunk counts at which the classic policy starts a migration.
static int64_t classic_threshold(int64_t chunks) {
  return chunks < 20 ? 2 : chunks < 80 ? 4 : 8;
}

static int64_t size_threshold(const struct policy_input *in) {
  return 3 * in->chunk_bytes;
}

static int64_t average_size(const struct policy_input *in, const char *zone) {
  int64_t sum = 0, count = 0;
  for (size_t i = 0; i < in->n_shards; i++) {
    if (!has_zone(&in->shards[i], zone)) continue;
    sum += in->shards[i].size;
    count++;
  }
  return count ? sum / count : 0;
}

// Returns true if the two shards lie on opposite sides of the zone's average and differ by at least three chunk sizes.
// A migration moves at most one chunk size, so it cannot reverse their order.
static bool is_uneven(const struct policy_input *in, const char *zone, const struct policy_shard *from,
                      const struct policy_shard *to) {
  int64_t ideal = average_size(in, zone);
  return from->size > ideal && to->size < ideal && from->size - to->size >= size_threshold(in);
}

static struct share *share_of(const struct plan *p, const struct policy_shard *s) {
  return &p->shares[s - p->in->shards];
}

static int64_t load_in_zone(const struct plan *p, const struct policy_shard *s) {
  return p->in->classic ? share_of(p, s)->chunks : s->size;
}

static bool needs_migration(const struct plan *p, const char *zone, const struct policy_shard *from,
                            const struct policy_shard *to) {
  if (from == to) return false;
  if (!p->in->classic) return is_uneven(p->in, zone, from, to);
  return load_in_zone(p, from) - load_in_zone(p, to) >= classic_threshold(p->zone_chunks);
}

// Returns the least loaded shard that may receive chunks of the zone, or NULL. Skips the shards that are blocked for `c`
// unless it is NULL.
static struct policy_shard *emptiest_in_zone(const struct plan *p, const char *zone, const struct chunk *c) {
  struct policy_shard *to = NULL;
  for (struct policy_shard *s = p->in->shards; s < p->in->shards + p->in->n_shards; s++)
    if ((!to || load_in_zone(p, s) < load_in_zone(p, to)) && may_receive(s, zone) && !(c && is_blocked(p->in, s, c)))
      to = s;
  return to;
}

struct relief {
  struct plan *plan;
  const char *zone;
  struct policy_shard *from;
};

// Moves the chunk if that relieves its shard and no block prevents it. Returns false once it has done so.
static bool relieve(void *ctx, const struct chunk *c) {
  const struct relief *r = ctx;
  struct plan *p = r->plan;
  if (p->owners[c->shard_number] != r->from || c->jumbo) return true;
  const char *zone = policy_zone_of(p->in, c);
  if (zone && r->zone ? strcmp(zone, r->zone) != 0 : zone != r->zone) return true;
  struct policy_shard *to = emptiest_in_zone(p, zone, c);
  if (!to || !needs_migration(p, zone, r->from, to)) return true;
  add_move(p, r->from, to, c, REASON_IMBALANCE, NOT_FORCED);
  return false;
}

// Tries to relieve the fullest shard of a zone, or of the keys outside all zones if `zone` is NULL. Returns false if no
// further migration is needed or possible.
static bool balance_once(struct plan *p, const char *zone) {
  const struct policy_input *in = p->in;
  struct policy_shard *from = NULL, *to = emptiest_in_zone(p, zone, NULL);
  // A shard without a movable chunk is skipped, so that it does not prevent the others from being balanced.
  for (struct policy_shard *s = in->shards; s < in->shards + in->n_shards; s++)
    if (s->available && share_of(p, s)->first.shard && !share_of(p, s)->stuck &&
        (!from || load_in_zone(p, s) > load_in_zone(p, from)))
      from = s;
  if (!from || !to || !needs_migration(p, zone, from, to)) return false;
  struct share *share = share_of(p, from);
  if (!is_blocked(in, to, &share->first)) {
    add_move(p, from, to, &share->first, REASON_IMBALANCE, NOT_FORCED);
    return true;
  }
  chunk_map_all(in->chunks, relieve, &(struct relief){p, zone, from});
  share->stuck = from->available;
  if (share->stuck) note_prevented(in, to, &share->first, REASON_IMBALANCE);
  return true;
}

// Notes a shard that has too much of the zone, but only in jumbo chunks.
static void note_jumbo_shares(const struct plan *p, const char *zone) {
  const struct policy_shard *to = emptiest_in_zone(p, zone, NULL);
  for (const struct policy_shard *s = p->in->shards; to && s < p->in->shards + p->in->n_shards; s++) {
    const struct share *share = share_of(p, s);
    if (share->jumbo.shard && !share->first.shard && s->available && !s->draining && needs_migration(p, zone, s, to))
      note_prevented(p->in, to, &share->jumbo, REASON_IMBALANCE);
  }
}

static bool is_first_of_zone(const struct policy_input *in, size_t i) {
  for (size_t j = 0; j < i; j++) {
    if (strcmp(in->zones[j].name, in->zones[i].name) == 0) return false;
  }
  return true;
}

// Balances each zone once, and then the keys outside all zones.
static void balance(struct plan *p) {
  for (size_t i = 0; i <= p->in->n_zones; i++) {
    if (i < p->in->n_zones && !is_first_of_zone(p->in, i)) continue;
    const char *zone = i < p->in->n_zones ? p->in->zones[i].name : NULL;
    count_shares(p, zone);
    while (balance_once(p, zone)) continue;
    if (p->in->prevented) note_jumbo_shares(p, zone);
  }
}

// --- the passes together ---

// Finds a chunk that contains a zone bound.
static bool find_crossing(const struct policy_input *in, struct chunk *crossing) {
  for (size_t i = 0; i < 2 * in->n_zones; i++) {
    const struct key *bound = i % 2 ? &in->zones[i / 2].max : &in->zones[i / 2].min;
    struct chunk c;
    chunk_map_find(in->chunks, (struct shard_point){*bound}, &c);
    if (!is_within(bound, &c)) continue;
    if (crossing) *crossing = c;
    return true;
  }
  return false;
}

// Returns the shards, indexed by a chunk's shard_number.
static struct policy_shard **index_owners(struct arena *a, const struct policy_input *in) {
  struct policy_shard **owners =
      arena_zalloc(a, (chunk_map_shard_numbers(in->chunks) + 1) * sizeof(struct policy_shard *));
  for (size_t i = 0; i < in->n_shards; i++)
    owners[chunk_map_shard_number(in->chunks, in->shards[i].name)] = &in->shards[i];
  return owners;
}

size_t policy_balance(const struct policy_input *in, struct policy_move *moves, struct chunk *crossing) {
  if (find_crossing(in, crossing)) return 0;
  struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
  struct plan p = {.in = in, .moves = moves, .owners = index_owners(a, in)};
  p.no_recipient = arena_zalloc(a, (in->n_zones + 1) * sizeof *p.no_recipient);
  p.shares = arena_alloc(a, in->n_shards * sizeof *p.shares);
  for (const struct policy_shard *s = in->shards; s < in->shards + in->n_shards; s++)
    p.draining += s->draining && s->available && chunk_map_shard_count(in->chunks, s->name) > 0;
  if (p.draining) chunk_map_all(in->chunks, drain_chunk, &p);
  for (size_t i = 0; i < in->n_zones; i++) walk_zone(&p, i, fix_zone);
  balance(&p);
  return p.n;
}

// --- explaining ---

struct examination {
  const struct policy_input *in;
  struct policy_shard **owners;
  struct policy_findings found;
};

static bool examine_chunk(void *ctx, const struct chunk *c) {
  struct examination *e = ctx;
  struct policy_findings *f = &e->found;
  const struct policy_shard *s = e->owners[c->shard_number];
  const char *zone = policy_zone_of(e->in, c);
  if (!s) return true;
  if (!f->zone && s == f->largest && !has_zone(f->smallest, zone)) f->zone = zone;
  if (!f->undrained.shard && s->draining && c->jumbo) f->undrained = *c;
  if ((s->draining || !has_zone(s, zone)) && !least_loaded(e->in, zone, NULL)) f->stranded = *c;
  return !f->stranded.shard;
}

static void compare_extremes(const struct policy_input *in, struct policy_findings *f) {
  const struct policy_shard *to = least_loaded(in, NULL, NULL), *from = NULL;
  for (const struct policy_shard *s = in->shards; s < in->shards + in->n_shards; s++)
    if (s != to && !s->draining && (!from || load_of(in, s) > load_of(in, from))) from = s;
  f->threshold = in->classic ? classic_threshold((int64_t)chunk_map_count(in->chunks)) : size_threshold(in);
  f->average = average_size(in, NULL);
  if (!from || !to) return;
  f->largest = from;
  f->smallest = to;
  f->uneven = in->classic ? load_of(in, from) - load_of(in, to) >= f->threshold : is_uneven(in, NULL, from, to);
}

struct policy_findings policy_examine(const struct policy_input *in) {
  struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
  struct examination e = {.in = in, .owners = index_owners(a, in)};
  compare_extremes(in, &e.found);
  chunk_map_all(in->chunks, examine_chunk, &e);
  return e.found;
}
