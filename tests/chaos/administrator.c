// A random administrator: `make administrator SECONDS=60 SEED=1`. See README.md beside this file.
//
// A round has a cluster of its own. Every half a minute everybody stands still, and what is there is compared with what
// can be there (places.h).
#include <stdlib.h>
#include <string.h>

#include "tests/chaos/administrator.h"
#include "tests/chaos/faults.h"
#include "tests/chaos/rounds.h"

enum {
  CHANGERS = 2,
  ROUND_S = 120,
  LEG_S = 25,
  TURN_MS = 10,
  HEAL_MS = 60000,
  STAND_STILL_MS = 120000,
};

struct settings {
  struct rounds rounds;
  bool calm;
};

bool goes_on(struct office *o) {
  while (atomic_load(&o->pause) && !atomic_load(&o->run.stop)) {
    (void)atomic_fetch_sub(&o->working, 1);
    while (atomic_load(&o->pause) && !atomic_load(&o->run.stop)) wait_ms(TURN_MS);
    (void)atomic_fetch_add(&o->working, 1);
  }
  return !atomic_load(&o->run.stop);
}

// --- threads ---

static struct worker new_worker(struct office *o, const char *name, int id) {
  char user[40];
  (void)snprintf(user, sizeof user, "%s %d", name, id);
  struct worker w = {.run = &o->run, .name = name, .id = id, .rng = rng_stream(o->run.seed, user)};
  w.client = fleet_router_client(&o->run.fleet, id % 2 + 1); // each router misses what goes through the other one
  return w;
}

struct threads {
  struct writer writers[WRITERS];
  struct clerk placers[PLACERS], changers[CHANGERS];
};

static void start_thread(struct office *o, struct worker *w, void *(*fn)(void *), void *arg) {
  (void)atomic_fetch_add(&o->working, 1);
  if (pthread_create(&w->thread, NULL, fn, arg)) abort();
}

static void threads_start(struct threads *t, struct office *o) {
  o->writers = t->writers;
  for (int i = 0; i < WRITERS; i++) {
    t->writers[i] = (struct writer){.office = o, .worker = new_worker(o, "writer", i)};
    t->writers[i].documents = calloc(MAX_DOCUMENTS, sizeof *t->writers[i].documents);
    if (!t->writers[i].documents) abort();
    start_thread(o, &t->writers[i].worker, writer_run, &t->writers[i]);
  }
  for (int i = 0; i < PLACERS; i++) {
    t->placers[i] = (struct clerk){.office = o, .worker = new_worker(o, "placer", i)};
    start_thread(o, &t->placers[i].worker, placer_run, &t->placers[i]);
  }
  for (int i = 0; i < CHANGERS; i++) {
    t->changers[i] = (struct clerk){.office = o, .worker = new_worker(o, "changer", i)};
    start_thread(o, &t->changers[i].worker, changer_run, &t->changers[i]);
  }
}

static void end_thread(struct worker *w) {
  (void)pthread_join(w->thread, NULL);
  mongoc_client_destroy(w->client);
}

static void threads_end(struct threads *t) {
  for (int i = 0; i < WRITERS; i++) {
    end_thread(&t->writers[i].worker);
    free(t->writers[i].documents);
  }
  for (int i = 0; i < PLACERS; i++) end_thread(&t->placers[i].worker);
  for (int i = 0; i < CHANGERS; i++) end_thread(&t->changers[i].worker);
}

// --- a round ---

// false: somebody's command does not come back.
static bool stand_still(struct office *o) {
  int64_t end = now_ms() + STAND_STILL_MS;
  atomic_store(&o->pause, true);
  while (atomic_load(&o->working) && !rounds_interrupted()) {
    fleet_poll(&o->run.fleet);
    if (now_ms() > end) {
      report_violation(&o->run.report, "%d commands have no end after %d s", atomic_load(&o->working),
                       STAND_STILL_MS / 1000);
      return false;
    }
    wait_ms(TURN_MS);
  }
  return !rounds_interrupted();
}

static void run_legs(struct office *o, const struct settings *s, int seconds) {
  static const uint32_t without = 1U << FAULT_WIPE | 1U << FAULT_DISK_LOW | 1U << FAULT_DISK_FULL;
  struct threads *t = calloc(1, sizeof *t);
  if (!t) abort();
  threads_start(t, o);
  bool ok = true;
  for (int leg = 0; ok && seconds > 0 && !rounds_interrupted(); leg++, seconds -= LEG_S) {
    rounds_disturb(&o->run, o->run.seed * 1000 + (uint64_t)leg, seconds < LEG_S ? seconds : LEG_S,
                   s->calm ? UINT32_MAX : without);
    ok = !rounds_interrupted() && fleet_heal(&o->run.fleet, HEAL_MS) && stand_still(o);
    if (ok) documents_check(o);
    ok = ok && !o->run.report.violations;
    atomic_store(&o->pause, false);
  }
  atomic_store(&o->run.stop, true);
  threads_end(t);
  free(t);
}

static void work(struct run *run, void *settings, int seconds) {
  struct office *o = (struct office *)run; // its first part
  changes_init(&o->changes);
  for (int i = 0; i < DATABASES; i++) (void)pthread_mutex_init(&o->databases[i], NULL);
  run_legs(o, settings, seconds);
  changes_free(&o->changes);
}

static bool read_settings(int argc, char **argv, struct settings *s) {
  static const struct option options[] = {ROUNDS_OPTIONS, {"calm", no_argument, NULL, 'c'}, {0}};
  int o;
  while ((o = getopt_long(argc, argv, "", options, NULL)) >= 0) {
    if (o == '?') return false;
    if (o == 'c') s->calm = true;
    (void)rounds_option(&s->rounds, o, optarg);
  }
  return rounds_possible(&s->rounds) && s->rounds.plan.shards >= 2;
}

int main(int argc, char **argv) {
  struct settings s = {
      .rounds = {
          .what = "administrator",
          .prefix = "administrator",
          .size = sizeof(struct office),
          .work = work,
          .ctx = &s,
          .seconds = 60,
          .round = ROUND_S,
          .seed = 1,
          .plan = {.shards = 3, .members = 1, .config_members = 1, .tuned_percent = ROUNDS_TUNED_PERCENT, .tiny = true},
          .folder = "build/chaos-runs"}};
  if (read_settings(argc, argv, &s)) return rounds_run(&s.rounds);
  (void)fprintf(stderr, "administrator " ROUNDS_USAGE " [--calm]\n");
  return 2;
}
