#include "deploy/cli/watch/report/report.h"

#include <stdlib.h>
#include <string.h>

#include "common/tools/control/duration.h"
#include "common/tools/control/list_text.h"
#include "deploy/cli/text.h"
#include "deploy/cli/watch/report/comparison.h"

enum { MAX_EVENTS = 60, MAX_NAMED_GAPS = 3, MAX_NAMED_APPLICATIONS = 5 };

// --- applications ---

static bool exceeds(const struct limits *limits, const struct application_figures *f) {
  for (size_t i = 0; i < limits->n; i++)
    if (limit_is_exceeded(&limits->all[i], f)) return true;
  return false;
}

static void append_strings(bson_t *to, const char *field, const char *const *strings) {
  struct bson_array array = BSON_ARRAY_BEGIN(to, field);
  while (strings && *strings) bson_array_add_str(&array, *strings++);
  bson_array_end(to, &array);
}

static void append_figures(const struct application_figures *f, bson_t *to) {
  static const char *const kinds[CALL_KINDS] = {"reads", "writes", "events", "commands"};
  BCON_APPEND(to, "app", BCON_UTF8(f->app), "calls", BCON_INT64(f->calls), "waited", BCON_INT64(f->waited), "failed",
              BCON_INT64(f->failed), "retried", BCON_INT64(f->retried), "ownErrors", BCON_INT64(f->own_errors),
              "unfinished", BCON_INT64(f->unfinished), "inDoubt", BCON_INT64(f->in_doubt), "longestMs",
              BCON_INT64(f->longest_ms));
  bson_t *silent = DOC_BEGIN(to, "silentMs");
  for (enum call_kind kind = 0; kind < CALL_KINDS; kind++)
    if (f->silent_ms[kind] >= 0 && (kind != CALL_ANY || longest_silence(f) == CALL_ANY))
      BSON_APPEND_INT64(silent, kinds[kind], f->silent_ms[kind]);
  bson_append_document_end(to, silent);
  append_strings(to, "errors", f->errors);
  append_strings(to, "ownErrorNames", f->own_error_names);
}

// `limits` is NULL for the totals, which are not judged. `earlier` may be NULL.
static void append_applications(const struct call_figures *figures, const struct limits *limits, const bson_t *earlier,
                                bson_t *to) {
  struct bson_array apps = BSON_ARRAY_BEGIN(to, "applications");
  for (size_t i = 0; i < figures->n_applications; i++) {
    const struct application_figures *f = &figures->applications[i];
    bson_t *one = BSON_ARRAY_BEGIN_DOC(&apps);
    append_figures(f, one);
    if (limits && exceeds(limits, f)) {
      struct bson_array exceeded = BSON_ARRAY_BEGIN(one, "exceeded");
      for (const struct limit *l = limits->all; l < limits->all + limits->n; l++)
        if (limit_is_exceeded(l, f)) bson_array_add_str(&exceeded, l->text);
      bson_array_end(one, &exceeded);
    }
    comparison_append(earlier, f->app, one);
    bson_array_end_doc(&apps, one);
  }
  bson_array_end(to, &apps);
}

static void append_examples(const struct call_figures *figures, bson_t *to) {
  struct bson_array examples = BSON_ARRAY_BEGIN(to, "examples");
  for (size_t i = 0; i < figures->n_examples; i++)
    BCON_APPEND(examples.bson, BCON_UTF8(bson_array_next_key(&examples)), "{", "at",
                BCON_INT64(figures->examples[i].start_ms), "text", BCON_UTF8(figures->examples[i].text), "}");
  bson_array_end(to, &examples);
}

// --- events ---

static bool is_within(const struct row *row, int64_t at_ms) {
  return at_ms >= row->start_ms && at_ms <= row->end_ms;
}

// The end of a fault or of a wait only negates its beginning, but a daemon's return has news.
static bool is_worth_telling(const struct kept_claim *k) {
  return *k->text && (k->state != CLAIM_ENDED || claim_is_absence(k->kind) || k->kind == CLAIM_JOINED);
}

// `row` is NULL for the time outside the rows.
static bool is_listed(const struct report_input *in, const struct row *row, size_t index) {
  const struct kept_claim *k = in->record->claims[index];
  if (!is_worth_telling(k)) return false;
  if (row) return in->rows.owners[index] == row || is_within(row, k->when.latest_ms);
  for (size_t i = 0; i < in->rows.n; i++)
    if (is_within(in->rows.all[i], k->when.latest_ms)) return false;
  return !in->rows.owners[index];
}

// A row's own events take precedence over those that have happened meanwhile.
static void append_events(const struct report_input *in, const struct row *row, bson_t *to) {
  __attribute__((cleanup(arena_cleanup))) struct arena *a = arena_new();
  static const char *const states[] = {"holds", "ended", "unknown"};
  const struct run_record *r = in->record;
  int64_t omitted = 0, room = MAX_EVENTS;
  for (size_t i = 0; row && i < r->n_claims; i++) room -= in->rows.owners[i] == row && is_worth_telling(r->claims[i]);
  struct bson_array events = BSON_ARRAY_BEGIN(to, "events");
  for (size_t i = 0; i < r->n_claims; i++) {
    const struct kept_claim *k = r->claims[i];
    bool is_own = row && in->rows.owners[i] == row;
    if (!is_listed(in, row, i)) continue;
    if (events.n == MAX_EVENTS || (!is_own && room-- <= 0)) {
      omitted++;
      continue;
    }
    bson_t *event = BSON_ARRAY_BEGIN_DOC(&events);
    BCON_APPEND(event, "at", BCON_INT64(k->when.latest_ms), "kind", BCON_UTF8(k->kind_name), "state",
                BCON_UTF8(states[k->state]), "text",
                BCON_UTF8(*k->detail ? join_sentences(a, k->text, k->detail) : k->text));
    if (row && !is_own) BSON_APPEND_BOOL(event, "meanwhile", true);
    bson_array_end_doc(&events, event);
  }
  bson_array_end(to, &events);
  if (omitted) BSON_APPEND_INT64(to, "omittedEvents", omitted);
}

static void append_elections(const struct report_input *in, const struct row *row, bson_t *to) {
  const char *reaction = nullptr;
  int64_t failover_ms = -1;
  for (size_t i = 0; i < in->record->n_claims; i++) {
    const struct kept_claim *k = in->record->claims[i];
    if (in->rows.owners[i] != row || k->kind != CLAIM_ELECTED) continue;
    reaction = join_sentences(in->record->arena, reaction, k->text);
    failover_ms = BSON_MAX(failover_ms, k->failover_ms);
  }
  BCON_APPEND(to, "reaction", BCON_UTF8(reaction ? reaction : ""));
  if (failover_ms >= 0) BSON_APPEND_INT64(to, "failoverMs", failover_ms);
}

// --- gaps ---

struct gap_text {
  const char *text; // NULL if there is no gap
  size_t named;
};

static void add_gap(struct arena *a, struct gap_text *t, const char *sentence) {
  if (t->named > MAX_NAMED_GAPS || (t->text && strstr(t->text, sentence))) return;
  t->text = join_sentences(a, t->text, t->named++ < MAX_NAMED_GAPS ? sentence : "There are further gaps.");
}

// Describes the gaps of the figures, and those of the observation within the span.
static const char *gaps_text(const struct run_record *r, const struct call_figures *figures, struct call_span span) {
  struct gap_text t = {};
  for (size_t i = 0; i < figures->n_gaps; i++) add_gap(r->arena, &t, figures->gaps[i].text);
  for (size_t i = 0; i < r->n_gaps; i++)
    if (r->gaps[i].end_ms >= span.start_ms && r->gaps[i].start_ms <= span.end_ms)
      add_gap(r->arena, &t, r->gaps[i].text);
  return t.text;
}

static int compare_gaps(const void *left, const void *right) {
  int64_t a = ((const struct call_gap *)left)->start_ms, b = ((const struct call_gap *)right)->start_ms;
  return (a > b) - (a < b);
}

static void append_gaps(const struct report_input *in, bson_t *report) {
  const struct run_record *r = in->record;
  size_t n = r->n_gaps + in->calls.total.n_gaps;
  struct call_gap *all = arena_alloc(r->arena, (n + 1) * sizeof *all);
  for (size_t i = 0; i < n; i++) all[i] = i < r->n_gaps ? r->gaps[i] : in->calls.total.gaps[i - r->n_gaps];
  qsort(all, n, sizeof *all, compare_gaps);
  struct bson_array gaps = BSON_ARRAY_BEGIN(report, "gaps");
  for (const struct call_gap *g = all; g < all + n; g++)
    BCON_APPEND(gaps.bson, BCON_UTF8(bson_array_next_key(&gaps)), "{", "start", BCON_INT64(g->start_ms), "ms",
                BCON_INT64(g->end_ms - g->start_ms), "text", BCON_UTF8(g->text), "}");
  bson_array_end(report, &gaps);
}

// --- the verdict ---

static bool has_sent(const struct call_figures *total, const char *app) {
  for (size_t i = 0; i < total->n_applications; i++)
    if (!strcmp(total->applications[i].app, app)) return true;
  return false;
}

// Appends the named applications that are not among the totals.
static void find_absent(const struct report_input *in, struct bson_array *absent) {
  for (size_t i = 0; i < in->limits.n; i++) {
    const char *app = in->limits.all[i].app;
    bool is_new = app && !has_sent(&in->calls.total, app);
    for (size_t k = 0; is_new && k < i; k++) is_new = !in->limits.all[k].app || strcmp(in->limits.all[k].app, app) != 0;
    if (is_new) bson_array_add_str(absent, application_name(app));
  }
}

// Each row has only a part of a silence that outlasts several faults, such as that of a service that has crashed.
static const char *long_silence_text(const struct report_input *in, const struct application_figures *total) {
  struct arena *a = in->record->arena;
  for (const struct limit *l = in->limits.all; l < in->limits.all + in->limits.n; l++)
    if (l->name == LIMIT_SILENCE && limit_is_exceeded(l, total))
      return arena_printf(a, "%s exceeded a limit with a silence of %s, which spans several rows.",
                          application_name(total->app), duration_text(a, total->silent_ms[longest_silence(total)]));
  return nullptr;
}

// Returns NULL if the application has kept its limits.
static const char *excess_text(const struct report_input *in, size_t app) {
  struct arena *a = in->record->arena;
  const struct application_figures *outside = &in->calls.outside.applications[app];
  long long rows = 0;
  for (size_t i = 0; i < in->rows.n; i++) rows += exceeds(&in->limits, &in->calls.rows[i].applications[app]);
  bool is_outside = exceeds(&in->limits, outside);
  if (!rows && !is_outside) return long_silence_text(in, &in->calls.total.applications[app]);
  return arena_printf(a, "%s exceeded a limit%s%s%s.", application_name(outside->app),
                      rows ? arena_printf(a, " in %lld of %s", rows, text_count(a, (int64_t)in->rows.n, "fault")) : "",
                      rows && is_outside ? ", and" : "",
                      !is_outside  ? ""
                      : in->rows.n ? " outside the faults"
                                   : " without any fault");
}

// Returns the sentences about the broken limits, or NULL.
static const char *breach_text(const struct report_input *in, const struct bson_array *absent) {
  struct arena *a = in->record->arena;
  const struct call_figures *total = &in->calls.total;
  const char *text = nullptr;
  int64_t exceeding = 0;
  if (absent->n && has_sent(total, CALLS_FURTHER_APPLICATIONS))
    text = arena_printf(a, "%s could not be judged, because only the first %d applications are measured separately.",
                        list_text(a, absent->bson), CALLS_MAX_APPLICATIONS);
  else if (absent->n)
    text = arena_printf(a, total->n_gaps ? "No call of %s was seen." : "%s sent nothing.", list_text(a, absent->bson));
  else if (in->limits.n && !total->n_applications)
    text = total->n_gaps ? "No call of any application was seen." : "No application sent anything.";
  for (size_t i = 0; i < total->n_applications; i++) {
    const char *excess = excess_text(in, i);
    if (excess && ++exceeding <= MAX_NAMED_APPLICATIONS) text = join_sentences(a, text, excess);
  }
  if (exceeding <= MAX_NAMED_APPLICATIONS) return text;
  return arena_printf(a, "%s So did %s.", text, text_count(a, exceeding - MAX_NAMED_APPLICATIONS, "other application"));
}

static const char *success_text(const struct report_input *in) {
  struct arena *a = in->record->arena;
  struct bson_array judged = {.bson = arena_bson(a)};
  if (!in->limits.n) return "No limit was given, so the applications were not judged.";
  for (size_t i = 0; i < in->calls.total.n_applications; i++) {
    const char *app = in->calls.total.applications[i].app;
    bool has_limit = false;
    for (size_t k = 0; k < in->limits.n; k++) has_limit |= limit_applies(&in->limits.all[k], app);
    if (has_limit) bson_array_add_str(&judged, application_name(app));
  }
  return arena_printf(a, "PASSED: %s stayed within the limits%s.",
                      judged.n > MAX_NAMED_APPLICATIONS ? text_count(a, judged.n, "application")
                                                        : list_text(a, judged.bson),
                      in->rows.n ? arena_printf(a, " in %s", text_count(a, (int64_t)in->rows.n, "fault"))
                                 : ", but no fault was observed");
}

static bool append_verdict(const struct report_input *in, bson_t *report) {
  const struct run_record *r = in->record;
  struct arena *a = r->arena;
  struct bson_array absent = {.bson = arena_bson(a)};
  find_absent(in, &absent);
  const char *breach = breach_text(in, &absent), *failure = join_sentences(a, breach, in->failure);
  const char *gaps = gaps_text(r, &in->calls.total, (struct call_span){r->start_ms, r->end_ms});
  const char *text = failure ? arena_printf(a, "FAILED: %s", failure) : success_text(in);
  if (gaps && in->limits.n) text = arena_printf(a, "%s " INCOMPLETE_TEXT "%s", text, gaps);
  BCON_APPEND(report, "verdict", "{", "ok", BCON_BOOL(!failure), "text", BCON_UTF8(text), "}");
  struct bson_array limits = BSON_ARRAY_BEGIN(report, "limits");
  for (size_t i = 0; i < in->limits.n; i++) {
    const struct limit *l = &in->limits.all[i];
    bson_array_add_str(&limits, l->app ? arena_printf(a, "%s:%s", l->app, l->text) : l->text);
  }
  bson_array_end(report, &limits);
  return !breach;
}

// --- the report ---

static const char *words_of(const struct row *row) {
  return row->command ? doc_str(row->command->note, "words", "") : "";
}

static void append_incident(const struct report_input *in, size_t index, bson_t *to) {
  __attribute__((cleanup(arena_cleanup))) struct arena *a = arena_new();
  const struct row *row = in->rows.all[index];
  const struct call_figures *figures = &in->calls.rows[index];
  const char *words = words_of(row),
             *gaps = gaps_text(in->record, figures, (struct call_span){row->start_ms, row->end_ms});
  size_t occurrence = 0;
  for (size_t i = 0; i < index; i++) occurrence += !strcmp(words_of(in->rows.all[i]), words);
  if (row->command) BSON_APPEND_UTF8(to, "command", words);
  BCON_APPEND(to, "start", BCON_INT64(row->start_ms), "ms", BCON_INT64(row->end_ms - row->start_ms), "ended",
              BCON_BOOL(row->has_ended), "lane", BCON_UTF8(row->lane), "kind", BCON_UTF8(row->kind), "fault",
              BCON_UTF8(row->fault));
  append_elections(in, row, to);
  append_applications(figures, &in->limits,
                      in->earlier && *words ? comparison_incident(a, in->earlier, words, occurrence) : nullptr, to);
  append_events(in, row, to);
  append_examples(figures, to);
  if (gaps) BSON_APPEND_UTF8(to, "gaps", gaps);
}

static void append_outside(const struct report_input *in, bson_t *report) {
  const char *gaps = gaps_text(in->record, &in->calls.outside, (struct call_span){});
  bson_t earlier, *outside = DOC_BEGIN(report, "outside");
  append_applications(&in->calls.outside, &in->limits,
                      in->earlier && doc_doc(in->earlier, "outside", &earlier) ? &earlier : nullptr, outside);
  append_events(in, nullptr, outside);
  append_examples(&in->calls.outside, outside);
  if (gaps) BSON_APPEND_UTF8(outside, "gaps", gaps);
  bson_append_document_end(report, outside);
}

bson_t *report_build(const struct report_input *in, bool *keeps_limits) {
  const struct run_record *r = in->record;
  bson_t *report = arena_bson(r->arena);
  *keeps_limits = append_verdict(in, report);
  BCON_APPEND(report, "start", BCON_INT64(r->start_ms), "ms", BCON_INT64(r->end_ms - r->start_ms), "mode",
              BCON_UTF8(r->mode), "lanes", BCON_ARRAY(r->lanes.bson));
  append_applications(&in->calls.total, nullptr, in->earlier, report);
  struct bson_array incidents = BSON_ARRAY_BEGIN(report, "incidents");
  for (size_t i = 0; i < in->rows.n; i++) {
    bson_t *one = BSON_ARRAY_BEGIN_DOC(&incidents);
    append_incident(in, i, one);
    bson_array_end_doc(&incidents, one);
  }
  bson_array_end(report, &incidents);
  append_outside(in, report);
  append_gaps(in, report);
  return report;
}
