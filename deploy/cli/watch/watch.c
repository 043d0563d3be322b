// `shardlet watch`: polls the feed and prints its events until a signal arrives.
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "common/base/clock.h"
#include "common/tools/observer/launcher_feed.h"
#include "deploy/cli/locate.h"
#include "deploy/cli/option_rows.h"
#include "deploy/cli/text.h"
#include "deploy/cli/watch/claim_lines.h"
#include "deploy/cli/watch/commands.h"
#include "deploy/cli/watch/health.h"
#include "deploy/cli/watch/incidents.h"
#include "deploy/cli/watch/no_router.h"
#include "deploy/cli/watch/page/watch_page.h"
#include "deploy/cli/watch/report/game_day.h"
#include "deploy/cli/watch/requests.h"
#include "deploy/cli/watch/writer/writer.h"

static const struct option watch_options[] = {
    FLAG("write", "Insert 200 documents per second into a temporary collection, and verify them at the end."),
    STRING("writeConcern", "W",
           "Write concern of --write: majority (default) or 1. On a cluster with --rollbacks, a failover can roll back "
           "writes with 1."),
    LIST("limit", "LIMITS",
         "Exit with 1 if an application exceeds a limit, as in checkout:failed=0,wait=12s. The limits are failed, "
         "inDoubt, wait and silence. May be repeated."),
    LIST("report", "FILE", "Write the report of a game day to this .html, .md, .json or .xml (JUnit) file."),
    STRING("compare", "FILE", "Show the figures of this earlier .json report beside the new ones."),
    NUMBER("page", "PORT", 0, 65535, "Serve the live view of a plain replica set on this port. 0 finds a free port."),
    FLAG("liveViewForwarded", "Serve the page of --page on all addresses, as a container needs."),
    {0},
};
const struct option_group watch_group = {NULL, watch_options, false};

#define SLOW_END_TEXT "Waiting for the cluster. Press Ctrl-C again to give up."

static const int stop_signals[] = {SIGINT, SIGTERM, SIGHUP};
enum {
  STOP_SIGNALS = sizeof stop_signals / sizeof *stop_signals,
  SAME_SIGNAL_MS = 1000, // a wrapper such as npx forwards the signal that the terminal has already sent
  SLOW_END_MS = 2000,
  PRINT_MS = 100,
};

struct watch {
  const struct command_line *line;
  struct feed feed;
  struct output out;
  struct incidents incidents;
  struct claim_lines lines;
  const char *launcher;      // the directory of the cluster's launcher, or NULL
  struct operation *printer; // reads the launcher and prints the claims; NULL while it does not run
  bool has_chosen_router;    // no outage is printed while a router on the larger side of a partition may be found
  struct operation *op;
  struct operation *requests; // reports the application's requests; NULL while it does not run
  struct game_day game_day;
  struct operation *recorder;  // runs the game day; NULL before and after that
  struct watch_writer *writer; // NULL until it starts
  uv_signal_t signals[STOP_SIGNALS];
  int64_t stopped_ms, signaled_ms; // the times at which it began to stop and of the last signal, or 0
  enum writer_concern concern;
  bool writes, reported_no_router, reported_slow_end;
  int exit_code;
};

// The feed keeps running while the writer verifies, because the writer may need another router.
static void stop(struct watch *w) {
  if (!w->stopped_ms) claim_lines_print(&w->lines, INT64_MAX);
  if (!w->stopped_ms) w->stopped_ms = clock_mono_ms();
  if (w->requests) operation_kill(w->requests, ERR_Interrupted);
  if (w->writer)
    watch_writer_stop(w->writer);
  else
    operation_kill(w->op, ERR_Interrupted);
}

// A game day ends only after its command, so that the report includes the command's clean-up.
static void interrupt(struct watch *w, int signal) {
  if (w->recorder)
    game_day_interrupt(&w->game_day, signal);
  else
    stop(w);
}

static void on_signal(uv_signal_t *handle, int number) {
  struct watch *w = handle->data;
  if (w->signaled_ms && clock_mono_ms() - w->signaled_ms < SAME_SIGNAL_MS) return;
  w->signaled_ms = clock_mono_ms();
  if (number == SIGINT && isatty(STDOUT_FILENO)) (void)puts(""); // ends the line with ^C
  interrupt(w, number);
}

static void on_event(void *ctx, const bson_t *event) {
  struct watch *w = ctx;
  if (w->writer) w->incidents.own_database = watch_writer_database(w->writer);
  if (!w->stopped_ms) incidents_report(&w->incidents, event);
  if (w->recorder) run_record_command(w->game_day.record, event, w->feed.evidence->clock_offset_ms);
}

static void on_launcher_event(void *ctx, const char *, const bson_t *event) {
  struct watch *w = ctx;
  if (w->recorder) run_record_command(w->game_day.record, event, w->feed.evidence->clock_offset_ms);
}

// Reads the launcher's records directly, so that a fault gets its line even if no router responds. The path of a socket is
// limited to about 100 bytes, so the directory is named by its descriptor.
static void print_claims(struct operation *op, void *ctx) {
  struct watch *w = ctx;
  struct observer own = {.loop = op->loop,
                         .evidence = w->feed.evidence,
                         .keyframe = &(uint64_t){1},
                         .publish = on_launcher_event,
                         .ctx = w};
  struct launcher_feed launcher = {0};
  do {
    arena_reset(op->arena);
    int directory = w->launcher ? open(w->launcher, O_PATH | O_DIRECTORY | O_CLOEXEC) : -1;
    if (w->launcher)
      launcher_feed_poll(op, &launcher, &own, arena_printf(op->arena, "/proc/self/fd/%d/control.sock", directory));
    if (directory >= 0) (void)close(directory);
    if (w->has_chosen_router && !w->stopped_ms) claim_lines_print(&w->lines, clock_mono_ms());
  } while (op_sleep(op, PRINT_MS, NULL));
  w->printer = NULL;
}

// `state` is NULL when a router answers again.
static void lose_router(struct watch *w, const char *state, int64_t since_ms) {
  bson_t *event = bson_new();
  if (state)
    BCON_APPEND(event, "router", BCON_UTF8(w->feed.router), "state", BCON_UTF8(state), "sent",
                BCON_INT64(since_ms - w->feed.evidence->clock_offset_ms));
  if (!state || bson_empty(w->feed.evidence->unanswered)) evidence_add(w->feed.evidence, "unanswered", event);
  bson_destroy(event);
}

static void change_router(struct operation *op, struct watch *w) {
  struct feed *f = &w->feed;
  const char *previous = f->host;
  int64_t began_ms = clock_wall_ms();
  struct error err;
  if (w->writer) watch_writer_leave_router(w->writer, previous);
  bool connected = feed_connect(op, f, &err), changed = strcmp(previous, f->host) != 0;
  if (w->stopped_ms) return;
  if (connected) lose_router(w, NULL, 0);
  const char *name = evidence_name(f->evidence, f->router, f->host);
  bson_t *fields = arena_bson(op->arena);
  if (connected && (changed || w->reported_no_router)) {
    BSON_APPEND_UTF8(fields, "router", name);
    output_event(&w->out, "watch", fields, "The connection was lost. This command continues on %s.", name);
  } else if (!connected && !w->reported_no_router) {
    if (error_is_network(err.code)) lose_router(w, "unreachable", began_ms);
    output_event(&w->out, "watch", fields, "No router is available, and this command keeps trying. %s", err.message);
  }
  w->reported_no_router = !connected;
}

// The search for another router can take long, so a silent router is reported first. If the timeout came late, this
// process was stopped itself.
static bool poll_router(struct operation *op, struct watch *w) {
  int64_t began_ms = clock_wall_ms();
  struct error err;
  if (feed_poll(op, &w->feed, &err)) return true;
  w->feed.evidence->lacks_members = true; // Its samples no longer describe the present.
  if (err.code != ERR_NetworkTimeout || clock_wall_ms() - began_ms >= 2L * FEED_REPLY_MS) return false;
  lose_router(w, "unresponsive", began_ms);
  if (w->recorder) run_record_silence(w->game_day.record, began_ms);
  return false;
}

static void improve_router(struct operation *op, struct watch *w) {
  struct feed *f = &w->feed;
  const char *previous = f->host;
  if (!f->connected || !evidence_is_complete(f->evidence)) return;
  const char *fault = observer_fault_text(op->arena, f->evidence), *set = observer_minority_set(f->evidence);
  if (!fault && set)
    fault = arena_printf(op->arena, "%s reaches only a minority of %s", f->evidence->observer->name, set_text(set));
  if (!feed_improve(op, f)) return;
  if (w->writer) watch_writer_leave_router(w->writer, previous);
  if (w->stopped_ms) return;
  const char *name = evidence_name(f->evidence, f->router, f->host);
  bson_t *fields = doc_of_str(op->arena, "router", name);
  output_event(&w->out, "watch", fields, "%s. This command continues on %s.",
               fault ? fault : "Another router reaches more members", name);
}

// Leaves the smaller side of a partition before an outage is reported, because the set may work for other routers.
static void leave_minority(struct operation *op, struct watch *w) {
  if (!observer_minority_set(w->feed.evidence)) return;
  w->feed.hurries = true; // the report of a real outage is waiting
  w->has_chosen_router = false;
  improve_router(op, w);
  w->feed.hurries = false;
  w->has_chosen_router = true;
}

static void explain_slow_end(struct watch *w) {
  if (!w->stopped_ms || w->reported_slow_end || clock_mono_ms() - w->stopped_ms < SLOW_END_MS) return;
  w->reported_slow_end = true;
  if (isatty(STDERR_FILENO))
    (void)fputs(SLOW_END_TEXT "\n", stderr);
  else if (w->writer && !watch_writer_has_summary(w->writer))
    output_event(&w->out, "watch", NULL, SLOW_END_TEXT);
}

static bool has_ended(struct watch *w) {
  const struct writer_result *result = w->writer ? watch_writer_result(w->writer) : NULL;
  if (result) w->exit_code = result->ok ? 0 : 1;
  // The command starts after the first write, because its faults could keep the writer from creating its collection.
  w->game_day.may_start = !w->writes || (w->writer && watch_writer_acknowledged(w->writer));
  if (result && w->recorder && !w->game_day.may_start) interrupt(w, SIGTERM);
  return result && !w->recorder;
}

static void record_game_day(struct operation *op, void *ctx) {
  struct watch *w = ctx;
  game_day_run(op, &w->game_day, &w->feed);
  w->recorder = NULL;
  stop(w);
  run_record_finish(w->game_day.record, clock_wall_ms());
}

// It has its own fiber, because a daemon that does not answer must not delay the other events.
static void follow_requests(struct operation *op, void *ctx) {
  struct watch *w = ctx;
  requests_follow(op, &w->feed, &w->out);
  w->requests = NULL;
}

static void follow(struct operation *op, struct watch *w) {
  struct error err;
  if (w->game_day.is_wanted) {
    w->incidents.record = w->lines.record = w->game_day.record = run_record_new(w->feed.arena, clock_wall_ms());
    w->recorder = operation_start(op->loop, "watchGameDay", record_game_day, w);
  }
  leave_minority(op, w);
  w->has_chosen_router = true;
  claim_lines_print(&w->lines, clock_mono_ms());
  if (!w->stopped_ms) w->requests = operation_start(op->loop, "watchRequests", follow_requests, w);
  improve_router(op, w);
  if (w->writes && !w->stopped_ms) w->writer = watch_writer_start(op->loop, &w->feed, &w->out, NULL, w->concern);
  while (op_sleep(op, FEED_POLL_MS, &err) && !has_ended(w)) {
    arena_reset(op->arena);
    if (!w->feed.connected || !poll_router(op, w)) change_router(op, w);
    incidents_flush(&w->incidents);
    explain_slow_end(w);
    leave_minority(op, w);
    improve_router(op, w);
    if (w->stopped_ms) continue;
    if (w->writer) watch_writer_report(w->writer, op->arena);
    if (output_is_closed() && !w->game_day.is_interrupted) interrupt(w, SIGTERM);
  }
  incidents_flush(&w->incidents);
  if (w->requests) operation_kill(w->requests, ERR_Interrupted);
  for (op->killed = 0; w->requests; op->killed = 0) (void)op_sleep(op, PROBE_POLL_MS, NULL);
}

static void run(struct operation *op, void *ctx) {
  struct watch *w = ctx;
  struct error err;
  w->op = op;
  for (size_t i = 0; i < STOP_SIGNALS; i++) {
    (void)uv_signal_init(loop_uv(op->loop), &w->signals[i]);
    w->signals[i].data = w;
    if (!signal_is_ignored_by_nohup(stop_signals[i])) (void)uv_signal_start(&w->signals[i], on_signal, stop_signals[i]);
  }
  w->lines = (struct claim_lines){w->feed.evidence, claim_log_new(w->feed.evidence), &w->out, clock_wall_ms()};
  w->launcher = locate_bypasses_launcher(w->line) ? NULL : running_cluster(&err);
  w->feed.reads_launcher = w->feed.evidence->lacks_launcher = w->launcher;
  w->feed.evidence->lacks_members = true;
  w->printer = operation_start(op->loop, "watchClaims", print_claims, w);
  bool opened = feed_open(op, &w->feed, &err);
  if (!opened && !w->stopped_ms) explain_no_router(op, w->line, &err);
  struct watch_page *page = NULL;
  if (opened && watch_page_open(op->loop, w->line, &w->feed, &w->out, &page, &err))
    follow(op, w);
  else if (!w->stopped_ms)
    w->exit_code = print_error(&err);
  else if (w->writes)
    (void)fputs("No write was acknowledged, because the command was stopped before it had connected.\n", stderr);
  watch_page_close(op, page);
  if (w->printer) operation_kill(w->printer, ERR_Interrupted);
  for (op->killed = 0; w->printer; op->killed = 0) (void)op_sleep(op, PROBE_POLL_MS, NULL);
  for (size_t i = 0; i < STOP_SIGNALS; i++) {
    uv_close((uv_handle_t *)&w->signals[i], NULL);
    (void)signal(stop_signals[i], SIG_IGN); // a late signal must not replace the exit code
  }
}

[[nodiscard]] static bool read_concern(struct watch *w, struct error *err) {
  const char *given = options_string(w->line->options, "writeConcern", NULL);
  if (!given) return true;
  if (!w->writes) return error_set(err, ERR_BadValue, "--writeConcern needs --write.");
  w->concern = !strcmp(given, "1") ? WRITER_W1 : WRITER_MAJORITY;
  return w->concern == WRITER_W1 || !strcmp(given, "majority") ||
         error_set(err, ERR_BadValue, "--writeConcern must be majority or 1, and not '%s'.", given);
}

int command_watch(const char *name, struct command_line *line) {
  struct watch *w = arena_zalloc(line->arena, sizeof *w);
  struct error err;
  w->feed = (struct feed){.arena = line->arena, .on_event = on_event, .ctx = w};
  w->line = line;
  w->out.json = options_has(line->options, "json");
  w->writes = options_has(line->options, "write");
  w->exit_code = w->writes || line->n_words; // until the writer has verified its writes, or the command has run
  w->incidents.feed = &w->feed;
  w->incidents.out = &w->out;
  if (!read_concern(w, &err)) return print_error(&err);
  int code = game_day_prepare(&w->game_day, line);
  if (code) return code;
  if (!feed_locate(&w->feed, line, &err)) {
    // If a daemon is still starting, that replaces the error, because it is the better explanation.
    (void)check_daemon_has_started(line, &err);
    return print_error(&err);
  }
  feed_run(&w->feed, run);
  if (!w->game_day.record) return w->exit_code;
  return game_day_publish(&w->game_day, &w->out, w->writer ? watch_writer_result(w->writer) : NULL);
}
