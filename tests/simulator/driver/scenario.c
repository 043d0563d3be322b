// Draws a run's workload and cluster from its seed, and replaces rounds.c of tests/chaos.
#include <stdlib.h>
#include <string.h>

#include "tests/chaos/client.h"
#include "tests/simulator/driver/delays.h"
#include "tests/simulator/driver/driver.h"
#include "tests/simulator/driver/failures.h"
#include "tests/simulator/driver/idle.h"
#include "tests/simulator/driver/latency.h"
#include "tests/simulator/driver/regions.h"
#include "tests/simulator/driver/rollbacks.h"
#include "tests/simulator/driver/storage.h"
#include "tests/simulator/rules/histories.h"
#include "tests/simulator/rules/situations.h"

int chaos_main(int argc, char **argv);
int administrator_main(int argc, char **argv);
int combinations_main(int argc, char **argv);

enum { MAX_WORDS = 8 };
enum { ROLLBACKS_FACTOR = 10 }; // multiplies the weight of the workloads for rollbacks if every run has that parameter

struct workload {
  const char *name;
  int weight; // 0 if it runs only on request
  int (*main)(int argc, char **argv);
  int least_shards;     // 0 for one replica set without routers
  unsigned protocols;   // besides writes and migrations
  const char *selected; // of the chaos test's workloads; NULL lets the seed choose
};

static const struct workload workloads[] = {
    {"storage", 16, storage_main, 0},
    {"sharded-storage", 44, storage_main, 2, PROTOCOL_COMMIT | PROTOCOL_RESHARDING | PROTOCOL_MOVE_PRIMARY},
    {"replica-set", 8, chaos_main, 0},
    {"chaos", 9, chaos_main, 2},
    {"transactions", 13, chaos_main, 2, PROTOCOL_COMMIT, "transfer,append"},
    {"contention", 6, chaos_main, 0, 0, "sequence,queue"},
    {"sharded-contention", 3, chaos_main, 2, 0, "sequence,queue"},
    {"administrator", 7, administrator_main, 2, PROTOCOL_DDL | PROTOCOL_RESHARDING | PROTOCOL_MOVE_PRIMARY},
    {"combinations", 3, combinations_main, 2, PROTOCOL_COMMIT},
    {"rollbacks", 7, rollbacks_main, 0},
    {"sharded-rollbacks", 5, rollbacks_main, 2, PROTOCOL_COMMIT},
    {"idle", 0, idle_main, 0},
    {"sharded-idle", 0, idle_main, 2},
    {"latency", 0, latency_main, 0},
    {"sharded-latency", 0, latency_main, 2},
    {"failures", 0, failures_main, 0},
    {"sharded-failures", 0, failures_main, 2},
};
enum { WORKLOADS = sizeof workloads / sizeof *workloads };

struct scenario scenario;
static const struct run *current_run;

// --- drawing ---

static int weight_of(const struct workload *w, enum rollbacks_choice choice) {
  if (w->main != rollbacks_main || choice == ROLLBACKS_BY_SEED) return w->weight;
  return choice == ROLLBACKS_ALWAYS ? ROLLBACKS_FACTOR * w->weight : 0;
}

static const struct workload *draw_workload(struct rng *rng, const struct run_request *request) {
  const char *wanted = request->workload;
  int total = 0;
  for (int i = 0; i < WORKLOADS; i++) total += weight_of(&workloads[i], request->rollbacks);
  int left = rng_below(rng, total);
  for (const struct workload *w = workloads; w < workloads + WORKLOADS; w++)
    if (wanted ? !strcmp(wanted, w->name) : (left -= weight_of(w, request->rollbacks)) < 0) return w;
  run_fail("there is no workload named '%s'", wanted);
}

// Most runs have few of the chaos test's workloads, because they then meet each other's faults more often.
static void draw_chaos_workloads(struct rng *rng, char *list, size_t size) {
  static const char *const names[] = {"register", "list",    "set",      "set",   "counter",
                                      "bank",     "session", "transfer", "append"};
  *list = '\0';
  for (int n = rng_between(rng, 1, 3); n > 0; n--) {
    const char *name = names[rng_below(rng, sizeof names / sizeof *names)];
    size_t used = strlen(list);
    if (!strstr(list, name)) (void)snprintf(list + used, size - used, "%s%s", used ? "," : "", name);
  }
}

static void draw_cluster(struct rng *rng, const struct workload *w) {
  bool sharded = w->least_shards > 0;
  scenario.shards = sharded ? w->least_shards + rng_chance(rng, 25) : 1;
  scenario.members = sharded ? (rng_chance(rng, scenario.shards > 2 ? 25 : 65) ? 3 : 1) : rng_chance(rng, 15) ? 5 : 3;
  scenario.config_members = !sharded ? 0 : rng_chance(rng, 25) ? 3 : 1;
  scenario.election_ms = (int)draw_magnitude(rng, 500, 2000);
  scenario.tuned_percent = rng_chance(rng, 5) ? 0 : BSON_MIN(100, rng_between(rng, 30, 130));
  scenario.episodes = rng_between(rng, 8, 18);
  scenario.burst_turns = rng_between(rng, 10, 36);
  scenario.checks_members = w->main != chaos_main;
}

static void draw_hardware(struct rng *rng) {
  bool few_descriptors = !scenario.config_members && rng_chance(rng, 40);
  scenario.machine =
      (struct machine){.step_time = draw_magnitude(rng, 200, 15 * MICROSECOND),
                       .sync_time = draw_magnitude(rng, 50 * MICROSECOND, 5 * MILLISECOND),
                       .stall_time = draw_magnitude(rng, MILLISECOND, 100 * MILLISECOND),
                       .descriptor_limit = few_descriptors ? rng_between(rng, 192, 256) : USUAL_DESCRIPTORS,
                       .disk_bytes = INT64_C(64) << 30,
                       .disk_files = 1 << 20};
  long_poll_time = rng_chance(rng, 60) ? draw_magnitude(rng, 200 * MICROSECOND, 8 * MILLISECOND) : 20 * MICROSECOND;
  file_calls_per_delay = (int)draw_magnitude(rng, 16, 4000);
  scenario.disk_spread = rng_between(rng, 1, 10);
  scenario.clock_skew = rng_chance(rng, 50) ? draw_magnitude(rng, MILLISECOND, 500 * MILLISECOND) : 0;
  network = (struct network_settings){.latency = draw_magnitude(rng, 20 * MICROSECOND, 3 * MILLISECOND),
                                      .buffer_bytes = (size_t)draw_magnitude(rng, 4096, 4 << 20),
                                      .split_percent = rng_chance(rng, 50) ? rng_below(rng, 10) : 0};
  scenario.background_period_ms = rng_chance(rng, 10) ? 500 : 0;
}

static void draw_rollbacks(struct rng *rng, const struct workload *w) {
  enum rollbacks_choice choice = scenario.request->rollbacks;
  bool is_aimed = w->main == rollbacks_main, drawn = rng_chance(rng, 15) && w->weight && scenario.members > 1;
  if (is_aimed && choice == ROLLBACKS_NEVER) run_fail("the workload %s needs the parameter rollbacks", w->name);
  scenario.rollbacks = is_aimed || choice == ROLLBACKS_ALWAYS || (choice == ROLLBACKS_BY_SEED && drawn);
  if (!scenario.rollbacks) return;
  tallies_add(TALLY_RUNS);
  if (is_aimed) tallies_add(TALLY_AIMED_RUNS);
  scenario.realistic = true;
  scenario.members = rng_chance(rng, w->least_shards ? 8 : 35) ? 5 : 3;
  scenario.arbiter = rng_chance(rng, 30);
  scenario.reconfigures = w->main == storage_main && !w->least_shards;
  // The other workloads drain shards or examine all databases, and they know only their own collections.
  scenario.risks_writes = is_aimed || w->main == storage_main || w->main == chaos_main;
  scenario.stranded_percent = is_aimed ? 50 : 20;
  if (is_aimed) scenario.episodes = rng_between(rng, 5, 10);
}

// With two regions, the first holds the majority of every set.
static void draw_regions(const struct workload *w) {
  struct rng rng = rng_stream(scenario.request->seed, "regions");
  if (!w->weight || !(rng_chance(&rng, 6) || scenario.request->regions)) return;
  scenario.regions = rng_between(&rng, 2, 3);
  scenario.members = BSON_MAX(scenario.members, 3);
  if (scenario.config_members) scenario.config_members = 3;
  if (scenario.config_members) scenario.shards = w->least_shards;
}

int driver_main(const struct run_request *request) {
  struct rng rng = rng_stream(request->seed, "scenario");
  const struct workload *w = draw_workload(&rng, request);
  scenario = (struct scenario){.request = request, .workload = w->name};
  scenario.protocols = PROTOCOL_WRITE | PROTOCOL_MIGRATION | w->protocols;
  draw_cluster(&rng, w);
  draw_hardware(&rng);
  scenario.arbiter = scenario.members > 1 && rng_chance(&rng, 20);
  scenario.failover_ms = rng_chance(&rng, 10) ? 3000 : 0;
  scenario.realistic = rng_chance(&rng, 20);
  draw_rollbacks(&rng, w);
  draw_regions(w);
  if (w->weight && rng_chance(&rng, 15)) scenario.clock_skew = 12 * HOUR;
  scenario.delays = w->weight && scenario.members > 1 && rng_chance(&rng, 14);
  histories_watched = request->watched || w->main == failures_main;
  char selected[80] = "", *argv[MAX_WORDS] = {(char *)w->name};
  int argc = 1;
  if (w->main == chaos_main) {
    draw_chaos_workloads(&rng, selected, sizeof selected);
    if (w->selected) (void)snprintf(selected, sizeof selected, "%s", w->selected);
    argv[argc++] = (char *)"--work";
    argv[argc++] = selected;
  }
  (void)printf("workload: %s %s\n", w->name, selected);
  optind = 0; // makes getopt_long() start again
  return w->main(argc, argv);
}

// --- the round ---

static void print_settings(const struct fleet *f) {
  const struct machine *m = &scenario.machine;
  (void)printf("cluster: %d config servers, %d sets of %d members%s, failoverTimeMillis %d, electionTimeoutMillis %d, "
               "minBackgroundPeriodMillis %d, "
               "%d regions, %d episodes%s%s\n",
               f->plan.config_members, f->plan.shards, f->plan.members, f->plan.arbiter ? " with an arbiter" : "",
               scenario.failover_ms, f->plan.election_ms, scenario.background_period_ms, scenario.regions,
               scenario.episodes, scenario.delays ? ", delays" : "",
               scenario.rollbacks   ? ", rollbacks"
               : scenario.realistic ? ", realisticFailures"
                                    : "");
  (void)printf("machines: step %lld ns, sync %lld us, stall %lld ms, latency %lld us, clock skew %lld ms, "
               "%d descriptors\n",
               (long long)m->step_time, (long long)(m->sync_time / MICROSECOND),
               (long long)(m->stall_time / MILLISECOND), (long long)(network.latency / MICROSECOND),
               (long long)(scenario.clock_skew / MILLISECOND), m->descriptor_limit);
  (void)printf("tunables:%s\n", f->tuning.members);
}

// The first violation ends the faults and the checks.
bool rounds_interrupted(void) {
  return current_run->report.violations > 0;
}

void rounds_disturb(struct run *run, uint64_t seed, int seconds, uint32_t without) {
  if (scenario.risks_writes) rollback_clients_start(run);
  if (scenario.delays) delays_start(run);
  episodes_run(run, seed, without);
  if (scenario.delays && !rounds_interrupted()) delays_finish();
  if (scenario.regions && !rounds_interrupted()) regions_end_delays(&run->fleet);
  if (scenario.risks_writes && !rounds_interrupted()) rollback_clients_finish();
}

static void check_metadata(struct run *run) {
  mongoc_client_t *router = fleet_router_client(&run->fleet, 1);
  bson_t reply;
  bson_iter_t it, found;
  bool ok = command(router, "admin", &reply, "{'checkMetadataConsistency':1}");
  if (!ok || (bson_iter_init(&it, &reply) && bson_iter_find_descendant(&it, "cursor.firstBatch.0", &found))) {
    char *text = bson_as_relaxed_extended_json(&reply, NULL);
    report_violation(&run->report, "checkMetadataConsistency replied %s", text);
    bson_free(text);
  }
  bson_destroy(&reply);
  mongoc_client_destroy(router);
}

static void check_cluster(struct run *run) {
  bool sharded = fleet_is_sharded(&run->fleet);
  if (scenario.checks_members && (!sharded || chunks_settle(run))) final_check_members(run);
  if (scenario.rollbacks && !rounds_interrupted()) rollbacks_check_members(run);
  if (sharded && !rounds_interrupted()) check_metadata(run);
}

int rounds_run(const struct rounds *r) {
  enum { SECONDS = 1 }; // the programs then call rounds_disturb() once
  struct run *run = calloc(1, r->size);
  if (!run) abort();
  current_run = run;
  run->seed = scenario.request->seed;
  run->report = (struct report){.lock = PTHREAD_MUTEX_INITIALIZER, .log = trace_stream(), .begun_ms = now_ms()};
  (void)snprintf(run->report.folder, sizeof run->report.folder, "%s", scenario.request->folder);
  struct fleet_plan plan = r->plan;
  plan.shards = scenario.shards;
  plan.members = scenario.members;
  plan.config_members = scenario.config_members;
  plan.arbiter = scenario.arbiter;
  plan.regions = scenario.regions;
  w1_writes_can_be_lost = scenario.rollbacks;
  majority_reads_can_trail = scenario.realistic || scenario.delays || scenario.regions;
  plan.election_ms = scenario.election_ms;
  plan.tuned_percent = scenario.tuned_percent;
  mongoc_log_set_handler(NULL, NULL);
  mongoc_init();
  observer_start(run);
  bool started = fleet_start(&run->fleet, &plan, run->seed, "", &run->report);
  print_settings(&run->fleet);
  for (int i = 0; i < run->fleet.n; i++) run->fleet.daemons[i].small_disk = run->fleet.daemons[i].set >= 0;
  if (started && histories_watched) watch_start(&run->fleet);
  if (started) r->work(run, r->ctx, SECONDS);
  if (started && histories_watched) watch_stop();
  if (!rounds_interrupted()) check_cluster(run);
  if (!rounds_interrupted() && scenario.realistic && observer_failovers())
    situations_note(SITUATION_REALISTIC_RECOVERY);
  if (!rounds_interrupted()) fleet_end(&run->fleet);
  observer_report();
  report_print(&run->report);
  return rounds_interrupted();
}
