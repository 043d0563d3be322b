// An unsharded collection is moved to and fro under writers while daemons are killed: writes go on during the copy,
// every acknowledged one is there exactly once afterwards, all documents on one shard, and the next move succeeds.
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
#include "tests/support/case_filter.h"

enum { WRITERS = 4 };

static struct cluster cluster;
static mongoc_client_t *router; // the one that is not killed

static const char admin[] = "admin";

static int start(void **state) {
  cluster_start(&cluster, 2, 2, "--setParameter enableTestCommands=true");
  router = client_of(&cluster.routers[0]);
  must(router, admin, "{'balancerStop':1}");
  must(router, admin, "{'enableSharding':'test','primaryShard':'sh1'}");
  return 0;
}

static int stop(void **state) {
  mongoc_client_destroy(router);
  cluster_stop(&cluster);
  return 0;
}

static struct writers *start_writers(void) {
  static const struct process *list[WRITERS];
  for (int i = 0; i < WRITERS; i++) list[i] = &cluster.routers[i % 2];
  return writers_start(list, WRITERS);
}

static int64_t count_on(int shard) {
  mongoc_client_t *c = client_of(&cluster.shards[shard]);
  int64_t n = count_documents(c, "test", "moving", "{}");
  mongoc_client_destroy(c);
  return n;
}

struct moving {
  pthread_t thread;
  int to;
};

// What was killed meanwhile may end the command: then it is given again.
static void *move(void *arg) {
  const struct moving *m = arg;
  mongoc_client_t *c = client_of(&cluster.routers[0]);
  bson_t reply;
  bool ok = false;
  WAIT_WHILE(!ok) {
    ok = command(c, admin, &reply, "{'moveCollection':'test.moving','toShard':'sh%d'}", m->to + 1);
    bson_destroy(&reply);
  }
  mongoc_client_destroy(c);
  return NULL;
}

static void finish(struct writers *w, int on) {
  writers_stop(w);
  moves_wait_settled(router, &cluster.shards[0], &cluster.shards[1]);
  writers_verify(w, router);
  assert_int_equal(count_on(1 - on), 0);
  writers_free(w);
  moves_delete_all(router);
}

// --- tests ---

static void writes_go_on(void **state) {
  struct writers *w = start_writers();
  struct moving m = {.to = 1};
  int64_t before = point_set(&cluster.shards[0], "moveChunkHangAtStep4", "alwaysOn");
  assert_int_equal(pthread_create(&m.thread, NULL, move, &m), 0);
  point_wait(&cluster.shards[0], "moveChunkHangAtStep4", before); // all is copied
  writers_await(w, 100);                                          // the copy does not block writes
  (void)point_set(&cluster.shards[0], "moveChunkHangAtStep4", "off");
  (void)pthread_join(m.thread, NULL);
  finish(w, 1);
}

static void killed_on_the_way(void **state) {
  static const char *const points[] = {"moveChunkHangAtStep3", "moveChunkHangAtStep5"};
  struct process *const victims[] = {&cluster.shards[0], &cluster.shards[1], &cluster.config, &cluster.routers[1]};
  static const char *const names[] = {"sh1", "sh2", "config server", "router"};
  int owner = 1;
  for (size_t i = 0; i < sizeof points / sizeof *points; i++) {
    for (size_t v = 0; v < sizeof victims / sizeof *victims; v++, owner = 1 - owner) {
      struct process *donor = &cluster.shards[owner];
      print_message("from sh%d, %s: kill the %s\n", owner + 1, points[i], names[v]);
      struct writers *w = start_writers();
      writers_await(w, 100);
      struct moving m = {.to = 1 - owner};
      int64_t before = point_set(donor, points[i], "alwaysOn");
      assert_int_equal(pthread_create(&m.thread, NULL, move, &m), 0);
      point_wait(donor, points[i], before);
      (void)process_end(victims[v], SIGKILL);
      process_start(victims[v]);
      (void)point_set(donor, points[i], "off");
      (void)pthread_join(m.thread, NULL);
      finish(w, 1 - owner);
    }
  }
}

// A retryable statement is answered as before on the new shard; unique indexes go along; it can be sharded afterwards.
static void as_it_was(void **state) {
  static const char update[] = "{'update':'c','updates':[{'q':{'_id':1},'u':{'$inc':{'n':1}},'upsert':true}],"
                               "'txnNumber':{'$numberLong':'6'},"
                               "'lsid':{'id':{'$binary':{'base64':'AAECAwQFRgeICQoLDA0ODw==','subType':'04'}}}}";
  must(router, "test", "%s", update);
  for (int i = 0; i < 3; i++) {
    must(router, admin, "{'moveCollection':'test.c','toShard':'sh%d'}", 2 - i % 2);
    must(router, "test", "%s", update);
    assert_int_equal(count_documents(router, "test", "c", "{\"n\": 1}"), 1);
    must(router, "test", "{'createIndexes':'c','indexes':[{'key':{'u%d':1},'name':'u%d','unique':true,'sparse':true}]}",
         i, i);
    must(router, "test", "{'insert':'c','documents':[{'u%d':1}]}", i);
    assert_int_equal(must_fail(router, "test", "{'insert':'c','documents':[{'u%d':1}]}", i), 11000);
  }
  must(router, admin, "{'moveCollection':'test.c','toShard':'sh1'}");
  assert_int_equal(must_fail(router, admin, "{'shardCollection':'test.c','key':{'k':1}}"), 72); // unique indexes
  must(router, "test", "{'dropIndexes':'c','index':'*'}");
  must(router, "test", "{'createIndexes':'c','indexes':[{'key':{'k':'hashed'},'name':'k_hashed'}]}");
  must(router, admin, "{'shardCollection':'test.c','key':{'k':'hashed'}}");
  must(router, admin, "{'moveChunk':'test.c','find':{'k':1},'to':'sh2','waitForDelete':true}");
  assert_int_equal(count_documents(router, "test", "c", "{}"), 4);
}

static void aborted(void **state) {
  static const char point[] = "moveChunkHangAtStep4", order[] = "{'moveCollection':'test.stays','toShard':'sh1'}";
  struct pending p;
  must(router, "test", "{'insert':'stays','documents':[{}]}");
  must(router, admin, "{'moveCollection':'test.stays','toShard':'sh2'}");
  pending_start_until(&p, &cluster.routers[0], order, &cluster.shards[1], point);
  must(router, admin, "{'abortMoveCollection':'test.stays'}");
  assert_int_equal(pending_join(&p), 341);
  (void)point_set(&cluster.shards[1], point, "off");
  assert_int_equal(must_fail(router, admin, "{'abortMoveCollection':'test.stays'}"), 339);
  must(router, admin, "%s", order);
  assert_int_equal(count_documents(router, "test", "stays", "{}"), 1);
}

int main(void) {
  const struct CMUnitTest tests[] = {
      cmocka_unit_test(as_it_was),
      cmocka_unit_test(aborted),
      cmocka_unit_test(writes_go_on),
      SLOW_ONLY(cmocka_unit_test(killed_on_the_way)),
  };
  return cmocka_run_group_tests(tests, start, stop);
}
