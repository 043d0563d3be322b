// Names that are used again: what belonged to the earlier life of a collection or a shard does nothing to the next one.
#include <pthread.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stddef.h>
#include <stdint.h>
#include <signal.h>
#include <string.h>

#include <cmocka.h>

#include "tests/support/harness.h"

static struct cluster cluster;
static atomic_bool over;

static int start(void **state) {
  cluster_start(&cluster, 2, 2, "--setParameter orphanCleanupDelaySecs=0");
  mongoc_client_t *c = client_of(&cluster.routers[0]);
  must(c, "admin", "{'balancerStop':1}");
  must(c, "admin", "{'enableSharding':'again','primaryShard':'sh1'}");
  mongoc_client_destroy(c);
  return 0;
}

static int stop(void **state) {
  cluster_stop(&cluster);
  return 0;
}

// --- a collection ---

// It is dropped and sharded anew without end, through one router, while another one writes into it: the placement is
// stale in every attempt, and still every statement gets through.
static void *drop_and_shard(void *arg) {
  mongoc_client_t *c = client_of(&cluster.routers[0]);
  atomic_int *rounds = arg;
  while (!atomic_load(&over)) {
    bson_t reply;
    (void)command(c, "again", &reply, "{'drop':'c'}");
    bson_destroy(&reply);
    *rounds += command(c, "admin", &reply, "{'shardCollection':'again.c','key':{'_id':1}}");
    bson_destroy(&reply);
  }
  mongoc_client_destroy(c);
  return NULL;
}

static void insert_meanwhile(void **state) {
  pthread_t thread;
  atomic_int rounds = 0;
  int inserted = 0;
  mongoc_client_t *c = client_of(&cluster.routers[1]);
  assert_int_equal(pthread_create(&thread, NULL, drop_and_shard, &rounds), 0);
  for (int goal = 1; goal <= test_rounds(20, 300); goal++) {
    for (int64_t end = now_ms() + WAIT_LIMIT_MS; atomic_load(&rounds) < goal; inserted++) {
      assert_true(now_ms() < end); // the pauses of WAIT_WHILE() would make the race rare
      must(c, "again", "{'insert':'c','documents':[{'_id':%d}]}", inserted);
    }
  }
  atomic_store(&over, true);
  (void)pthread_join(thread, NULL);
  print_message("%d inserts while it was made %d times\n", inserted, atomic_load(&rounds));
  mongoc_client_destroy(c);
}

// --- a shard ---

static bool removed(mongoc_client_t *c, const char *shard) {
  bson_t reply;
  bson_iter_t it;
  must_answer(c, "admin", &reply, "{'removeShard':'%s'}", shard);
  bool done = bson_iter_init_find(&it, &reply, "state") && !strcmp(bson_iter_utf8(&it, NULL), "completed");
  bson_destroy(&reply);
  return done;
}

static void drain_and_remove(mongoc_client_t *c, const char *shard) {
  must(c, "admin", "{'balancerStart':1}");
  WAIT_UNTIL(removed(c, shard));
  must(c, "admin", "{'balancerStop':1}");
}

// A shard is drained, removed, emptied and added again while it still has a range to delete, and gets that range back.
static void an_old_deletion_spares_new_documents(void **state) {
  enum { DELAY_SECS = 3 };
  mongoc_client_t *c = client_of(&cluster.routers[0]), *sh2 = client_of(&cluster.shards[1]);
  must(c, "admin", "{'shardCollection':'again.d','key':{'k':1}}");
  must(c, "again", "{'insert':'d','documents':[{'k':1},{'k':2},{'k':3}]}");
  must(c, "admin", "{'moveChunk':'again.d','find':{'k':1},'to':'sh2','_waitForDelete':true}");
  must(sh2, "admin", "{'setParameter':1,'orphanCleanupDelaySecs':%d}", DELAY_SECS);
  must(c, "admin", "{'moveChunk':'again.d','find':{'k':1},'to':'sh1'}");
  drain_and_remove(c, "sh2");
  must(sh2, "again", "{'dropDatabase':1}");
  must(c, "admin", "{'addShard':'sh2/127.0.0.1:%d'}", cluster.shards[1].port);
  must(c, "admin", "{'moveChunk':'again.d','find':{'k':1},'to':'sh2'}");
  wait_ms(DELAY_SECS * 1000 + 500);
  assert_int_equal(count_documents(c, "again", "d", "{}"), 3);
  must(sh2, "admin", "{'setParameter':1,'orphanCleanupDelaySecs':0}");
  mongoc_client_destroy(sh2);
  mongoc_client_destroy(c);
}

static void adopted_from(mongoc_client_t *sh2, const char *donor, const char *id) {
  must(sh2, "config",
       "{'insert':'migrationRecipients','documents':[{'_id':{'$binary':{'base64':'%s','subType':'04'}},'nss':'again.d',"
       "'migrationSessionId':'%s','range':{'min':{'k':1},'max':{'k':2}},'donorShardIdForLoggingPurposesOnly':'%s',"
       "'lsid':{'id':{'$binary':{'base64':'%s','subType':'04'}}},'txnNumber':0}]}",
       id, id, donor, id);
}

// Ranges that were adopted wait for the word of a donor that is no shard any more, and of one that has forgotten the
// move: the config server tells who owns them.
static void a_word_that_never_comes(void **state) {
  mongoc_client_t *c = client_of(&cluster.routers[0]), *sh2 = client_of(&cluster.shards[1]);
  adopted_from(sh2, "gone", "AAAAAAAAAAAAAAAAAAAAAQ==");
  adopted_from(sh2, "sh1", "AAAAAAAAAAAAAAAAAAAAAg==");
  must(c, "admin", "{'moveChunk':'again.d','find':{'k':1},'to':'sh1','_waitForDelete':true}");
  must(c, "admin",
       "{'moveChunk':'again.d','find':{'k':1},'to':'sh2','_waitForDelete':true}"); // its end looks for others
  WAIT_UNTIL(count_documents(sh2, "config", "migrationRecipients", "{}") == 0);
  mongoc_client_destroy(sh2);
  mongoc_client_destroy(c);
}

// A change of the catalog blocks a collection on a shard that is removed before it is let go, and added again.
static void a_block_that_nobody_ends(void **state) {
  mongoc_client_t *c = client_of(&cluster.routers[0]), *sh2 = client_of(&cluster.shards[1]);
  must(sh2, "admin",
       "{'_shardsvrParticipantBlock':'again.e','blockType':'ReadsAndWrites',"
       "'reason':'dropCollection/01234567-89ab-cdef-0123-456789abcdef'}");
  must(c, "admin", "{'shardCollection':'again.e','key':{'k':1}}");
  must(c, "again", "{'drop':'e','maxTimeMS':60000}");
  assert_int_equal(count_documents(sh2, "config", "collection_critical_sections", "{}"), 0);
  mongoc_client_destroy(sh2);
  mongoc_client_destroy(c);
}

// The name of a removed shard is given to another set, while the old one still runs. A router that was idle meanwhile
// writes to the new one.
static void a_name_is_given_away(void **state) {
  struct process other;
  mongoc_client_t *c = client_of(&cluster.routers[0]), *idle = client_of(&cluster.routers[1]);
  assert_int_equal(count_documents(idle, "again", "d", "{}"), 3);
  drain_and_remove(c, "sh2");
  member_start(&other, cluster.folder, "shardd", "other", "");
  must(c, "admin", "{'addShard':'other/127.0.0.1:%d','name':'sh2'}", other.port);
  must(c, "admin", "{'moveChunk':'again.d','find':{'k':1},'to':'sh2'}");
  must(idle, "again", "{'insert':'d','documents':[{'k':4}]}");
  mongoc_client_t *direct = client_of(&other);
  assert_int_equal(count_documents(direct, "again", "d", "{}"), 4);
  mongoc_client_destroy(direct);
  mongoc_client_destroy(idle);
  mongoc_client_destroy(c);
  assert_int_equal(process_end(&other, SIGTERM), 0);
}

int main(void) {
  const struct CMUnitTest tests[] = {
      cmocka_unit_test(insert_meanwhile), cmocka_unit_test(an_old_deletion_spares_new_documents),
      cmocka_unit_test(a_word_that_never_comes), cmocka_unit_test(a_block_that_nobody_ends),
      cmocka_unit_test(a_name_is_given_away)};
  return cmocka_run_group_tests(tests, start, stop);
}
