// $out and $merge on a replica set that is reached without a router: at its primary, and at a secondary.
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "common/base/error.h"
#include "tests/integration/sets.h"

enum { DOCUMENTS = 1500 }; // more than a batch

#define AGGREGATE "{'aggregate':'c','cursor':{},'writeConcern':{'w':2},'pipeline':[%s]}"

static struct set_cluster cluster;

static int start(void **state) {
  *state = &cluster;
  set_cluster_start(&cluster, 2, "");
  return 0;
}

static bool has_leftover(mongoc_client_t *c, const char *db) {
  bson_t reply;
  must_answer(c, db, &reply, "{'listCollections':1,'filter':{'name':{'$gt':'tmp.','$lt':'tmq'}}}");
  bool any = bson_has_field(&reply, "cursor.firstBatch.0");
  bson_destroy(&reply);
  return any;
}

static void write_through(const struct process *member, const char *db) {
  mongoc_client_t *c = client_of(member), *primary = client_of(set_primary(&cluster.shards[0]));
  must(c, db,
       "{'aggregate':1,'cursor':{},'writeConcern':{'w':2},'pipeline':[{'$documents':[{'n':{'$range':[0,%d]}}]},"
       "{'$unwind':'$n'},{'$out':'c'}]}",
       DOCUMENTS);
  must(primary, db, "{'createIndexes':'o','indexes':[{'key':{'n':1},'name':'n','unique':true}]}");
  must(c, db, "{'explain':{'aggregate':'c','cursor':{},'pipeline':[{'$out':'o'}]}}");
  assert_int_equal(count_documents(primary, db, "o", "{}"), 0);
  must(c, db, AGGREGATE, "{'$match':{'n':{'$lt':10}}},{'$out':'o'}");
  // One that fails, by the index that was kept, leaves the target as it was, and nothing else.
  assert_int_equal(must_fail(c, db, AGGREGATE, "{'$set':{'n':1}},{'$out':'o'}"), ERR_DuplicateKey);
  assert_int_equal(count_documents(primary, db, "o", "{}"), 10);
  WAIT_UNTIL(!has_leftover(primary, db));

  must(c, db, AGGREGATE, "{'$limit':20},{'$merge':{'into':'o','on':'n','whenMatched':[{'$set':{'m':'$$new.n'}}]}}");
  must(c, db, AGGREGATE, "{'$limit':30},{'$merge':'o'}");
  assert_int_equal(count_documents(primary, db, "o", "{}"), 30);
  assert_int_equal(count_documents(primary, db, "o", "{\"m\": {\"$gte\": 0}}"), 10);
  assert_int_equal(must_fail(c, db, AGGREGATE, "{'$merge':{'into':'o','on':'m'}}"), 51183);
  must(c, db, AGGREGATE, "{'$set':{'m':1}},{'$out':'c'}");
  assert_int_equal(count_documents(primary, db, "c", "{\"m\": 1}"), DOCUMENTS);
  mongoc_client_destroy(c);
  mongoc_client_destroy(primary);
}

static void at_the_primary(void **state) {
  write_through(set_primary(&cluster.shards[0]), "first");
}

static void at_a_secondary(void **state) {
  write_through(set_secondary(&cluster.shards[0], 0), "second");
}

int main(void) {
  const struct CMUnitTest tests[] = {cmocka_unit_test(at_the_primary), cmocka_unit_test(at_a_secondary)};
  return cmocka_run_group_tests(tests, start, set_cluster_teardown);
}
