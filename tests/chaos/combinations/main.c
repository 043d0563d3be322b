// The combination test: `make combinations SECONDS=60 SEED=1`. See ../README.md.
#include <stdlib.h>

#include "tests/chaos/combinations/operations.h"
#include "tests/chaos/combinations/stream.h"
#include "tests/chaos/faults.h"
#include "tests/chaos/rounds.h"

enum { ROUND_S = 20, LEAST_ROUND_S = 5, PLACERS = 2, HEAL_MS = 60000, PLACER_PAUSE_MS = 200, INDEXER_PAUSE_MS = 300 };

struct settings {
  struct rounds rounds;
  bool calm;       // no faults
  bool every_pair; // an uncovered pair fails the run
};

struct threads {
  struct client clients[CLIENTS];
  struct actor placers[PLACERS], indexer;
  struct watcher *watcher;
  pthread_t watcher_thread;
  struct run *run;
};

// --- threads ---

static void *client_main(void *arg) {
  struct client *client = arg;
  struct actor *a = &client->actor;
  for (; !atomic_load(&a->run->stop); rounds_pause(0)) operations_turn(a, ROLE_CLIENT);
  for (int i = 0; i < COLLECTIONS; i++) {
    renew_expiring(a, &model_of(a)->collections[i]);
    free(client->retries[i].command);
    free(client->retries[i].result);
  }
  return NULL;
}

static void administer(struct actor *a, enum role role, int longest_pause_ms) {
  while (!atomic_load(&a->run->stop)) {
    operations_turn(a, role);
    rounds_pause(rng_below(&a->rng, longest_pause_ms));
  }
}

static void *placer_main(void *actor) {
  administer(actor, ROLE_PLACER, PLACER_PAUSE_MS);
  return NULL;
}

static void *indexer_main(void *actor) {
  administer(actor, ROLE_INDEXER, INDEXER_PAUSE_MS);
  return NULL;
}

static void *watcher_main(void *arg) {
  const struct threads *t = arg;
  for (; !atomic_load(&t->run->stop); rounds_pause(0)) watcher_turn(t->watcher);
  return NULL;
}

// The new actor's reads include everything that `parent` has written.
static void start(struct actor *a, const struct actor *parent, const char *role, int id, void *(*fn)(void *)) {
  actor_init(a, parent->run, role, id);
  a->operation_time = parent->operation_time;
  a->cluster_time = parent->cluster_time;
  if (pthread_create(&a->thread, NULL, fn, a)) abort();
}

// The reads of `parent` then include everything that the actor has written.
static void join(struct actor *a, struct actor *parent) {
  (void)pthread_join(a->thread, NULL);
  parent->operation_time = BSON_MAX(parent->operation_time, a->operation_time);
  parent->cluster_time = BSON_MAX(parent->cluster_time, a->cluster_time);
  actor_free(a);
}

// --- a round ---

static bool create_collections(struct actor *a) {
  struct rng rng = rng_stream(a->run->seed, "properties");
  (void)actor_call(a, "admin", "'balancerStop':1"); // outage_run() relies on a stable placement
  for (int i = 0; i < COLLECTIONS; i++) {
    struct collection *c = &model_of(a)->collections[i];
    (void)snprintf(c->db, sizeof c->db, "db%d", i % DATABASES);
    (void)snprintf(c->name, sizeof c->name, "c%d", i);
    (void)snprintf(c->ns, sizeof c->ns, "db%d.c%d", i % DATABASES, i);
    c->description = description_draw(&rng);
    report_event(&a->run->report, "%s: %s", c->ns, description_text(a->arena, &c->description));
    if (!collection_create(a, c)) return false;
    if (!remember_catalog(a, c)) violation(a, c, VIOLATION_CATALOG, "the new collection cannot be listed");
  }
  return true;
}

static void run_threads(struct threads *t, struct actor *a, const struct settings *s, int seconds) {
  static const uint32_t never = 1U << FAULT_WIPE | 1U << FAULT_DISK_LOW | 1U << FAULT_DISK_FULL;
  struct run *run = a->run;
  report_writes_begin(&run->report);
  if (pthread_create(&t->watcher_thread, NULL, watcher_main, t)) abort();
  for (int i = 0; i < CLIENTS; i++) start(&t->clients[i].actor, a, "client", i, client_main);
  if (!s->calm) outage_run(a);
  for (int i = 0; i < PLACERS; i++) start(&t->placers[i], a, "placer", i, placer_main);
  start(&t->indexer, a, "indexer", 0, indexer_main);
  rounds_disturb(run, run->seed, seconds, s->calm ? UINT32_MAX : never);
  atomic_store(&run->stop, true);
  (void)fleet_heal(&run->fleet, HEAL_MS);
  for (int i = 0; i < CLIENTS; i++) join(&t->clients[i].actor, a);
  for (int i = 0; i < PLACERS; i++) join(&t->placers[i], a);
  join(&t->indexer, a);
  (void)pthread_join(t->watcher_thread, NULL);
}

static void work(struct run *run, void *settings, int seconds) {
  struct actor a;
  actor_init(&a, run, "checker", 0);
  struct collection *collections = model_of(&a)->collections;
  bool ok = create_collections(&a);
  struct threads t = {.run = run, .watcher = watcher_new(&a)};
  for (int i = 0; ok && i < COLLECTIONS; i++) ok = collection_fill(&a, &collections[i]);
  if (ok) run_threads(&t, &a, settings, seconds);
  ok = ok && !rounds_interrupted();
  for (int i = 0; ok && i < COLLECTIONS; i++) check_collection(&a, &collections[i]);
  if (ok) watcher_check(t.watcher, a.cluster_time);
  watcher_free(t.watcher);
  actor_free(&a);
}

static bool read_settings(int argc, char **argv, struct settings *s) {
  static const struct option options[] = {ROUNDS_OPTIONS,
                                          {"calm", no_argument, NULL, 'c'},
                                          {"every-pair", no_argument, NULL, 'e'},
                                          {"round", required_argument, NULL, 'r'},
                                          {0}};
  int o;
  while ((o = getopt_long(argc, argv, "", options, NULL)) >= 0) {
    if (o == '?') return false;
    s->calm |= o == 'c';
    s->every_pair |= o == 'e';
    if (o == 'r') s->rounds.round = (int)strtol(optarg, NULL, 10);
    (void)rounds_option(&s->rounds, o, optarg);
  }
  return rounds_possible(&s->rounds) && s->rounds.plan.shards >= 2;
}

int main(int argc, char **argv) {
  struct settings s = {
      .rounds = {.what = "combinations",
                 .prefix = "combinations",
                 .size = sizeof(struct model),
                 .work = work,
                 .ctx = &s,
                 .seconds = 60,
                 .round = ROUND_S,
                 .least = LEAST_ROUND_S,
                 .seed = 1,
                 .plan = {.shards = 2,
                          .members = 3,
                          .config_members = 1,
                          .tuned_percent = ROUNDS_TUNED_PERCENT,
                          .lone_last_shard = true,
                          .shard_arguments =
                              "--setParameter ttlMonitorSleepSecs=1 --setParameter logPatchMinDocumentBytes=0 "
                              // With a lower limit, a prepared transaction may block the reads of outage_run().
                              "--setParameter internalPreparedListedBytes=16777216"},
                 .folder = "build/chaos-runs"}};
  if (!read_settings(argc, argv, &s)) {
    (void)fprintf(stderr, "combinations " ROUNDS_USAGE " [--round N] [--calm] [--every-pair]\n");
    return 2;
  }
  int status = rounds_run(&s.rounds);
  bool incomplete = coverage_print() > 0 && s.every_pair;
  return status ? status : incomplete;
}
