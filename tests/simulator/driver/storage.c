// The course of a run of the storage workload. See storage.h.
#include "tests/simulator/driver/storage.h"

#include <stdlib.h>

#include "tests/simulator/driver/driver.h"

enum { OPERATORS = 2, HEAL_MS = 60000, PERCENT_MAJORITY_LOST = 50, DATA_BYTES = 4 << 20 };
enum { READER_PAUSE_MS = 600 }; // the reader has its own pace, because it would use up the operations of a burst

static void *run_writer(void *arg) {
  struct writer *w = arg;
  for (; !atomic_load(&w->actor.run->stop); rounds_pause(0)) writer_turn(w);
  return NULL;
}

static void *run_reader(void *arg) {
  struct writer *w = arg;
  for (; !atomic_load(&w->actor.run->stop); wait_ms(rng_below(&w->actor.rng, READER_PAUSE_MS))) constants_check(w);
  return NULL;
}

static void *run_operator(void *arg) {
  struct actor *a = arg;
  for (; !atomic_load(&a->run->stop); rounds_pause(0)) operator_turn(a);
  return NULL;
}

static void start(struct actor *a, void *(*routine)(void *), void *arg) {
  if (pthread_create(&a->thread, NULL, routine, arg)) abort();
}

static void draw_sizes(struct storage_run *s, struct rng *rng) {
  // Many collections are expensive, and they matter mostly if they compete for descriptors.
  bool sharded = fleet_is_sharded(&s->run.fleet);
  bool many = !sharded && rng_chance(rng, scenario.machine.descriptor_limit < USUAL_DESCRIPTORS ? 40 : 3);
  if (many) scenario.episodes /= 2;
  s->collections = many ? (int)draw_magnitude(rng, 16, MAX_COLLECTIONS) : rng_between(rng, 1, sharded ? 2 : 4);
  s->slots = (int)draw_magnitude(rng, 2, BSON_MAX(2, MAX_SLOTS / s->collections));
  s->most_changes = (int)draw_magnitude(rng, 2, 24);
  s->largest_document = (int)draw_magnitude(rng, 64, DATA_BYTES / 128 / BSON_MAX(1, s->most_changes / 4));
  s->impatient_writers = rng_below(rng, STORAGE_WRITERS - 1);
  s->timeout_ms = (int)draw_magnitude(rng, 200, 2000);
  s->repeated_percent = rng_below(rng, sharded ? 20 : 10);
  s->relocation_percent = rng_chance(rng, 60) ? rng_between(rng, 5, 30) : 0;
}

static void run_writers(struct storage_run *s) {
  atomic_store(&s->run.stop, false);
  for (int i = 0; i < STORAGE_WRITERS; i++) start(&s->writers[i].actor, run_writer, &s->writers[i]);
}

static void join_writers(struct storage_run *s) {
  for (int i = 0; i < STORAGE_WRITERS; i++) (void)pthread_join(s->writers[i].actor.thread, NULL);
}

static void lose_majority(struct storage_run *s, struct actor *a) {
  run_writers(s);
  const struct member_daemon *survivor = nemesis_stop_set(&s->run, 1);
  s->may_lose_writes = true;
  atomic_store(&s->run.stop, true);
  operator_recover_from_one_member(a, survivor ? survivor->member : 0);
  join_writers(s);
}

static void check_after_cleanup(struct storage_run *s) {
  mover_allow_cleanup(&s->run.fleet);
  if (rounds_interrupted() || !chunks_settle(&s->run)) return;
  for (int i = 0; i < STORAGE_WRITERS; i++) writer_check(&s->writers[i]);
}

static void work(struct run *run, void *unused, int seconds) {
  struct storage_run *s = (struct storage_run *)run;
  struct rng rng = rng_stream(run->seed, "storage");
  struct actor operators[OPERATORS], reverser;
  draw_sizes(s, &rng);
  (void)printf("data: %d collections, %d documents in each, up to %d bytes, %d changes at once\n", s->collections,
               s->slots * STORAGE_WRITERS, s->largest_document, s->most_changes);
  for (int i = 0; i < OPERATORS; i++) actor_init(&operators[i], run, "operator", i);
  for (int i = 0; i < STORAGE_WRITERS; i++) {
    actor_init(&s->writers[i].actor, run, "writer", i);
    s->writers[i].batch_session.id = rng_next(&rng);
  }
  bool sharded = fleet_is_sharded(&run->fleet);
  if (sharded) mover_shard_collections(&operators[0]);
  operator_create_collections(&operators[0]);
  actor_init(&s->reader.actor, run, "reader", 0);
  if (sharded) constants_insert(&s->reader);
  actor_init(&reverser, run, "reverser", 0);
  replies_create_collection(&reverser);
  run_writers(s);
  start(&reverser, replies_run, &reverser);
  if (sharded) start(&s->reader.actor, run_reader, &s->reader);
  for (int i = 0; i < OPERATORS; i++) start(&operators[i], run_operator, &operators[i]);
  rounds_disturb(run, run->seed, seconds, 0);
  atomic_store(&run->stop, true);
  if (rounds_interrupted() || !fleet_heal(&run->fleet, HEAL_MS)) return;
  join_writers(s);
  (void)pthread_join(reverser.thread, NULL);
  if (sharded) (void)pthread_join(s->reader.actor.thread, NULL);
  for (int i = 0; i < OPERATORS; i++) (void)pthread_join(operators[i].thread, NULL);
  if (!sharded && !operator_restore_members(&operators[0])) return;
  for (int i = 0; i < STORAGE_WRITERS; i++) writer_check(&s->writers[i]);
  if (sharded) return check_after_cleanup(s);
  if (rounds_interrupted() || !rng_chance(&rng, PERCENT_MAJORITY_LOST)) return;
  final_check_members(run); // the recovery replaces the data of all members but one
  lose_majority(s, &operators[0]);
}

int storage_main(int argc, char **argv) {
  // With the default delay, the orphans remain until the end. A migration into them must fail soon, or it stalls the rest.
  struct rng rng = rng_stream(scenario.request->seed, "cleanup");
  const char *arguments = rng_chance(&rng, 25) ? "--oplogSize 1 --setParameter orphanCleanupDelaySecs=900 "
                                                 "--setParameter receiveChunkWaitForRangeDeleterTimeoutMS=100"
                                               : "--oplogSize 1 --setParameter orphanCleanupDelaySecs=0";
  return rounds_run(
      &(struct rounds){.size = sizeof(struct storage_run), .work = work, .plan.shard_arguments = arguments});
}
