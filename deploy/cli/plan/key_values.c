#include "deploy/cli/plan/key_values.h"

#include <endian.h>
#include <fnmatch.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "common/bson/doc.h"
#include "common/bson/hash.h"

enum { TRUSTED_ROWS = 8 }; // with fewer sampled documents, the sample says little about the size of a value
enum { COMPARED_ROWS = 64 };
enum { MIN_PERIOD_INSERTS = 50, MAX_PERIODS = 40 }; // shorter periods change the shard often enough
enum { MIN_SAMPLED_PERIOD_INSERTS = 3, LONG_PERIOD_INSERTS = 10 };
static const double RECENT_TIME = 0.9, EARLY_TIME = 0.5;

struct sorted_key {
  uint64_t start[2]; // the first bytes of the key, which decide most comparisons without a cache miss
  uint32_t offset, len, document;
};

static bson_value_t bound_field(const struct proposal *p, const uint8_t *row, size_t i) {
  bson_value_t v = row_value(row, p->fields[i]);
  return (int)i == p->key.hashed ? value_int64(bson_hash64(&v, 0)) : v;
}

const bson_t *key_value_document(struct arena *a, const struct key_values *values, const struct key_value *v,
                                 bool as_bound) {
  const struct proposal *p = values->proposal;
  __attribute__((cleanup(bson_destroy))) bson_t doc = BSON_INITIALIZER;
  for (size_t i = 0; i < p->key.n; i++) {
    bson_value_t field = as_bound ? bound_field(p, v->row, i) : row_value(v->row, p->fields[i]);
    doc_append_value(&doc, p->key.paths[i], &field);
  }
  return doc_copy(a, &doc);
}

static struct key key_at(const struct sorted_key *k, const uint8_t *bytes) {
  return (struct key){bytes + k->offset, k->len};
}

static struct sorted_key sorted_key_of(const struct buf *bytes, size_t offset, size_t document) {
  struct sorted_key k = {
      .offset = (uint32_t)offset, .len = (uint32_t)(bytes->len - offset), .document = (uint32_t)document};
  memcpy(k.start, bytes->data + offset, BSON_MIN(k.len, sizeof k.start));
  for (size_t i = 0; i < 2; i++) k.start[i] = be64toh(k.start[i]);
  return k;
}

// No key is a prefix of another one, so two short keys with the same start are equal.
static int compare_keys(const struct sorted_key *a, const struct sorted_key *b, const uint8_t *bytes) {
  for (size_t i = 0; i < 2; i++) {
    if (a->start[i] != b->start[i]) return a->start[i] < b->start[i] ? -1 : 1;
  }
  return a->len <= sizeof a->start ? 0 : key_compare(key_at(a, bytes), key_at(b, bytes));
}

static int by_key_and_age(const void *left, const void *right, void *bytes) {
  const struct sorted_key *a = left, *b = right;
  int order = compare_keys(a, b, bytes);
  return order ? order : (a->document > b->document) - (a->document < b->document);
}

static uint64_t sketch_hash(const struct key_values *values, const uint8_t *row) {
  struct extraction e;
  row_hashes(row, &e);
  return fields_hash(&e, values->proposal->field_set);
}

// A hashed key drops the fraction of a number, but the sketches do not.
static bool has_different_values(const struct key_values *values, const struct sorted_key *keys, size_t n) {
  const struct sampled_document *documents = values->study->documents;
  if (values->proposal->key.hashed < 0 || n < 2) return false;
  uint64_t first = sketch_hash(values, documents[keys[0].document].row);
  for (size_t i = 1; i < n; i += 1 + n / COMPARED_ROWS) {
    if (sketch_hash(values, documents[keys[i].document].row) != first) return true;
  }
  return false;
}

// Adds the documents of one value, which are in the order of insertion. Returns the number of its recent documents.
static double add_value(struct key_values *out, const struct sorted_key *keys, size_t n, struct key encoded,
                        struct correlation *order) {
  const struct sampled_document *documents = out->study->documents, *oldest = &documents[keys[0].document];
  struct key_value *v = &out->all[out->n++];
  double recent = 0;
  *v = (struct key_value){
      .encoded = encoded, .row = oldest->row, .latest = keys[n - 1].document, .is_new = oldest->is_newest};
  for (size_t i = 0; i < n; i++) {
    const struct sampled_document *d = &documents[keys[i].document];
    correlation_add(order, d->time, d->documents);
    v->documents += d->documents;
    v->bytes += d->bytes;
    v->rows += d->documents > 0;
    v->inserts += d->is_newest;
    if (d->time >= RECENT_TIME) recent += d->documents;
  }
  v->is_merged = has_different_values(out, keys, n);
  v->is_period = 4 * (size_t)(v->latest - keys[0].document) < 5 * n;
  v->grows = recent > 0 && oldest->time < EARLY_TIME;
  return oldest->time < RECENT_TIME ? recent : 0;
}

// A run of values that only the newest documents have is a place where the key keeps rising or falling. Future inserts
// continue at the value that was inserted last.
static void project_inserts(struct key_values *values) {
  for (size_t start = 0, end; start < values->n; start = end) {
    struct key_value *last = &values->all[start];
    uint32_t inserts = last->inserts;
    for (end = start + 1; values->all[start].is_new && end < values->n && values->all[end].is_new; end++) {
      struct key_value *v = &values->all[end];
      inserts += v->inserts;
      (v->latest > last->latest ? last : v)->inserts = 0;
      if (v->latest > last->latest) last = v;
    }
    last->inserts = inserts;
  }
}

static bool is_date_string(bson_value_t v) {
  static const char pattern[] = "[12][0-9][0-9][0-9]-[01][0-9]-[0-3][0-9]?([T ]*)";
  return v.value_type == BSON_TYPE_UTF8 && !fnmatch(pattern, v.value.v_utf8.str, FNM_EXTMATCH);
}

// A day has only a few documents in a small sample of a collection, but it has many after the growth.
static bool is_long_period(const struct key_values *values, const struct key_value *v, uint32_t all_inserts) {
  const struct study *s = values->study;
  int first = values->proposal->fields[0];
  if (!v->is_period || v->inserts < MIN_SAMPLED_PERIOD_INSERTS) return false;
  if (v->inserts >= MIN_PERIOD_INSERTS && v->inserts >= all_inserts / MAX_PERIODS) return true;
  return v->inserts * s->settings->growth >= LONG_PERIOD_INSERTS &&
         (sample_is_time(&s->sample, first) || is_date_string(row_value(v->row, first)));
}

// If the values take turns, as days do, all inserts go to the current value even if the key is hashed.
static void project_periods(struct key_values *values) {
  struct key_value *current = NULL;
  uint32_t all = 0, in_periods = 0;
  for (size_t i = 0; i < values->n; i++) all += values->all[i].inserts;
  for (struct key_value *v = values->all; v < values->all + values->n; v++) {
    if (!is_long_period(values, v, all)) continue;
    in_periods += v->inserts;
    v->inserts = 0;
    if (!current || v->latest > current->latest) current = v;
  }
  if (current) current->inserts = in_periods;
}

static bool is_unique(const struct study *s, const struct proposal *p) {
  if (p->field_set >> ID_FIELD & 1) return s->sample.present[ID_FIELD] == s->sample.documents;
  for (bson_iter_t it = doc_iter(s->indexes); bson_iter_next(&it);) {
    const bson_t *spec = ITER_DOC(&it);
    if (key_is_unique_by_index(&p->key, spec)) return true;
  }
  return false;
}

// If the sample has every value several times, its own count is more accurate than the sketch.
// If the hash merges values, the sketch counts too many. The values that were sampled once then bound the unseen ones.
static int64_t estimate_distinct(const struct key_values *values, const struct sketch *sketch, bool merges) {
  double seen = (double)values->n, estimate = sketch ? sketch_distinct(sketch) : seen;
  double unseen = 0;
  bool has_singletons = false;
  for (const struct key_value *v = values->all; v < values->all + values->n; v++) {
    has_singletons |= v->rows <= 1;
    if (v->rows == 1) unseen += v->documents - 1;
  }
  if (merges) estimate = fmin(estimate, seen + unseen);
  if (!has_singletons && estimate < 1.02 * seen) return (int64_t)values->n;
  return llround(fmin(fmax(estimate, seen), (double)values->study->sample.documents));
}

static void estimate_sizes(struct key_values *values) {
  const struct sample *sample = &values->study->sample;
  const struct sketch *sketch = sample_sketch(sample, values->proposal->field_set);
  bool merges = false;
  for (size_t i = 0; i < values->n; i++) merges |= values->all[i].is_merged;
  bool is_exact = sample->threshold == 0, unique = !merges && is_unique(values->study, values->proposal);
  values->distinct = is_exact ? (int64_t)values->n
                     : unique ? sample->documents
                              : estimate_distinct(values, sketch, merges);
  double average = (double)sample->documents / (double)values->distinct;
  for (struct key_value *v = values->all; v < values->all + values->n; v++) {
    struct sketched_value counted = {0};
    if (sketch && !unique && v->rows > 1 && !v->is_merged) counted = sketch_find(sketch, sketch_hash(values, v->row));
    if (counted.is_reliable && v->rows >= TRUSTED_ROWS) {
      v->documents = (double)counted.documents;
      v->bytes = (double)counted.bytes;
    }
    bool is_trusted = is_exact || (v->rows >= TRUSTED_ROWS && !unique);
    double documents = is_trusted ? v->documents : counted.is_reliable ? 0 : fmin(v->documents, floor(average));
    v->own_documents = fmax(documents, (double)counted.documents);
    v->own_bytes = fmax(documents > 0 ? v->bytes * documents / v->documents : 0, (double)counted.bytes);
  }
}

// `keys` is still in the order of insertion.
static bool newest_set_extremes(const struct study *s, const struct sorted_key *keys, const uint8_t *bytes) {
  const struct sorted_key *highest = NULL, *lowest = NULL;
  int64_t rises = 0, falls = 0, others = 0;
  for (size_t d = 0; d < s->n_documents; d++) {
    if (!s->documents[d].is_newest) continue;
    if (!highest) highest = lowest = &keys[d];
    int above = compare_keys(&keys[d], highest, bytes), below = compare_keys(&keys[d], lowest, bytes);
    if (above > 0) highest = &keys[d];
    if (below < 0) lowest = &keys[d];
    rises += above > 0;
    falls += below < 0;
    others += above < 0 && below > 0;
  }
  return steps_are_monotonic(rises, falls, others);
}

void key_values_build(struct arena *a, const struct study *s, const struct proposal *p, struct key_values *out) {
  struct buf *bytes = arena_zalloc(a, sizeof *bytes);
  struct sorted_key *keys = arena_alloc(a, s->n_documents * sizeof *keys);
  struct correlation order = {0};
  double recent_in_old_values = 0, documents = (double)s->sample.documents;
  arena_on_free(a, buf_release, bytes);
  for (size_t d = 0; d < s->n_documents; d++) {
    size_t start = bytes->len;
    for (size_t i = 0; i < p->key.n; i++) {
      bson_value_t v = bound_field(p, s->documents[d].row, i);
      key_append(bytes, &v, false);
    }
    keys[d] = sorted_key_of(bytes, start, d);
  }
  *out = (struct key_values){.study = s, .proposal = p, .all = arena_alloc(a, s->n_documents * sizeof *out->all)};
  out->sets_extremes = p->key.hashed != 0 && newest_set_extremes(s, keys, bytes->data);
  qsort_r(keys, s->n_documents, sizeof *keys, by_key_and_age, bytes->data);
  for (size_t start = 0, end; start < s->n_documents; start = end) {
    struct key encoded = key_at(&keys[start], bytes->data);
    for (end = start + 1; end < s->n_documents && !compare_keys(&keys[start], &keys[end], bytes->data);) end++;
    recent_in_old_values += add_value(out, keys + start, end - start, encoded, &order);
  }
  // analyzeShardKey regards a key that starts with a hashed field as not monotonic.
  out->correlation = p->key.hashed == 0 ? 0 : out->n > 1 ? correlation_coefficient(&order) : NAN;
  out->values_grow = recent_in_old_values > (1 - RECENT_TIME) * documents / 2;
  for (size_t i = 0; i < out->n; i++) out->all[i].grows |= out->values_grow;
  for (size_t i = 0; i < p->key.n; i++)
    out->missing_share = fmax(out->missing_share, 1 - (double)s->sample.present[p->fields[i]] / documents);
  project_periods(out);
  project_inserts(out);
  estimate_sizes(out);
}
