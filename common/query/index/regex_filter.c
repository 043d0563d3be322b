// See regex_filter.h. The key of a verdict is a digest of the filter, the collation and the top-level fields that the
// filter names, so an update of other fields finds the verdict of the old version.
#include "common/query/index/regex_filter.h"

#include <openssl/sha.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/breath.h"
#include "common/base/buf.h"
#include "common/base/clock.h"
#include "common/base/fast_hash.h"
#include "common/base/map.h"
#include "common/base/memory.h"
#include "common/bson/collation.h"
#include "common/bson/doc.h"
#include "common/query/match/match_internal.h"

enum {
  FEW_CONDITIONS = 16, // each one can read a whole document
  CACHED_FROM_US = 10,
  ATTEMPT_US = 1000,
  LIMIT_SECONDS = 10,   // a limit on processor time
  GENERATION = 1 << 16, // the number of verdicts in one generation of the cache
  HINTS = 1 << 20,
};

struct digest {
  uint8_t bytes[SHA256_DIGEST_LENGTH];
};

struct regex_filter {
  const bson_t *spec;
  const struct match *match;
  struct digest digest; // of the filter and the collation
  struct map *fields;   // the first components of the filter's paths
  bool reads_all;       // a condition has no path, so all fields count
};

enum verdict {
  UNKNOWN,
  TOO_SLOW, // the verdict is unknown, and a limited job has given up
  MATCHES,
  DIFFERS,
  FAILS,
};

static size_t n_filters;

// --- filters ---

// Returns true if the condition contains a regular expression, and prepares each of them.
static bool prepare_regexes(const struct match_node *n) {
  bool any = n->n_regexes > 0;
  for (size_t i = 0; i < n->n_regexes; i++) regex_keep_interpreted(n->regexes[i]);
  for (size_t i = 0; i < n->n; i++) any |= prepare_regexes(n->children[i]);
  return any;
}

static size_t count_conditions(const struct match_node *n) {
  size_t count = n->n == 0;
  for (size_t i = 0; i < n->n; i++) count += count_conditions(n->children[i]);
  return count;
}

static void note_fields(struct regex_filter *f, const struct match_node *n) {
  if (n->n_parts)
    (void)map_put(f->fields, n->parts[0].name, n->parts[0].len, f);
  else if (n->kind == MATCH_AND || n->kind == MATCH_OR)
    for (size_t i = 0; i < n->n; i++) note_fields(f, n->children[i]);
  else
    f->reads_all = true;
}

static void free_filter(void *arg) {
  map_free(((struct regex_filter *)arg)->fields, NULL);
  n_filters--;
}

const struct regex_filter *regex_filter_new(struct arena *a, const bson_t *spec, const struct match *m) {
  if (!prepare_regexes(m->root) && count_conditions(m->root) <= FEW_CONDITIONS) return NULL;
  struct regex_filter *f = arena_alloc(a, sizeof *f);
  *f = (struct regex_filter){.spec = spec, .match = m, .fields = map_new()};
  note_fields(f, m->root);
  struct buf text __attribute__((cleanup(buf_cleanup))) = {0};
  bson_t part;
  if (doc_doc(spec, "partialFilterExpression", &part)) buf_add(&text, bson_get_data(&part), part.len);
  if (doc_doc(spec, "collation", &part)) buf_add(&text, bson_get_data(&part), part.len);
  SHA256(text.data, text.len, f->digest.bytes);
  n_filters++;
  arena_on_free(a, free_filter, f);
  return f;
}

bool regex_filters_exist(void) {
  return n_filters > 0;
}

// Appends the data on which the verdict depends.
static void add_subject(const struct regex_filter *f, const bson_t *doc, struct buf *to) {
  buf_add(to, &f->digest, sizeof f->digest);
  for (bson_iter_t it = doc_iter(doc); bson_iter_next(&it);) {
    const char *name = bson_iter_key(&it);
    if (f->reads_all || map_get(f->fields, name, strcspn(name, ".")))
      buf_add(to, it.raw + it.off, it.next_off - it.off);
  }
}

bool regex_filter_untouched(const struct regex_filter *f, const bson_t *before, const bson_t *after) {
  struct buf x __attribute__((cleanup(buf_cleanup))) = {0}, y __attribute__((cleanup(buf_cleanup))) = {0};
  add_subject(f, before, &x);
  add_subject(f, after, &y);
  return x.len == y.len && !memcmp(x.data, y.data, x.len);
}

// --- the cache ---

// A digest takes longer than a simple search, so a bit for a fast hash of each subject rules out most lookups.
struct generation {
  struct map *verdicts; // struct digest -> enum verdict
  uint8_t hints[HINTS / 8];
};

// If `recent` is full, it replaces `older`. A verdict that is found in `older` is added to `recent` again.
static struct {
  struct generation *recent, *older; // may be NULL
  bool keep;
} cache;

void regex_filter_keep_verdicts(bool keep) {
  cache.keep = keep;
}

static uint32_t hint_of(const struct buf *subject) {
  uint64_t hash = subject->len, word;
  size_t at = 0;
  for (; at + sizeof word <= subject->len; at += sizeof word) {
    memcpy(&word, subject->data + at, sizeof word);
    hash = hash_mix(hash ^ word);
  }
  return hash_mix(fnv1a_64(hash, subject->data + at, subject->len - at)) % HINTS;
}

static void remember(const struct buf *subject, enum verdict v) {
  struct memory_account *account = memory_charge_to(NULL);
  if (!cache.recent || (map_count(cache.recent->verdicts) >= GENERATION && !cache.keep)) {
    if (cache.older) map_free(cache.older->verdicts, NULL);
    free(cache.older);
    cache.older = cache.recent;
    cache.recent = object_new(sizeof *cache.recent);
    cache.recent->verdicts = map_new();
  }
  struct digest d;
  uint32_t hint = hint_of(subject);
  cache.recent->hints[hint / 8] |= (uint8_t)(1U << hint % 8);
  SHA256(subject->data, subject->len, d.bytes);
  (void)map_put(cache.recent->verdicts, &d, sizeof d, (void *)(uintptr_t)v); // NOLINT(performance-no-int-to-ptr)
  memory_charge_to(account);
}

static enum verdict find_in(const struct generation *g, const struct buf *subject, uint32_t hint) {
  struct digest d;
  if (!g || !(g->hints[hint / 8] >> hint % 8 & 1)) return UNKNOWN;
  SHA256(subject->data, subject->len, d.bytes);
  return (enum verdict)(uintptr_t)map_get(g->verdicts, &d, sizeof d);
}

static enum verdict recall(const struct buf *subject) {
  uint32_t hint = hint_of(subject);
  enum verdict v = find_in(cache.recent, subject, hint);
  if (v == UNKNOWN && (v = find_in(cache.older, subject, hint)) != UNKNOWN) remember(subject, v);
  return v;
}

static bool is_known(enum verdict v) {
  return v != UNKNOWN && v != TOO_SLOW;
}

// --- evaluation ---

// Returns UNKNOWN if the budget ends the evaluation. Every evaluation has a budget, because a search without one reaches
// PCRE2's limits on other documents.
static enum verdict evaluate(const struct match *m, const bson_t *doc, struct budget *b) {
  struct match_runtime *r = m->runtime;
  b->off_loop = true; // no partial filter limits the complexity of a geometry
  r->budget = b;
  bool matches = match_doc(m, doc);
  enum verdict v = r->interrupted ? UNKNOWN : r->failure.code ? FAILS : matches ? MATCHES : DIFFERS;
  r->budget = NULL;
  r->interrupted = false;
  r->failure.code = 0;
  return v;
}

[[nodiscard]] static bool look_and_breathe(struct budget *b, struct error *err) {
  breath_pause_if_due();
  return true;
}

[[nodiscard]] static bool look_at_clock(struct budget *b, struct error *err) {
  const int64_t *start_us = b->ctx;
  return clock_mono_us() - *start_us < ATTEMPT_US || error_set(err, ERR_Interrupted, "the attempt has ended");
}

// Returns the cached verdict, or evaluates the filter with a `look` that does not yield.
static enum verdict verdict_now(const struct regex_filter *f, const bson_t *doc,
                                bool (*look)(struct budget *b, struct error *err)) {
  struct buf subject __attribute__((cleanup(buf_cleanup))) = {0};
  add_subject(f, doc, &subject);
  enum verdict v = recall(&subject);
  if (is_known(v)) return v;
  int64_t start_us = clock_mono_us();
  // The filter keeps the patterns that it compiles for long searches, and it outlives the command.
  struct memory_account *account = memory_charge_to(NULL);
  v = evaluate(f->match, doc, &(struct budget){.left = BUDGET_ROUND, .look = look, .ctx = &start_us});
  memory_charge_to(account);
  if (is_known(v) && clock_mono_us() - start_us >= CACHED_FROM_US) remember(&subject, v);
  return v;
}

bool regex_filter_test(const struct regex_filter *f, const bson_t *doc, bool *matches, struct error *err) {
  enum verdict v = verdict_now(f, doc, look_and_breathe);
  *matches = v == MATCHES;
  return v != FAILS ||
         error_set(err, ERR_CannotBuildIndexKeys,
                   "A regular expression in the filter of a partial index exceeds PCRE2's limits on the document");
}

bool regex_filter_is_decided(const struct regex_filter *f, const bson_t *doc) {
  return !f || is_known(verdict_now(f, doc, look_at_clock));
}

// --- jobs ---

// A job parses the filter again, because the index can be dropped during a yield and a filter stores the state of its
// evaluation.
struct filter_job {
  const bson_t *spec, *doc;
  struct buf subject;
  enum filter_limit limit;
  struct budget *owner;
  unsigned ticks, resumed_at; // the job's processor time, and budget_ticks at the end of its last yield
  struct error stopped;       // the error of `owner`; code 0 = none
};

static void free_job(void *job) {
  buf_free(&((struct filter_job *)job)->subject);
}

struct filter_job *filter_job_new(struct arena *a, const struct regex_filter *f, const bson_t *doc,
                                  enum filter_limit limit) {
  if (regex_filter_is_decided(f, doc)) return NULL;
  struct filter_job *job = arena_alloc(a, sizeof *job);
  *job = (struct filter_job){.spec = doc_copy(a, f->spec), .doc = doc_copy(a, doc), .limit = limit};
  add_subject(f, doc, &job->subject);
  arena_on_free(a, free_job, job);
  return job;
}

bool filter_job_check(const struct filter_job *job, struct error *err) {
  return job->limit == FILTER_UNLIMITED || recall(&job->subject) != TOO_SLOW ||
         error_set(err, ERR_CannotBuildIndexKeys,
                   "The filter of a partial index needs more than %d seconds for a document", LIMIT_SECONDS);
}

[[nodiscard]] static bool look_from_job(struct budget *b, struct error *err) {
  struct filter_job *job = b->ctx;
  job->ticks += budget_ticks - job->resumed_at;
  if (job->limit == FILTER_LIMITED && job->ticks >= LIMIT_SECONDS * 1000 / BUDGET_TICK_MS)
    return error_set(err, ERR_Interrupted, "the job has reached its limit");
  if (!job->stopped.code) (void)budget_look(job->owner, &job->stopped); // A failure sets job->stopped.
  job->resumed_at = budget_ticks;
  return !job->stopped.code || error_set(err, ERR_Interrupted, "the job was stopped");
}

bool filter_job_run(struct filter_job *job, struct budget *b, struct error *err) {
  if (!filter_job_check(job, err)) return false;
  struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
  struct budget own = {.left = BUDGET_ROUND, .look = look_from_job, .ctx = job};
  struct match_options options = {.budget = b};
  bson_t filter;
  // If the locale is missing, the filter must use the same substitute as the index.
  (void)collation_of_index(a, job->spec, &options.collation, NULL);
  (void)doc_doc(job->spec, "partialFilterExpression", &filter);
  const struct match *m = match_parse(a, &filter, &options, err);
  if (!m) return false;
  (void)prepare_regexes(m->root);
  job->owner = b;
  job->resumed_at = budget_ticks;
  enum verdict v = evaluate(m, job->doc, &own);
  if (job->stopped.code) {
    *err = job->stopped;
    return false;
  }
  // Another job may have decided the same document during a yield.
  if (!is_known(recall(&job->subject))) remember(&job->subject, is_known(v) ? v : TOO_SLOW);
  return filter_job_check(job, err);
}

bool regex_filter_decide(const struct regex_filter *f, const bson_t *doc, enum filter_limit limit, struct budget *b,
                         struct error *err) {
  if (!f) return true;
  struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
  struct filter_job *job = filter_job_new(a, f, doc, limit);
  return (!job || filter_job_run(job, b, err)) && budget_look(b, err);
}
