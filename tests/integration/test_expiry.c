// TTL indexes over two shards: what expires is deleted, and nothing else; also while its range moves.
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "tests/integration/moves.h"
#include "tests/support/case_filter.h"

static struct cluster cluster;
static mongoc_client_t *router;

#define LONG_AGO "{'$date':'2001-01-01T00:00:00Z'}"
#define IN_FUTURE "{'$date':'2101-01-01T00:00:00Z'}"
#define HOLDER "'lsid':{'id':{'$binary':{'base64':'AAECAwQFBgcICQoLDA0ODw==','subType':'04'}}}"

static int start(void **state) {
  cluster_start(&cluster, 2, 1,
                "--setParameter enableTestCommands=true --setParameter ttlMonitorSleepSecs=1 "
                "--setParameter orphanCleanupDelaySecs=0");
  router = client_of(&cluster.routers[0]);
  moves_setup(router);
  return 0;
}

static int stop(void **state) {
  mongoc_client_destroy(router);
  cluster_stop(&cluster);
  return 0;
}

static void monitor(int shard, bool on) {
  mongoc_client_t *c = client_of(&cluster.shards[shard]);
  must(c, "admin", "{'setParameter':1,'ttlMonitorEnabled':%s}", on ? "true" : "false");
  mongoc_client_destroy(c);
}

static int64_t metric(int shard, const char *name) {
  mongoc_client_t *c = client_of(&cluster.shards[shard]);
  bson_t reply;
  char path[64];
  must_answer(c, "admin", &reply, "{'serverStatus':1}");
  (void)snprintf(path, sizeof path, "metrics.ttl.%s", name);
  int64_t n = reply_i64(&reply, path);
  bson_destroy(&reply);
  mongoc_client_destroy(c);
  return n;
}

static void wait_for_pass(int shard) {
  int64_t before = metric(shard, "passes");
  WAIT_UNTIL(metric(shard, "passes") >= before + 2); // the first pass may have begun before this call
}

static void wait_for_count(mongoc_client_t *c, const char *coll, int64_t n) {
  WAIT_UNTIL(count_documents(c, "test", coll, "{}") == n, "%d documents, not %d",
             (int)count_documents(c, "test", coll, "{}"), (int)n);
}

// --- tests ---

// On each shard: of six documents two have expired.
static void only_what_has_expired(void **state) {
  must(router, "admin", "{'shardCollection':'test.t','key':{'_id':1}}");
  must(router, "admin", "{'moveRange':'test.t','min':{'_id':100},'toShard':'sh2'}");
  for (int at = 0; at <= 100; at += 100) {
    must(router, "test",
         "{'insert':'t','documents':[{'_id':%d,'on':true,'at':" LONG_AGO "},{'_id':%d,'on':true,'at':[" IN_FUTURE
         "," LONG_AGO "]},{'_id':%d,'on':true,'at':" IN_FUTURE "},{'_id':%d,'on':true,'at':'2001'},"
         "{'_id':%d,'on':true},{'_id':%d,'at':" LONG_AGO "}]}",
         at, at + 1, at + 2, at + 3, at + 4, at + 5);
  }
  mongoc_client_t *sh1 = client_of(&cluster.shards[0]);
  must(sh1, "test", "{'insert':'t','documents':[{'_id':500,'on':true,'at':" LONG_AGO "}]}"); // sh2's: an orphan
  must(router, "test",
       "{'createIndexes':'t','indexes':[{'key':{'at':-1},'name':'at','expireAfterSeconds':1,"
       "'partialFilterExpression':{'on':true}}]}");
  wait_for_count(router, "t", 8);
  wait_for_pass(0);
  wait_for_pass(1);
  assert_int_equal(count_documents(router, "test", "t", "{\"_id\": {\"$in\": [2, 3, 4, 5, 102, 103, 104, 105]}}"), 8);
  assert_int_equal(count_documents(sh1, "test", "t", "{\"_id\": 500}"), 1);
  assert_int_equal(metric(0, "deletedDocuments"), 2);
  assert_int_equal(metric(1, "deletedDocuments"), 2);
  mongoc_client_destroy(sh1);
}

// Their _id says when.
static void of_clustered_collections(void **state) {
  must(router, "test", "{'create':'by_time','clusteredIndex':{'key':{'_id':1},'unique':true},'expireAfterSeconds':1}");
  must(router, "test", "{'insert':'by_time','documents':[{'_id':" LONG_AGO "},{'_id':" IN_FUTURE "},{'_id':1}]}");
  wait_for_count(router, "by_time", 2);
  wait_for_pass(0);
  assert_int_equal(count_documents(router, "test", "by_time", "{\"_id\": 1}"), 1);
  must(router, "test", "{'collMod':'by_time','expireAfterSeconds':'off'}");
  must(router, "test", "{'insert':'by_time','documents':[{'_id':" LONG_AGO "}]}");
  wait_for_pass(0);
  assert_int_equal(count_documents(router, "test", "by_time", "{}"), 3);
}

// What is deleted on the donor when all is copied does not come back on the recipient, which itself deletes nothing.
static void while_its_range_moves(void **state) {
  struct mover m;
  monitor(0, false);
  monitor(1, false);
  must(router, "test", "{'createIndexes':'moving','indexes':[{'key':{'at':1},'name':'at','expireAfterSeconds':0}]}");
  for (int i = 0; i < 300; i++)
    must(router, "test", "{'insert':'moving','documents':[{'_id':%d,'customerId':%d,'at':%s}]}", i, i,
         i % 10 ? LONG_AGO : IN_FUTURE);
  mover_start_until(&m, &cluster.routers[0], 1, &cluster.shards[0], "moveChunkHangAtStep4");
  monitor(0, true);
  wait_for_count(router, "moving", 30);
  (void)point_set(&cluster.shards[0], "moveChunkHangAtStep4", "off");
  mover_join(&m);
  if (!m.ok) moves_until_on(router, 1);
  moves_wait_settled(router, &cluster.shards[0], &cluster.shards[1]);
  assert_int_equal(count_documents(router, "test", "moving", "{}"), 30);
  monitor(1, true);
  must(router, "test", "{'insert':'moving','documents':[{'_id':-1,'customerId':7,'at':" LONG_AGO "}]}");
  wait_for_count(router, "moving", 30); // the index has come along with its option
}

// Until the monitor's delete waits for a transaction that has written its document; returns its opid.
static int64_t hold_up_monitor(mongoc_client_t *shard, int number) {
  monitor(0, false);
  must(shard, "own", "{'insert':'held','documents':[{'_id':%d,'at':" LONG_AGO "}]}", number);
  must(shard, "own",
       "{'update':'held','updates':[{'q':{'_id':%d},'u':{'$set':{'n':1}}}]," HOLDER
       ",'txnNumber':{'$numberLong':'%d'},'startTransaction':true,'autocommit':false}",
       number, number);
  monitor(0, true);
  return process_await_operation(&cluster.shards[0], "'command.delete':'held'");
}

// In the middle of a command it is still the member's own work.
static void only_the_members_end_ends_the_monitor(void **state) {
  mongoc_client_t *shard = client_of(&cluster.shards[0]);
  must(shard, "own", "{'createIndexes':'held','indexes':[{'key':{'at':1},'name':'at','expireAfterSeconds':0}]}");
  must(shard, "admin", "{'killOp':1,'op':%lld}", (long long)hold_up_monitor(shard, 1));
  must(shard, "admin", "{'abortTransaction':1," HOLDER ",'txnNumber':{'$numberLong':'1'},'autocommit':false}");
  wait_for_pass(0);
  assert_int_equal(count_documents(shard, "own", "held", "{}"), 0);
  (void)hold_up_monitor(shard, 2);
  assert_int_equal(process_end(&cluster.shards[0], SIGTERM), 0);
  process_start(&cluster.shards[0]);
  mongoc_client_destroy(shard);
}

int main(void) {
  mongoc_init();
  const struct CMUnitTest tests[] = {
      cmocka_unit_test(only_what_has_expired),
      cmocka_unit_test(of_clustered_collections),
      cmocka_unit_test(while_its_range_moves),
      SLOW_ONLY(cmocka_unit_test(only_the_members_end_ends_the_monitor)),
  };
  int failed = cmocka_run_group_tests(tests, start, stop);
  mongoc_cleanup();
  return failed;
}
