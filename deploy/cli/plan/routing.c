#include "deploy/cli/plan/routing.h"

#include <math.h>
#include <stdio.h>
#include <stdlib.h>

#include "common/bson/doc.h"
#include "common/query/match/implied.h"
#include "common/sharding/targeting.h"
#include "common/workload/shape.h"
#include "deploy/cli/plan/obstacles.h"

enum { ROUTED_EXAMPLES = 4096, MAX_KEY_FIELDS = 32 };
static const double NEGLIGIBLE_SHARE = 1e-9, LISTED_SEVERAL_SHARE = 0.01;

typedef uint64_t shard_set; // has the bit 1 << n for shard n

struct traffic { // the shares of some queries in one layout
  double by_shard[MAX_PLANNED_SHARDS];
  double targeted, wide; // the queries that reach one shard, and those that reach most shards
};

struct routing {
  struct arena *arena, *scratch;
  const struct study *study;
  const struct proposal *proposal;
  const struct key_values *values;
  const struct placed_key *placed;
  struct candidate *candidate;
  size_t n_layouts, largest_layout;
  shard_set owners[MAX_LAYOUTS];               // the shards that have chunks
  struct traffic *assumed[MAX_KEY_FIELDS + 1]; // for queries without values, by the number of fields that they fix
};

// Adds queries that each reach `reached` shards, which are chosen evenly from a set.
static void spread(struct traffic *t, size_t shards, shard_set among, size_t reached, double share) {
  size_t n = (size_t)__builtin_popcountll(among);
  reached = BSON_MIN(reached, n);
  if (reached == 1) t->targeted += share;
  if (2 * reached > shards) t->wide += share;
  for (; among; among &= among - 1) t->by_shard[__builtin_ctzll(among)] += share * (double)reached / (double)n;
}

// Adds queries that reach a set of shards in the simulated layout, and that fix `fixed` fields of the key.
static void send_to(const struct routing *r, struct traffic *t, size_t layout, shard_set to, size_t fixed,
                    double share) {
  double unsplit = fixed ? r->study->traits[r->proposal->fields[0]].false_split_share : 0;
  size_t shards = r->placed[layout].shards;
  spread(&t[layout], shards, to, shards, share * (1 - unsplit));
  spread(&t[layout], shards, to, 1, share * unsplit);
}

// --- queries with values ---

static bool find_targets(const struct routing *r, const uint8_t *example, bool is_collated,
                         shard_set out[MAX_LAYOUTS]) {
  struct error ignored;
  arena_reset(r->scratch);
  const bson_t *filter = DOC_VIEW(example, row_length(example));
  const struct match *m = match_parse_for_targeting(r->scratch, filter, &(struct match_options){0}, &ignored);
  for (size_t i = 0; i < r->n_layouts; i++) {
    struct targets to;
    if (!m || !target_filter(r->scratch, r->placed[i].chunks, m, !is_collated, &to, &ignored)) return false;
    for (size_t j = 0; j < to.n; j++) out[i] |= (shard_set)1 << strtoul(to.shards[j], NULL, 10);
  }
  return true;
}

// Returns the share of the collection's queries that it has routed.
static double route_examples(const struct routing *r, const struct query_shape *q, size_t fixed, struct traffic *t) {
  double with_values = (double)q->with_values / (double)r->study->queries->count, routed = 0;
  size_t n = BSON_MIN(q->n_examples, (size_t)ceil(ROUTED_EXAMPLES * with_values));
  for (size_t i = 0; i < n; i++) {
    shard_set to[MAX_LAYOUTS] = {0};
    if (!find_targets(r, q->examples[i], q->is_collated, to)) continue;
    for (size_t l = 0; l < r->n_layouts; l++) send_to(r, t, l, to[l], fixed, with_values / (double)n);
    routed += with_values / (double)n;
  }
  return routed;
}

// --- queries without values ---

static uint64_t prefix_hash(const struct key_value *v, field_set prefix) {
  struct extraction e;
  row_hashes(v->row, &e);
  return fields_hash(&e, prefix);
}

// Assumes that the queries ask for each prefix of the key as often as the documents have it.
static void route_like_documents(const struct routing *r, size_t fixed, struct traffic *t) {
  const struct key_values *values = r->values;
  field_set prefix = 0;
  double total = 0;
  for (size_t i = 0; i < fixed; i++) prefix |= (field_set)1 << r->proposal->fields[i];
  for (size_t i = 0; i < values->n; i++) total += values->all[i].documents;
  for (size_t start = 0, end; start < values->n; start = end) {
    uint64_t hash = prefix_hash(&values->all[start], prefix);
    double part = 0;
    for (end = start; end < values->n && prefix_hash(&values->all[end], prefix) == hash; end++)
      part += values->all[end].documents / total;
    for (size_t l = 0; l < r->n_layouts; l++) {
      shard_set reached = 0;
      for (size_t j = start; j < end; j++) reached |= (shard_set)1 << r->placed[l].owners[j];
      send_to(r, t, l, reached, fixed, part);
    }
  }
}

// A range or a list of unknown values is assumed to reach half of the shards, and at least two.
static const struct traffic *assumed_traffic(struct routing *r, size_t fixed) {
  if (r->assumed[fixed]) return r->assumed[fixed];
  struct traffic *t = r->assumed[fixed] = arena_zalloc(r->arena, r->n_layouts * sizeof *t);
  if (fixed && r->values) {
    route_like_documents(r, fixed, t);
    return t;
  }
  for (size_t l = 0; l < r->n_layouts; l++) {
    size_t shards = r->placed[l].shards;
    spread(&t[l], shards, r->owners[l], fixed ? 1 : BSON_MAX(2, shards / 2), 1);
  }
  return t;
}

static void route_without_values(struct routing *r, size_t fixed, double share, struct traffic *t) {
  const struct traffic *assumed = assumed_traffic(r, fixed);
  for (size_t l = 0; l < r->n_layouts; l++) {
    t[l].targeted += share * assumed[l].targeted;
    t[l].wide += share * assumed[l].wide;
    for (size_t i = 0; i < r->placed[l].shards; i++) t[l].by_shard[i] += share * assumed[l].by_shard[i];
  }
}

// --- the list of shapes ---

static bool is_listed_before(const struct affected_shape *a, const struct affected_shape *b) {
  return !a->restriction != !b->restriction ? a->restriction != NULL : a->share > b->share;
}

static void list_shape(struct candidate *c, const struct query_shape *q, struct affected_shape entry) {
  size_t at = c->n_shapes;
  entry.shape = q->shape;
  entry.method = q->has_method ? method_name(q->method) : "query";
  for (; at && is_listed_before(&entry, &c->shapes[at - 1]); at--) c->shapes[at] = c->shapes[at - 1];
  c->shapes[at] = entry;
  if (c->n_shapes < LISTED_SHAPES)
    c->n_shapes++;
  else
    c->unlisted_shapes++;
}

// --- all queries ---

// Returns the shape's entry for the list, whose share is 0 if the key targets nearly all of its queries.
static struct affected_shape route_restricted(struct routing *r, const struct query_shape *q, double share,
                                              struct traffic *t) {
  size_t fixed = shape_fixed_fields(q->shape, &r->proposal->key);
  double unrouted = share - route_examples(r, q, fixed, t);
  if (unrouted > NEGLIGIBLE_SHARE) route_without_values(r, fixed, unrouted, t);
  for (size_t l = 0; l < r->n_layouts; l++) r->candidate->layouts[l].targeted += t[l].targeted;
  // A large tenant must lie on several shards under any key, so its queries do not count against this one.
  if (!fixed || r->study->traits[r->proposal->fields[0]].is_category)
    r->candidate->scattered_share += t[r->largest_layout].wide;
  double several = share - t[0].targeted;
  return (struct affected_shape){.effect = EFFECT_SEVERAL_SHARDS,
                                 .share = several >= LISTED_SEVERAL_SHARE ? several : 0};
}

static struct affected_shape broadcast(struct routing *r, const struct query_shape *q, double share,
                                       struct traffic *t) {
  for (size_t l = 0; l < r->n_layouts; l++) spread(&t[l], r->placed[l].shards, r->owners[l], MAX_PLANNED_SHARDS, share);
  r->candidate->broadcast_share += share;
  r->candidate->scattered_share += share;
  return (struct affected_shape){.effect = q->method >= METHOD_INSERT ? EFFECT_BROADCAST_WRITE : EFFECT_BROADCAST_READ,
                                 .share = share};
}

static void route_shape(struct routing *r, const struct query_shape *q) {
  struct candidate *c = r->candidate;
  struct traffic t[MAX_LAYOUTS] = {0};
  double share = (double)q->count / (double)r->study->queries->count;
  bool lacks_key = shape_reach(q->shape, &r->proposal->key) == REACH_NO_KEY;
  struct affected_shape entry = lacks_key ? broadcast(r, q, share, t) : route_restricted(r, q, share, t);
  for (size_t l = 0; l < r->n_layouts; l++) {
    for (size_t i = 0; i < r->placed[l].shards; i++) c->layouts[l].shares[MEASURE_QUERIES][i] += t[l].by_shard[i];
  }
  const struct restriction *restriction = restriction_on(q, &r->proposal->key);
  if (restriction) {
    entry = (struct affected_shape){.effect = EFFECT_REJECTED, .restriction = restriction, .share = share};
    c->rejected_queries += q->count;
  }
  if (entry.share > 0) list_shape(c, q, entry);
}

static shard_set owners_of(const struct placed_key *p) {
  shard_set owners = 0;
  for (size_t i = 0; i < p->shards; i++) {
    char name[24];
    (void)snprintf(name, sizeof name, "%zu", i);
    if (chunk_map_shard_count(p->chunks, name)) owners |= (shard_set)1 << i;
  }
  return owners;
}

// The rounding error of a sum depends on the order of the queries. It must not decide a tie or a threshold.
static void round_share(double *share) {
  static const double steps = 1e12;
  *share = round(*share * steps) / steps;
}

static void round_shares(const struct routing *r) {
  struct candidate *c = r->candidate;
  round_share(&c->broadcast_share);
  round_share(&c->scattered_share);
  for (size_t l = 0; l < r->n_layouts; l++) {
    round_share(&c->layouts[l].targeted);
    for (size_t i = 0; i < r->placed[l].shards; i++) round_share(&c->layouts[l].shares[MEASURE_QUERIES][i]);
  }
}

void route_queries(const struct study *s, const struct proposal *p, const struct key_values *values,
                   const struct placed_key *placed, struct candidate *c) {
  __attribute__((cleanup(arena_cleanup))) struct arena *a = arena_new(), *scratch = arena_new();
  struct routing r = {a, scratch, s, p, values, placed, c, s->settings->n_layouts};
  c->shapes = arena_alloc(s->arena, (LISTED_SHAPES + 1) * sizeof *c->shapes); // list_shape() needs a spare element
  c->broadcast_share = 0;
  for (size_t l = 0; l < r.n_layouts; l++) {
    c->layouts[l].targeted = 0;
    r.owners[l] = owners_of(&placed[l]);
    if (placed[l].shards > placed[r.largest_layout].shards) r.largest_layout = l;
  }
  for (size_t i = 0; i < s->queries->n_shapes; i++) route_shape(&r, s->queries->shapes[i]);
  round_shares(&r);
}
