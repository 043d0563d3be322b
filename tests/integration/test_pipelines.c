// Pipelines on a cluster: how much leaves the shards, what explain tells, and sorts and groups that go to disk.
#include <glob.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/stat.h>

#include <cmocka.h>

#include "common/bson/doc.h"
#include "tests/support/harness.h"

enum { DOCUMENTS = 4000, DAEMONS = 3 };

#define SORT "{'$sort':{'n':1}}"
#define GROUP "{'$group':{'_id':'$g','n':{'$sum':'$n'}}}"
#define LIMIT "{'$limit':5}"

static struct cluster cluster;
static struct process *const processes[DAEMONS] = {&cluster.shards[0], &cluster.shards[1], &cluster.routers[0]};
static mongoc_client_t *clients[DAEMONS], *router;

static int start(void **state) {
  cluster_start(&cluster, 2, 1, "");
  for (int i = 0; i < DAEMONS; i++) router = clients[i] = client_of(processes[i]);
  must(router, "admin", "{'balancerStop':1}");
  must(router, "admin", "{'shardCollection':'d.c','key':{'_id':'hashed'}}");
  must(router, "d",
       "{'aggregate':1,'cursor':{},'pipeline':[{'$documents':[{'_id':{'$range':[0,%d]}}]},{'$unwind':'$_id'},{'$set':"
       "{'g':{'$mod':['$_id',100]},'n':{'$mod':[{'$multiply':['$_id',37]},%d]},'pad':'%02000d'}},"
       "{'$merge':{'into':'c','whenMatched':'fail'}}]}",
       DOCUMENTS, DOCUMENTS, 0);
  return 0;
}

static int stop(void **state) {
  for (int i = 0; i < DAEMONS; i++) mongoc_client_destroy(clients[i]);
  cluster_stop(&cluster);
  return 0;
}

// --- what leaves the shards ---

// *own: what the replies to this question add.
static int64_t sent_by_shards(int64_t *own) {
  int64_t sum = *own = 0;
  for (int i = 0; i < cluster.n_shards; i++) {
    bson_t reply;
    must_answer(clients[i], "admin", &reply, "{'serverStatus':1}");
    sum += reply_i64(&reply, "network.bytesOut");
    *own += reply.len;
    bson_destroy(&reply);
  }
  return sum;
}

static void no_more_leaves_the_shards_than_in_mongodb(void **state) {
  // The bytes of the shards' replies in MongoDB 8.0.23, for the same documents.
  static const struct {
    const char *stages;
    int64_t bytes;
  } rows[] = {
      {SORT "," LIMIT, 21440},
      {"{'$match':{'g':{'$lt':40}}}," GROUP "," SORT "," LIMIT, 5190},
      {SORT ",{'$project':{'g':1}}," LIMIT, 1270},
      {SORT ",{'$match':{'g':1}}", 83350},
      {"{'$facet':{'a':[{'$count':'n'}],'b':[{'$match':{'g':1}},{'$count':'n'}]}}", 70590},
      {SORT ",{'$group':{'_id':'$g','n':{'$first':'$n'}}}", 186590},
      {SORT ",{'$group':{'_id':'$g','n':{'$push':'$n'}}}", 186590},
      {"{'$sample':{'size':5}}", 21660},
      {GROUP ",{'$match':{'_id':1}}", 918},
  };
  for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
    int64_t bytes = INT64_MAX, own;
    for (int tries = 0; tries < 20 && bytes > rows[i].bytes; tries++) { // answers to monitors may come between
      int64_t before = sent_by_shards(&own);
      before += own;
      must(router, "d", "{'aggregate':'c','cursor':{},'pipeline':[%s]}", rows[i].stages);
      bytes = sent_by_shards(&own) - before;
    }
    print_message("%7lld of %7lld bytes: %s\n", (long long)bytes, (long long)rows[i].bytes, rows[i].stages);
    assert_in_range(bytes, 100, rows[i].bytes);
  }
}

static void half_a_facet_hides_no_cycle_of_views(void **state) {
  assert_int_equal(
      must_fail(router, "d",
                "{'create':'v','viewOn':'c','pipeline':[{'$_internalFacetMerge':{'a':[{'$unionWith':'v'}]}}]}"),
      ERR_GraphContainsCycle);
}

// --- explain ---

// The sum over both shards of a number in what they tell.
static int64_t explained(const char *stages, const char *path) {
  bson_t reply;
  char full[128];
  int64_t sum = 0;
  must_answer(router, "d", &reply, "{'explain':{'aggregate':'c','cursor':{},'pipeline':[%s]}}", stages);
  for (int i = 1; i <= cluster.n_shards; i++) {
    (void)snprintf(full, sizeof full, "shards.sh%d.%s", i, path);
    sum += reply_i64(&reply, full);
  }
  bson_destroy(&reply);
  return sum;
}

static void explain_tells_what_each_stage_did(void **state) {
  const char *stages = "{'$set':{'t':[1,2,3]}},{'$unwind':'$t'},{'$match':{'g':7,'t':{'$gt':1}}}," GROUP;
  must(router, "d", "{'createIndexes':'c','indexes':[{'key':{'g':1},'name':'g'}]}");
  assert_int_equal(explained(stages, "stages.0.$cursor.executionStats.totalDocsExamined"), 40);
  assert_int_equal(explained(stages, "stages.0.$cursor.executionStats.nReturned"), 40);
  assert_int_equal(explained(stages, "stages.1.nReturned"), 40);
  assert_int_equal(explained(stages, "stages.2.nReturned"), 120);
  assert_int_equal(explained(stages, "stages.3.nReturned"), 80);
  assert_int_equal(explained(stages, "stages.4.nReturned"), 2);
  assert_int_equal(explained(stages, "stages.4.usedDisk"), 0);
  assert_int_equal(explained(SORT ",{'$project':{'g':1}}," LIMIT, "executionStats.nReturned"), 10);
  assert_int_equal(explained(SORT "," LIMIT, "queryPlanner.winningPlan.limitAmount"), 10);
  bson_t reply;
  must_answer(router, "d", &reply, "{'aggregate':1,'explain':true,'pipeline':[{'$documents':[]}," LIMIT "]}");
  assert_int_equal(reply_i64(&reply, "mongos.stages.1.$limit"), 5);
  assert_int_equal(strlen(doc_str(&reply, "queryShapeHash", "")), 64);
  bson_destroy(&reply);
}

// --- the disk ---

static void set_everywhere(const char *name, const char *value) {
  for (int i = 0; i < DAEMONS; i++) must(clients[i], "admin", "{'setParameter':1,'%s':%s}", name, value);
}

static int little_memory(void **state) {
  set_everywhere("internalQueryMaxBlockingSortMemoryUsageBytes", "1000000");
  set_everywhere("internalDocumentSourceGroupMaxMemoryBytes", "1000000");
  set_everywhere("internalDocumentSourceSetWindowFieldsMaxMemoryBytes", "1000000");
  set_everywhere("internalQuerySpillingMinAvailableDiskSpaceBytes", "0");
  return 0;
}

// Of all daemons: those that are open, large, and have no name.
static int temporary_files(void) {
  int n = 0;
  for (int i = 0; i < DAEMONS; i++) {
    char pattern[64];
    glob_t open;
    struct stat s;
    (void)snprintf(pattern, sizeof pattern, "/proc/%d/fd/*", (int)processes[i]->pid);
    assert_int_equal(glob(pattern, 0, NULL, &open), 0);
    for (size_t k = 0; k < open.gl_pathc; k++)
      n += stat(open.gl_pathv[k], &s) == 0 && s.st_mode == (S_IFREG | 0600) && !s.st_nlink && s.st_size > 1000000;
    globfree(&open);
  }
  return n;
}

static void await_no_temporary_files(void) {
  WAIT_UNTIL(!temporary_files());
}

// Each gives every n from 0 on, in order.
static const char *const LARGE[] = {
    "'find':'c','sort':{'n':1},'batchSize':5000",
    "'aggregate':'c','cursor':{'batchSize':5000},'pipeline':[{'$group':{'_id':'$n','n':{'$sum':'$n'},'p':{'$push':"
    "'$pad'}}}," SORT "]",
    "'aggregate':'c','cursor':{'batchSize':5000},'pipeline':[{'$setWindowFields':{'sortBy':{'n':-1},'output':{'n':"
    "{'$sum':1,'window':{'documents':['unbounded',-1]}}}}}]",
    "'aggregate':1,'cursor':{'batchSize':5000},'pipeline':[{'$documents':[]},{'$unionWith':{'coll':'c','pipeline':"
    "[{'$bucketAuto':{'groupBy':'$n','buckets':4000,'output':{'n':{'$min':'$n'},'p':{'$min':'$pad'}}}}]}}]",
};

static void large_sorts_and_groups_go_to_disk(void **state) {
  for (size_t i = 0; i < sizeof LARGE / sizeof *LARGE; i++) {
    bson_t reply, cursor, batch, doc;
    bson_iter_t it;
    int n = 0;
    must_answer(router, "d", &reply, "{%s}", LARGE[i]);
    assert_true(doc_doc(&reply, "cursor", &cursor) && doc_doc(&cursor, "firstBatch", &batch));
    for (bson_iter_init(&it, &batch); bson_iter_next(&it); n++) {
      iter_doc(&doc, &it);
      assert_int_equal(doc_i64(&doc, "n", -1), n);
    }
    assert_int_equal(n, DOCUMENTS);
    bson_destroy(&reply);
    assert_int_equal(must_fail(router, "d", "{%s,'allowDiskUse':false}", LARGE[i]), 292);
  }
  // Only the fields that are needed count.
  must(router, "d", "{'aggregate':'c','cursor':{},'allowDiskUse':false,'pipeline':[" SORT "," GROUP "]}");
  assert_int_equal(explained(SORT, "executionStats.executionStages.usedDisk"), 2);
  assert_int_equal(explained("{'$group':{'_id':'$g','p':{'$push':'$pad'}}}", "stages.1.usedDisk"), 2);
  set_everywhere("allowDiskUseByDefault", "false");
  assert_int_equal(must_fail(router, "d", "{%s}", LARGE[0]), 292);
  must(router, "d", "{%s,'allowDiskUse':true}", LARGE[0]);
  set_everywhere("allowDiskUseByDefault", "true");
}

static void a_disk_without_room_is_an_error(void **state) {
  set_everywhere("internalQuerySpillingMinAvailableDiskSpaceBytes", "4000000000000000000");
  for (size_t i = 0; i < sizeof LARGE / sizeof *LARGE; i++)
    assert_int_equal(must_fail(router, "d", "{%s}", LARGE[i]), ERR_OutOfDiskSpace);
}

static void files_go_with_their_cursor(void **state) {
  bson_t reply;
  await_no_temporary_files();
  must_answer(router, "d", &reply, "{'find':'c','sort':{'n':1},'batchSize':1}");
  assert_int_equal(temporary_files(), 2);
  must(router, "d", "{'killCursors':'c','cursors':[{'$numberLong':'%lld'}]}",
       (long long)reply_i64(&reply, "cursor.id"));
  bson_destroy(&reply);
  await_no_temporary_files();
  // These stay open while the daemons end.
  must(router, "d", "{'aggregate':'c','cursor':{},'pipeline':[{'$skip':1}," SORT "]}");
  must(clients[0], "d", "{'find':'c','sort':{'n':1}}");
  assert_int_equal(temporary_files(), 2);
}

int main(void) {
  const struct CMUnitTest tests[] = {
      cmocka_unit_test(no_more_leaves_the_shards_than_in_mongodb),
      cmocka_unit_test(half_a_facet_hides_no_cycle_of_views),
      cmocka_unit_test(explain_tells_what_each_stage_did),
      cmocka_unit_test_setup(large_sorts_and_groups_go_to_disk, little_memory),
      cmocka_unit_test_setup(a_disk_without_room_is_an_error, little_memory),
      cmocka_unit_test_setup(files_go_with_their_cursor, little_memory),
  };
  return cmocka_run_group_tests(tests, start, stop);
}
