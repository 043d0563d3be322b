#include "deploy/cli/test/report.h"

#include <string.h>

#include "common/bson/doc.h"
#include "common/bson/doc_array.h"
#include "common/workload/statements.h"
#include "deploy/cli/test/reading.h"
#include "deploy/cli/text.h"

enum { NAMED_SUSPECTS = 3 };

// --- chaos ---

static const char *fault_counts(struct arena *a, const bson_t *chaos) {
  static const char *const kinds[][3] = {{"migrations", "migration", "migrations"},
                                         {"failovers", "failover", "failovers"},
                                         {"lostReplies", "lost reply", "lost replies"},
                                         {"staleRouters", "stale routing table", "stale routing tables"},
                                         {"pauses", "pause", "pauses"},
                                         {"retries", "retried transaction", "retried transactions"}};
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

static const char *spared_text(const struct report *r) {
  int64_t count = 0;
  for (const bson_t **doc = array_docs(r->arena, r->source, "spared", NULL); *doc; doc++)
    count += doc_i64(*doc, "count", 0);
  return count ? arena_printf(r->arena, " Chaos spared %s.", text_count(r->arena, count, "accepted operation")) : "";
}

static void read_chaos(struct report *r, struct sentences *notes) {
  struct arena *a = r->arena;
  struct sentences lines = {0};
  bson_t chaos;
  size_t n;
  if (doc_doc(r->source, "chaos", &chaos)) {
    int64_t errors = doc_i64(&chaos, "errors", 0);
    r->chaos =
        arena_printf(a, "Chaos (seed %lld): %s. %s reached the application.%s", (long long)doc_i64(&chaos, "seed", 0),
                     fault_counts(a, &chaos), errors ? text_count(a, errors, "error") : "No error", spared_text(r));
    const bson_t **events = array_docs(a, &chaos, "events", &n);
    for (size_t i = 0; i < n; i++) sentences_add(a, &lines, event_text(a, events[i]));
    sentences_add_array(a, notes, &chaos, "notes");
  }
  r->events = sentences_finish(a, &lines);
}

// --- the outcome ---

static const char *verdict(const struct report *r) {
  struct arena *a = r->arena;
  if (!r->n_findings) return "No findings.";
  const char *text = arena_printf(a, "%s.", text_count(a, (int64_t)r->n_findings, "finding"));
  if (r->settings->baseline)
    text = arena_printf(a, "%s The baseline has %s of them.", text, text_count(a, (int64_t)r->n_known, NULL));
  if (r->n_failing)
    return arena_printf(a, "%s Failed: --failOn matches %s.", text,
                        text_count(a, (int64_t)r->n_failing, r->settings->baseline ? "new finding" : "finding"));
  return r->settings->fail_on[0] && !r->failure ? arena_printf(a, "%s None of them fails the run.", text) : text;
}

static const char *probe_text(const struct report *r) {
  int64_t n = 0;
  for (const struct finding *f = r->findings; f < r->findings + r->n_findings; f++)
    n += finding_is_of_probe(r, f) && !f->fails;
  if (!n) return NULL;
  return arena_printf(r->arena, "The default key {_id: \"hashed\"} is only a probe. The report files list its %s.",
                      text_count(r->arena, n, "finding"));
}

static void note_clean_ups(const struct report *r, struct sentences *notes) {
  int64_t n = 0;
  for (const struct issue *issue = r->issues; issue < r->issues + r->n_issues; issue++)
    n += issue->is_clean_up && !issue->known && !issue->of_probe && !issue->fails;
  if (n)
    sentences_add(r->arena, notes,
                  arena_printf(r->arena, "The application empties %s with deleteMany({}), which no key can target.",
                               text_count(r->arena, n, "collection")));
}

static void note_newer_kinds(const struct report *r, struct sentences *notes) {
  int64_t n = 0;
  for (const struct finding *f = r->findings; f < r->findings + r->n_findings; f++)
    n += !f->known && !f->fails && report_settings_fails_on(r->settings, f->kind->name);
  if (n && !r->settings->baseline)
    sentences_add(r->arena, notes,
                  arena_printf(r->arena, "%s can fail the run only with --baseline. Write one with --saveBaseline.",
                               text_count(r->arena, n, "finding")));
  else if (n)
    sentences_add(
        r->arena, notes,
        arena_printf(
            r->arena,
            "The version that wrote the baseline could not report %s. Write it again to make such findings fail.",
            text_count(r->arena, n, "finding")));
}

// Returns the first places of the operations whose `field` has the given value, or NULL if there are none. A place is
// a source line, a label or the operation itself.
static const char *suspects_text(const struct report *r, const char *array, const char *field, const char *value) {
  struct arena *a = r->arena;
  struct map *seen = map_in_arena(a);
  const char *text = NULL;
  for (const bson_t **doc = array_docs(a, r->source, array, NULL); *doc; doc++) {
    struct sites sites = {0};
    if (strcmp(doc_str(*doc, field, ""), value) != 0) continue;
    sites_add(a, &sites, *doc);
    const struct collection_summary *c = map_gets(r->collection_of, doc_str(*doc, "ns", ""));
    const char *label = doc_str(part_at(a, *doc, "labels"), "0", NULL);
    const char *place =
        sites.n ? sites_text(a, &(struct sites){sites.all, 1}, 1)
                : arena_printf(a, "%s %s", c ? c->ns : doc_str(*doc, "ns", ""), doc_str(*doc, "method", ""));
    if (map_puts(seen, place, seen) || map_count(seen) > NAMED_SUSPECTS) continue;
    text = arena_printf(a, "%s%s%s%s", text ? text : "", text ? ", " : "", place,
                        label ? arena_printf(a, " (%s)", label) : "");
  }
  return map_count(seen) > NAMED_SUSPECTS ? arena_printf(a, "%s and %zu more", text, map_count(seen) - NAMED_SUSPECTS)
                                          : text;
}

static void read_failure(struct report *r) {
  static const char *const possible[][5] = {
      {"findings", "kind", "rejected", "Operations were rejected because their collections are sharded", ""},
      {"suspects", "cause", "rejected", "Operations of the tests were rejected because their collections are sharded",
       ""},
      {"findings", "kind", "retry-differs", "A retried transaction lost a write", ""},
      {"findings", "kind", "not-retried", "Injected faults reached the application",
       " --saveBaseline FILE accepts them."},
      {"suspects", "cause", "not-retried", "Injected faults reached the tests", " --saveBaseline FILE accepts them."},
      {"suspects", "cause", "retry", "Chaos aborted transactions to force a retry", ""},
      {"suspects", "cause", "order", "The order of unsorted or tied results was varied",
       " Add a unique sort, or try --strict=false."},
      {"suspects", "cause", "index", "Listed indexes included the added index of the shard key, such as _id_hashed",
       ""}};
  struct arena *a = r->arena;
  struct sentences causes = {0};
  int code = r->settings->exit_code;
  for (size_t i = 0; code && i < sizeof possible / sizeof *possible; i++) {
    const char *places = suspects_text(r, possible[i][0], possible[i][1], possible[i][2]);
    if (places) sentences_add(a, &causes, arena_printf(a, "%s: %s.%s", possible[i][3], places, possible[i][4]));
  }
  if (code)
    r->failure = arena_printf(a, "The command failed with exit code %d.%s", code,
                              causes.n ? " If it passes without sharding, these may be the causes:" : "");
  r->causes = sentences_finish(a, &causes);
}

void report_read(struct arena *a, const bson_t *reply, const struct report_settings *settings, struct report *r) {
  struct sentences notes = {0};
  *r = (struct report){.arena = a, .source = reply, .settings = settings};
  read_collections(r);
  read_findings(r);
  read_failure(r);
  note_newer_kinds(r, &notes);
  note_clean_ups(r, &notes);
  sentences_add_array(a, &notes, reply, "notes");
  read_chaos(r, &notes);
  r->notes = sentences_finish(a, &notes);
  r->verdict = verdict(r);
  r->unlisted = probe_text(r);
  read_omissions(r);
  r->headline = arena_printf(a, "%s on %s", text_count(a, doc_i64(reply, "operations", 0), "operation"),
                             text_count(a, (int64_t)r->n_collections, "collection"));
}
