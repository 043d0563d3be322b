// Workloads, faults, checks: `make chaos SECONDS=60 SEED=1`. See README.md beside this file.
#include <stdlib.h>
#include <string.h>

#include "tests/chaos/faults.h"
#include "tests/chaos/rounds.h"

enum { DEFAULT_SECONDS = 60, DEFAULT_ROUND = 180, LEAST_ROUND = 10, HEAL_MS = 60000, AFTERWARDS_MS = 2000 };

struct settings {
  struct rounds rounds;
  uint32_t without; // kinds of faults, as bits
  const char *work; // see run.only
};

static bool be_disturbed(struct run *run, const struct settings *s, int seconds) {
  struct workers workers = {0};
  workers_start(&workers, run);
  report_writes_begin(&run->report);
  rounds_disturb(run, run->seed, seconds, s->without);
  report_event(&run->report, "the faults are over");
  // The workers go on for a moment: what hangs now hangs for good.
  bool usable = rounds_interrupted() || fleet_heal(&run->fleet, HEAL_MS);
  for (int64_t end = now_ms() + AFTERWARDS_MS; usable && !rounds_interrupted() && now_ms() < end; wait_ms(20))
    fleet_poll(&run->fleet);
  report_writes_end(&run->report);
  atomic_store(&run->stop, true);
  workers_stop(&workers);
  return usable;
}

static void set_up_workloads(struct run *run) {
  registers_setup(run);
  lists_setup(run);
  sets_setup(run);
  counters_setup(run);
  contention_setup(run);
  streams_setup(run);
  appends_setup(run);
}

static void work(struct run *run, void *settings, int seconds) {
  const struct settings *s = settings;
  run->only = s->work;
  set_up_workloads(run);
  if (fleet_is_sharded(&run->fleet) && !chunks_setup(run)) return;
  if ((run_uses(run, "bank") && !bank_setup(run)) || (run_uses(run, "transfer") && !transfers_setup(run))) {
    report_violation(&run->report, "the banks could not be set up");
    return;
  }
  if (!be_disturbed(run, s, seconds) || rounds_interrupted()) return;
  final_checks(run);
  fleet_poll(&run->fleet);
}

static uint32_t kinds_named(const char *text) {
  uint32_t kinds = 0;
  for (int k = 0; k < FAULT_KINDS; k++)
    if (strstr(fault_name((enum fault_kind)k), text)) kinds |= 1U << k;
  return kinds;
}

static bool read_settings(int argc, char **argv, struct settings *s) {
  static const struct option options[] = {ROUNDS_OPTIONS,
                                          {"round", required_argument, NULL, 'r'},
                                          {"config-members", required_argument, NULL, 'c'},
                                          {"without", required_argument, NULL, 'w'},
                                          {"only", required_argument, NULL, 'o'},
                                          {"work", required_argument, NULL, 'W'},
                                          {0}};
  uint32_t only = 0;
  int o;
  while ((o = getopt_long(argc, argv, "", options, NULL)) >= 0) {
    if (o == '?') return false;
    if (o == 'r') s->rounds.round = atoi(optarg);
    if (o == 'c') s->rounds.plan.config_members = atoi(optarg);
    if (o == 'W') s->work = optarg;
    if (o == 'w') s->without |= kinds_named(optarg);
    if (o == 'o') only |= kinds_named(optarg);
    (void)rounds_option(&s->rounds, o, optarg);
  }
  if (only) s->without |= ~only;
  return rounds_possible(&s->rounds);
}

int main(int argc, char **argv) {
  struct settings s = {.rounds = {.what = "chaos",
                                  .prefix = "seed",
                                  .size = sizeof(struct run),
                                  .work = work,
                                  .ctx = &s,
                                  .seconds = DEFAULT_SECONDS,
                                  .round = DEFAULT_ROUND,
                                  .least = LEAST_ROUND,
                                  .seed = 1,
                                  .plan = {.shards = 2,
                                           .members = 3,
                                           .config_members = 3,
                                           .tuned_percent = ROUNDS_TUNED_PERCENT,
                                           .small_disks = true},
                                  .folder = "build/chaos-runs"}};
  if (read_settings(argc, argv, &s)) return rounds_run(&s.rounds);
  (void)fprintf(stderr, "chaos " ROUNDS_USAGE " [--round N] [--config-members N] [--without KIND OF FAULT]... "
                        "[--only KIND OF FAULT]... [--work NAME,...]\n");
  return 2;
}
