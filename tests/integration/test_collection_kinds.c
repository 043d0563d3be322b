// Views, capped and collated collections where several daemons are needed: transactions, cursors, another primary
// shard.
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>
#include <pthread.h>

#include "common/bson/doc.h"
#include "tests/support/harness.h"

enum { LONG_MS = 20000, POSITION_LOST = 136, NOT_ON_VIEWS = 166 };

static struct cluster cluster;
static mongoc_client_t *router;

static int set_up(void **state) {
  cluster_start(&cluster, 2, 1, "");
  router = client_of(&cluster.routers[0]);
  must(router, "admin", "{'enableSharding':'kinds','primaryShard':'sh1'}");
  return 0;
}

static int tear_down(void **state) {
  mongoc_client_destroy(router);
  cluster_stop(&cluster);
  return 0;
}

// The _ids of a batch, as "1 2 3".
static void ids_of(const bson_t *reply, const char *batch, char *out, size_t size) {
  bson_iter_t it, list, id;
  size_t len = 0;
  *out = 0;
  assert_true(bson_iter_init(&it, reply) && bson_iter_find_descendant(&it, batch, &list));
  assert_true(bson_iter_recurse(&list, &it));
  while (bson_iter_next(&it)) {
    assert_true(bson_iter_recurse(&it, &id) && bson_iter_find(&id, "_id"));
    len += (size_t)snprintf(out + len, size - len, "%s%d", len ? " " : "", (int)iter_i64(&id));
  }
}

static void natural(const char *coll, const char *expected) {
  char ids[200];
  bson_t reply;
  must_answer(router, "kinds", &reply, "{'find':'%s','sort':{'$natural':1}}", coll);
  ids_of(&reply, "cursor.firstBatch", ids, sizeof ids);
  assert_string_equal(ids, expected);
  bson_destroy(&reply);
}

// --- views ---

// Each leads to the one before in five ways: nobody goes all of them.
static void views_of_views(void **state) {
#define LOOKUP "{'$lookup':{'from':'v%d','localField':'a','foreignField':'a','as':'x'}}"
  must(router, "ways", "{'create':'v0'}");
  for (int i = 0; i < 15; i++)
    must(router, "ways", "{'create':'v%d','viewOn':'v%d','pipeline':[" LOOKUP "," LOOKUP "," LOOKUP "," LOOKUP "]}",
         i + 1, i, i, i, i, i);
  assert_int_equal(must_fail(router, "ways", "{'collMod':'v1','viewOn':'v15','pipeline':[]}"), ERR_GraphContainsCycle);
}

static void views_in_transactions(void **state) {
  static const char *const in = "'lsid':{'id':{'$binary':{'base64':'AAAAAAAAAAAAAAAAAAAAAQ==','subType':'04'}}},"
                                "'txnNumber':{'$numberLong':'1'},'autocommit':false";
  bson_t reply;
  must(router, "kinds", "{'insert':'c','documents':[{'_id':1,'a':1},{'_id':2,'a':2},{'_id':3,'a':2}]}");
  must(router, "kinds", "{'create':'v','viewOn':'c','pipeline':[{'$match':{'a':2}}]}");
  must_answer(router, "kinds", &reply, "{'find':'v','batchSize':1,'startTransaction':true,%s}", in);
  long long id = (long long)reply_i64(&reply, "cursor.id");
  bson_destroy(&reply);
  must(router, "kinds", "{'getMore':{'$numberLong':'%lld'},'collection':'v',%s}", id, in);
  must(router, "kinds", "{'insert':'c','documents':[{'_id':4,'a':2}],%s}", in);
  must_answer(router, "kinds", &reply, "{'aggregate':'v','pipeline':[{'$count':'n'}],'cursor':{},%s}", in);
  assert_int_equal(reply_i64(&reply, "cursor.firstBatch.0.n"), 3); // its own document, too
  bson_destroy(&reply);
  must(router, "admin", "{'commitTransaction':1,%s}", in);
  assert_int_equal(count_documents(router, "kinds", "v", "{}"), 3);
}

// A member that is asked itself reads its views, too.
static void views_on_a_member(void **state) {
  mongoc_client_t *member = client_of(&cluster.shards[0]);
  bson_t reply;
  char ids[50];
  must_answer(member, "kinds", &reply, "{'find':'v','batchSize':1,'sort':{'_id':1}}");
  long long id = (long long)reply_i64(&reply, "cursor.id");
  bson_destroy(&reply);
  must_answer(member, "kinds", &reply, "{'getMore':{'$numberLong':'%lld'},'collection':'v'}", id);
  ids_of(&reply, "cursor.nextBatch", ids, sizeof ids);
  assert_string_equal(ids, "3 4");
  bson_destroy(&reply);
  assert_int_equal(must_fail(member, "kinds", "{'createIndexes':'v','indexes':[{'key':{'a':1},'name':'a'}]}"),
                   NOT_ON_VIEWS);
  assert_int_equal(must_fail(router, "kinds", "{'aggregate':'v','pipeline':[{'$changeStream':{}}],'cursor':{}}"),
                   NOT_ON_VIEWS);
  mongoc_client_destroy(member);
}

// --- capped collections ---

static void *insert_later(void *arg) {
  mongoc_client_t *c = client_of(&cluster.routers[0]);
  (void)process_await_operation(&cluster.routers[0], "'command.collection':'log'");
  must(c, "kinds", "{'insert':'log','documents':[{'_id':4}]}");
  mongoc_client_destroy(c);
  return NULL;
}

static void capped_ones_are_followed(void **state) {
  bson_t reply;
  pthread_t later;
  must(router, "kinds", "{'create':'log','capped':true,'size':100000,'max':3}");
  must(router, "kinds", "{'insert':'log','documents':[{'_id':1},{'_id':3}]}");
  must_answer(router, "kinds", &reply, "{'find':'log','tailable':true,'awaitData':true}");
  long long id = (long long)reply_i64(&reply, "cursor.id");
  assert_true(id > 0);
  bson_destroy(&reply);
  int64_t from = now_ms();
  assert_int_equal(pthread_create(&later, NULL, insert_later, NULL), 0);
  must_answer(router, "kinds", &reply, "{'getMore':{'$numberLong':'%lld'},'collection':'log','maxTimeMS':%d}", id,
              LONG_MS);
  assert_true(now_ms() - from < LONG_MS);
  assert_int_equal(reply_i64(&reply, "cursor.nextBatch.0._id"), 4);
  bson_destroy(&reply);
  pthread_join(later, NULL);
  must(router, "kinds", "{'insert':'log','documents':[{'_id':9},{'_id':2},{'_id':8},{'_id':5}]}");
  assert_int_equal(
      must_fail(router, "kinds", "{'getMore':{'$numberLong':'%lld'},'collection':'log','maxTimeMS':%d}", id, LONG_MS),
      POSITION_LOST); // what it stood on has gone, and maybe more
  natural("log", "2 8 5");
}

enum { WRITERS = 4, EACH = 10 };

static void *fill(void *arg) {
  mongoc_client_t *c = client_of(&cluster.routers[0]);
  for (int i = 0; i < EACH; i++)
    must(c, "kinds", "{'insert':'ring','documents':[{'_id':%d},{'_id':%d}]}", *(int *)arg + 2 * i,
         *(int *)arg + 2 * i + 1);
  mongoc_client_destroy(c);
  return NULL;
}

static void capped_ones_have_many_writers(void **state) {
  pthread_t threads[WRITERS];
  int from[WRITERS];
  must(router, "kinds", "{'create':'ring','capped':true,'size':100000,'max':5}");
  for (int i = 0; i < WRITERS; i++) {
    from[i] = 1000 * i;
    assert_int_equal(pthread_create(&threads[i], NULL, fill, &from[i]), 0);
  }
  for (int i = 0; i < WRITERS; i++) pthread_join(threads[i], NULL);
  assert_int_equal(count_documents(router, "kinds", "ring", "{}"), 5);
}

// --- another primary shard ---

static void all_move_with_the_database(void **state) {
  must(router, "kinds", "{'create':'words','collation':{'locale':'en','strength':2}}");
  must(router, "kinds", "{'insert':'words','documents':[{'_id':'A','s':'x'},{'_id':'b','s':'X'}]}");
  must(router, "kinds", "{'createIndexes':'words','indexes':[{'key':{'s':1},'name':'s'}]}");
  for (int round = 0; round < 2; round++) {
    must(router, "admin", "{'movePrimary':'kinds','to':'%s'}", round ? "sh1" : "sh2");
    natural("log", "2 8 5");
    assert_int_equal(count_documents(router, "kinds", "v", "{}"), round ? 1 : 3);
    assert_int_equal(count_documents(router, "kinds", "words", "{\"_id\":\"a\"}"), 1);
    assert_int_equal(count_documents(router, "kinds", "words", "{\"s\":\"x\"}"), 2);
    must(router, "kinds", "{'collMod':'v','viewOn':'c','pipeline':[{'$match':{'a':1}}]}");
  }
  must(router, "kinds", "{'insert':'log','documents':[{'_id':6}]}");
  natural("log", "8 5 6");
}

int main(void) {
  const struct CMUnitTest tests[] = {
      cmocka_unit_test(views_of_views),
      cmocka_unit_test(views_in_transactions),
      cmocka_unit_test(views_on_a_member),
      cmocka_unit_test(capped_ones_are_followed),
      cmocka_unit_test(capped_ones_have_many_writers),
      cmocka_unit_test(all_move_with_the_database),
  };
  return cmocka_run_group_tests_name("integration/collection_kinds", tests, set_up, tear_down);
}
