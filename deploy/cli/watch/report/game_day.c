#include "deploy/cli/watch/report/game_day.h"

#include <libgen.h>
#include <paths.h>
#include <signal.h>
#include <stdlib.h>
#include <unistd.h>

#include "common/base/clock.h"
#include "deploy/cli/locate.h"
#include "deploy/cli/test/publish.h"
#include "deploy/cli/text.h"
#include "deploy/cli/watch/requests.h"

enum { POLL_MS = 200, LINGER_MS = 1500 }; // The probes need that long to see the effects of the command's last step.

// The command must find this program even if it is not installed.
static void extend_search_path(struct arena *a) {
  const char *search = getenv("PATH");
  char path[PATH_MAX];
  if (realpath("/proc/self/exe", path))
    (void)setenv("PATH", arena_printf(a, "%s:%s", search ? search : _PATH_DEFPATH, dirname(path)), 1);
}

int game_day_prepare(struct game_day *g, const struct command_line *line) {
  struct error err;
  *g = (struct game_day){line, .is_wanted = line->n_words || options_has(line->options, "report")};
  if (line->n_before_dashes)
    (void)error_set(&err, ERR_BadValue, "Put -- before the command, as in 'shardlet watch -- ./game-day.sh'.");
  if (line->n_before_dashes || !report_check_extensions(line, &err) || !report_settings_read(line, &g->settings, &err))
    return print_error(&err);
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
  struct request_fetcher fetcher;
  struct request_reader reader = request_reader_of(&fetcher, f);
  int64_t end_ms = INT64_MAX;
  reader.cursors = evidence_new_map(f->evidence);
  // The sleep cannot fail, because a signal interrupts the command and does not kill this operation.
  for (bool is_last = false; !is_last; (void)op_sleep(op, is_last ? 0 : POLL_MS, NULL)) {
    is_last = clock_mono_ms() >= end_ms || (g->is_interrupted && !g->child.supervisor);
    arena_reset(op->arena);
    run_record_requests(g->record, request_list_fetch(op, &reader));
    if (g->line->n_words && g->may_start && !g->has_started && !g->is_interrupted) start_command(g);
    if (g->has_started && child_poll(&g->child)) end_ms = BSON_MIN(end_ms, clock_mono_ms() + LINGER_MS);
  }
  connections_close(&fetcher.connections);
}

void game_day_interrupt(struct game_day *g, int signal) {
  // A terminal has sent Ctrl-C to the command too, and a second signal could abort its clean-up.
  bool is_typed = signal == SIGINT && (tcgetpgrp(STDIN_FILENO) == getpgrp() || tcgetpgrp(STDERR_FILENO) == getpgrp());
  if (g->is_interrupted) child_kill(&g->child);
  if (!g->is_interrupted && !is_typed && g->child.supervisor) (void)kill(g->child.supervisor, signal);
  g->is_interrupted = true;
}

int game_day_publish(struct game_day *g, const struct output *out, const struct writer_result *writes) {
  __attribute__((cleanup(buf_cleanup))) struct buf text = {0};
  struct arena *a = g->record->arena;
  bson_t *report = incidents_build(g->record), *fields = arena_bson(a);
  bool ok = !writes || writes->ok;
  struct error err;
  if (g->has_started) BSON_APPEND_INT32(report, "exitCode", g->child.exit_code);
  if (g->line->n_words && g->is_interrupted) BSON_APPEND_BOOL(report, "interrupted", true);
  if (writes)
    BCON_APPEND(report, "writes", "{", "ok", BCON_BOOL(writes->ok), "acknowledged", BCON_INT64(writes->acknowledged),
                "lost", BCON_INT64(writes->lost), "longestMs", BCON_INT64(writes->longest_ms), "text",
                BCON_UTF8(writes->summary ? writes->summary : ""), "}");
  BSON_APPEND_DOCUMENT(fields, "report", report);
  if (out->json)
    output_event(out, "report", fields, "The run has ended.");
  else
    game_day_print(a, report);
  for (const struct output_file *file = g->settings.files; file < g->settings.files + g->settings.n_files; file++) {
    buf_clear(&text);
    game_day_format(g->record, report, file->format, &text);
    bool written = publish_file(a, file, &text, &err);
    if (!written) (void)print_error(&err);
    if (written && !out->json) output_summary(out, NULL, arena_printf(a, "The report was written to %s.", file->shown));
    ok &= written;
  }
  if (writes && writes->lost) return 1;
  if (g->line->n_words && !g->has_started) return 1;
  return g->child.exit_code ? g->child.exit_code : !ok;
}
