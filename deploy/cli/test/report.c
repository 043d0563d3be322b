#include "deploy/cli/test/report.h"

#include <string.h>

#include "common/bson/doc.h"
#include "common/bson/doc_array.h"
#include "common/workload/statements.h"
#include "deploy/cli/test/errors/wording.h"
#include "deploy/cli/test/reading.h"
#include "deploy/cli/text.h"

struct totals {
  int64_t fresh, known, failing; // issues; `failing` omits unhandled errors
  int64_t clean_ups;             // new issues that only empty a collection
};

static struct totals count_issues(const struct report *r) {
  struct totals t = {0};
  for (const struct issue *issue = r->issues; issue < r->issues + r->n_issues; issue++) {
    t.fresh += issue_is_urgent(issue);
    t.known += issue->known;
    t.clean_ups += !issue->known && !issue_is_urgent(issue);
    t.failing += issue->fails && !finding_is_unhandled(issue->first);
  }
  return t;
}

// Returns the first sentence of the verdict. It says "No findings" only if the report has no new finding at all,
// and lacks no records.
static const char *count_text(const struct report *r, const struct totals *t, const char *noun) {
  struct arena *a = r->arena;
  const char *others = NULL, *clean_ups = text_count(a, t->clean_ups, "clean-up");
  if (r->n_of_default_key)
    others = arena_printf(a, "%s of the default shard key", text_count(a, (int64_t)r->n_of_default_key, noun));
  if (t->clean_ups)
    others = arena_printf(a, "%s%s%s with deleteMany({})", others ? others : "", others ? " and " : "", clean_ups);
  if (t->fresh) return arena_printf(a, "%s.", text_count(a, t->fresh, noun));
  if (r->missing) return arena_printf(a, "The report is incomplete, so there may be %ss that it does not show.", noun);
  if (!others) return arena_printf(a, "No %ss.", noun);
  return arena_printf(a, "Nothing is urgent. --report report.json lists %s.", others);
}

static const char *verdict(const struct report *r) {
  struct arena *a = r->arena;
  struct totals t = count_issues(r);
  const char *noun = r->settings->baseline ? "new finding" : "finding";
  const char *text = count_text(r, &t, noun);
  if (t.known) text = arena_printf(a, "%s The baseline accepts %s.", text, text_count(a, t.known, "finding"));
  if (r->n_new_unhandled)
    text =
        arena_printf(a, "%s Failed: %s reached no handler.", text, text_count(a, (int64_t)r->n_new_unhandled, "error"));
  if (t.failing) return arena_printf(a, "%s Failed: --failOn matches %s.", text, text_count(a, t.failing, noun));
  if (report_fails_for_records(r)) return arena_printf(a, "%s Failed: --failOn needs complete records.", text);
  if (!t.fresh || !r->settings->fail_on[0] || r->failure || r->n_failing) return text;
  return arena_printf(a, "%s None fails the run.", text);
}

static void note_clean_ups(const struct report *r, struct sentences *notes) {
  int64_t n = 0;
  for (const struct issue *issue = r->issues; issue < r->issues + r->n_issues; issue++)
    if (issue->is_clean_up && !issue->known && !issue->fails) n += issue->collections;
  if (n)
    sentences_add(r->arena, notes,
                  arena_printf(r->arena, "The application empties %s with deleteMany({}), which no key can target.",
                               text_count(r->arena, n, "collection")));
}

static void read_notes(struct report *r) {
  struct arena *a = r->arena;
  struct sentences notes = {0};
  const char *counts = count_note(r);
  if (counts) sentences_add(a, &notes, counts);
  const char *note, *routine = NULL;
  for (struct array_reader given = array_at(r->source, "notes"); array_next_str(&given, &note);) {
    if (!strncmp(note, NOTE_ON_DELAYED_EVENTS, strlen(NOTE_ON_DELAYED_EVENTS))) r->delay_note = note;
    if (!strncmp(note, NOTE_ON_FEW_DOCUMENTS, strlen(NOTE_ON_FEW_DOCUMENTS)))
      routine = note;
    else
      sentences_add(a, &notes, note);
  }
  r->n_main_notes = notes.n;
  if (routine) sentences_add(a, &notes, routine);
  note_clean_ups(r, &notes);
  sentences_add_array(a, &notes, part_at(a, r->source, "chaos"), "notes");
  read_errors(r, &notes);
  r->notes = sentences_finish(a, &notes);
}

void report_read(struct arena *a, const bson_t *reply, const struct report_settings *settings, struct report *r) {
  *r = (struct report){.arena = a, .source = reply, .settings = settings, .plain_set = report_is_of_plain_set(reply)};
  r->advises_keys = !r->plain_set && !doc_has(reply, "errors");
  r->title = r->advises_keys ? "Sharding report" : "Failover report";
  read_collections(r);
  read_findings(r);
  read_chaos(r);
  read_causes(r);
  read_notes(r);
  read_omissions(r);
  r->verdict = verdict(r);
  r->headline = arena_printf(a, "%s on %s", text_count(a, doc_i64(reply, "operations", 0), "operation"),
                             text_count(a, (int64_t)r->n_collections, "collection"));
}

bool report_fails_for_records(const struct report *r) {
  return r->missing && r->settings->fail_on[0];
}

bool report_fails(const struct report *r) {
  return r->n_failing || report_fails_for_records(r);
}

const char *report_repetition(const struct report *r) {
  return (r->failure || report_fails(r)) && r->settings->repetition ? r->settings->repetition : "";
}
