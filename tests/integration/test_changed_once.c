// Each document is changed once, whatever moves while a statement is at work.
#include <pthread.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stdint.h>

#include <cmocka.h>

#include "tests/integration/raw.h"
#include "tests/support/case_filter.h"

#define SESSION "'lsid':{'id':{'$binary':{'base64':'AAAAAAAAQACAAAAAAAAAAQ==','subType':'04'}}}"

enum { DOCUMENTS = 10000, ROUNDS = 6, TWICE = 40 };

static struct cluster cluster;
static mongoc_client_t *router;

// once.c: [0, 10000) by k, the ten below 0 and those from 9000 on in chunks of their own.
static void fill(void) {
  must(router, "admin", "{'balancerStop':1}");
  must(router, "admin", "{'enableSharding':'once','primaryShard':'sh1'}");
  must(router, "admin", "{'shardCollection':'once.c','key':{'k':1}}");
  mongoc_collection_t *c = mongoc_client_get_collection(router, "once", "c");
  mongoc_bulk_operation_t *bulk = mongoc_collection_create_bulk_operation_with_opts(c, NULL);
  bson_t reply;
  bson_error_t error;
  for (int k = -10; k < DOCUMENTS; k++) {
    bson_t *doc = BCON_NEW("_id", BCON_INT32(k), "k", BCON_INT32(k), "n", BCON_INT32(0));
    mongoc_bulk_operation_insert(bulk, doc);
    bson_destroy(doc);
  }
  assert_true(mongoc_bulk_operation_execute(bulk, &reply, &error) != 0);
  bson_destroy(&reply);
  mongoc_bulk_operation_destroy(bulk);
  mongoc_collection_destroy(c);
  must(router, "admin", "{'split':'once.c','middle':{'k':0}}");
  must(router, "admin", "{'split':'once.c','middle':{'k':9000}}");
  must(router, "admin", "{'moveChunk':'once.c','find':{'k':9500},'to':'sh2','_waitForDelete':true}");
}

// Moves the outer chunks to and fro until told to stop.
static void *keep_moving(void *arg) {
  atomic_bool *stop = arg;
  mongoc_client_t *c = client_of(&cluster.routers[0]);
  for (int i = 0; !atomic_load(stop); i++) {
    const char *to = i % 4 < 2 ? "sh2" : "sh1";
    must(c, "admin", "{'moveChunk':'once.c','find':{'k':%d},'to':'%s','_waitForDelete':true}", i % 2 ? 9500 : -1, to);
  }
  mongoc_client_destroy(c);
  return NULL;
}

static void many_documents_while_chunks_move(void **state) {
  atomic_bool stop = false;
  pthread_t mover;
  assert_int_equal(pthread_create(&mover, NULL, keep_moving, &stop), 0);
  for (int round = 1; round <= ROUNDS; round++) {
    bson_t reply;
    must_answer(router, "once", &reply, "{'update':'c','updates':[{'q':{},'u':{'$inc':{'n':1}},'multi':true}]}");
    assert_int_equal(reply_i64(&reply, "n"), DOCUMENTS + 10);
    assert_int_equal(reply_i64(&reply, "nModified"), DOCUMENTS + 10);
    bson_destroy(&reply);
    must_answer(router, "once", &reply, "{'count':'c','query':{'n':%d}}", round);
    assert_int_equal(reply_i64(&reply, "n"), DOCUMENTS + 10);
    bson_destroy(&reply);
  }
  atomic_store(&stop, true);
  (void)pthread_join(mover, NULL);
}

// --- one write, sent twice ---

struct sender {
  const struct process *through;
  const char *command; // with a place for the txnNumber
  int txn;
  bool ok;
};

static void *send_write(void *arg) {
  struct sender *s = arg;
  struct raw r = raw_dial(s->through);
  bson_t reply;
  s->ok = raw_command(&r, "twice", &reply, "{%s,'txnNumber':{'$numberLong':'%d'}," SESSION "}", s->command, s->txn);
  bson_destroy(&reply);
  raw_close(&r);
  return NULL;
}

static int64_t count_of(const char *query) {
  bson_t reply;
  must_answer(router, "twice", &reply, "{'count':'c','query':%s}", query);
  int64_t n = reply_i64(&reply, "n");
  bson_destroy(&reply);
  return n;
}

// A client that lost its router repeats a write through another one, while the first still works on it. The filter says
// nothing of the shard key, so that any of the documents on two shards will do: one of them is changed.
static void one_write_twice(void **state) {
  static const char *const commands[] = {
      "'update':'c','updates':[{'q':{'n':0},'u':{'$inc':{'n':1}}}]",
      "'findAndModify':'c','query':{'n':0},'update':{'$inc':{'n':1}}",
      "'delete':'c','deletes':[{'q':{'n':0},'limit':1}]",
      "'findAndModify':'c','query':{'n':0},'remove':true",
      "'update':'c','updates':[{'q':{'up':1},'u':{'$inc':{'n':1}},'upsert':true}]",
  };
  must(router, "admin", "{'enableSharding':'twice','primaryShard':'sh1'}");
  must(router, "admin", "{'shardCollection':'twice.c','key':{'_id':'hashed'}}");
  for (int i = 0; i < TWICE; i++) {
    must(router, "twice", "{'delete':'c','deletes':[{'q':{},'limit':0}]}");
    must(router, "twice",
         "{'insert':'c','documents':[{'n':0},{'n':0},{'n':0},{'n':0},{'n':0},{'n':0},{'n':0},{'n':0}]}");
    struct sender s[2];
    pthread_t threads[2];
    for (int k = 0; k < 2; k++) {
      s[k] = (struct sender){.through = &cluster.routers[k], .command = commands[i % 5], .txn = 2000 + i};
      assert_int_equal(pthread_create(&threads[k], NULL, send_write, &s[k]), 0);
    }
    for (int k = 0; k < 2; k++) (void)pthread_join(threads[k], NULL);
    assert_true(s[0].ok && s[1].ok);
    assert_int_equal(count_of("{'n':0}"), i % 5 == 4 ? 8 : 7);
    assert_int_equal(count_of("{'n':1}"), i % 5 == 2 || i % 5 == 3 ? 0 : 1);
  }
}

// --- what the answer says ---

static void bulk_writes_tell_what_they_did(void **state) {
  bson_t reply;
  must_answer(
      router, "admin", &reply,
      "{'bulkWrite':1,'ordered':false,'nsInfo':[{'ns':'bulk.c'},{'ns':'bulk.system.views'}],'ops':["
      "{'insert':0,'document':{'_id':1}},{'insert':1,'document':{'_id':2}},{'insert':0,'document':{'_id':3}}]}");
  assert_int_equal(reply_i64(&reply, "nInserted"), 2);
  assert_int_equal(reply_i64(&reply, "nErrors"), 1);
  assert_int_equal(reply_i64(&reply, "cursor.firstBatch.1.idx"), 1);
  assert_int_equal(reply_i64(&reply, "cursor.firstBatch.1.code"), 73);
  bson_destroy(&reply);
  // A database that cannot be: nothing is written.
  assert_int_equal(must_fail(router, "admin",
                             "{'bulkWrite':1,'ordered':false,'nsInfo':[{'ns':'bulk.c'},{'ns':'Bulk.c'}],'ops':["
                             "{'insert':0,'document':{'_id':4}},{'insert':1,'document':{'_id':2}}]}"),
                   13297);
  must_answer(router, "bulk", &reply, "{'count':'c'}");
  assert_int_equal(reply_i64(&reply, "n"), 2);
  bson_destroy(&reply);
}

static void check_error(int code, const char *command) {
  bson_t reply;
  must_answer(router, "once", &reply, "{%s}", command);
  assert_int_equal(reply_i64(&reply, "writeErrors.0.code"), code);
  assert_int_equal(reply_i64(&reply, "n"), 0);
  bson_destroy(&reply);
}

static void errors_of_several_shards(void **state) {
  check_error(9, "'update':'c','updates':[{'q':{'_id':1},'u':{'$bad':1}}]");
  check_error(2, "'update':'c','updates':[{'q':{},'u':{'$set':{'x':1}},'multi':true,'hint':'none'}]");
  check_error(54, "'update':'c','updates':[{'q':{'k':1},'u':{'$set':{'k':[1]}}}]");
  check_error(20, "'update':'c','updates':[{'q':{'k':9999999},'u':{'b':1},'upsert':true}]");
}

// What a router sends when other ranges are done: a shard changes the documents of those that are left.
static void only_what_is_left(void **state) {
  static const char *const statements[] = {"'update':'c','updates':[{'q':{},'u':{'$set':{'left':1}},'multi':true",
                                           "'delete':'c','deletes':[{'q':{'left':1},'limit':0"};
  struct raw r = raw_dial(&cluster.shards[0]);
  for (int i = 0; i < 2; i++) {
    bson_t reply;
    assert_true(raw_command(&r, "once", &reply,
                            "{%s,'onlyRanges':[" // k from 100 to 200, as keys are encoded
                            "{'min':{'$binary':{'base64':'D0BZAAAAAAAAAQ==','subType':'00'}},"
                            "'max':{'$binary':{'base64':'D0BpAAAAAAAAAQ==','subType':'00'}}}]}],"
                            // the version that any shard takes
                            "'shardVersion':{'e':{'$oid':'00000000ffffffffffffffff'},"
                            "'t':{'$timestamp':{'t':4294967295,'i':4294967295}},'v':{'$timestamp':{'t':0,'i':0}}}}",
                            statements[i]));
    assert_int_equal(reply_i64(&reply, "n"), 100);
    bson_destroy(&reply);
  }
  raw_close(&r);
  bson_t reply;
  must_answer(router, "once", &reply, "{'count':'c','query':{'k':{'$gte':100,'$lt':200}}}");
  assert_int_equal(reply_i64(&reply, "n"), 0);
  bson_destroy(&reply);
  for (int k = 100; k < 200; k++) must(router, "once", "{'insert':'c','documents':[{'_id':%d,'k':%d,'n':0}]}", k, k);
}

// The new document has no k, and belongs to the first chunk.
static void upserts_to_another_shard(void **state) {
  struct raw r = raw_dial(&cluster.routers[0]);
  bson_t reply;
  for (int i = 0; i < 2; i++) { // the second time it is a repetition
    assert_true(raw_command(&r, "once", &reply,
                            "{'update':'c','updates':[{'q':{'_id':-77,'k':9999999},'u':{'b':1},'upsert':true}],"
                            "'txnNumber':{'$numberLong':'1000'}," SESSION "}"));
    assert_int_equal(reply_i64(&reply, "n"), 1);
    assert_int_equal(reply_i64(&reply, "upserted.0._id"), -77);
    bson_destroy(&reply);
  }
  assert_true(raw_command(&r, "once", &reply,
                          "{'findAndModify':'c','query':{'_id':-78,'k':9999999},'update':{'b':1},'upsert':true,"
                          "'txnNumber':{'$numberLong':'1001'}," SESSION "}"));
  assert_int_equal(reply_i64(&reply, "lastErrorObject.upserted"), -78);
  bson_destroy(&reply);
  raw_close(&r);
  must_answer(router, "once", &reply, "{'count':'c','query':{'b':1}}");
  assert_int_equal(reply_i64(&reply, "n"), 2);
  bson_destroy(&reply);
  must(router, "once", "{'delete':'c','deletes':[{'q':{'b':1},'limit':0}]}");
}

static int start(void **state) {
  cluster_start(&cluster, 2, 2, "");
  router = client_of(&cluster.routers[0]);
  fill();
  return 0;
}

static int stop(void **state) {
  mongoc_client_destroy(router);
  cluster_stop(&cluster);
  return 0;
}

int main(void) {
  const struct CMUnitTest tests[] = {
      cmocka_unit_test(errors_of_several_shards), cmocka_unit_test(upserts_to_another_shard),
      cmocka_unit_test(only_what_is_left),        cmocka_unit_test(bulk_writes_tell_what_they_did),
      cmocka_unit_test(one_write_twice),          SLOW_ONLY(cmocka_unit_test(many_documents_while_chunks_move)),
  };
  return cmocka_run_group_tests(tests, start, stop);
}
