#include "deploy/launcher/testing/report.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "common/bson/doc.h"
#include "deploy/launcher/text.h"

enum { FEW_LABELS = 3 };

// --- values as text ---

static void add_shape(struct arena *a, struct buf *out, const bson_value_t *v) {
  bool array = v->value_type == BSON_TYPE_ARRAY;
  if (!array && v->value_type != BSON_TYPE_DOCUMENT) {
    const char *text = v->value_type == BSON_TYPE_UTF8 ? v->value.v_utf8.str : "";
    bool placeholder = strchr(text, '?') || !strcmp(text, "...");
    buf_printf(out, "%s", placeholder ? text : value_text(a, v));
    return;
  }
  bson_iter_t it;
  const char *separator = "";
  (void)bson_iter_init_from_data(&it, v->value.v_doc.data, v->value.v_doc.data_len);
  buf_add_byte(out, array ? '[' : '{');
  for (; bson_iter_next(&it); separator = ", ") {
    const char *name = bson_iter_key(&it);
    buf_printf(out, array ? "%s" : strpbrk(name, ". ,:") ? "%s\"%s\": " : "%s%s: ", separator, name);
    add_shape(a, out, bson_iter_value(&it));
  }
  buf_add_byte(out, array ? ']' : '}');
}

// Returns a shape or a key in the notation of mongosh: {customerId: ?}, {_id: "hashed"}.
static const char *shape_text(struct arena *a, const bson_t *key) {
  __attribute__((cleanup(buf_cleanup))) struct buf out = {0};
  bson_value_t v = value_doc(key);
  add_shape(a, &out, &v);
  return arena_strdup(a, buf_str(&out));
}

const char *report_time_text(struct arena *a, int64_t ms) {
  char text[32] = "";
  time_t seconds = (time_t)(ms / 1000);
  struct tm parts;
  if (gmtime_r(&seconds, &parts)) (void)strftime(text, sizeof text, "%Y-%m-%dT%H:%M:%S", &parts);
  return arena_printf(a, "%s.%03dZ", text, (int)(ms % 1000));
}

// Shows 0% only for none and 100% only for all.
static int percent(double share) {
  int rounded = (int)lround(share * 100);
  return rounded == 0 && share > 0 ? 1 : rounded == 100 && share < 1 ? 99 : rounded;
}

// --- arrays ---

// Returns the documents of an array field as a list that ends with NULL.
static const bson_t **documents_of(struct arena *a, const bson_t *doc, const char *name, size_t *n) {
  bson_t array, one;
  bson_iter_t it;
  bool present = doc_doc(doc, name, &array) && bson_iter_init(&it, &array);
  const bson_t **list = arena_zalloc(a, ((present ? bson_count_keys(&array) : 0) + 1) * sizeof(bson_t *));
  for (*n = 0; present && bson_iter_next(&it);) {
    iter_doc(&one, &it);
    list[(*n)++] = arena_bson_view(a, bson_get_data(&one), one.len);
  }
  return list;
}

struct sentences {
  const char **all;
  size_t n, cap;
};

static void add_sentence(struct arena *a, struct sentences *s, const char *text) {
  s->all = arena_grow(a, s->all, s->n, &s->cap, sizeof *s->all);
  s->all[s->n++] = text;
}

static void add_strings(struct arena *a, struct sentences *s, const bson_t *doc, const char *name) {
  bson_iter_t field, it;
  if (!doc_get(doc, name, &field) || !BSON_ITER_HOLDS_ARRAY(&field) || !bson_iter_recurse(&field, &it)) return;
  while (bson_iter_next(&it))
    if (BSON_ITER_HOLDS_UTF8(&it)) add_sentence(a, s, bson_iter_utf8(&it, NULL));
}

static const char **finished(struct arena *a, struct sentences *s) {
  add_sentence(a, s, NULL);
  return s->all;
}

static const char *joined_strings(struct arena *a, const bson_t *doc, const char *name, size_t limit) {
  struct sentences list = {0};
  const char *text = "";
  add_strings(a, &list, doc, name);
  for (size_t i = 0; i < list.n && i < limit; i++) text = arena_printf(a, "%s%s%s", text, i ? ", " : "", list.all[i]);
  return list.n > limit ? arena_printf(a, "%s and %zu more", text, list.n - limit) : text;
}

// --- collections ---

// The router suggests only keys that improve on the current one, the best first.
static void read_suggestion(struct arena *a, const bson_t *doc, struct collection_summary *c,
                            struct sentences *advice) {
  size_t n;
  bson_t key;
  const bson_t *best = documents_of(a, doc, "suggestions", &n)[0];
  if (!best || !doc_doc(best, "key", &key)) return;
  const char *text = arena_printf(a, "%s key: %s", c->best_key ? "Better" : "Possible", shape_text(a, &key));
  double one = doc_double(best, "targetedShare", 0), several = doc_double(best, "severalKeysShare", 0);
  if (c->operations) text = arena_printf(a, "%s would target %d%%", text, percent(one));
  if (several > 0)
    text = arena_printf(a, "%s, and another %d%% name several values or a range", text, percent(several));
  add_sentence(a, advice, arena_printf(a, "%s.", text));
  add_strings(a, advice, best, "warnings");
  c->best_key = doc_copy(a, &key);
  c->has_better_key = true;
}

static void read_collection(struct arena *a, const bson_t *doc, struct collection_summary *c) {
  bson_t key, counts = BSON_INITIALIZER;
  struct sentences advice = {0};
  (void)doc_doc(doc, "operations", &counts);
  int64_t one_key = doc_i64(&counts, "oneKey", 0);
  int64_t classified = one_key + doc_i64(&counts, "severalKeys", 0) + doc_i64(&counts, "noKey", 0);
  *c = (struct collection_summary){.ns = doc_str(doc, "ns", ""), .sharding = "not sharded", .targeting = ""};
  c->operations = classified + doc_i64(doc, "unshardedOperations", 0);
  if (doc_doc(doc, "key", &key)) {
    c->best_key = doc_copy(a, &key);
    c->sharding = arena_printf(a, "sharded by %s", shape_text(a, &key));
    if (classified)
      c->targeting = arena_printf(a, "%d%% of %s %s one shard", percent((double)one_key / (double)classified),
                                  text_count(a, classified, "operation"), classified == 1 ? "targets" : "target");
  } else if (doc_str(doc, "reason", NULL)) {
    c->sharding = arena_printf(a, "not sharded: %s", doc_str(doc, "reason", ""));
  } else if (!doc_i64(doc, "inserts", 0)) {
    c->sharding = "not sharded; no document was inserted";
  }
  read_suggestion(a, doc, c, &advice);
  c->advice = finished(a, &advice);
}

static int most_important_first(const void *left, const void *right) {
  const struct collection_summary *x = left, *y = right;
  if (x->has_better_key != y->has_better_key) return x->has_better_key ? -1 : 1;
  return x->operations != y->operations ? (x->operations > y->operations ? -1 : 1) : strcmp(x->ns, y->ns);
}

static void read_collections(struct report *r) {
  const bson_t **all = documents_of(r->arena, r->source, "collections", &r->n_collections);
  r->collections = arena_zalloc(r->arena, r->n_collections * sizeof *r->collections);
  for (size_t i = 0; i < r->n_collections; i++) read_collection(r->arena, all[i], &r->collections[i]);
  qsort(r->collections, r->n_collections, sizeof *r->collections, most_important_first);
}

// --- findings ---

static bool has_filter(const char *command, const char *kind) {
  return !strncmp(kind, "broadcast-", strlen("broadcast-")) || !strcmp(kind, "unstable-paging") ||
         !strcmp(command, "update") || !strcmp(command, "delete");
}

static void read_finding(const struct report *r, const bson_t *doc, struct finding *f) {
  struct arena *a = r->arena;
  bson_t shape, sort;
  *f = (struct finding){.source = doc,
                        .kind = doc_str(doc, "kind", ""),
                        .ns = doc_str(doc, "ns", ""),
                        .explanation = doc_str(doc, "explanation", ""),
                        .remedy = doc_str(doc, "remedy", ""),
                        .operation = doc_str(doc, "method", doc_str(doc, "command", "")),
                        .app_names = joined_strings(a, doc, "appNames", SIZE_MAX),
                        .labels = joined_strings(a, doc, "labels", SIZE_MAX),
                        .few_labels = joined_strings(a, doc, "labels", FEW_LABELS),
                        .count = doc_i64(doc, "count", 1)};
  // An empty shape is also the value for commands that have no filter at all.
  if (doc_doc(doc, "shape", &shape) && (!bson_empty(&shape) || has_filter(doc_str(doc, "command", ""), f->kind)))
    f->operation = arena_printf(a, "%s %s", f->operation, shape_text(a, &shape));
  if (doc_doc(doc, "sort", &sort) && !bson_empty(&sort))
    f->operation = arena_printf(a, "%s sorted by %s", f->operation, shape_text(a, &sort));
  f->known = report_settings_knows(a, r->settings, doc_str(doc, "id", ""));
  f->fails = !f->known && report_settings_fails_on(r->settings, f->kind);
}

// The router orders the findings by kind and then by count. This keeps that order otherwise.
static void put_new_findings_first(struct report *r) {
  const struct finding *given = arena_memdup(r->arena, r->findings, r->n_findings * sizeof *given);
  struct finding *next = r->findings;
  for (size_t start = 0, end = 0; start < r->n_findings; start = end) {
    while (end < r->n_findings && !strcmp(given[end].kind, given[start].kind)) end++;
    for (size_t i = start; i < end; i++)
      if (!given[i].known) *next++ = given[i];
    for (size_t i = start; i < end; i++)
      if (given[i].known) *next++ = given[i];
  }
}

static const char *verdict(const struct report *r) {
  struct arena *a = r->arena;
  if (!r->n_findings) return "No findings.";
  const char *text = arena_printf(a, "%s.", text_count(a, (int64_t)r->n_findings, "finding"));
  if (r->settings->baseline)
    text = arena_printf(a, "%s The baseline has %s of them.", text, text_count(a, (int64_t)r->n_known, NULL));
  if (r->n_failing)
    return arena_printf(a, "%s Failed: --failOn matches %s.", text,
                        text_count(a, (int64_t)r->n_failing, r->settings->baseline ? "new finding" : "finding"));
  return r->settings->fail_on[0] ? arena_printf(a, "%s None of them fails the run.", text) : text;
}

static void read_findings(struct report *r) {
  const bson_t **all = documents_of(r->arena, r->source, "findings", &r->n_findings);
  r->findings = arena_zalloc(r->arena, r->n_findings * sizeof *r->findings);
  for (size_t i = 0; i < r->n_findings; i++) {
    read_finding(r, all[i], &r->findings[i]);
    r->n_known += r->findings[i].known;
    r->n_failing += r->findings[i].fails;
  }
  put_new_findings_first(r);
  r->verdict = verdict(r);
}

// --- chaos ---

static const char *fault_counts(struct arena *a, const bson_t *chaos) {
  static const char *const kinds[][3] = {{"migrations", "migration", "migrations"},
                                         {"failovers", "failover", "failovers"},
                                         {"lostReplies", "lost reply", "lost replies"},
                                         {"staleRouters", "stale routing table", "stale routing tables"},
                                         {"pauses", "pause", "pauses"}};
  bson_t counts = BSON_INITIALIZER;
  const char *text = "";
  (void)doc_doc(chaos, "counts", &counts);
  for (size_t i = 0; i < sizeof kinds / sizeof *kinds; i++) {
    int64_t n = doc_i64(&counts, kinds[i][0], 0);
    if (n)
      text = arena_printf(a, "%s%s%s %s", text, *text ? ", " : "", text_count(a, n, NULL), kinds[i][n == 1 ? 1 : 2]);
  }
  return *text ? text : "no faults were injected";
}

static const char *event_text(struct arena *a, const bson_t *event) {
  bson_value_t at;
  bool is_date = doc_value(event, "at", &at) && at.value_type == BSON_TYPE_DATE_TIME;
  const char *moment = doc_str(event, "moment", "");
  return arena_printf(a, "%s %s of %s%s%s", is_date ? report_time_text(a, at.value.v_datetime) : "",
                      doc_str(event, "action", ""), doc_str(event, "target", ""), *moment ? ", " : "", moment);
}

static void read_chaos(struct report *r, struct sentences *notes) {
  struct arena *a = r->arena;
  struct sentences lines = {0};
  bson_t chaos;
  size_t n;
  if (doc_doc(r->source, "chaos", &chaos)) {
    int64_t errors = doc_i64(&chaos, "errors", 0);
    r->chaos =
        arena_printf(a, "Chaos (seed %lld): %s. %s reached the application.", (long long)doc_i64(&chaos, "seed", 0),
                     fault_counts(a, &chaos), errors ? text_count(a, errors, "error") : "No error");
    const bson_t **events = documents_of(a, &chaos, "events", &n);
    for (size_t i = 0; i < n; i++) add_sentence(a, &lines, event_text(a, events[i]));
    add_strings(a, notes, &chaos, "notes");
  }
  r->events = finished(a, &lines);
}

void report_read(struct arena *a, const bson_t *reply, const struct report_settings *settings, struct report *r) {
  struct sentences notes = {0};
  *r = (struct report){.arena = a, .source = reply, .settings = settings};
  read_collections(r);
  read_findings(r);
  add_strings(a, &notes, reply, "notes");
  read_chaos(r, &notes);
  r->notes = finished(a, &notes);
  r->headline = arena_printf(a, "%s on %s", text_count(a, doc_i64(reply, "operations", 0), "operation"),
                             text_count(a, (int64_t)r->n_collections, "collection"));
}
