// Evaluates the proposals of a collection: it places the data, routes the inserts and the queries, and computes a cost.
#include <math.h>
#include <string.h>

#include "common/bson/doc.h"
#include "deploy/cli/plan/problems.h"
#include "deploy/cli/plan/ranking.h"
#include "deploy/cli/plan/routing.h"
#include "deploy/cli/plan/obstacles.h"
#include "deploy/cli/plan/results.h"
#include "deploy/cli/plan/verdict.h"

enum { MANY_COLLECTIONS = 200 };
static const double LARGE_VALUE_SHARE = 0.05, NOTABLE_COLLATED_SHARE = 0.1;
static const double USELESS_SCATTERED_SHARE = 0.95, USELESS_FIELD_COST = 0.1;
static const double UNTARGETED_COST = 0.1;      // for the work on the shards other than the busiest
static const double UNLOGGED_INSERT_COST = 0.1; // some sources of queries never contain inserts

// --- values ---

static double size_by(const struct key_value *v, bool by_bytes) {
  return by_bytes ? v->own_bytes : v->own_documents;
}

static struct value_size *find_top(struct arena *a, const struct key_values *values, bool by_bytes, size_t limit,
                                   size_t *n) {
  const struct plan_settings *settings = values->study->settings;
  const struct key_value *top[LARGEST_VALUES + 1];
  *n = 0;
  for (const struct key_value *v = values->all; v < values->all + values->n; v++) {
    if (v->own_documents <= 0) continue;
    size_t at = *n;
    for (; at && size_by(top[at - 1], by_bytes) < size_by(v, by_bytes); at--) top[at] = top[at - 1];
    top[at] = v;
    *n += *n < limit;
  }
  struct value_size *sizes = arena_alloc(a, *n * sizeof *sizes);
  for (size_t i = 0; i < *n; i++) {
    sizes[i] =
        (struct value_size){.documents = llround(top[i]->own_documents),
                            .bytes = llround(top[i]->own_bytes),
                            .future_bytes = top[i]->own_bytes * (top[i]->grows ? settings->growth : 1),
                            .value = settings->shows_values ? key_value_document(a, values, top[i], false) : NULL};
  }
  return sizes;
}

static void describe_values(struct arena *a, const struct key_values *values, struct candidate *c) {
  c->largest = find_top(a, values, true, LARGEST_VALUES, &c->n_largest);
  c->most_common = find_top(a, values, false, COMMON_VALUES, &c->n_most_common);
  c->has_values = true;
  c->distinct_values = values->distinct;
  c->largest_value_share = c->n_largest ? (double)c->largest[0].bytes / (double)values->study->sample.bytes : 0;
  c->missing_share = values->missing_share;
  c->correlation = values->correlation;
  c->values_grow = values->values_grow;
}

static bool has_large_values(const struct study *s, const struct candidate *c) {
  if (c->problems[PROBLEM_LOW_CARDINALITY] || c->problems[PROBLEM_JUMBO_VALUE]) return true;
  if (!c->n_largest || c->largest[0].documents < 2) return false;
  return c->largest[0].future_bytes > (double)s->settings->chunk_bytes / 2 ||
         c->largest_value_share > LARGE_VALUE_SHARE;
}

// --- layouts ---

static void add_data_and_inserts(const struct key_values *values, const struct placed_key *placed, struct layout *l) {
  double bytes = 0, inserts = 0;
  for (size_t i = 0; i < values->n; i++) {
    bytes += values->all[i].bytes;
    inserts += values->all[i].inserts;
  }
  for (size_t i = 0; i < values->n; i++) {
    l->shares[MEASURE_DATA][placed->owners[i]] += values->all[i].bytes / bytes;
    if (values->all[i].inserts) l->shares[MEASURE_INSERTS][placed->owners[i]] += values->all[i].inserts / inserts;
  }
}

static void summarize(const struct study *s, struct layout *l) {
  const double *inserts = l->shares[MEASURE_INSERTS], *queries = l->shares[MEASURE_QUERIES];
  double weight = inserts ? study_insert_share(s) : 0;
  for (size_t i = 0; i < l->shards; i++) {
    for (int m = 0; m < MEASURES; m++) {
      if (l->shares[m]) l->largest[m] = fmax(l->largest[m], l->shares[m][i]);
    }
    if (inserts || queries)
      l->load = fmax(l->load, (inserts ? weight * inserts[i] : 0) + (queries ? (1 - weight) * queries[i] : 0));
  }
}

static struct layout *unknown_layouts(struct arena *a, const struct plan_settings *settings) {
  struct layout *layouts = arena_alloc(a, settings->n_layouts * sizeof *layouts);
  for (size_t i = 0; i < settings->n_layouts; i++)
    layouts[i] =
        (struct layout){.shards = settings->shards[i], .largest = {NAN, NAN, NAN}, .targeted = NAN, .load = NAN};
  return layouts;
}

static void predict_layouts(const struct judgement *j, struct arena *scratch) {
  const struct study *s = j->study;
  struct layout *layouts = j->candidate->layouts;
  struct placed_key *placed = arena_alloc(scratch, s->settings->n_layouts * sizeof *placed);
  for (size_t i = 0; i < s->settings->n_layouts; i++) {
    struct layout *l = &layouts[i];
    for (int m = 0; m < MEASURES; m++) {
      if (m == MEASURE_QUERIES ? s->queries != NULL : j->values != NULL)
        l->shares[m] = arena_zalloc(j->arena, l->shards * sizeof(double));
    }
    if (j->values) {
      place_values(scratch, j->values, l->shards, &placed[i]);
      add_data_and_inserts(j->values, &placed[i], l);
    } else {
      place_evenly(scratch, j->proposal->key.paths[0], l->shards, &placed[i]);
    }
  }
  if (s->queries) route_queries(s, j->proposal, j->values, placed, j->candidate);
  for (size_t i = 0; i < s->settings->n_layouts; i++) summarize(s, &layouts[i]);
}

// --- the cost ---

// The scarcer resource of the busiest shard limits the cluster, so it counts most.
static double cost_of_layouts(const struct study *s, const struct candidate *c) {
  double sum = 0;
  for (const struct layout *l = c->layouts; l < c->layouts + s->settings->n_layouts; l++) {
    double data = l->largest[MEASURE_DATA], worse = fmax(data, l->load), better = fmin(data, l->load);
    if (!isnan(worse)) sum += 0.875 * worse + 0.125 * better;
    if (!isnan(l->targeted)) sum += UNTARGETED_COST * (1 - l->targeted);
    if (s->queries && !s->inserts && c->has_values) sum += UNLOGGED_INSERT_COST * l->largest[MEASURE_INSERTS];
  }
  return sum / (double)s->settings->n_layouts;
}

// These small amounts decide between keys that distribute equally well.
static double cost_of_form(const struct study *s, const struct proposal *p, const struct candidate *c) {
  double cost = 0.01 * (double)(p->key.n - 1);
  bool is_id = p->fields[0] == ID_FIELD;
  const struct field_traits *first = &s->traits[p->fields[0]];
  // An index on a time or on a status serves ranges and scans, so it is no hint at a key.
  if (!is_id && (first->is_monotonic || first->has_few_values))
    cost += s->queries ? 0.03 : 0.06;
  else if (p->origins & FROM_INDEX)
    cost -= s->queries ? 0.005 : 0.04; // without queries, an index is the only hint at them
  if (!is_id && !(p->origins & (FROM_INDEX | FROM_QUERIES))) cost += 0.12;
  // A suffix such as a status splits a large value only a few times, so it merely postpones a jumbo chunk.
  if (p->key.n > 1 && c->values_grow && first->has_large_values && has_large_values(s, c)) cost += 0.1;
  if (!s->n_documents && p->key.hashed < 0) cost += 0.01; // nothing shows whether the key is monotonic
  return cost;
}

// A field that targets hardly any query has no advantage over _id, which is always present and never changes. Chance
// differences between their layouts must not decide.
static double cost_of_useless_field(const struct proposal *p, const struct candidate *c) {
  return p->fields[0] != ID_FIELD && c->scattered_share > USELESS_SCATTERED_SHARE ? USELESS_FIELD_COST : 0;
}

// --- one proposal ---

// If a key has a suffix, a value of its first field is split with a probability that is proportional to its size.
static double false_split_share(const struct key_values *values) {
  const struct plan_settings *settings = values->study->settings;
  double simulated = 0, real = 0;
  for (const struct key_value *v = values->all; v < values->all + values->n; v++) {
    double chunks = v->own_bytes / (double)settings->chunk_bytes;
    simulated += v->documents * fmin(1, chunks * settings->growth);
    real += v->documents * fmin(1, chunks * (v->grows ? settings->growth : 1));
  }
  return simulated > 0 ? 1 - real / simulated : 0;
}

static void learn_values(struct study *s, int field, const struct key_values *values) {
  struct field_traits *t = &s->traits[field];
  enum field_role role = field_role_of(s->sample.fields.paths[field]);
  t->is_category = !role_identifies(role) && cardinality_is_low(values->distinct, s->sample.documents);
  t->is_nearly_unique = 2 * values->distinct > s->sample.present[field];
  t->false_split_share = sample_is_time(&s->sample, field) ? 0 : false_split_share(values);
}

static void learn_problems(struct study *s, int field, const struct candidate *c) {
  struct field_traits *t = &s->traits[field];
  t->is_monotonic |= c->problems[PROBLEM_MONOTONIC_KEY] && c->largest_value_share < 0.5;
  t->has_few_values |= c->problems[PROBLEM_LOW_CARDINALITY] != NULL;
  t->has_large_values |= has_large_values(s, c);
}

static void evaluate(struct study *s, const struct proposal *p, struct candidate *c) {
  __attribute__((cleanup(arena_cleanup))) struct arena *scratch = arena_new();
  struct key_values values;
  struct judgement j = {.arena = s->arena, .study = s, .proposal = p, .candidate = c};
  *c = (struct candidate){.key = p->key.pattern,
                          .text = pattern_text(s->arena, p->key.pattern),
                          .first_path = p->key.paths[0],
                          .is_requested = p->origins & FROM_REQUEST,
                          .is_current = p->origins & FROM_CATALOG,
                          .broadcast_share = NAN,
                          .largest_value_share = NAN,
                          .missing_share = NAN,
                          .correlation = NAN,
                          .layouts = unknown_layouts(s->arena, s->settings),
                          .position = (size_t)(p - s->proposals)};
  find_obstacles(s, p, c);
  if (c->problems[PROBLEM_ARRAY_KEY]) return;
  if (s->n_documents) {
    key_values_build(scratch, s, p, &values);
    describe_values(s->arena, j.values = &values, c);
    if (p->key.n == 1 && p->key.hashed < 0) learn_values(s, p->fields[0], &values);
  }
  predict_layouts(&j, scratch);
  judge_distribution(&j);
  if (p->key.n == 1) learn_problems(s, p->fields[0], c);
  c->cost = cost_of_layouts(s, c) + cost_of_form(s, p, c) + cost_of_useless_field(p, c) + j.penalty;
}

// --- all proposals of a collection ---

// Returns the field that can split the large values of a first field, or NULL. A unique index that is extended by the
// key keeps a meaning only if the suffix comes from that index.
static const char *suffix_for(const struct study *s, const struct proposal *p) {
  if (!s->n_documents) return NULL;
  if (s->series.time_field) return s->series.time_field;
  for (bson_iter_t it = doc_iter(s->indexes); bson_iter_next(&it);) {
    const bson_t *spec = ITER_DOC(&it);
    if (!doc_bool(spec, "unique", false)) continue;
    for (bson_iter_t field = doc_iter(part_at(s->arena, spec, "key")); bson_iter_next(&field);) {
      if (strcmp(bson_iter_key(&field), p->key.paths[0]) != 0) return bson_iter_key(&field);
    }
  }
  return s->sample.present[ID_FIELD] == s->sample.documents ? "_id" : NULL;
}

// A suffix splits large values. If the inserts still overload a shard, hashing one of the two fields may spread them.
static void propose_remedies(struct study *s, size_t position, const struct candidate *c) {
  const struct proposal p = s->proposals[position]; // proposing moves the array
  const struct field_traits *first = &s->traits[p.fields[0]];
  if (p.fields[0] == ID_FIELD || !first->has_large_values) return;
  const char *suffix = suffix_for(s, &p);
  if (p.key.n == 1) {
    for (struct proposal *other = s->proposals; other < s->proposals + s->n_proposals; other++)
      other->only_as_remedy &= other->fields[0] != p.fields[0];
    bool is_hopeless = p.origins == FROM_DOCUMENTS && first->has_few_values;
    if (suffix && !is_hopeless) study_propose_pair(s, &p, suffix, -1);
  }
  bool is_overloaded = c->problems[PROBLEM_HOT_SHARD] || c->problems[PROBLEM_MONOTONIC_KEY];
  if (p.key.n != 2 || p.key.hashed >= 0 || !is_overloaded) return;
  study_propose_pair(s, &p, p.key.paths[1], 1);
  // Hashing the first field only moves a hot value, so it could win a mild case by chance.
  if (!first->has_few_values && (c->concentrates_inserts || c->flaws)) study_propose_pair(s, &p, p.key.paths[1], 0);
}

static bool is_absent(const struct study *s, const struct proposal *p) {
  for (size_t i = 0; s->n_documents && i < p->key.n; i++) {
    if (!s->sample.present[p->fields[i]] && !s->sample.arrays[p->fields[i]]) return true;
  }
  return false;
}

// Returns the next proposal to evaluate, or NULL. Single fields come first, because they supply the traits.
static struct proposal *next_proposal(const struct study *s) {
  struct proposal *compound = NULL;
  for (size_t i = 0; i < s->n_proposals; i++) {
    struct proposal *p = &s->proposals[i];
    if (p->is_evaluated || p->only_as_remedy) continue;
    if (!(p->origins & (FROM_REQUEST | FROM_CATALOG)) && is_absent(s, p)) continue;
    if (p->key.n == 1) return p;
    if (!compound) compound = p;
  }
  return compound;
}

static void file_candidate(const struct study *s, struct collection_plan *c, const struct candidate *x) {
  const struct proposal *p = &s->proposals[x->position];
  if (s->queries && is_worth_a_change(c, x) && (!c->blocked || x->cost < c->blocked->cost)) c->blocked = x;
  if (!x->is_rejected || x->is_requested || x->is_current)
    c->candidates[c->n_candidates++] = *x;
  else if (p->key.n == 1 && p->key.hashed < 0 && p->origins != FROM_DOCUMENTS)
    c->excluded[c->n_excluded++] = *x;
}

static void break_ties(const struct study *s, const struct collection_plan *c, struct candidate *all, size_t n) {
  for (struct candidate *ranged = all; ranged < all + n; ranged++) {
    const struct proposal *p = &s->proposals[ranged->position];
    if (p->key.n > 1 || p->key.hashed >= 0) continue;
    for (struct candidate *x = all; x < all + n; x++) {
      const struct proposal *other = &s->proposals[x->position];
      if (other->field_set == p->field_set && other->key.hashed == 0) break_tie(s->settings, c, ranged, x);
    }
  }
}

static void evaluate_all(struct study *s, struct collection_plan *c) {
  struct candidate *all = NULL;
  size_t n = 0, cap = 0;
  for (struct proposal *p; (p = next_proposal(s)); n++) {
    all = arena_grow(s->arena, all, n, &cap, sizeof *all);
    p->is_evaluated = true;
    evaluate(s, p, &all[n]);
    propose_remedies(s, all[n].position, &all[n]);
  }
  c->candidates = arena_alloc(s->arena, n * sizeof *all);
  c->excluded = arena_alloc(s->arena, n * sizeof *all);
  for (size_t i = 0; i < n; i++) judge_order(s, &all[i]);
  break_ties(s, c, all, n);
  for (size_t i = 0; i < n; i++) file_candidate(s, c, &all[i]);
}

static bool has_many_collated_queries(const struct collection_queries *q) {
  int64_t collated = 0;
  for (size_t i = 0; i < q->n_shapes; i++) collated += q->shapes[i]->is_collated ? q->shapes[i]->count : 0;
  return (double)collated >= NOTABLE_COLLATED_SHARE * (double)q->count;
}

void study_finish(struct study *s, struct plan *plan, size_t n_collections) {
  struct collection_plan c = {.ns = arena_strdup(plan->arena, s->ns),
                              .indexes = doc_copy(plan->arena, s->indexes),
                              .options = doc_copy(plan->arena, s->options),
                              .has_data = s->has_data,
                              .is_time_series = s->series.time_field != NULL,
                              .has_indexes = !bson_empty(s->indexes),
                              .has_collated_queries = s->queries && has_many_collated_queries(s->queries),
                              .documents = s->sample.documents,
                              .bytes = s->sample.bytes,
                              .workload = s->queries,
                              .queries = s->queries ? s->queries->count : 0,
                              .writes = s->queries ? s->queries->writes : 0,
                              .inserts = s->inserts,
                              .evidence = s->evidence,
                              .has_buckets = s->has_buckets,
                              .has_own_ids = s->sample.has_own_ids,
                              .is_capped = doc_bool(s->options, "capped", false)};
  bool is_one_of_many = n_collections > MANY_COLLECTIONS;
  c.is_enlarged = s->has_data && fits_few_chunks(s->settings, c.bytes);
  for (size_t i = 0; i < s->n_proposals; i++) c.has_requested_key |= s->proposals[i].origins & FROM_REQUEST;
  if (c.documents) s->documents = sample_finish(&s->sample, s->arena, &s->n_documents);
  if (s->sample.order == ORDER_OF_IDS) c.order_path = "_id";
  if (s->sample.order == ORDER_OF_CLOCK)
    c.order_path = arena_strdup(plan->arena, s->sample.fields.paths[s->sample.fields.clock]);
  bool is_negligible = c.is_enlarged && (is_one_of_many || (!c.documents && !s->queries));
  if (!c.is_capped && (c.has_requested_key || !is_negligible)) evaluate_all(s, &c);
  sort_candidates(&c);
  plan_keep_results(plan, c, is_one_of_many);
  arena_free(s->arena);
}
