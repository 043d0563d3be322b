// Indexes and options of a sharded collection are the same on its shards, whatever crosses the commands that change
// them: each other, moves, kills.
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "tests/integration/moves.h"
#include "tests/integration/pending.h"

#define POINT "hangBeforeChangeOfDefinition"
#define CREATE "{'createIndexes':'c','indexes':[{'key':{'n':1,'m':1},'name':'n'}]}"
#define DROP "{'dropIndexes':'c','index':'n'}"

static struct cluster cluster;
static mongoc_client_t *router;

static bool has_index(int shard) {
  mongoc_client_t *c = client_of(&cluster.shards[shard]);
  bson_t reply;
  bool has = command(c, "test", &reply, "{'find':'c','hint':'n'}") && reply_i64(&reply, "cursor.firstBatch.0.k") >= 0;
  bson_destroy(&reply);
  mongoc_client_destroy(c);
  return has;
}

static void await_index(int shard, bool there) {
  WAIT_UNTIL(has_index(shard) == there, "sh%d %s the index", shard + 1, there ? "lacks" : "has");
}

static void move(int k, int to) {
  must(router, "admin", "{'moveChunk':'test.c','find':{'k':%d},'to':'sh%d','_waitForDelete':true}", k, to + 1);
}

// Returns when sh1 has done it, and sh2 has not.
static void start_half(struct pending *p, const char *json, bool creates) {
  int64_t before = point_set(&cluster.shards[1], POINT, "alwaysOn");
  pending_start(p, &cluster.routers[1], "test", json);
  point_wait(&cluster.shards[1], POINT, before);
  await_index(0, creates);
}

static int64_t finish(struct pending *p) {
  (void)point_set(&cluster.shards[1], POINT, "off");
  return pending_join(p);
}

static void one_command_after_the_other(void **state) {
  struct pending create, drop;
  must(router, "test", CREATE);
  start_half(&drop, DROP, false);
  pending_start(&create, &cluster.routers[0], "test", CREATE);
  assert_int_equal(finish(&drop), 0);
  assert_int_equal(pending_join(&create), 0);
  assert_true(has_index(0) && has_index(1));
}

static void a_move_brings_no_dropped_index_back(void **state) {
  struct pending p;
  must(router, "test", CREATE);
  start_half(&p, DROP, false);
  (void)must_fail(router, "admin", "{'moveChunk':'test.c','find':{'k':2},'to':'sh1'}");
  move(2, 2);
  assert_int_equal(finish(&p), 0);
  assert_false(has_index(0) || has_index(1) || has_index(2));
}

static void a_move_takes_no_new_index_away(void **state) {
  struct pending p;
  start_half(&p, CREATE, true);
  move(0, 2);
  move(2, 0);
  assert_int_equal(finish(&p), 0);
  assert_true(has_index(0) && has_index(1) && has_index(2));
}

static void it_goes_on_when_all_are_killed(void **state) {
  struct process *victims[] = {&cluster.routers[1], &cluster.shards[0], &cluster.shards[1]};
  struct pending p;
  start_half(&p, CREATE, true);
  for (int i = 0; i < 3; i++) (void)process_end(victims[i], SIGKILL);
  (void)pending_join(&p);
  for (int i = 3; i-- > 0;) process_start(victims[i]);
  await_index(1, true);
}

static void a_refused_build_is_told_and_the_rest_can_be_dropped(void **state) {
  must(router, "test", "{'insert':'c','documents':[{'k':1,'n':[1],'m':[1]}]}");
  assert_int_equal(must_fail(router, "test", CREATE), 171);
  must(router, "test", DROP);
  assert_int_equal(must_fail(router, "test", DROP), 27);
}

static void the_primary_shard_need_not_have_the_index(void **state) {
  move(0, 1);
  must(router, "test", CREATE);
  must(router, "test", "{'collMod':'c','index':{'name':'n','hidden':true}}");
  assert_false(has_index(1));
}

// k 0 on sh1, the primary shard; 1 and 2 on sh2; a chunk each.
static int fill(void **state) {
  must(router, "test", "{'drop':'c'}");
  must(router, "admin", "{'shardCollection':'test.c','key':{'k':1}}");
  must(router, "test", "{'insert':'c','documents':[{'k':0},{'k':1},{'k':2}]}");
  must(router, "admin", "{'split':'test.c','middle':{'k':1}}");
  move(1, 1);
  must(router, "admin", "{'split':'test.c','middle':{'k':2}}");
  return 0;
}

static int start(void **state) {
  cluster_start(&cluster, 3, 2, "--setParameter enableTestCommands=true --setParameter orphanCleanupDelaySecs=0");
  router = client_of(&cluster.routers[0]);
  must(router, "admin", "{'balancerStop':1}");
  must(router, "admin", "{'enableSharding':'test','primaryShard':'sh1'}");
  return 0;
}

static int stop(void **state) {
  mongoc_client_destroy(router);
  cluster_stop(&cluster);
  return 0;
}

int main(void) {
  const struct CMUnitTest tests[] = {
      cmocka_unit_test_setup(one_command_after_the_other, fill),
      cmocka_unit_test_setup(a_move_brings_no_dropped_index_back, fill),
      cmocka_unit_test_setup(a_move_takes_no_new_index_away, fill),
      cmocka_unit_test_setup(a_refused_build_is_told_and_the_rest_can_be_dropped, fill),
      cmocka_unit_test_setup(the_primary_shard_need_not_have_the_index, fill),
      cmocka_unit_test_setup(it_goes_on_when_all_are_killed, fill),
  };
  return cmocka_run_group_tests(tests, start, stop);
}
