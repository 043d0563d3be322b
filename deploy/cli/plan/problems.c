// A penalty is in the unit of the cost, which is the share of the busiest shard. It stands for harm that today's layout
// does not show.
#include "deploy/cli/plan/problems.h"

#include <math.h>
#include <string.h>

#include "common/bson/compare.h"
#include "common/bson/doc.h"
#include "common/workload/shape.h"
#include "deploy/cli/plan/key_changes.h"
#include "deploy/cli/plan/placement.h"
#include "deploy/cli/plan/wording.h"
#include "deploy/cli/text.h"

enum { MIN_VALUES_FOR_A_SHARD = 4, MIN_JUDGED_QUERIES = 20, MIN_JUDGED_INSERTS = 20, MIN_UNSET_RUN = 5 };
static const double HOT_EXCESS = 0.2, HOT_INSERTS_PENALTY = 0.02, MIN_MISSING_SHARE = 0.01;
static const double SEVERE_EXCESS = 0.3, NEARLY_ALL = 0.9, MAX_MISSING_SHARE = 0.5, MAX_CHANGING_SHARE = 0.1;
static const double MONOTONIC_PENALTY = 0.05, USUAL_IMBALANCE = 0.1;
static const double CLEARLY_MORE_MISSING = 0.5, NOTABLE_CHANGING_SHARE = 0.02;

const char *problem_name(enum problem_kind kind) {
  static const char *const names[PROBLEM_KINDS] = {
      "array-key",   "unique-index-conflict", "jumbo-value",   "monotonic-key", "low-cardinality-key", "hot-shard",
      "missing-key", "shard-key-update",      "unknown-order", "rejected",      "broadcasts"};
  return names[kind];
}

__attribute__((format(printf, 4, 5))) static void note(struct judgement *j, enum problem_kind kind, double penalty,
                                                       const char *format, ...) {
  va_list arguments;
  if (j->candidate->problems[kind]) return;
  va_start(arguments, format);
  j->candidate->problems[kind] = arena_vprintf(j->arena, format, arguments);
  va_end(arguments);
  j->penalty += penalty;
}

// Rules the key out if it has the problem.
static void rule_out(struct candidate *c, enum problem_kind kind) {
  if (c->problems[kind]) c->flaws |= 1U << kind;
}

// --- from the documents ---

static void judge_sizes(struct judgement *j) {
  const struct plan_settings *settings = j->study->settings;
  struct arena *a = j->study->arena;
  double largest = 0, total = 0;
  int64_t n = 0;
  for (const struct key_value *v = j->values->all; v < j->values->all + j->values->n; v++) {
    double growth = v->grows ? settings->growth : 1, bytes = v->own_bytes * growth;
    if (bytes <= (double)settings->chunk_bytes || v->own_documents * growth < 2) continue;
    n++;
    total += v->bytes;
    largest = fmax(largest, bytes);
  }
  double penalty = 0.1 + 0.5 * total / (double)j->study->sample.bytes;
  const char *verb = settings->growth > 1 ? "will have" : "has";
  if (n == 1)
    note(j, PROBLEM_JUMBO_VALUE, penalty, "One value %s %s and cannot be split.", verb, size_text(a, largest));
  if (n > 1)
    note(j, PROBLEM_JUMBO_VALUE, penalty, "%s exceed the chunk size and cannot be split. The largest %s %s.",
         text_count(a, n, "value"), verb, size_text(a, largest));
}

// Returns the share of the last n sampled documents in which the field is missing, null or an empty string.
static double unset_share(const struct study *s, int field, size_t n) {
  double unset = 0;
  for (size_t i = s->n_documents - n; i < s->n_documents; i++) {
    bson_value_t v = row_value(s->documents[i].row, field);
    unset += v.value_type == BSON_TYPE_NULL || (v.value_type == BSON_TYPE_UTF8 && !v.value.v_utf8.len);
  }
  return unset / (double)n;
}

// A field such as a tracking number is set after the insert, so only the last few documents of a dump lack it.
static bool is_set_late(const struct study *s, int field) {
  if (s->n_documents < ENOUGH_SAMPLES) return false;
  double newest = unset_share(s, field, MIN_JUDGED_INSERTS);
  if (newest == 0) return false;
  double usual = unset_share(s, field, s->n_documents);
  return newest - usual >= CLEARLY_MORE_MISSING ||
         (usual < MIN_MISSING_SHARE && unset_share(s, field, MIN_UNSET_RUN) == 1);
}

static void judge_late_field(struct judgement *j, int field) {
  const struct study *s = j->study;
  if (!is_set_late(s, field)) return;
  note(j, PROBLEM_MISSING_KEY, 0.2,
       "Most of the newest documents lack %s. If it is set later, they can move to another shard.",
       s->sample.fields.paths[field]);
  rule_out(j->candidate, PROBLEM_MISSING_KEY);
}

static void judge_values(struct judgement *j) {
  const struct candidate *c = j->candidate;
  const struct plan_settings *settings = j->study->settings;
  struct arena *a = j->study->arena;
  int64_t documents = j->study->sample.documents, most_shards = 0;
  for (size_t i = 0; i < settings->n_layouts; i++) most_shards = BSON_MAX(most_shards, (int64_t)settings->shards[i]);
  judge_sizes(j);
  for (size_t i = 0; i < j->proposal->key.n; i++) judge_late_field(j, j->proposal->fields[i]);
  if (c->missing_share >= MIN_MISSING_SHARE)
    note(j, PROBLEM_MISSING_KEY, 0.02 + 0.2 * c->missing_share,
         "A field of the key is missing or null in %s of the documents.", percent_text(a, c->missing_share));
  if (documents < ENOUGH_SAMPLES) return;
  if (cardinality_is_low(c->distinct_values, documents) ||
      c->distinct_values < BSON_MIN(MIN_VALUES_FOR_A_SHARD * most_shards, documents / 2))
    note(j, PROBLEM_LOW_CARDINALITY, 0.2, "The key has only %s, which limits the number of chunks.",
         text_count(a, c->distinct_values, "distinct value"));
  const char *inserts = percent_text(a, c->layouts[0].largest[MEASURE_INSERTS]);
  if (!correlation_is_monotonic(c->correlation)) {
    if (j->values->sets_extremes)
      note(j, PROBLEM_MONOTONIC_KEY, MONOTONIC_PENALTY,
           "The newest documents are in the order of the key, so %s of the inserts go to one shard.", inserts);
    return;
  }
  if (c->n_most_common && 2 * c->most_common[0].documents > documents)
    note(j, PROBLEM_MONOTONIC_KEY, MONOTONIC_PENALTY,
         "Most documents have the same value, so consecutive inserts go to one chunk.");
  else
    note(j, PROBLEM_MONOTONIC_KEY, MONOTONIC_PENALTY, "The key %s with time, so %s of the inserts go to one shard.",
         c->correlation > 0 ? "rises" : "falls", inserts);
}

void judge_order(const struct study *s, struct candidate *c) {
  const struct proposal *p = &s->proposals[c->position];
  const struct field_traits *first = &s->traits[p->fields[0]];
  bool is_time = sample_is_time(&s->sample, p->fields[0]), file_has_order = false;
  if (s->sample.order != ORDER_OF_FILE || s->sample.documents < ENOUGH_SAMPLES) return;
  if (first->is_monotonic || c->problems[PROBLEM_MONOTONIC_KEY]) return;
  for (size_t i = 0; i < s->sample.fields.n; i++)
    file_has_order |= s->traits[i].is_monotonic && !s->traits[i].has_few_values;
  bool may_be_period = is_time && !first->is_nearly_unique;
  bool may_rise = is_time || (first->is_nearly_unique && !file_has_order);
  if (p->key.hashed == 0 ? !may_be_period : !may_rise) return;
  c->problems[PROBLEM_UNKNOWN_ORDER] =
      "The order of insertion is unknown. If the key rises with time, all inserts go to one shard.";
  c->concentrates_inserts = true;
  c->cost += MONOTONIC_PENALTY;
  for (size_t i = 0; i < s->settings->n_layouts; i++) {
    c->layouts[i].shares[MEASURE_INSERTS] = NULL;
    c->layouts[i].largest[MEASURE_INSERTS] = NAN;
  }
}

// --- from the queries alone ---

// Without documents, the values in the filters are the only evidence about a field.
static void judge_queried_values(struct judgement *j) {
  const struct collection_queries *q = j->study->queries;
  const struct shard_key *key = &j->proposal->key;
  bson_value_t seen[FEW_VALUES + 1], v;
  int64_t distinct = 0, samples = 0, times = 0, booleans = 0;
  for (size_t i = 0; i < q->n_shapes; i++) {
    for (size_t k = 0; k < q->shapes[i]->n_examples; k++) {
      const bson_t *filter = DOC_VIEW(q->shapes[i]->examples[k], row_length(q->shapes[i]->examples[k]));
      if (!filter_equality(filter, key->paths[0], &v)) continue;
      samples++;
      times += v.value_type == BSON_TYPE_DATE_TIME || (v.value_type == BSON_TYPE_OID && !strcmp(key->paths[0], "_id"));
      booleans += v.value_type == BSON_TYPE_BOOL;
      int64_t known = 0;
      while (known < distinct && value_compare(&seen[known], &v) != 0) known++;
      if (known == distinct && distinct <= FEW_VALUES) seen[distinct++] = v;
    }
  }
  bool is_id = !strcmp(key->paths[0], "_id");
  if (key->n == 1 && !is_id && (cardinality_is_low(distinct, samples) || 2 * booleans > samples))
    note(j, PROBLEM_LOW_CARDINALITY, 0.4, "The queries use only %s of this key.",
         text_count(j->study->arena, distinct, "distinct value"));
  if (key->hashed != 0 && 2 * times > samples)
    note(j, PROBLEM_MONOTONIC_KEY, 0.2, "The values are %s, so all inserts probably go to one shard.",
         is_id ? "ObjectIds" : "dates");
}

// --- from the layouts ---

// Returns by how much the largest share exceeds the average, or 0 if there is too little evidence.
static double excess_of(const struct judgement *j, const struct layout *l, enum measure measure) {
  const struct study *s = j->study;
  double mean = 0, bytes = (double)s->sample.bytes * s->settings->growth;
  if (!l->shares[measure]) return 0;
  if (measure == MEASURE_QUERIES ? s->queries->count < MIN_JUDGED_QUERIES : s->sample.documents < ENOUGH_SAMPLES)
    return 0;
  for (size_t i = 0; i < l->shards; i++) mean += l->shares[measure][i] / (double)l->shards;
  if (!j->values || fits_few_chunks(s->settings, s->sample.bytes)) return l->largest[measure] - mean;
  if (measure == MEASURE_INSERTS && l->largest[measure] >= NEARLY_ALL) return l->largest[measure] - mean;
  // The balancer leaves differences of up to three chunks, whatever the key is, and the operations follow the data.
  double imbalance = fmax(USUAL_IMBALANCE, l->largest[MEASURE_DATA] - 1 / (double)l->shards);
  return l->largest[measure] - mean - fmin(imbalance, 2 * (double)s->settings->chunk_bytes / bytes);
}

static void judge_load(struct judgement *j, const struct layout *l) {
  struct candidate *c = j->candidate;
  const struct study *s = j->study;
  double data = excess_of(j, l, MEASURE_DATA), inserts = excess_of(j, l, MEASURE_INSERTS);
  double queries = excess_of(j, l, MEASURE_QUERIES);
  enum measure hot = MEASURES;
  if (!c->problems[PROBLEM_JUMBO_VALUE] && data > HOT_EXCESS) hot = MEASURE_DATA;
  if (!c->problems[PROBLEM_MONOTONIC_KEY] && inserts > HOT_EXCESS) {
    hot = MEASURE_INSERTS;
    // The load does not show these inserts if another shard has more queries.
    j->penalty += HOT_INSERTS_PENALTY / (double)s->settings->n_layouts;
  }
  if (queries > HOT_EXCESS && (hot != MEASURE_INSERTS || queries > inserts)) hot = MEASURE_QUERIES;
  if (hot != MEASURES)
    note(j, PROBLEM_HOT_SHARD, 0, "One of %zu shards gets %s of the %s.", l->shards,
         percent_text(s->arena, l->largest[hot]), measure_name(hot));
  c->concentrates_inserts |= inserts > SEVERE_EXCESS;
  double operations = queries + study_insert_share(s) * (inserts - queries);
  if (data > SEVERE_EXCESS || (queries > SEVERE_EXCESS && operations > SEVERE_EXCESS)) rule_out(c, PROBLEM_HOT_SHARD);
}

// --- from the operations ---

static void judge_updates(struct judgement *j, int field) {
  const struct study *s = j->study;
  struct field_changes f = estimate_changes(s, field);
  const char *path = s->sample.fields.paths[field], *times = text_count(s->arena, f.writes, "time");
  double queries = (double)s->queries->count, share = (double)f.changes / (queries + (double)s->inserts);
  if (f.multi_writes)
    note(j, PROBLEM_KEY_UPDATE, 0.05 + share, "updateMany writes %s (%s).", path,
         text_count(s->arena, f.multi_writes, "time"));
  else if (f.changes || (f.writes && !f.is_compared))
    note(j, PROBLEM_KEY_UPDATE, 0.05 + share,
         "Updates write %s (%s). A new value can move the document to another shard.", path, times);
  else if (f.writes && !role_identifies(field_role_of(path)))
    note(j, PROBLEM_KEY_UPDATE, 0.02,
         "Updates write %s (%s) with the value in the dump. If the dump is newer than the log, they may have changed "
         "it.",
         path, times);
  bool changes_most_documents = s->inserts >= MIN_JUDGED_INSERTS && 2 * f.changes > s->inserts;
  double tolerable_share = changes_most_documents ? NOTABLE_CHANGING_SHARE : MAX_CHANGING_SHARE;
  if (share > tolerable_share || key_is_mutable(f.changes, llround(queries * (1 - j->candidate->broadcast_share))))
    rule_out(j->candidate, PROBLEM_KEY_UPDATE);
}

static void judge_queries(struct judgement *j) {
  struct candidate *c = j->candidate;
  struct arena *a = j->study->arena;
  for (size_t i = 0; i < j->proposal->key.n; i++) judge_updates(j, j->proposal->fields[i]);
  for (size_t i = 0; i < c->n_shapes && c->shapes[i].restriction; i++) {
    const struct restriction *r = c->shapes[i].restriction;
    note(j, PROBLEM_REJECTED, 0.15, "MongoDB would reject %s. %s",
         text_count(a, c->rejected_queries, "logged operation"), r->explanation);
    if (!c->change || !strstr(c->change, r->remedy)) add_sentence(a, &c->change, "%s", r->remedy);
  }
  if (j->study->queries->out_stages) {
    note(j, PROBLEM_REJECTED, 0.15, "MongoDB would reject %s, because $out cannot replace a sharded collection.",
         text_count(a, j->study->queries->out_stages, "logged pipeline"));
    add_sentence(a, &c->change, "Replace the $out into this collection with $merge.");
  }
  if (round(100 * (1 - c->scattered_share)) < SUPPORTING_REACH_PERCENT)
    note(j, PROBLEM_BROADCASTS, 0, "%s of the queries go to %s.", percent_text(a, c->scattered_share),
         c->scattered_share > c->broadcast_share ? "most shards" : "every shard");
}

void judge_distribution(struct judgement *j) {
  struct candidate *c = j->candidate;
  if (j->values) judge_values(j);
  if (!j->values && j->study->queries) judge_queried_values(j);
  for (size_t i = 0; i < j->study->settings->n_layouts; i++) judge_load(j, &c->layouts[i]);
  if (j->study->queries) judge_queries(j);
  rule_out(c, PROBLEM_JUMBO_VALUE);
  rule_out(c, PROBLEM_LOW_CARDINALITY);
  if (c->missing_share > MAX_MISSING_SHARE) rule_out(c, PROBLEM_MISSING_KEY);
  c->concentrates_inserts |= c->problems[PROBLEM_MONOTONIC_KEY] != NULL;
}
