#include "deploy/cli/plan/warnings.h"

#include "common/bson/doc.h"
#include "common/query/time_series.h"
#include "common/workload/shape.h"
#include "deploy/cli/plan/wording.h"
#include "deploy/cli/text.h"

static const double NOTABLE_SHARE = 0.05; // of a collection's queries

static void add(struct warnings *w, const char *label, const char *text) {
  if (w->n == MAX_WARNINGS) return;
  w->all[w->n].label = label;
  w->all[w->n++].text = text;
}

// --- keys ---

static void warn_about_key(struct arena *a, struct warnings *w, const struct collection_plan *c,
                           const struct candidate *x) {
  struct time_series series;
  bool is_id = bson_count_keys(x->key) == 1 && path_starts_with(x->first_path, "_id");
  if (time_series_of(c->options, &series)) {
    if (doc_has(x->key, series.time_field))
      add(w, "deprecated key",
          arena_printf(a, "%s contains the timeField, which MongoDB 8.0 accepts but deprecates.", x->text));
  } else if (c->has_own_ids && !is_id) {
    add(w, "uniqueness of _id",
        arena_printf(
            a,
            "The application generates its own _id values. With %s, MongoDB keeps _id unique only within each shard.",
            x->text));
  }
}

static void warn_about_growth(struct arena *a, struct warnings *w, const struct plan *p, const struct candidate *x) {
  if (!x || !x->values_grow || !x->n_largest) return;
  if (2 * x->largest[0].future_bytes <= (double)p->settings.chunk_bytes) return;
  add(w, "large value",
      arena_printf(a,
                   "The largest value of %s fills %s of a chunk and cannot be split. If it grows further, the key "
                   "needs a suffix. Check that with a larger --growth.",
                   x->text, percent_text(a, x->largest[0].future_bytes / (double)p->settings.chunk_bytes)));
}

// --- the evidence ---

static void warn_about_bias(struct warnings *w, const struct collection_plan *c) {
  static const char *const texts[BIASES] = {
      [BIAS_SLOW] = "The figures rest on only slow queries. They favour the fields of scans and omit the cheap queries "
                    "that use an index.",
      [BIAS_FILTER] = "The figures rest on the queries that a profiler filter selected, and they omit all others.",
      [BIAS_SHARD] = "The figures rest on the queries that reached a shard. They overstate the broadcasts of the "
                     "current key, and they can miss the load of other shards.",
      [BIAS_SECONDARY] = "The figures rest on the reads of a secondary. They omit the writes and the primary's reads."};
  // The headline of the verdict already names a bias that prevents a recommendation.
  if (c->evidence.bias) add(w, lacks_fair_sample(c) ? NULL : "biased queries", texts[c->evidence.bias]);
}

static bool is_notable(const struct collection_plan *c, int64_t n) {
  return n && (double)n >= NOTABLE_SHARE * (double)c->queries;
}

static void warn_about_unread(struct arena *a, struct warnings *w, const struct collection_plan *c) {
  static const struct {
    const char *label, *noun, *explanation;
  } reasons[UNREAD_REASONS] = {
      [UNREAD_TRUNCATED] = {"truncated queries", "truncated command",
                            "The server parameter maxLogSizeKB raises the limit."},
      [UNREAD_NO_FILTERS] = {"omitted writes", "write command",
                             "mongos does not log the filters of a batch, but $listSampledQueries has them."},
      [UNREAD_TOO_MANY_SHAPES] = {"omitted queries", "statement", "The input has too many query shapes."}};
  for (int i = 0; i < UNREAD_REASONS; i++) {
    if (is_notable(c, c->evidence.unread[i]))
      add(w, reasons[i].label,
          arena_printf(a, "The figures omit %s. %s", text_count(a, c->evidence.unread[i], reasons[i].noun),
                       reasons[i].explanation));
  }
}

static void warn_about_queries(struct arena *a, struct warnings *w, const struct plan *p,
                               const struct collection_plan *c) {
  if (!c->queries)
    add(w, "no queries", "The input has no queries on the collection, so targeting was not judged.");
  else if (c->queries < FEW_QUERIES)
    add(w, "few queries",
        arena_printf(a, "The input has only %s, so their shares are rough.", queries_text(a, c->queries)));
  if (c->evidence.has_test_report)
    add(w, "queries of tests", "Queries come from a test run, whose mix can differ from that of production.");
  if (c->queries && 2 * c->evidence.without_values > c->queries)
    add(w, "no query values", "Most queries have no values, so a frequently queried value would go unnoticed.");
  if (c->has_collated_queries)
    add(w, "collated queries", "Queries use a collation, so no key can target them by a string.");
  if (c->queries && p->may_hide_bias)
    add(w, "possible bias",
        "A log shows a profiler filter or a low slowms, which may also have selected the piped queries. Pass the logs "
        "as files.");
}

static void warn_about_evidence(struct arena *a, struct warnings *w, const struct plan *p,
                                const struct collection_plan *c) {
  warn_about_queries(a, w, p, c);
  if (!c->has_data)
    add(w, "no documents", "The input has no documents of the collection, so its values and indexes were not judged.");
  else if (!c->has_indexes)
    add(w, "unknown indexes", "The input has no index definitions. A unique index can make MongoDB reject the key.");
}

struct warnings warnings_of_verdict(struct arena *a, const struct plan *p, const struct collection_plan *c) {
  const struct candidate *keys[MAX_FEATURED];
  struct warnings w = {0};
  size_t n = featured_keys(c, keys);
  for (size_t i = 0; i < n && !w.n && !lacks_fair_sample(c); i++) warn_about_key(a, &w, c, keys[i]);
  warn_about_growth(a, &w, p, c->recommended ? c->recommended : c->choices[0]);
  warn_about_growth(a, &w, p, c->choices[1]);
  if (c->verdict == VERDICT_LEAVE_UNSHARDED && !c->has_requested_key) return w;
  warn_about_bias(&w, c);
  warn_about_unread(a, &w, c);
  if (c->verdict != VERDICT_NOT_ENOUGH_EVIDENCE) warn_about_evidence(a, &w, p, c); // otherwise the reason names the gap
  return w;
}

struct warnings warnings_of_key(struct arena *a, const struct plan *p, const struct collection_plan *c,
                                const struct candidate *key) {
  struct warnings w = {0};
  warn_about_bias(&w, c);
  warn_about_unread(a, &w, c);
  warn_about_evidence(a, &w, p, c);
  warn_about_key(a, &w, c, key);
  warn_about_growth(a, &w, p, key);
  return w;
}
