#include "deploy/cli/plan/verdict.h"

#include <math.h>
#include <string.h>

#include "common/workload/shape.h"

// These are differences between two keys in the busiest shard's share of the work.
static const double SIMILAR_WORK = 0.05, CLEARLY_LESS_WORK = 0.1;
// These are shares of the queries.
static const double SIMILAR_REACH = 0.15, CLEARLY_MORE_REACH = 0.25, MIN_REACH_OF_A_CHOICE = 0.4;
static const double ROUNDING = 1e-9;

static double mean_work(const struct plan_settings *settings, const struct candidate *x) {
  double sum = 0;
  for (size_t i = 0; i < settings->n_layouts; i++) sum += fmax(x->layouts[i].load, x->layouts[i].largest[MEASURE_DATA]);
  return sum / (double)settings->n_layouts;
}

// --- single keys ---

static bool is_usable(const struct candidate *x) {
  return !x->is_rejected && !x->change && !x->flaws;
}

static bool is_harmless(const struct candidate *x) {
  return is_usable(x) && !x->concentrates_inserts;
}

static bool serves_queries(const struct candidate *x) {
  return !x->problems[PROBLEM_BROADCASTS];
}

// Every key targets the inserts, so broadcasts are tolerable if the operations are mostly inserts.
static bool serves_operations(const struct collection_plan *c, const struct candidate *x) {
  double scattered = x->scattered_share * (double)c->queries;
  return serves_queries(x) || 1 - scattered / (double)(c->queries + c->inserts) >= CLEAR_REACH_PERCENT / 100.0;
}

bool is_worth_a_change(const struct collection_plan *c, const struct candidate *x) {
  return x->change && !x->problems[PROBLEM_ARRAY_KEY] && !x->flaws && !x->concentrates_inserts &&
         serves_operations(c, x);
}

// --- pairs of keys ---

static bool reaches_clearly_more(const struct candidate *x, const struct candidate *other) {
  return other->scattered_share - x->scattered_share >= CLEARLY_MORE_REACH;
}

// Returns the share of the queries that restrict the key `x` but not the other key.
static double exclusive_share(const struct collection_queries *q, const struct candidate *x,
                              const struct candidate *other) {
  __attribute__((cleanup(arena_cleanup))) struct arena *a = arena_new();
  struct shard_key key, other_key;
  struct error ignored;
  int64_t count = 0;
  if (!q || !shard_key_parse(a, x->key, &key, &ignored) || !shard_key_parse(a, other->key, &other_key, &ignored))
    return 0;
  for (size_t i = 0; i < q->n_shapes; i++) {
    const struct query_shape *s = q->shapes[i];
    if (shape_reach(s->shape, &other_key) == REACH_NO_KEY && shape_reach(s->shape, &key) != REACH_NO_KEY)
      count += s->count;
  }
  return (double)count / (double)q->count;
}

static bool is_rival(const struct plan_settings *settings, const struct collection_plan *c, const struct candidate *x,
                     const struct candidate *best) {
  double extra_work = mean_work(settings, x) - mean_work(settings, best);
  if (x == best || !is_usable(x)) return false;
  if (x->concentrates_inserts) return extra_work <= SIMILAR_WORK && serves_queries(x) && reaches_clearly_more(x, best);
  if (extra_work > CLEARLY_LESS_WORK || fabs(x->scattered_share - best->scattered_share) > SIMILAR_REACH) return false;
  return 1 - fmin(x->scattered_share, best->scattered_share) + ROUNDING >= MIN_REACH_OF_A_CHOICE &&
         fmax(exclusive_share(c->workload, x, best), exclusive_share(c->workload, best, x)) >= CLEARLY_MORE_REACH;
}

static const struct candidate *find_best(const struct collection_plan *c) {
  const struct candidate *harmless = NULL;
  for (size_t i = 0; i < c->n_candidates; i++) {
    const struct candidate *x = &c->candidates[i];
    if (!is_harmless(x)) continue;
    if (serves_operations(c, x)) return x;
    if (!harmless) harmless = x;
  }
  return harmless;
}

struct finalists find_finalists(const struct plan_settings *settings, const struct collection_plan *c) {
  struct finalists f = {.best = find_best(c)};
  for (size_t i = 0; f.best && !f.rival && i < c->n_candidates; i++) {
    if (is_rival(settings, c, &c->candidates[i], f.best)) f.rival = &c->candidates[i];
  }
  return f;
}

// --- the verdict ---

static struct candidate *find_key(const struct collection_plan *c, const bson_t *key) {
  for (size_t i = 0; key && i < c->n_candidates; i++) {
    if (shard_key_equal_patterns(c->candidates[i].key, key)) return &c->candidates[i];
  }
  return NULL;
}

static void move_to_front(struct collection_plan *c, const bson_t *key) {
  struct candidate *x = find_key(c, key);
  if (!x) return;
  struct candidate moved = *x;
  memmove(c->candidates + 1, c->candidates, (size_t)(x - c->candidates) * sizeof *x);
  c->candidates[0] = moved;
}

// Resharding copies the whole collection, so a small gain does not justify it.
static void prefer_current_key(const struct plan_settings *settings, const struct collection_plan *c,
                               struct finalists *f) {
  const struct candidate *current = find_key(c, c->current_key);
  if (!current || !f->best || !is_harmless(current) || !serves_operations(c, current)) return;
  if (mean_work(settings, current) - mean_work(settings, f->best) >= CLEARLY_LESS_WORK) return;
  *f = (struct finalists){.best = current};
}

bool has_enough_operations(const struct collection_plan *c) {
  return c->queries >= ENOUGH_OPERATIONS || c->inserts >= ENOUGH_SAMPLES;
}

// The logs of shards understate the targeting of the current key. If that key still wins, the bias has not decided.
static bool is_decided_by_bias(const struct collection_plan *c, const struct finalists *f) {
  if (c->evidence.bias != BIAS_SHARD) return c->evidence.bias != BIAS_NONE;
  return !f->best || f->rival || f->best != find_key(c, c->current_key) || !serves_operations(c, f->best);
}

static enum verdict verdict_of(const struct collection_plan *c, const struct finalists *f) {
  if (c->is_capped || c->is_enlarged) return VERDICT_LEAVE_UNSHARDED;
  if (c->has_data && (!c->n_candidates || c->candidates[0].is_rejected)) return VERDICT_NO_GOOD_KEY;
  if (c->documents < ENOUGH_SAMPLES || !has_enough_operations(c)) return VERDICT_NOT_ENOUGH_EVIDENCE;
  if (is_decided_by_bias(c, f)) return VERDICT_NOT_ENOUGH_EVIDENCE;
  if (f->rival) return VERDICT_CHOICE;
  return f->best && serves_operations(c, f->best) ? VERDICT_RECOMMENDED : VERDICT_NO_GOOD_KEY;
}

static bool blocked_key_matters(const struct plan_settings *settings, const struct collection_plan *c,
                                const struct candidate *best) {
  if (!c->blocked || c->verdict == VERDICT_LEAVE_UNSHARDED || c->evidence.bias) return false;
  return !best || c->verdict == VERDICT_NO_GOOD_KEY || reaches_clearly_more(c->blocked, best) ||
         mean_work(settings, best) - mean_work(settings, c->blocked) >= CLEARLY_LESS_WORK;
}

void decide_verdict(const struct plan *p, struct collection_plan *c, bool has_dump) {
  struct finalists f = find_finalists(&p->settings, c);
  prefer_current_key(&p->settings, c, &f);
  if (c->current_key && c->evidence.lacks_router) c->evidence.bias = BIAS_SHARD;
  c->verdict = verdict_of(c, &f);
  if (!blocked_key_matters(&p->settings, c, f.best)) c->blocked = NULL;
  c->should_shard = c->verdict == VERDICT_RECOMMENDED || c->verdict == VERDICT_CHOICE;
  if (c->verdict == VERDICT_NOT_ENOUGH_EVIDENCE && f.best && !c->evidence.bias)
    c->should_shard = c->has_data || (!has_dump && has_enough_operations(c) && serves_operations(c, f.best));

  const bson_t *first = f.best ? f.best->key : NULL, *second = f.rival ? f.rival->key : NULL;
  if (c->verdict != VERDICT_NO_GOOD_KEY) {
    move_to_front(c, second);
    move_to_front(c, first);
  }
  c->current = find_key(c, c->current_key);
  if (c->verdict == VERDICT_RECOMMENDED) c->recommended = &c->candidates[0];
  for (size_t i = 0; i < 2 && c->verdict == VERDICT_CHOICE; i++) c->choices[i] = &c->candidates[i];
}
