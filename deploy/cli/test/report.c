#include "deploy/cli/test/report.h"

#include "common/bson/doc.h"
#include "deploy/cli/test/errors/wording.h"
#include "deploy/cli/test/reading.h"
#include "deploy/cli/text.h"

static const char *verdict(const struct report *r) {
  struct arena *a = r->arena;
  if (!r->n_findings) return "No findings.";
  const char *text = arena_printf(a, "%s.", text_count(a, (int64_t)r->n_findings, "finding"));
  if (r->settings->baseline)
    text = arena_printf(a, "%s The baseline has %s of them.", text, text_count(a, (int64_t)r->n_known, NULL));
  if (r->n_new_unhandled)
    text =
        arena_printf(a, "%s Failed: %s reached no handler.", text, text_count(a, (int64_t)r->n_new_unhandled, "error"));
  if (r->n_failing > r->n_new_unhandled)
    return arena_printf(
        a, "%s Failed: --failOn matches %s.", text,
        text_count(a, (int64_t)(r->n_failing - r->n_new_unhandled), r->settings->baseline ? "new finding" : "finding"));
  return r->settings->fail_on[0] && !r->failure && !r->n_failing
             ? arena_printf(a, "%s None of them fails the run.", text)
             : text;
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

void report_read(struct arena *a, const bson_t *reply, const struct report_settings *settings, struct report *r) {
  struct sentences notes = {0};
  *r = (struct report){.arena = a, .source = reply, .settings = settings, .plain_set = report_is_of_plain_set(reply)};
  r->advises_keys = !r->plain_set && !doc_has(reply, "errors");
  r->title = r->advises_keys ? "Sharding report" : "Failover report";
  read_collections(r);
  read_findings(r);
  read_failure(r);
  note_newer_kinds(r, &notes);
  note_clean_ups(r, &notes);
  sentences_add_array(a, &notes, reply, "notes");
  read_chaos(r, &notes);
  read_errors(r, &notes);
  r->notes = sentences_finish(a, &notes);
  r->verdict = verdict(r);
  r->unlisted = probe_text(r);
  read_omissions(r);
  r->headline = arena_printf(a, "%s on %s", text_count(a, doc_i64(reply, "operations", 0), "operation"),
                             text_count(a, (int64_t)r->n_collections, "collection"));
}
