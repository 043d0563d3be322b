#include "deploy/cli/test/errors/search.h"

#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>

#include "common/base/clock.h"
#include "common/workload/error_journal.h"
#include "common/workload/statements.h"
#include "deploy/cli/test/child.h"
#include "deploy/cli/test/errors/escapes.h"
#include "deploy/cli/test/errors/schedule.h"
#include "deploy/cli/test/errors/wording.h"
#include "deploy/cli/test/hooks.h"
#include "deploy/cli/text.h"

enum {
  AFTERMATH_MS = 5000, // from the last error until the end of a run
  DURATION_FACTOR = 3, // a run may take this multiple of the first run's time,
  EXTRA_MS = 30000,    // and this much more
  EXTRA_SILENCE_MS = 60000,
  STUCK_MS = 10000, // after its last error, a run may take the first run's time and this much more
  PROGRESS_MS = 15000,
  POLL_MS = 20,
};

struct failure {
  struct known_operation *operation;
  const bson_t *entry;
  int64_t received; // the number of the errors that have arrived in a process
  bool has_escaped;
};

struct error_search {
  struct arena *arena;
  const struct baseline *baseline;
  struct escapes escapes;
  struct schedule schedule;
  struct map *by_token; // token -> an operation of the schedule
  struct map *spares;   // the set of the tokens of `spared`
  struct bson_array spared;
  int runs;
  bool saw_hook, saw_no_hook, is_broken;
  int64_t first_duration_ms, first_silence_ms;
  // These fields describe the current run. All times are monotonic.
  struct map *failures; // marker -> struct failure
  int64_t failed, started_ms, active_ms, failed_ms;
  bool is_stopping;
};

struct error_search *error_search_new(struct arena *a, const bson_t *configure, const struct baseline *baseline) {
  struct error_search *s = arena_alloc(a, sizeof *s);
  *s = (struct error_search){.arena = a,
                             .baseline = baseline,
                             .escapes = escapes_new(a, part_at(a, configure, "testFiles")),
                             .by_token = map_in_arena(a),
                             .spares = map_in_arena(a),
                             .spared.bson = arena_bson(a)};
  return s;
}

// --- the journal ---

static struct known_operation *operation_of(struct error_search *s, const char *token, const bson_t *entry) {
  struct arena *a = s->arena;
  struct known_operation *x = map_gets(s->by_token, token);
  if (x) return x;
  x = arena_alloc(a, sizeof *x);
  *x = (struct known_operation){.token = arena_strdup(a, token), .entry = doc_copy(a, entry)};
  (void)map_puts(s->by_token, token, x);
  s->schedule.operations =
      arena_grow(a, s->schedule.operations, s->schedule.n, &s->schedule.capacity, sizeof(struct known_operation *));
  return s->schedule.operations[s->schedule.n++] = x;
}

static void take_activity(struct error_search *s, bool has_hook, int64_t now_ms) {
  *(has_hook ? &s->saw_hook : &s->saw_no_hook) = true;
  if (s->runs == 1) s->first_silence_ms = BSON_MAX(s->first_silence_ms, now_ms - s->active_ms);
  s->active_ms = now_ms;
}

// The entry keeps its token, so that this report can serve as the next baseline.
static void take_accepted(struct error_search *s, const bson_t *entry) {
  struct arena *a = s->arena;
  const char *spare = doc_str(entry, "spare", "");
  if (map_puts(s->spares, spare, s)) return;
  bson_t *doc = ARENA_BCON(a, "cause", "spared", "ns", BCON_UTF8(doc_str(entry, "ns", "")), "method",
                           BCON_UTF8(doc_str(entry, "method", "")), "spares", "[", BCON_UTF8(spare), "]");
  struct bson_array sites = BSON_ARRAY_BEGIN(doc, "sites");
  if (doc_i64(part_at(a, entry, "frames.0"), "line", 0)) bson_array_add(&sites, part_at(a, entry, "frames.0"));
  bson_array_end(doc, &sites);
  bson_array_add(&s->spared, doc);
}

static void take_failure(struct error_search *s, const bson_t *entry, int64_t now_ms) {
  struct failure *f = arena_alloc(s->arena, sizeof *f);
  *f = (struct failure){.operation = operation_of(s, doc_str(entry, "failed", ""), entry),
                        .entry = doc_copy(s->arena, entry)};
  (void)map_puts(s->failures, doc_str(entry, "marker", ""), f);
  s->failed += !f->operation->has_failed;
  s->failed_ms = now_ms;
  f->operation->attempts += !f->operation->has_failed;
  f->operation->has_failed = true;
}

static void take_escape(struct error_search *s, struct failure *f, const bson_t *entry) {
  struct arena *a = s->arena;
  const bson_t *finding = escapes_add(&s->escapes, entry, f->entry);
  f->has_escaped = true;
  if (finding && !(s->baseline && baseline_has(s->baseline, finding, finding_group(a, finding))))
    (void)fprintf(stderr, "shardlet: run %d: %s\n", s->runs, text_plain(a, doc_str(finding, "explanation", "")));
}

// An exception is no result of the injected errors if it precedes them, or if the search has stopped the command.
static void take_uncaught(struct error_search *s, const bson_t *entry) {
  if (!s->failed)
    escapes_ignore_exception(&s->escapes, entry);
  else if (!s->is_stopping)
    escapes_note_exception(&s->escapes, entry);
}

static void take_entry(void *search, const bson_t *entry) {
  struct error_search *s = search;
  struct failure *f = map_gets(s->failures, doc_str(entry, "received", doc_str(entry, "escape", "")));
  int64_t now_ms = clock_mono_ms();
  if (doc_has(entry, "active"))
    take_activity(s, doc_bool(entry, "active", false), now_ms);
  else if (doc_has(entry, "seen"))
    (void)operation_of(s, doc_str(entry, "seen", ""), entry);
  else if (doc_has(entry, "accepted"))
    take_accepted(s, entry);
  else if (doc_has(entry, "failed"))
    take_failure(s, entry, now_ms);
  else if (doc_has(entry, "uncaught"))
    take_uncaught(s, entry);
  else if (f && doc_has(entry, "received"))
    f->received++;
  else if (f)
    take_escape(s, f, entry);
}

static bool write_instructions(const struct error_search *s, const struct error_journal *journal) {
  bson_t *entry = ARENA_BCON(s->arena, "inject", BCON_BOOL(true));
  bool written = error_journal_append(journal, entry);
  for (size_t i = 0; written && i < s->schedule.n; i++) {
    const struct known_operation *x = s->schedule.operations[i];
    if (operation_is_due(x) && !x->is_unretried) continue;
    bson_reinit(entry);
    BSON_APPEND_UTF8(entry, operation_is_due(x) ? "unretried" : "tried", x->token);
    written = error_journal_append(journal, entry);
  }
  return written;
}

// --- one run ---

static bool is_complete(const struct error_search *s, int64_t now_ms) {
  return now_ms > s->failed_ms + AFTERMATH_MS && !schedule_count_due(&s->schedule);
}

// An error may leave a test waiting for ever, which is no finding. The next run spares that operation.
static bool is_overdue(const struct error_search *s, int64_t now_ms) {
  return (s->failed && now_ms > s->failed_ms + s->first_duration_ms + STUCK_MS) ||
         now_ms > s->started_ms + DURATION_FACTOR * s->first_duration_ms + EXTRA_MS ||
         now_ms > s->active_ms + s->first_silence_ms + EXTRA_SILENCE_MS;
}

static void print_progress(const struct error_search *s, const char *ending) {
  int64_t due = (int64_t)schedule_count_remaining(&s->schedule);
  (void)fprintf(stderr, "shardlet: run %d: %s failed on purpose, and %s %s%s\n", s->runs,
                text_count(s->arena, s->failed, "operation"), text_count(s->arena, due, NULL),
                due == 1 ? "remains" : "remain", ending);
}

static int follow(struct error_search *s, struct child child, struct error_journal *journal) {
  for (int64_t shown_ms = s->started_ms; !child_poll(&child); (void)poll(NULL, 0, POLL_MS)) {
    error_journal_read(journal, take_entry, s);
    int64_t now_ms = clock_mono_ms();
    if (s->runs == 1) continue;
    if (child_caught_signal() || is_complete(s, now_ms)) break;
    if (is_overdue(s, now_ms)) {
      (void)fprintf(
          stderr,
          "shardlet: run %d is stopped, because it takes much longer than the first. A test may be waiting for ever.\n",
          s->runs);
      break;
    }
    if (now_ms < shown_ms + PROGRESS_MS) continue;
    print_progress(s, ". The command is still running.");
    shown_ms = now_ms;
  }
  error_journal_read(journal, take_entry, s);
  s->is_stopping = true;
  child_stop(&child);
  error_journal_read(journal, take_entry, s);
  return child.exit_code;
}

// The command may have ended its process or closed its client before the error had outlasted the retry. The operation
// then fails again in the next run. If only the retry was missing, for example because the test closed its client, it
// then gets MaxTimeMSExpired, which drivers pass to the application without a retry.
static bool settle_failure(void *unused, const void *key, size_t len, void *value) {
  const struct failure *f = value;
  f->operation->is_tried |=
      f->has_escaped || doc_bool(f->entry, "compressed", false) || f->received > doc_i64(f->entry, "retries", 0);
  f->operation->is_unretried |= f->received > 0;
  return true;
}

static void announce_new_operations(const struct error_search *s, size_t known) {
  if (s->schedule.n > known)
    (void)fprintf(stderr, "shardlet: run %d also sent %s that no earlier run had sent.\n", s->runs,
                  text_count(s->arena, (int64_t)(s->schedule.n - known), "operation"));
}

static void end_first_run(struct error_search *s) {
  int64_t now_ms = clock_mono_ms();
  s->first_duration_ms = now_ms - s->started_ms;
  s->first_silence_ms = BSON_MAX(s->first_silence_ms, now_ms - s->active_ms);
  if (s->saw_hook)
    (void)fprintf(stderr, "shardlet: run 1, without errors: %s.%s\n",
                  text_count(s->arena, (int64_t)s->schedule.n, "operation"),
                  error_search_continues(s) ? " The next runs fail them, and their output is hidden." : "");
}

int error_search_run(struct error_search *s, const char *const *argv, const struct test_cluster *cluster,
                     const char *run) {
  struct arena *a = s->arena;
  __attribute__((cleanup(error_journal_close))) struct error_journal journal = {.fd = -1};
  bool injects = s->runs > 0;
  s->is_broken = !error_journal_open(&journal, run, true) || !hooks_install_escapes(a, run, injects) ||
                 (injects && !write_instructions(s, &journal));
  if (s->is_broken) {
    (void)fprintf(stderr, "shardlet test: cannot write to %s: %s.\n", run, strerror(errno));
    return 1;
  }
  s->runs++;
  s->failures = map_in_arena(a);
  s->failed = 0;
  s->is_stopping = false;
  s->started_ms = s->active_ms = s->failed_ms = clock_mono_ms();
  const char *output = injects ? arena_printf(a, "%s/errors-run-%d.txt", cluster->data, s->runs) : NULL;
  size_t known = s->schedule.n;
  int code = follow(s, child_start(argv, (struct child_options){.output = output}), &journal);
  map_each(s->failures, settle_failure, NULL);
  if (injects) {
    schedule_end_run(a, &s->schedule);
    announce_new_operations(s, known);
    print_progress(s, ".");
  } else {
    end_first_run(s);
  }
  return code;
}

bool error_search_continues(const struct error_search *s) {
  return !s->is_broken && !child_caught_signal() && schedule_continues(&s->schedule);
}

bool error_search_is_broken(const struct error_search *s) {
  return s->is_broken;
}

bool error_search_saw_operation(const struct error_search *s) {
  return s->saw_hook || s->saw_no_hook;
}

bool error_search_saw_hook(const struct error_search *s) {
  return s->saw_hook;
}

int error_search_runs(const struct error_search *s) {
  return s->runs;
}

// --- the report ---

static const char *reason_for_untried(const struct error_search *s) {
  if (child_caught_signal() || s->is_broken) return "The search was interrupted.";
  if (!schedule_count_remaining(&s->schedule)) return "Some processes ended before their errors had arrived.";
  if (s->schedule.is_stuck) return "Some operations did not occur again in the last run.";
  return "The search has reached its limit of runs. If each step of a sequence needs the previous one, as in a set-up, "
         "a run can try only one step. The comment shardlet:allow or --testFiles excludes such steps.";
}

static bool is_large_share(int64_t part, int64_t whole) {
  enum { PERCENT = 20 };
  return 100 * part >= PERCENT * whole && part > 0;
}

// Operations without a line are merged, so a few of them can stand for most requests of the first run.
static void note_missing_lines(const struct error_search *s, const bson_t *first, struct bson_array *notes) {
  struct arena *a = s->arena;
  const bson_t *gaps = part_at(a, first, "withoutLine");
  int64_t n = 0, requests = doc_i64(gaps, "noCaller", 0) + doc_i64(gaps, "noSourceMap", 0);
  for (size_t i = 0; i < s->schedule.n; i++)
    n += !doc_i64(part_at(a, s->schedule.operations[i]->entry, "frames.0"), "line", 0);
  if (!n || !(is_large_share(n, (int64_t)s->schedule.n) || is_large_share(requests, doc_i64(first, "operations", 0))))
    return;
  bson_array_add_str(
      notes,
      arena_printf(a,
                   "%s of %s had no source line. Different calls with the same command then count as one "
                   "operation, and only the first of them fails. This hides the unhandled errors of the others. A line "
                   "is missing if only libraries are on the stack, "
                   "if source maps are off, or if version 3 of the Node.js driver runs without useUnifiedTopology.",
                   text_count(a, n, NULL), text_count(a, (int64_t)s->schedule.n, "operation")));
}

static void append_errors(const struct error_search *s, const bson_t *first, bson_t *report) {
  struct arena *a = s->arena;
  struct bson_array untried = {.bson = arena_bson(a)}, notes = {.bson = arena_bson(a)};
  for (size_t i = 0; i < s->schedule.n; i++) {
    if (s->schedule.operations[i]->is_tried) continue;
    bson_t *operation = arena_bson(a);
    append_failed_operation(a, s->schedule.operations[i]->entry, operation);
    bson_array_add(&untried, operation);
  }
  for (size_t i = 0; i < s->escapes.notes.n; i++) bson_array_add_str(&notes, s->escapes.notes.all[i]);
  if (s->saw_no_hook)
    bson_array_add_str(&notes, "Some operations came from a process without the hook for Node.js or Python 3. They "
                               "were not tested.");
  note_missing_lines(s, first, &notes);
  if (untried.n) bson_array_add_str(&notes, reason_for_untried(s));
  bson_t *errors = arena_bson(a);
  if (untried.n)
    BSON_APPEND_UTF8(errors, "incomplete",
                     arena_printf(a, "The search is incomplete: %s of %s %s not tried.", text_count(a, untried.n, NULL),
                                  text_count(a, (int64_t)s->schedule.n, "operation"), untried.n == 1 ? "was" : "were"));
  BCON_APPEND(errors, "runs", BCON_INT32(s->runs), "operations", BCON_INT64((int64_t)s->schedule.n), "tried",
              BCON_INT64((int64_t)s->schedule.n - untried.n), "accepted", BCON_INT64(s->spared.n), "untried",
              BCON_ARRAY(untried.bson), "notes", BCON_ARRAY(notes.bson));
  BSON_APPEND_DOCUMENT(report, "errors", errors);
}

const bson_t *error_search_report(const struct error_search *s, const bson_t *first) {
  struct arena *a = s->arena;
  bson_t *report = arena_bson(a);
  struct bson_array findings = {.bson = arena_bson(a)};
  for (const bson_t **f = array_docs(a, first, "findings", NULL); *f; f++) bson_array_add(&findings, *f);
  escapes_append_findings(&s->escapes, &findings);
  // The first run has no chaos, so it has spared nothing.
  bson_copy_to_excluding_noinit(first, report, "findings", "spared", NULL);
  BCON_APPEND(report, "findings", BCON_ARRAY(findings.bson), "spared", BCON_ARRAY(s->spared.bson));
  append_errors(s, first, report);
  return report;
}
