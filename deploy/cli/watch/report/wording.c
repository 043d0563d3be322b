#include "deploy/cli/watch/report/wording.h"

#include <string.h>
#include <time.h>

#include "deploy/cli/text.h"
#include "deploy/cli/watch/output.h"
#include "deploy/cli/watch/report/report.h"

const char *const column_names[COLUMNS] = {"fault",   "app",    "calls",  "failed", "retried",
                                           "longest", "silent", "before", ""};

const char method_text[] = "A call is one operation with all the driver's retries, and it counts in every fault that "
                           "it overlaps. It has failed if "
                           "its last attempt gave the client no success. An error that a healthy cluster would also "
                           "give, such as DuplicateKey, is "
                           "the application's own. A write is in doubt if no record shows whether it was applied. No "
                           "server sees how long a driver "
                           "looks for a server, so that time shows only as silence.";

// --- sentences ---

const char *game_day_verdict(const bson_t *report) {
  bson_t verdict;
  return doc_doc(report, "verdict", &verdict) ? doc_str(&verdict, "text", "") : "";
}

bool verdict_is_ok(const bson_t *report) {
  bson_t verdict;
  return doc_doc(report, "verdict", &verdict) && doc_bool(&verdict, "ok", false);
}

const char *span_length(struct arena *a, const bson_t *span) {
  long long ms = doc_i64(span, "ms", 0);
  const char *length =
      ms < 120000 ? duration_text(a, ms) : arena_printf(a, "%lld min %lld s", ms / 60000, ms / 1000 % 60);
  return arena_printf(a, "%s%s", doc_bool(span, "ended", true) ? "" : "at least ", length);
}

// Returns "" for a missing or empty array.
static const char *listed(struct arena *a, const bson_t *doc, const char *field) {
  bson_t array;
  return doc_doc(doc, field, &array) && !bson_empty(&array) ? list_text(a, &array) : "";
}

const char *run_summary(struct arena *a, const bson_t *report) {
  const char *limits = listed(a, report, "limits");
  char date[64];
  bson_t writes;
  (void)strftime(date, sizeof date, "%F at %T %Z",
                 localtime_r(&(time_t){doc_i64(report, "start", 0) / 1000}, &(struct tm){}));
  const char *text = arena_printf(a, "The run began on %s and took %s, in %s mode.", date, span_length(a, report),
                                  doc_str(report, "mode", ""));
  if (*limits) text = arena_printf(a, "%s Limits: %s.", text, limits);
  return doc_doc(report, "writes", &writes) ? join_sentences(a, text, doc_str(&writes, "text", "")) : text;
}

const char *incident_title(const bson_t *incident) {
  return doc_str(incident, "command", doc_str(incident, "fault", ""));
}

const char *gap_text(struct arena *a, const bson_t *gap) {
  return arena_printf(a, "%s, for %s: %s", clock_text(a, doc_i64(gap, "start", 0)), span_length(a, gap),
                      doc_str(gap, "text", ""));
}

static const char *count_of(struct arena *a, const bson_t *figures, const char *field, const char *noun) {
  return text_count(a, doc_i64(figures, field, 0), noun);
}

static const char *in_parentheses(struct arena *a, const char *text) {
  return *text ? arena_printf(a, " (%s)", text) : "";
}

// Where evidence is missing, a wait can be known although its call is not counted.
static bool has_duration(const bson_t *figures) {
  return doc_i64(figures, "calls", 0) || doc_i64(figures, "longestMs", 0);
}

const char *figures_text(struct arena *a, const bson_t *f, bool is_incomplete) {
  struct bson_array silences = {.bson = arena_bson(a)};
  const char *least = is_incomplete ? "at least " : "";
  bson_t silent;
  const char *text = arena_printf(a, "For %s: %s%s, of which %s%s failed%s and %s%s had a retry.",
                                  application_name(doc_str(f, "app", "")), least, count_of(a, f, "calls", "call"),
                                  least, count_of(a, f, "failed", nullptr), in_parentheses(a, listed(a, f, "errors")),
                                  least, count_of(a, f, "retried", nullptr));
  if (doc_i64(f, "ownErrors", 0))
    text = arena_printf(a, "%s It had %s%s.", text, count_of(a, f, "ownErrors", "own error"),
                        in_parentheses(a, listed(a, f, "ownErrorNames")));
  if (doc_i64(f, "unfinished", 0))
    text = arena_printf(a, "%s %s had no reply when last seen.", text, count_of(a, f, "unfinished", "call"));
  if (doc_i64(f, "inDoubt", 0))
    text = arena_printf(a, "%s %s remained in doubt.", text, count_of(a, f, "inDoubt", "write"));
  if (has_duration(f))
    text = arena_printf(a, "%s The longest call took %s%s.", text, least, duration_text(a, doc_i64(f, "longestMs", 0)));
  if (!doc_doc(f, "silentMs", &silent)) return text;
  for (bson_iter_t it = doc_iter(&silent); bson_iter_next(&it);)
    bson_array_add_str(&silences,
                       arena_printf(a, "no %s for %s", bson_iter_key(&it), duration_text(a, bson_iter_as_int64(&it))));
  return silences.n ? arena_printf(a, "%s It completed %s.", text, list_text(a, silences.bson)) : text;
}

// --- stories ---

static const char *dated(struct arena *a, const bson_t *item) {
  return arena_printf(a, "%s %s", clock_text(a, doc_i64(item, "at", 0)), doc_str(item, "text", ""));
}

static bool repeats_fault(const bson_t *part, const bson_t *event) {
  return !strcmp(doc_str(event, "kind", ""), doc_str(part, "kind", "")) &&
         !strcmp(doc_str(event, "state", ""), "holds") && doc_i64(event, "at", 0) - doc_i64(part, "start", 0) < 1000;
}

static const char **event_items(struct arena *a, const bson_t *part, bool meanwhile) {
  size_t n, used = 0;
  const bson_t **events = array_docs(a, part, "events", &n);
  const char **items = arena_zalloc(a, (n + 3) * sizeof *items);
  if (!meanwhile && doc_has(part, "fault"))
    items[used++] = arena_printf(a, "%s %s This lasted %s.", clock_text(a, doc_i64(part, "start", 0)),
                                 doc_str(part, "fault", ""), span_length(a, part));
  for (; *events; events++)
    if (doc_has(*events, "meanwhile") == meanwhile && (meanwhile || !repeats_fault(part, *events)))
      items[used++] = dated(a, *events);
  if (doc_has(part, "omittedEvents") && meanwhile == doc_has(part, "fault"))
    items[used] = arena_printf(a, "The list omits %s.", count_of(a, part, "omittedEvents", "further event"));
  return items;
}

// The table has the whole story of an application that nothing has troubled.
static bool was_troubled(const bson_t *f) {
  return doc_has(f, "exceeded") || doc_i64(f, "failed", 0) || doc_i64(f, "ownErrors", 0) ||
         doc_i64(f, "unfinished", 0) || doc_i64(f, "waited", 0);
}

void story_of(struct arena *a, const bson_t *part, struct story_section sections[STORY_SECTIONS]) {
  size_t n_apps, n_examples, used = 0;
  const bson_t **apps = array_docs(a, part, "applications", &n_apps),
               **examples = array_docs(a, part, "examples", &n_examples);
  const char **figures = arena_zalloc(a, (n_apps + 2) * sizeof *figures),
             **calls = arena_zalloc(a, (n_examples + 1) * sizeof *calls);
  for (; *apps; apps++)
    if (was_troubled(*apps)) figures[used++] = figures_text(a, *apps, doc_has(part, "gaps"));
  if (doc_has(part, "gaps")) figures[used] = arena_printf(a, INCOMPLETE_TEXT "%s", doc_str(part, "gaps", ""));
  for (size_t i = 0; i < n_examples; i++) calls[i] = dated(a, examples[i]);
  sections[0] = (struct story_section){nullptr, event_items(a, part, false)};
  sections[1] = (struct story_section){"Meanwhile", event_items(a, part, true)};
  sections[2] = (struct story_section){"Applications", figures};
  sections[3] = (struct story_section){"Examples of calls", calls};
}

// --- the table ---

// Sets *kind to the kind of call, or to NULL if the application has only one.
static int64_t silence_of(const bson_t *figures, const char **kind) {
  int64_t longest_ms = -1;
  bson_t silent;
  *kind = nullptr;
  if (!doc_doc(figures, "silentMs", &silent)) return longest_ms;
  for (bson_iter_t it = doc_iter(&silent); bson_iter_next(&it);) {
    if (bson_iter_as_int64(&it) <= longest_ms) continue;
    longest_ms = bson_iter_as_int64(&it);
    if (bson_count_keys(&silent) > 1) *kind = bson_iter_key(&it);
  }
  return longest_ms;
}

static const char *with_remark(struct arena *a, const char *remarks, const char *remark) {
  return arena_printf(a, "%s%s%s", remarks, *remarks ? ", " : "", remark);
}

static const char *remarks_of(struct arena *a, const bson_t *f) {
  enum { NOTABLE_SILENCE_MS = 1000 };
  const char *remarks = "", *limit, *kind;
  bson_t before;
  for (struct array_reader r = array_at(f, "exceeded"); array_next_str(&r, &limit);)
    remarks = with_remark(a, remarks, arena_printf(a, "over %s", limit));
  if (silence_of(f, &kind) >= NOTABLE_SILENCE_MS && kind)
    remarks = with_remark(a, remarks, arena_printf(a, "silent in %s", kind));
  if (doc_i64(f, "inDoubt", 0))
    remarks = with_remark(a, remarks, arena_printf(a, "%s in doubt", count_of(a, f, "inDoubt", nullptr)));
  if (doc_i64(f, "unfinished", 0))
    remarks = with_remark(a, remarks, arena_printf(a, "%s unfinished", count_of(a, f, "unfinished", nullptr)));
  if (doc_i64(f, "ownErrors", 0)) remarks = with_remark(a, remarks, count_of(a, f, "ownErrors", "own error"));
  if (doc_doc(f, "before", &before) && doc_i64(&before, "failed", 0) != doc_i64(f, "failed", 0))
    remarks = with_remark(a, remarks, arena_printf(a, "%s failed before", count_of(a, &before, "failed", nullptr)));
  return remarks;
}

static void fill_line(struct arena *a, struct table_line *l, bool is_incomplete) {
  const bson_t *f = l->figures;
  const char *kind;
  bson_t before;
  int64_t silent_ms = silence_of(f, &kind);
  l->exceeds = doc_has(f, "exceeded");
  l->cells[COLUMN_APP] = application_name(doc_str(f, "app", ""));
  for (enum column c = COLUMN_CALLS; c <= COLUMN_RETRIED; c++)
    l->cells[c] = arena_printf(a, "%s%s", count_of(a, f, column_names[c], nullptr), is_incomplete ? "+" : "");
  const char *longest = duration_text(a, doc_i64(f, "longestMs", 0));
  l->cells[COLUMN_LONGEST] = has_duration(f) ? arena_printf(a, "%s%s", longest, is_incomplete ? "+" : "") : "-";
  l->cells[COLUMN_SILENT] = silent_ms >= 0 ? duration_text(a, silent_ms) : "-";
  if (doc_doc(f, "before", &before)) l->cells[COLUMN_BEFORE] = duration_text(a, doc_i64(&before, "longestMs", 0));
  l->cells[COLUMN_REMARKS] = remarks_of(a, f);
}

static void add_lines(struct arena *a, struct table *t, struct table_line model, const char *title,
                      bool is_incomplete) {
  const bson_t **apps = array_docs(a, model.part, "applications", nullptr);
  for (enum column c = 0; c < COLUMNS; c++) model.cells[c] = c == COLUMN_FAULT ? title : "";
  if (!*apps) model.cells[COLUMN_REMARKS] = "no call was seen";
  for (size_t i = 0; !i || (*apps && apps[i]); i++) {
    t->lines = arena_grow(a, t->lines, t->n, &t->capacity, sizeof *t->lines);
    struct table_line *l = &t->lines[t->n++];
    *l = model;
    l->is_first = !i;
    l->figures = apps[i];
    if (l->figures) fill_line(a, l, is_incomplete);
    t->has_before |= *l->cells[COLUMN_BEFORE] != 0;
  }
}

struct table table_of(struct arena *a, const bson_t *report) {
  struct table t = {};
  size_t n, n_gaps;
  const bson_t **incidents = array_docs(a, report, "incidents", &n);
  bson_t outside;
  (void)array_docs(a, report, "gaps", &n_gaps);
  for (size_t i = 0; i < n; i++)
    add_lines(a, &t, (struct table_line){.part = incidents[i], .number = i + 1}, incident_title(incidents[i]),
              doc_has(incidents[i], "gaps"));
  if (doc_doc(report, "outside", &outside))
    add_lines(a, &t, (struct table_line){.part = doc_copy(a, &outside)}, n ? "outside the faults" : "without a fault",
              doc_has(&outside, "gaps"));
  if (n) add_lines(a, &t, (struct table_line){.part = report, .is_total = true}, "whole run", n_gaps);
  t.legend =
      arena_printf(a,
                   "\"silent\" is the longest time without a completed read, write or change event. "
                   "Calls that the driver never sent, as after a timeout of its connection pool, are not counted.%s%s",
                   t.has_before ? " \"before\" is the longest call in the earlier report." : "",
                   n_gaps ? " A figure with + is a lower bound, because evidence is missing." : "");
  return t;
}
