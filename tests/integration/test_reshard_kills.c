// A shard key is changed under writers, and at each step somebody is killed: the change is finished or undone, every
// acknowledged write is there once, and nothing is left behind.
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "tests/integration/moves.h"
#include "tests/integration/pending.h"
#include "tests/integration/writers.h"

static struct cluster cluster;
static mongoc_client_t *router; // the one that is not killed
static struct process *const leader = &cluster.shards[0];

static const char *const points[] = {"reshardingPauseBeforeCloning",  "reshardingPauseBeforeBlockingWrites",
                                     "reshardingPauseBeforeDecision", "reshardingPauseBeforeCommit",
                                     "reshardingPauseBeforeSwap",     "reshardingPauseBeforeCompletion"};
enum { POINTS = sizeof points / sizeof *points, FIRST_DECIDED = 3 };

static bool is_tidy(const struct process *shard) {
  mongoc_client_t *c = client_of(shard);
  bson_t stats;
  must_answer(c, "test", &stats, "{'dbStats':1}");
  bool tidy = reply_i64(&stats, "collections") <= 1 &&
              !count_documents(c, "config", "collection_critical_sections", "{}") &&
              !count_documents(c, "config", "system.sharding_ddl_coordinators", "{}");
  bson_destroy(&stats);
  mongoc_client_destroy(c);
  return tidy;
}

static void await_tidy(void) {
  WAIT_UNTIL(is_tidy(&cluster.shards[0]) && is_tidy(&cluster.shards[1]), "something of a resharding is left");
}

static int64_t commits(void) {
  return count_documents(router, "config", "changelog",
                         "{\"what\": {\"$in\": [\"reshardCollection.end\", \"refineCollectionShardKey.end\"]}}");
}

// victims: up to NULL. Returns the command's code.
static int64_t kill_at(const struct writers *w, const char *change, int point, struct process *const *victims) {
  struct pending p;
  print_message("%s: kill %s%s\n", points[point], victims[0]->name, victims[1] ? " and others" : "");
  writers_await(w, 10);
  pending_start_until(&p, &cluster.routers[1], change, leader, points[point]);
  if (point < 2) writers_await(w, 10);
  for (int i = 0; victims[i]; i++) (void)process_end(victims[i], SIGKILL);
  for (int i = 0; victims[i]; i++) process_start(victims[i]);
  (void)point_set(leader, points[point], "off");
  return pending_join(&p);
}

static const char *next_resharding(void) {
  static int n;
  return n++ % 2 ? "{'reshardCollection':'test.moving','key':{'customerId':1},'numInitialChunks':4,'"
                   "forceRedistribution':true}"
                 : "{'reshardCollection':'test.moving','key':{'_id':'hashed'},'numInitialChunks':4,'"
                   "forceRedistribution':true}";
}

// The router asks again, or the leader tries again: the client notices nothing.
static void one_is_killed(void **state) {
  struct process *const victims[] = {leader, &cluster.shards[1], &cluster.config};
  for (int point = 0; point < POINTS; point++) {
    for (int v = 0; v < test_rounds(1, 3); v++) {
      int64_t before = commits();
      assert_int_equal(kill_at(*state, next_resharding(), point, (struct process *[]){victims[v], NULL}), 0);
      assert_int_equal(commits(), before + 1);
      assert_int_equal(count_documents(router, "config", "chunks", "{}"), 4);
    }
  }
}

static void nobody_asks_again(void **state) {
  for (int point = 1; point <= FIRST_DECIDED; point++) {
    int64_t before = commits();
    (void)kill_at(*state, next_resharding(), point, (struct process *[]){&cluster.routers[1], leader, NULL});
    await_tidy();
    assert_int_equal(commits(), before + (point == FIRST_DECIDED));
  }
}

static void refining_and_unsharding(void **state) {
  static const char *const refinings[] = {
      "{'refineCollectionShardKey':'test.moving','key':{'customerId':1,'a':1}}",
      "{'refineCollectionShardKey':'test.moving','key':{'customerId':1,'a':1,'b':1}}"};
  struct process *const shards[] = {&cluster.shards[1], leader, NULL};
  must(router, "admin", "{'reshardCollection':'test.moving','key':{'customerId':1},'numInitialChunks':4}");
  must(router, "test", "{'createIndexes':'moving','indexes':[{'key':{'customerId':1,'a':1,'b':1},'name':'long'}]}");
  assert_int_equal(kill_at(*state, refinings[0], FIRST_DECIDED - 1, shards), 0);
  assert_int_equal(kill_at(*state, refinings[1], FIRST_DECIDED + 1, shards), 0);
  assert_int_equal(count_documents(router, "config", "chunks", "{\"min.b\": {\"$exists\": true}}"), 4);
  assert_int_equal(kill_at(*state, "{'unshardCollection':'test.moving','toShard':'sh2'}", FIRST_DECIDED, shards), 0);
  assert_int_equal(count_documents(router, "config", "chunks", "{}"), 1);
}

static void all_is_there_once(void **state) {
  writers_await(*state, 10);
  writers_stop(*state);
  await_tidy();
  writers_verify(*state, router);
}

static int start(void **state) {
  static const struct process *const through[] = {&cluster.routers[0], &cluster.routers[0]};
  cluster_start(&cluster, 2, 2, "--setParameter enableTestCommands=true --setParameter orphanCleanupDelaySecs=0");
  router = client_of(&cluster.routers[0]);
  moves_setup(router);
  *state = writers_start(through, 2);
  // A resharding needs about ten documents for each chunk.
  WAIT_UNTIL(count_documents(router, "test", "moving", "{}") >= 100, "the writers have stored too few documents");
  return 0;
}

static int stop(void **state) {
  writers_free(*state);
  mongoc_client_destroy(router);
  cluster_stop(&cluster);
  return 0;
}

int main(void) {
  const struct CMUnitTest tests[] = {
      cmocka_unit_test(one_is_killed),
      cmocka_unit_test(nobody_asks_again),
      cmocka_unit_test(refining_and_unsharding),
      cmocka_unit_test(all_is_there_once),
  };
  return cmocka_run_group_tests(tests, start, stop);
}
