#include "deploy/cli/test/outage/run.h"

#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "common/base/clock.h"
#include "common/bson/doc.h"
#include "common/tools/control/duration.h"
#include "deploy/cli/test/child.h"
#include "deploy/cli/test/environment.h"
#include "deploy/cli/test/hooks.h"
#include "deploy/cli/test/outage/checks.h"
#include "deploy/cli/test/outage/crash.h"
#include "deploy/cli/test/outage/daemon_files.h"
#include "deploy/cli/test/outage/sentences.h"
#include "deploy/cli/test/outage/stop.h"
#include "deploy/cli/text.h"

// shardlet's own tests set this variable to a factor by which the run is shortened. It does not shorten the limits that
// only a slow machine would reach.
#define SPEED_VARIABLE "SHARDLET_OUTAGE_SPEED"

enum { MIN_OUTAGE_MS = 4000 }; // must outlast a driver's retries on a busy machine
enum { STOP_SECONDS = 40 };    // outlasts a driver's default search for a server, which takes 30 seconds
enum { LASTING_SECONDS = 14 }; // with the stop, it must add less than a minute to a run
enum { POLL_MS = 100, MIN_RECOVERY_MS = 1000, EXIT_NO_VERDICT = 2 };

[[nodiscard]] static bool read_times(const struct command_line *line, struct outage_times *t, struct error *err) {
  const char *variable = getenv(SPEED_VARIABLE);
  int64_t second = 1000 / MIN(100, MAX(1, variable ? strtol(variable, NULL, 10) : 1));
  *t = (struct outage_times){.window_ms = 18 * second,
                             .learning_ms = 60 * second,
                             .aim_ms = 20000,
                             .outage_ms = MAX(10 * second, MIN_OUTAGE_MS),
                             .stop_ms = MAX(STOP_SECONDS * second, MIN_OUTAGE_MS),
                             .spacing_ms = second,
                             .lasting_ms = LASTING_SECONDS * second,
                             .recovery_ms = 60 * second,
                             .check_period_ms = 2 * second,
                             .check_limit_ms = 10000};
  struct error cause;
  for (const struct setting *s = NULL; (s = command_line_next(line, "recoveryTime", s));) {
    if (!duration_parse(s->text, &t->recovery_ms, &cause) || t->recovery_ms < MIN_RECOVERY_MS)
      return error_set(err, ERR_BadValue, "%s: '%s' is not a duration from 1s to 60m, such as 90s or 5m.", s->place,
                       s->text);
  }
  t->start_ms = MAX(60000, t->recovery_ms);
  return true;
}

bool outage_check_options(const struct command_line *line, struct error *err) {
  struct outage_times times;
  for (const struct setting *s = NULL; (s = command_line_next(line, "check", s));)
    if (!s->text[strspn(s->text, " \t\n")])
      return error_set(err, ERR_BadValue, "%s: expected a shell command.", s->place);
  return read_times(line, &times, err);
}

// A check may use the database itself, for example to insert an order and to wait for the service's reaction. The daemons
// take a client with this name for the launcher, so they neither fail its requests nor count them as the service's work.
static void name_later_clients(const struct command_line *line, const struct test_cluster *cluster) {
  struct test_cluster renamed = *cluster;
  const char *uri = doc_str(cluster->description, "uri", "");
  bson_t *description = DOC_WITHOUT(line->arena, cluster->description, "uri");
  const char *named = arena_printf(line->arena, "%s%cappName=shardlet", uri, strchr(uri, '?') ? '&' : '?');
  BSON_APPEND_UTF8(description, "uri", named);
  renamed.description = description;
  environment_set(line, &renamed);
}

struct run {
  const struct test_cluster *cluster;
  const char *directory;
  struct outage_test *test;
  struct outage_history *history; // of this run; a part of `test`
  struct daemon_files *files;
  struct checks *checks; // NULL without --check
  struct child service;
};

// The exit is noted first, so that the history contains every event that preceded it.
static void observe(struct run *r) {
  struct outage_history *h = r->history;
  h->now_ms = clock_mono_ms();
  if (child_poll(&r->service)) {
    h->exited_ms = h->now_ms;
    h->exit_code = r->service.exit_code;
    h->crash = crash_text(r->cluster->arena, r->directory);
  }
  daemon_files_read(r->files, h);
  if (r->checks) checks_advance(r->checks, h);
}

// Carries out a step, and records it in the history.
[[nodiscard]] static bool act(struct run *r, const struct outage_decision *d, struct error *err) {
  struct outage_history *h = r->history;
  switch (d->step) {
  case STEP_ORDER: return daemon_files_order(r->files, h, d->target, err);
  case STEP_PLAN_STOP: h->stop.planned_ms = h->now_ms; return true;
  case STEP_KILL:
    h->stop.began_ms = h->now_ms;
    return stop_announce(r->directory, true, err) && stop_kill_daemons(r->cluster, err);
  case STEP_REVIVE:
    if (!stop_announce(r->directory, false, err) || !stop_revive_daemons(r->cluster, err)) return false;
    h->stop.ended_ms = clock_mono_ms();
    return true;
  default: return true;
  }
}

// Returns true if the run has reached a final step or needs a control run, and false if a signal or an error has ended
// it. The decision is in `a`.
static bool follow(struct run *r, struct arena *a, struct outage_decision *d) {
  struct error err;
  for (int announced = -1;; (void)poll(NULL, 0, POLL_MS)) {
    observe(r);
    if (child_caught_signal()) return false;
    arena_reset(a);
    *d = outage_decide(a, &r->test->first);
    if (outage_step_is_final(d->step)) return true;
    if ((int)d->step != announced) (void)fputs(outage_progress_text(a, &r->test->first, d), stderr);
    announced = (int)d->step;
    if (d->step == STEP_CONTROL && !r->test->first.control) return true;
    if (!act(r, d, &err)) {
      if (!child_caught_signal()) (void)print_error(&err);
      return false;
    }
  }
}

int outage_run(struct outage_test *test, const struct command_line *line, const struct test_cluster *cluster,
               const char *run) {
  struct arena *scratch __attribute__((cleanup(arena_cleanup))) = arena_new();
  const char *check = options_string(line->options, "check", NULL);
  struct run r = {.cluster = cluster, .directory = run, .test = test, .history = &test->first};
  if (test->needs_control) test->first.control = r.history = &test->control;
  test->needs_control = false;
  *r.history = (struct outage_history){.has_check = check != NULL, .started_ms = clock_mono_ms()};
  struct outage_decision d;
  struct error err;
  if (!read_times(line, &r.history->times, &err) || !(r.files = daemon_files_open(line->arena, run, &err))) {
    (void)print_error(&err);
    return EXIT_NO_VERDICT;
  }
  (void)hooks_install_escapes(line->arena, run, true); // without them, the verdict only lacks the line of a crash
  r.service = child_start(line->words, (struct child_options){0});
  if (check) {
    name_later_clients(line, cluster);
    (void)setenv(CHECK_VARIABLE, "1", 1);
    r.checks = checks_new(line->arena, check, run);
  }
  bool is_decided = follow(&r, scratch, &d);
  if (!is_decided) (void)fputs("shardlet: stopping the service. It is killed after 10 s.\n", stderr);
  if (r.checks) checks_stop(r.checks);
  child_stop(&r.service);
  daemon_files_close(r.files);
  test->needs_control = is_decided && d.step == STEP_CONTROL;
  if (test->needs_control) return EXIT_NO_VERDICT;
  if (is_decided) {
    (void)printf("\n%s",
                 outage_verdict_text(scratch, &test->first, &d, r.checks ? checks_last_failure(r.checks) : NULL));
    return outage_exit_code(d.step);
  }
  (void)puts("\nThere is no verdict. The run was interrupted.");
  return child_caught_signal() ? EXIT_SIGNAL_BASE + child_caught_signal() : EXIT_NO_VERDICT;
}
