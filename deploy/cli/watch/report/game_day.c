#include "deploy/cli/watch/report/game_day.h"

#include <libgen.h>
#include <paths.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "common/base/clock.h"
#include "deploy/cli/locate.h"
#include "deploy/cli/test/formats.h"
#include "deploy/cli/test/publish.h"
#include "deploy/cli/text.h"
#include "deploy/cli/watch/report/comparison.h"
#include "deploy/cli/watch/report/formats.h"

enum {
  POLL_MS = 50,
  LINGER_MS = 1500, // The probes need that long to see the effects of the command's last step.
  MAX_POINTS = 450, // of an application in the picture
  MIN_STEP_MS = 500,
};

// The command must find this program even if it is not installed.
static void extend_search_path(struct arena *a) {
  const char *search = getenv("PATH");
  char path[PATH_MAX];
  if (realpath("/proc/self/exe", path))
    (void)setenv("PATH", arena_printf(a, "%s:%s", search ? search : _PATH_DEFPATH, dirname(path)), 1);
}

[[nodiscard]] static bool read_options(struct game_day *g, struct error *err) {
  const struct command_line *line = g->line;
  if (line->n_before_dashes)
    return error_set(err, ERR_BadValue, "Put -- before the command, as in 'shardlet watch -- ./game-day.sh'.");
  return report_check_extensions(line, true, err) && report_settings_read(line, &g->settings, err) &&
         limits_read(line, &g->limits, err) && comparison_read(line, &g->earlier, err);
}

int game_day_prepare(struct game_day *g, const struct command_line *line) {
  struct error err;
  *g = (struct game_day){line};
  if (!read_options(g, &err)) return print_error(&err);
  g->is_wanted = line->n_words || g->settings.n_files || g->limits.n || g->earlier;
  extend_search_path(line->arena);
  int code = line->n_words ? child_check_program(line->arena, line->words[0], &err) : 0;
  if (code) (void)print_error(&err);
  return code;
}

static void start_command(struct game_day *g) {
  locate_pass_to_game_day(g->line);
  g->child = child_start(g->line->words, (struct child_options){.spares_output = options_has(g->line->options, "json"),
                                                                .spares_daemons = true});
  g->has_started = true;
}

void game_day_run(struct operation *op, struct game_day *g, struct feed *f) {
  g->calls = calls_start(op, f);
  struct call_span active = {clock_wall_ms()};
  // The sleep cannot fail, because a signal interrupts the command and does not kill this operation.
  for (int64_t end_ms = INT64_MAX; clock_mono_ms() < end_ms; (void)op_sleep(op, POLL_MS, NULL)) {
    if (g->is_interrupted && !g->child.supervisor) break;
    if (g->line->n_words && g->may_start && !g->has_started && !g->is_interrupted) {
      active.start_ms = clock_wall_ms();
      start_command(g);
    }
    if (active.end_ms || !g->has_started || !child_poll(&g->child)) continue;
    active.end_ms = clock_wall_ms();
    end_ms = clock_mono_ms() + LINGER_MS;
  }
  if (!active.end_ms) active.end_ms = clock_wall_ms();
  calls_stop(op, g->calls, active);
}

void game_day_interrupt(struct game_day *g, int signal) {
  // A terminal has sent Ctrl-C to the command too, and a second signal could abort its clean-up.
  bool is_typed = signal == SIGINT && (tcgetpgrp(STDIN_FILENO) == getpgrp() || tcgetpgrp(STDERR_FILENO) == getpgrp());
  if (g->is_interrupted) child_kill(&g->child);
  if (!g->is_interrupted && !is_typed) child_forward(&g->child, signal);
  g->is_interrupted = true;
}

// --- the report ---

// Returns the sentences about the reasons, apart from the limits, for which the run has failed, or NULL.
static const char *failure_text(const struct game_day *g, const struct writer_result *writes) {
  struct arena *a = g->record->arena;
  const char *text = nullptr;
  if (g->line->n_words && !g->has_started)
    text = "The command did not start.";
  else if (g->child.exit_code)
    text = arena_printf(a, "%sThe command exited with %d.", g->is_interrupted ? "The run was interrupted. " : "",
                        g->child.exit_code);
  if (!writes || writes->ok) return text;
  return join_sentences(a, text,
                        writes->lost ? "An acknowledged write of --write was lost."
                                     : "The writes of --write could not be verified.");
}

static bson_t *build_report(const struct game_day *g, const struct writer_result *writes, bool *keeps_limits) {
  struct arena *a = g->record->arena;
  struct report_input in = {g->record, rows_build(g->record), .limits = g->limits, g->earlier, failure_text(g, writes)};
  struct call_span *spans = arena_alloc(a, (in.rows.n + 1) * sizeof *spans);
  for (size_t i = 0; i < in.rows.n; i++)
    spans[i] = (struct call_span){in.rows.all[i]->start_ms, in.rows.all[i]->end_ms};
  in.calls = calls_measure(a, g->calls, spans, in.rows.n);
  bson_t *report = report_build(&in, keeps_limits);
  if (g->has_started) BSON_APPEND_INT32(report, "exitCode", g->child.exit_code);
  if (g->line->n_words && g->is_interrupted) BSON_APPEND_BOOL(report, "interrupted", true);
  if (writes)
    BCON_APPEND(report, "writes", "{", "ok", BCON_BOOL(writes->ok), "acknowledged", BCON_INT64(writes->acknowledged),
                "lost", BCON_INT64(writes->lost), "longestMs", BCON_INT64(writes->longest_ms), "text",
                BCON_UTF8(writes->summary ? writes->summary : ""), "}");
  return report;
}

static const struct call_series *series_of(struct arena *a, const struct game_day *g, const bson_t *report) {
  size_t n, points = (size_t)BSON_MIN(doc_i64(report, "ms", 0) / MIN_STEP_MS + 1, MAX_POINTS);
  (void)array_docs(a, report, "applications", &n);
  struct call_series *series = arena_alloc(a, (n + 1) * sizeof *series);
  for (size_t i = 0; i < n; i++) series[i] = calls_series(a, g->calls, i, points);
  return series;
}

// Prints the error if it fails.
static bool write_file(const struct game_day *g, const bson_t *report, const struct output_file *file) {
  __attribute__((cleanup(arena_cleanup))) struct arena *a = arena_new();
  __attribute__((cleanup(buf_cleanup))) struct buf text = {};
  struct error err;
  switch (file->format) {
  case FORMAT_HTML: game_day_html(a, report, series_of(a, g, report), &text); break;
  case FORMAT_MARKDOWN: game_day_markdown(a, report, &text); break;
  case FORMAT_JUNIT: game_day_junit(a, report, &text); break;
  default: json_add_report(a, &text, report);
  }
  if (publish_file(a, file, &text, &err)) return true;
  (void)print_error(&err);
  return false;
}

static void print_report(const struct output *out, const bson_t *report) {
  __attribute__((cleanup(arena_cleanup))) struct arena *a = arena_new();
  __attribute__((cleanup(buf_cleanup))) struct buf text = {};
  if (out->json) {
    output_event(out, "report", ARENA_BCON(a, "report", BCON_DOCUMENT(report)), "The run has ended.");
    return;
  }
  game_day_text(a, report, &text);
  (void)fputs(buf_str(&text), stdout);
  (void)fflush(stdout);
}

int game_day_publish(struct game_day *g, const struct output *out, const struct writer_result *writes) {
  bool ok = !writes || writes->ok, keeps_limits;
  const bson_t *report = build_report(g, writes, &keeps_limits);
  print_report(out, report);
  for (const struct output_file *file = g->settings.files; file < g->settings.files + g->settings.n_files; file++) {
    bool written = write_file(g, report, file);
    if (written && !out->json)
      output_summary(out, NULL, arena_printf(g->record->arena, "The report was written to %s.", file->shown));
    ok &= written;
  }
  if (!keeps_limits || (writes && writes->lost)) return 1;
  if (g->line->n_words && !g->has_started) return 1;
  return g->child.exit_code ? g->child.exit_code : !ok;
}
