// Rounds: their folders, clusters and ends. See rounds.h.
#include "tests/chaos/rounds.h"

#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "tests/chaos/nemesis.h"
#include "tests/support/children.h"

enum { TURN_MS = 10, INTERRUPTED = 130 };

static volatile sig_atomic_t interrupted;

static void on_signal(int number) {
  interrupted = number;
}

bool rounds_interrupted(void) {
  return interrupted != 0;
}

// --- a round ---

void rounds_pause(int ms) {
  if (ms) wait_ms(ms);
}

void rounds_disturb(struct run *run, uint64_t seed, int seconds, uint32_t without) {
  struct nemesis n;
  int64_t end = now_ms() + (int64_t)seconds * 1000;
  nemesis_begin(&n, &run->fleet, seed, (int64_t)seconds * 1000, without);
  while (now_ms() < end && !interrupted) {
    nemesis_turn(&n);
    fleet_poll(&run->fleet);
    wait_ms(TURN_MS);
  }
  nemesis_end(&n);
}

static void remove_folder(const char *folder) {
  char cmd[300];
  (void)snprintf(cmd, sizeof cmd, "rm -rf '%s'", folder);
  (void)!system(cmd);
}

static void check_sanitizers(struct run *run) {
  for (int i = 0; i < run->fleet.n; i++) {
    const struct process *p = &run->fleet.daemons[i].process;
    char path[320];
    (void)snprintf(path, sizeof path, "%s/%s.out", p->folder, p->name);
    if (has_sanitizer_report(path)) report_violation(&run->report, "%s has a sanitizer report in %s", p->name, path);
  }
}

static int run_round(const struct rounds *r, uint64_t seed, int seconds) {
  char folder[256], data[256];
  struct run *run = calloc(1, r->size);
  if (!run) abort();
  run->seed = seed;
  (void)snprintf(folder, sizeof folder, "%s/%s-%llu", r->folder, r->prefix, (unsigned long long)seed);
  (void)snprintf(data, sizeof data, "%s/data", folder);
  remove_folder(folder);
  (void)mkdir(r->folder, 0755);
  (void)mkdir(folder, 0755);
  (void)mkdir(data, 0755);
  report_open(&run->report, folder);
  if (fleet_start(&run->fleet, &r->plan, seed, data, &run->report)) r->work(run, r->ctx, seconds);
  fleet_end(&run->fleet);
  check_sanitizers(run);
  (void)printf("seed %llu, %d s, %d shards of %d:\n", (unsigned long long)seed, seconds, r->plan.shards,
               r->plan.members);
  report_print(&run->report);
  int violations = run->report.violations;
  if (violations) (void)printf("  evidence, logs and data: %s\n", folder);
  report_close(&run->report);
  if (!violations && !r->keep) remove_folder(folder);
  free(run);
  return interrupted ? INTERRUPTED : violations ? 1 : 0;
}

int rounds_run(const struct rounds *r) {
  struct sigaction act = {.sa_handler = on_signal};
  (void)sigaction(SIGINT, &act, NULL);
  (void)sigaction(SIGTERM, &act, NULL);
  (void)sigaction(SIGHUP, &act, NULL);
  (void)signal(SIGPIPE, SIG_IGN);
  mongoc_init();
  mongoc_log_set_handler(NULL, NULL); // it tells each abort of what had been aborted
  int worst = 0, failed = 0, rounds = 0;
  for (int left = r->seconds; left > 0 && worst != INTERRUPTED; rounds++) {
    int seconds = left < r->round + r->least ? left : r->round;
    int result = run_round(r, r->seed + (uint64_t)rounds, seconds);
    failed += result == 1;
    if (result > worst) worst = result;
    left -= seconds;
  }
  (void)printf("%s: %d rounds, %d with violations%s\n", r->what, rounds, failed,
               worst == INTERRUPTED ? ", interrupted" : "");
  mongoc_cleanup();
  return worst;
}
