// Writes plain JSON with one line for each candidate. An unknown figure is null.
#include <math.h>

#include "common/bson/doc.h"
#include "common/bson/doc_array.h"
#include "deploy/cli/plan/formats.h"
#include "deploy/cli/plan/input_notes.h"
#include "deploy/cli/plan/rehearsal/rehearsal.h"
#include "deploy/cli/plan/wording.h"
#include "deploy/cli/test/formats.h"
#include "deploy/cli/text.h"

static void append_share(bson_t *doc, const char *name, double share) {
  BSON_APPEND_DOUBLE(doc, name, round(share * 1e4) / 1e4); // json_add_document() writes NAN as null
}

static void append_count(bson_t *doc, const char *name, int64_t n, bool is_known) {
  if (is_known)
    BSON_APPEND_INT64(doc, name, n);
  else
    BSON_APPEND_NULL(doc, name);
}

static const bson_t *layout_document(struct arena *a, const struct layout *l) {
  static const char *const names[MEASURES][2] = {
      {"largestDataShare", "dataShares"}, {"largestInsertShare", "insertShares"}, {"largestQueryShare", "queryShares"}};
  bson_t *doc = ARENA_BCON(a, "shards", BCON_INT32((int32_t)l->shards));
  for (int m = 0; m < MEASURES; m++) append_share(doc, names[m][0], l->largest[m]);
  append_share(doc, "largestOperationShare", l->load);
  append_share(doc, "targetedShare", l->targeted);
  for (int m = 0; m < MEASURES; m++) {
    struct bson_array shares = {.bson = arena_bson(a)};
    for (size_t i = 0; l->shares[m] && i < l->shards; i++)
      append_share(shares.bson, bson_array_next_key(&shares), l->shares[m][i]);
    BSON_APPEND_ARRAY(doc, names[m][1], shares.bson);
  }
  return doc;
}

static void append_sizes(struct arena *a, bson_t *doc, const char *name, const struct value_size *sizes, size_t n) {
  struct bson_array list = {.bson = arena_bson(a)};
  for (size_t i = 0; i < n; i++) {
    bson_t *one = arena_bson(a);
    if (sizes[i].value) BSON_APPEND_DOCUMENT(one, "value", sizes[i].value);
    BSON_APPEND_INT64(one, "documents", sizes[i].documents);
    BSON_APPEND_INT64(one, "bytes", sizes[i].bytes);
    bson_array_add(&list, one);
  }
  BSON_APPEND_ARRAY(doc, name, list.bson);
}

static void append_problems(struct arena *a, bson_t *doc, const struct candidate *c) {
  struct bson_array list = {.bson = arena_bson(a)};
  for (enum problem_kind kind = 0; kind < PROBLEM_KINDS; kind++) {
    if (!c->problems[kind]) continue;
    bson_t *one = ARENA_BCON(a, "kind", BCON_UTF8(problem_name(kind)), "explanation", BCON_UTF8(c->problems[kind]));
    bson_array_add(&list, one);
  }
  BSON_APPEND_ARRAY(doc, "problems", list.bson);
}

static void append_shapes(struct arena *a, bson_t *doc, const struct candidate *c) {
  static const char *const kinds[EFFECTS] = {"rejected", "broadcast-write", "broadcast-read", "several-shards"};
  struct bson_array list = {.bson = arena_bson(a)};
  for (size_t i = 0; i < c->n_shapes; i++) {
    const struct affected_shape *s = &c->shapes[i];
    bson_t *one = ARENA_BCON(a, "kind", BCON_UTF8(kinds[s->effect]));
    if (s->restriction) BSON_APPEND_UTF8(one, "cause", s->restriction->cause);
    BSON_APPEND_UTF8(one, "method", s->method);
    BSON_APPEND_DOCUMENT(one, "shape", s->shape);
    append_share(one, "share", s->share);
    bson_array_add(&list, one);
  }
  append_share(doc, "broadcastShare", c->broadcast_share);
  BSON_APPEND_ARRAY(doc, "shapes", list.bson);
  BSON_APPEND_INT64(doc, "unlistedShapes", (int64_t)c->unlisted_shapes);
}

static void append_figures(struct arena *a, const struct plan *p, bson_t *doc, const struct candidate *c) {
  struct bson_array layouts = {.bson = arena_bson(a)};
  bson_t *order = arena_bson(a);
  append_count(doc, "distinctValues", c->distinct_values, c->has_values);
  append_share(doc, "largestValueShare", c->largest_value_share);
  append_share(doc, "missingShare", c->missing_share);
  BSON_APPEND_UTF8(order, "type",
                   isnan(c->correlation)                      ? "unknown"
                   : correlation_is_monotonic(c->correlation) ? "monotonic"
                                                              : "not monotonic");
  append_share(order, "coefficient", c->correlation);
  BSON_APPEND_DOCUMENT(doc, "monotonicity", order);
  if (p->settings.growth > 1 && c->has_values)
    BSON_APPEND_UTF8(doc, "growthAssumption", c->values_grow ? "larger-values" : "more-values");
  for (size_t i = 0; i < p->settings.n_layouts; i++) bson_array_add(&layouts, layout_document(a, &c->layouts[i]));
  BSON_APPEND_ARRAY(doc, "layouts", layouts.bson);
  append_sizes(a, doc, "largestValues", c->largest, c->n_largest);
  append_sizes(a, doc, "mostCommonValues", c->most_common, c->n_most_common);
  append_shapes(a, doc, c);
}

static const bson_t *candidate_document(struct arena *a, const struct plan *p, const struct candidate *c,
                                        bool with_figures) {
  bson_t *doc = ARENA_BCON(a, "key", BCON_DOCUMENT(c->key));
  append_problems(a, doc, c);
  if (c->change) BSON_APPEND_UTF8(doc, "change", c->change);
  if (with_figures) append_figures(a, p, doc, c);
  return doc;
}

static void append_optional(bson_t *doc, const char *name, const bson_t *value) {
  if (value)
    BSON_APPEND_DOCUMENT(doc, name, value);
  else
    BSON_APPEND_NULL(doc, name);
}

static void append_verdict(struct arena *a, const struct plan *p, bson_t *doc, const struct collection_plan *c) {
  static const char *const names[VERDICTS] = {"recommended", "choice", "no-good-key", "not-enough-evidence",
                                              "leave-unsharded"};
  static const char *const biases[BIASES] = {NULL, "slow-queries", "filtered-queries", "shard", "secondary"};
  struct bson_array choices = {.bson = arena_bson(a)};
  BCON_APPEND(doc, "mix", "{", "reads", BCON_INT64(c->queries - c->writes), "writes", BCON_INT64(c->writes), "inserts",
              BCON_INT64(c->inserts), "}");
  BSON_APPEND_UTF8(doc, "verdict", names[c->verdict]);
  append_optional(doc, "recommendedKey", c->recommended ? c->recommended->key : NULL);
  for (size_t i = 0; i < 2 && c->choices[i]; i++) bson_array_add(&choices, c->choices[i]->key);
  BSON_APPEND_ARRAY(doc, "choices", choices.bson);
  append_optional(doc, "currentKey", c->current_key);
  append_optional(doc, "blocked", c->blocked ? candidate_document(a, p, c->blocked, true) : NULL);
  if (c->warning) BSON_APPEND_UTF8(doc, "warning", c->warning);
  if (c->evidence.bias) BSON_APPEND_UTF8(doc, "bias", biases[c->evidence.bias]);
  if (c->remedy) BSON_APPEND_UTF8(doc, "samplingCommand", c->remedy->command);
  BSON_APPEND_INT64(doc, "ignoredQueries", c->evidence.ignored_slow + c->evidence.ignored_of_shards);
}

// Appends a document on one line, and omits its last `dropped` characters so that the caller can continue it.
static void add_line(struct arena *a, struct buf *out, const char *before, const bson_t *doc, size_t dropped) {
  buf_printf(out, "%s", before);
  json_add_document(a, out, doc);
  out->len -= 1 + dropped;
}

static void add_candidates(const struct plan *p, struct buf *out, const char *name, const struct candidate *all,
                           size_t n, bool with_figures) {
  buf_printf(out, ",\n     \"%s\": [", name);
  for (size_t i = 0; i < n; i++) {
    __attribute__((cleanup(arena_cleanup))) struct arena *a = arena_new();
    const bson_t *doc = candidate_document(a, p, &all[i], with_figures);
    add_line(a, out, i ? ",\n      " : "\n      ", doc, 0);
  }
  buf_printf(out, "]");
}

void plan_format_json(const struct plan *p, struct buf *out, FILE *file) {
  __attribute__((cleanup(arena_cleanup))) struct arena *a = arena_new();
  buf_printf(out, "{\n  \"chunkBytes\": %lld,\n  \"growth\": %g,\n  \"collections\": [",
             (long long)p->settings.chunk_bytes, p->settings.growth);
  for (size_t i = 0; i < p->n_collections; i++, arena_reset(a)) {
    const struct collection_plan *c = &p->collections[i];
    bson_t *doc = ARENA_BCON(a, "ns", BCON_UTF8(c->ns));
    append_count(doc, "documents", c->documents, c->has_data);
    append_count(doc, "bytes", c->bytes, c->has_data);
    BSON_APPEND_INT64(doc, "queries", c->queries);
    append_verdict(a, p, doc, c);
    BSON_APPEND_UTF8(doc, "advice", c->should_shard ? "shard" : "leave-unsharded");
    BSON_APPEND_UTF8(doc, "reason", reason_with_remedy(a, c));
    BSON_APPEND_BOOL(doc, "enlarged", c->is_enlarged);
    add_line(a, out, i ? ",\n    " : "\n    ", doc, 1);
    add_candidates(p, out, "candidates", c->candidates, c->n_candidates, true);
    add_candidates(p, out, "excluded", c->excluded, c->n_excluded, false);
    buf_printf(out, "}");
    move_to_file(out, file);
  }
  buf_printf(out, "\n  ],\n  \"sources\": [");
  for (size_t i = 0; i < p->n_sources; i++) {
    bson_t *doc = ARENA_BCON(a, "file", BCON_UTF8(p->sources[i].name), "queries", BCON_INT64(p->sources[i].queries),
                             "skipped", BCON_DOCUMENT(p->sources[i].skipped));
    add_line(a, out, i ? ",\n    " : "\n    ", doc, 0);
  }
  buf_printf(out, "\n  ],\n  \"notes\": [");
  for (size_t i = 0; i < p->n_sources + p->n_notes; i++) {
    buf_printf(out, "%s\n    ", i ? "," : "");
    text_add_quoted(out, i < p->n_sources ? source_text(a, &p->sources[i]) : p->notes[i - p->n_sources]);
  }
  buf_printf(out, "\n  ]");
  rehearsal_format_json(p, out);
  buf_printf(out, "\n}\n");
}
