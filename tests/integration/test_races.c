// Two who do the same at the same moment.
#include <pthread.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stdint.h>

#include <cmocka.h>

#include "tests/support/harness.h"

enum { CALLERS = 8 };

static struct process shard;

static void *become_shard(void *arg) {
  mongoc_client_t *c = client_of(&shard);
  must(c, "admin",
       "{'_addShard':1,'shardIdentity':{'shardName':'sh1','clusterId':{'$oid':'65f000000000000000000001'},"
       "'configsvrConnectionString':'cfg/127.0.0.1:1'}}");
  mongoc_client_destroy(c);
  return NULL;
}

// Routers that start together add the same shards. The first of them creates the collection of the identity, the
// others must not put theirs beside it.
static void one_identity(void **state) {
  char folder[256];
  pthread_t callers[CALLERS];
  folder_make(folder);
  member_start(&shard, folder, "shardd", "sh1", "");
  for (int i = 0; i < CALLERS; i++) assert_int_equal(pthread_create(&callers[i], NULL, become_shard, NULL), 0);
  for (int i = 0; i < CALLERS; i++) (void)pthread_join(callers[i], NULL);
  mongoc_client_t *c = client_of(&shard);
  bson_t reply;
  must_answer(c, "admin", &reply, "{'validate':'system.version'}");
  assert_int_equal(reply_i64(&reply, "nrecords"), 2); // the identity and the compatibility version
  assert_int_equal(reply_i64(&reply, "keysPerIndex._id_"), 2);
  bson_destroy(&reply);
  mongoc_client_destroy(c);
  assert_int_equal(process_end(&shard, SIGTERM), 0);
  folder_remove(folder);
}

// A router that starts again while one of the shards that it was told to add is down serves the others.
static void router_without_a_shard(void **state) {
  struct cluster c;
  cluster_start(&c, 2, 1, "");
  (void)process_end(&c.shards[1], SIGKILL);
  (void)process_end(&c.routers[0], SIGKILL);
  process_start(&c.routers[0]);
  mongoc_client_t *client = client_of(&c.routers[0]);
  must(client, "admin", "{'enableSharding':'up','primaryShard':'sh1'}");
  must(client, "up", "{'insert':'c','documents':[{'_id':1}]}");
  mongoc_client_destroy(client);
  cluster_stop(&c);
}

static void a_router_adds_no_removed_shard(void **state) {
  struct cluster c;
  cluster_start(&c, 2, 1, "");
  mongoc_client_t *client = client_of(&c.routers[0]);
  for (int i = 0; i < 2; i++) must(client, "admin", "{'removeShard':'sh2'}");
  mongoc_client_destroy(client);
  (void)process_end(&c.routers[0], SIGKILL);
  process_start(&c.routers[0]);
  client = client_of(&c.routers[0]);
  assert_int_equal(count_documents(client, "config", "shards", "{}"), 1);
  must(client, "admin", "{'addShard':'sh2/127.0.0.1:%d'}", c.shards[1].port);
  mongoc_client_destroy(client);
  cluster_stop(&c);
}

static void the_end_of_a_move_overtakes_its_start(void **state) {
  static const char *const which = "'sessionId':'s','uuid':{'$uuid':'00112233-4455-4677-8899-aabbccddeeff'}";
  struct cluster c;
  cluster_start(&c, 1, 1, "");
  mongoc_client_t *recipient = client_of(&c.shards[0]);
  must(recipient, "admin", "{'_recvChunkReleaseCritSec':'d.c',%s,'decision':'aborted'}", which);
  assert_int_equal(must_fail(recipient, "admin",
                             "{'_recvChunkStart':'d.c',%s,'from':'sh1','fromShardName':'sh1',"
                             "'min':{'k':0},'max':{'k':1},'shardKeyPattern':{'k':1}}",
                             which),
                   11601);
  mongoc_client_destroy(recipient);
  cluster_stop(&c);
}

int main(void) {
  const struct CMUnitTest tests[] = {cmocka_unit_test(one_identity), cmocka_unit_test(router_without_a_shard),
                                     cmocka_unit_test(a_router_adds_no_removed_shard),
                                     cmocka_unit_test(the_end_of_a_move_overtakes_its_start)};
  mongoc_init();
  int failed = cmocka_run_group_tests(tests, NULL, NULL);
  mongoc_cleanup();
  return failed;
}
