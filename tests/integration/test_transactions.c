// Transactions and snapshots on a member that clients are connected to directly.
#include <pthread.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "tests/integration/raw.h"

enum {
  CONFLICT = 112,
  TOO_OLD = 225,
  SNAPSHOT_TOO_OLD = 239,
  UNAVAILABLE = 246,
  NO_SUCH = 251,
  COMMITTED = 256,
  TOO_LARGE = 388,
  EXCEEDED_LIFETIME = 290,
};

static char folder[256];
static struct process member;
static struct raw r;
static int sessions;

static int start_member(void **state) {
  folder_make(folder);
  member_start(&member, folder, "shardd", "rs", "");
  r = raw_dial(&member);
  return 0;
}

static int end_member(void **state) {
  raw_close(&r);
  assert_int_equal(process_end(&member, SIGTERM), 0);
  folder_remove(folder);
  return 0;
}

// What every statement of a transaction carries.
static const char *of(int session, int number, bool first) {
  static char text[8][256];
  static int turn;
  char *out = text[turn++ % 8];
  (void)snprintf(out, sizeof text[0],
                 "'lsid':{'id':{'$binary':{'base64':'AAAAAAAAAAAAAAAAA%04dA==','subType':'04'}}},"
                 "'txnNumber':{'$numberLong':'%d'},'autocommit':false%s",
                 session, number, first ? ",'startTransaction':true" : "");
  return out;
}

// The first batch's documents as text.
static const char *found(const char *fmt, ...) {
  static char text[4][2000];
  static int turn;
  char *out = text[turn++ % 4], asked[2000];
  va_list ap;
  va_start(ap, fmt);
  (void)vsnprintf(asked, sizeof asked, fmt, ap);
  va_end(ap);
  bson_t reply, batch;
  if (!raw_command(&r, "db", &reply, "%s", asked))
    fail_msg("%s: %s", asked, bson_as_relaxed_extended_json(&reply, NULL));
  bson_iter_t it, at;
  assert_true(bson_iter_init(&it, &reply) && bson_iter_find_descendant(&it, "cursor.firstBatch", &at));
  uint32_t len;
  const uint8_t *data;
  bson_iter_array(&at, &len, &data);
  assert_true(bson_init_static(&batch, data, len));
#if BSON_CHECK_VERSION(1, 29, 0)
  char *json = bson_array_as_legacy_extended_json(&batch, NULL);
#else
  char *json = bson_array_as_json(&batch, NULL);
#endif
  (void)snprintf(out, sizeof text[0], "%s", json);
  bson_free(json);
  bson_destroy(&reply);
  return out;
}

static void fill(void) { // three documents, x 1 to 3
  (void)raw_code(&r, "db", "{'drop':'c'}");
  assert_int_equal(raw_code(&r, "db", "{'createIndexes':'c','indexes':[{'key':{'x':1},'name':'x','unique':true}]}"), 0);
  assert_int_equal(raw_code(&r, "db", "{'insert':'c','documents':[{'_id':1,'x':1},{'_id':2,'x':2},{'_id':3,'x':3}]}"),
                   0);
}

static void test_sees_its_own_writes(void **state) {
  fill();
  int s = ++sessions;
  assert_int_equal(raw_code(&r, "db", "{'insert':'c','documents':[{'_id':4,'x':4}],%s}", of(s, 1, true)), 0);
  assert_int_equal(raw_code(&r, "db", "{'update':'c','updates':[{'q':{'x':1},'u':{'$set':{'x':9}}}],%s}", of(s, 1, 0)),
                   0);
  assert_int_equal(raw_code(&r, "db", "{'delete':'c','deletes':[{'q':{'_id':2},'limit':1}],%s}", of(s, 1, 0)), 0);
  // By a filter, an index, a sort, and in a pipeline; freed keys can be used again.
  assert_string_equal(found("{'find':'c','filter':{'x':{'$gt':3}},%s}", of(s, 1, 0)),
                      "[ { \"_id\" : 4, \"x\" : 4 }, { \"_id\" : 1, \"x\" : 9 } ]");
  assert_string_equal(found("{'find':'c','sort':{'_id':-1},'projection':{'x':0},%s}", of(s, 1, 0)),
                      "[ { \"_id\" : 4 }, { \"_id\" : 3 }, { \"_id\" : 1 } ]");
  assert_string_equal(
      found("{'aggregate':'c','pipeline':[{'$group':{'_id':null,'n':{'$sum':'$x'}}}],'cursor':{},%s}", of(s, 1, 0)),
      "[ { \"_id\" : null, \"n\" : 16 } ]");
  assert_int_equal(raw_code(&r, "db", "{'insert':'c','documents':[{'_id':2,'x':1}],%s}", of(s, 1, 0)), 0);
  assert_string_equal(found("{'find':'c','projection':{'_id':0}}"), "[ { \"x\" : 1 }, { \"x\" : 2 }, { \"x\" : 3 } ]");
  assert_int_equal(raw_code(&r, "admin", "{'commitTransaction':1,%s}", of(s, 1, 0)), 0);
  assert_string_equal(found("{'find':'c','sort':{'x':1},'projection':{'_id':0}}"),
                      "[ { \"x\" : 1 }, { \"x\" : 3 }, { \"x\" : 4 }, { \"x\" : 9 } ]");
  assert_int_equal(raw_code(&r, "admin", "{'commitTransaction':1,%s}", of(s, 1, 0)), 0); // again
  assert_int_equal(raw_code(&r, "admin", "{'abortTransaction':1,%s}", of(s, 1, 0)), COMMITTED);
  assert_int_equal(raw_code(&r, "db", "{'find':'c',%s}", of(s, 1, 0)), COMMITTED);
}

static bool is_transient(const bson_t *reply) {
  bson_iter_t it, at;
  return bson_iter_init(&it, reply) && bson_iter_find_descendant(&it, "errorLabels.0", &at) &&
         !strcmp(bson_iter_utf8(&at, NULL), "TransientTransactionError");
}

static void test_conflicts(void **state) {
  fill();
  int a = ++sessions, b = ++sessions;
  bson_t reply;
  assert_string_equal(found("{'find':'c','filter':{'_id':3},%s}", of(b, 1, true)), "[ { \"_id\" : 3, \"x\" : 3 } ]");
  assert_int_equal(
      raw_code(&r, "db", "{'update':'c','updates':[{'q':{'_id':1},'u':{'$inc':{'x':9}}}],%s}", of(a, 1, 1)), 0);
  // What another transaction has changed, and is not committed.
  assert_false(raw_command(&r, "db", &reply, "{'delete':'c','deletes':[{'q':{'_id':1},'limit':1}],%s}", of(b, 1, 0)));
  assert_int_equal(reply_i64(&reply, "code"), CONFLICT);
  assert_true(is_transient(&reply));
  bson_destroy(&reply);
  assert_int_equal(raw_code(&r, "db", "{'find':'c',%s}", of(b, 1, 0)), NO_SUCH);
  // What was committed since the transaction began; also a key that it cannot see.
  assert_int_equal(raw_code(&r, "db", "{'find':'c',%s}", of(b, 2, true)), 0);
  assert_int_equal(raw_code(&r, "admin", "{'commitTransaction':1,%s}", of(a, 1, 0)), 0);
  assert_int_equal(raw_code(&r, "db", "{'findAndModify':'c','query':{'_id':1},'remove':true,%s}", of(b, 2, 0)),
                   CONFLICT);
  assert_int_equal(raw_code(&r, "db", "{'find':'c',%s}", of(b, 3, true)), 0);
  assert_int_equal(raw_code(&r, "db", "{'insert':'c','documents':[{'_id':5,'x':5}]}"), 0);
  assert_int_equal(raw_code(&r, "db", "{'insert':'c','documents':[{'_id':6,'x':5}],%s}", of(b, 3, 0)), CONFLICT);
  // A key that it does see is a duplicate, and ends the transaction as well.
  assert_true(raw_command(&r, "db", &reply, "{'insert':'c','documents':[{'_id':6,'x':5}],%s}", of(b, 4, true)));
  assert_int_equal(reply_i64(&reply, "writeErrors.0.code"), 11000);
  bson_destroy(&reply);
  assert_int_equal(raw_code(&r, "admin", "{'commitTransaction':1,%s}", of(b, 4, 0)), NO_SUCH);
  assert_int_equal(raw_code(&r, "db", "{'find':'c',%s}", of(b, 3, 0)), TOO_OLD);
}

// Writers outside wait for a transaction; nothing of an aborted one stays.
static void test_abort(void **state) {
  fill();
  int a = ++sessions;
  assert_int_equal(
      raw_code(&r, "db", "{'update':'c','updates':[{'q':{},'u':{'$inc':{'x':10}},'multi':true}],%s}", of(a, 1, 1)), 0);
  assert_int_equal(
      raw_code(&r, "db", "{'update':'c','updates':[{'q':{'_id':1},'u':{'$inc':{'x':5}}}],'maxTimeMS':200}"), 50);
  assert_int_equal(raw_code(&r, "admin", "{'abortTransaction':1,%s}", of(a, 1, 0)), 0);
  assert_int_equal(raw_code(&r, "db", "{'update':'c','updates':[{'q':{'_id':1},'u':{'$inc':{'x':5}}}]}"), 0);
  assert_string_equal(found("{'find':'c','projection':{'_id':0}}"), "[ { \"x\" : 6 }, { \"x\" : 2 }, { \"x\" : 3 } ]");
  assert_int_equal(raw_code(&r, "admin", "{'commitTransaction':1,'statements':2,%s}", of(a, 1, 0)), NO_SUCH);
  // A router says how many statements were answered.
  assert_int_equal(raw_code(&r, "db", "{'delete':'c','deletes':[{'q':{},'limit':0}],%s}", of(a, 2, 1)), 0);
  assert_int_equal(raw_code(&r, "admin", "{'commitTransaction':1,'statements':2,%s}", of(a, 2, 0)), NO_SUCH);
  assert_string_equal(found("{'aggregate':'c','pipeline':[{'$count':'n'}],'cursor':{}}"), "[ { \"n\" : 3 } ]");
}

static void test_snapshots(void **state) {
  fill();
  bson_t reply;
  assert_true(raw_command(&r, "db", &reply, "{'find':'c','batchSize':1,'readConcern':{'level':'snapshot'}}"));
  bson_iter_t it, at;
  uint32_t t, i;
  assert_true(bson_iter_init(&it, &reply) && bson_iter_find_descendant(&it, "cursor.atClusterTime", &at));
  bson_iter_timestamp(&at, &t, &i);
  int64_t id = reply_i64(&reply, "cursor.id");
  bson_destroy(&reply);
  assert_int_equal(raw_code(&r, "db", "{'update':'c','updates':[{'q':{},'u':{'$set':{'x':[7]},'$unset':{'y':1}}}]}"),
                   0);
  assert_int_equal(raw_code(&r, "db", "{'delete':'c','deletes':[{'q':{'_id':{'$gt':1}},'limit':0}]}"), 0);
  assert_true(raw_command(&r, "db", &reply, "{'getMore':{'$numberLong':'%lld'},'collection':'c'}", (long long)id));
  assert_int_equal(reply_i64(&reply, "cursor.nextBatch.0._id"), 2);
  assert_int_equal(reply_i64(&reply, "cursor.nextBatch.1._id"), 3);
  bson_destroy(&reply);
  char concern[200];
  (void)snprintf(concern, sizeof concern,
                 "'readConcern':{'level':'snapshot','atClusterTime':{'$timestamp':{'t':%u,'i':%u}}}", t, i);
  assert_string_equal(found("{'find':'c','sort':{'x':-1},'projection':{'_id':0},%s}", concern),
                      "[ { \"x\" : 3 }, { \"x\" : 2 }, { \"x\" : 1 } ]");
  assert_string_equal(
      found("{'aggregate':'c','pipeline':[{'$match':{'x':{'$lt':3}}},{'$count':'n'}],'cursor':{},%s}", concern),
      "[ { \"n\" : 2 } ]");
  assert_int_equal(raw_code(&r, "db", "{'drop':'c'}"), 0);
  assert_int_equal(raw_code(&r, "db", "{'find':'c',%s}", concern), UNAVAILABLE);
}

// Nobody waits for a transaction that is forgotten, and what is too large is refused.
static void test_limits(void **state) {
  fill();
  int a = ++sessions, b = ++sessions;
  assert_int_equal(raw_code(&r, "admin", "{'setParameter':1,'transactionLifetimeLimitSeconds':1}"), 0);
  assert_int_equal(raw_code(&r, "db", "{'delete':'c','deletes':[{'q':{'_id':1},'limit':1}],%s}", of(a, 1, 1)), 0);
  assert_int_equal(raw_code(&r, "db", "{'delete':'c','deletes':[{'q':{'_id':1},'limit':1}]}"), 0); // waits for its end
  assert_int_equal(raw_code(&r, "admin", "{'commitTransaction':1,%s}", of(a, 1, 0)), NO_SUCH);
  assert_int_equal(raw_code(&r, "admin", "{'setParameter':1,'transactionLifetimeLimitSeconds':60}"), 0);
  assert_int_equal(raw_code(&r, "admin", "{'setParameter':1,'transactionMemoryLimitMB':16}"), 0);
  bson_t *command = bson_new_from_json((const uint8_t *)"{\"insert\":\"big\"}", -1, NULL), list, doc, reply;
  char *pad = calloc(1, (4 << 20) + 1);
  memset(pad, 'x', 4 << 20);
  BSON_APPEND_ARRAY_BEGIN(command, "documents", &list);
  BSON_APPEND_DOCUMENT_BEGIN(&list, "0", &doc);
  BSON_APPEND_UTF8(&doc, "pad", pad);
  bson_append_document_end(&list, &doc);
  bson_append_array_end(command, &list);
  int code = 0;
  for (int n = 0; n < 6 && !code; n++) {
    char text[300];
    (void)snprintf(text, sizeof text, "{%s}", of(b, 1, n == 0));
    for (char *c = text; *c; c++) *c = *c == '\'' ? '"' : *c;
    bson_t *all = bson_copy(command), *more = bson_new_from_json((const uint8_t *)text, -1, NULL);
    assert_true(bson_concat(all, more));
    if (!raw_run(&r, "db", all, &reply)) code = (int)reply_i64(&reply, "code");
    bson_destroy(&reply);
    bson_destroy(more);
    bson_destroy(all);
  }
  assert_int_equal(code, TOO_LARGE);
  assert_int_equal(raw_code(&r, "admin", "{'setParameter':1,'transactionMemoryLimitMB':256}"), 0);
  bson_destroy(command);
  free(pad);
}

// The lifetime limit also ends a transaction whose statement is running. That statement would need two billion steps.
static void test_long_statement(void **state) {
  enum { DOCUMENTS = 4000 };
  int s = ++sessions;
  bson_t insert = BSON_INITIALIZER, list, doc, reply;
  BSON_APPEND_UTF8(&insert, "insert", "many");
  BSON_APPEND_ARRAY_BEGIN(&insert, "documents", &list);
  for (uint32_t i = 0; i < DOCUMENTS; i++) {
    char text[16];
    const char *key;
    bson_uint32_to_string(i, &key, text, sizeof text);
    BSON_APPEND_DOCUMENT_BEGIN(&list, key, &doc);
    bson_append_document_end(&list, &doc);
  }
  bson_append_array_end(&insert, &list);
  assert_true(raw_run(&r, "db", &insert, &reply));
  bson_destroy(&reply);
  bson_destroy(&insert);
  assert_int_equal(raw_code(&r, "admin", "{'setParameter':1,'transactionLifetimeLimitSeconds':1}"), 0);
  assert_int_equal(raw_code(&r, "db",
                            "{'find':'many','filter':{'$expr':{'$lt':[{'$reduce':{'input':{'$range':[0,500000]},"
                            "'initialValue':0,'in':{'$add':['$$value','$$this']}}},0]}},%s}",
                            of(s, 1, 1)),
                   EXCEEDED_LIFETIME);
  assert_int_equal(raw_code(&r, "admin", "{'commitTransaction':1,%s}", of(s, 1, 0)), NO_SUCH);
  assert_int_equal(raw_code(&r, "admin", "{'setParameter':1,'transactionLifetimeLimitSeconds':60}"), 0);
}

// --- a driver's own way ---

enum { WORKERS = 4, TURNS = 10 };

static bool move_one(mongoc_client_session_t *s, void *ctx, bson_t **reply, bson_error_t *error) {
  mongoc_collection_t *c = ctx;
  bson_t opts = BSON_INITIALIZER, *from = BCON_NEW("_id", BCON_INT32(1)), *to = BCON_NEW("_id", BCON_INT32(2));
  bson_t *take = BCON_NEW("$inc", "{", "n", BCON_INT32(-1), "}"),
         *give = BCON_NEW("$inc", "{", "n", BCON_INT32(1), "}");
  assert_true(mongoc_client_session_append(s, &opts, error));
  bson_t answer;
  bool ok = mongoc_collection_update_one(c, from, take, &opts, &answer, error);
  if (ok) {
    bson_destroy(&answer);
    ok = mongoc_collection_update_one(c, to, give, &opts, &answer, error);
  }
  *reply = bson_copy(&answer); // its labels say whether to try again
  bson_destroy(&answer);
  bson_destroy(from);
  bson_destroy(to);
  bson_destroy(take);
  bson_destroy(give);
  bson_destroy(&opts);
  return ok;
}

static void *work(void *failed) {
  mongoc_client_t *client = client_of(&member);
  mongoc_collection_t *c = mongoc_client_get_collection(client, "db", "bank");
  bson_error_t error;
  for (int i = 0; i < TURNS; i++) {
    mongoc_client_session_t *s = mongoc_client_start_session(client, NULL, &error);
    bson_t reply;
    if (!s || !mongoc_client_session_with_transaction(s, move_one, NULL, c, &reply, &error)) {
      (void)fprintf(stderr, "withTransaction: %d %s\n", (int)error.code, error.message);
      *(bool *)failed = true;
    }
    if (s) bson_destroy(&reply);
    if (s) mongoc_client_session_destroy(s);
  }
  mongoc_collection_destroy(c);
  mongoc_client_destroy(client);
  return NULL;
}

static void test_with_transaction(void **state) {
  assert_int_equal(raw_code(&r, "db", "{'insert':'bank','documents':[{'_id':1,'n':0},{'_id':2,'n':0}]}"), 0);
  pthread_t threads[WORKERS];
  bool failed[WORKERS] = {false};
  for (int i = 0; i < WORKERS; i++) assert_int_equal(pthread_create(&threads[i], NULL, work, &failed[i]), 0);
  for (int i = 0; i < WORKERS; i++) assert_int_equal(pthread_join(threads[i], NULL), 0);
  for (int i = 0; i < WORKERS; i++) assert_false(failed[i]);
  assert_string_equal(found("{'find':'bank','sort':{'_id':1}}"),
                      "[ { \"_id\" : 1, \"n\" : -40 }, { \"_id\" : 2, \"n\" : 40 } ]");
}

// A committed transaction is remembered by the log, an open one is gone with its member.
static void test_restart(void **state) {
  fill();
  int a = ++sessions, b = ++sessions;
  assert_int_equal(raw_code(&r, "db", "{'delete':'c','deletes':[{'q':{'_id':1},'limit':1}],%s}", of(a, 7, 1)), 0);
  assert_int_equal(raw_code(&r, "admin", "{'commitTransaction':1,%s}", of(a, 7, 0)), 0);
  assert_int_equal(raw_code(&r, "db", "{'delete':'c','deletes':[{'q':{'_id':2},'limit':1}],%s}", of(b, 7, 1)), 0);
  raw_close(&r);
  (void)process_end(&member, SIGKILL);
  process_start(&member);
  r = raw_dial(&member);
  assert_int_equal(raw_code(&r, "admin", "{'commitTransaction':1,%s}", of(a, 7, 0)), 0);
  assert_int_equal(raw_code(&r, "admin", "{'commitTransaction':1,%s}", of(b, 7, 0)), NO_SUCH);
  assert_string_equal(found("{'find':'c','projection':{'_id':0}}"), "[ { \"x\" : 2 }, { \"x\" : 3 } ]");
  // What was before a start is not known after it.
  assert_int_equal(
      raw_code(&r, "db",
               "{'find':'c','readConcern':{'level':'snapshot','atClusterTime':{'$timestamp':{'t':5,'i':1}}}}"),
      SNAPSHOT_TOO_OLD);
}

// As of its time, with its own writes; also when that takes several batches.
static void test_reads_views_and_other_collections(void **state) {
  int s = ++sessions;
  fill();
  assert_int_equal(raw_code(&r, "db", "{'create':'v','viewOn':'c','pipeline':[{'$count':'n'}]}"), 0);
  assert_string_equal(found("{'find':'v','readConcern':{'level':'snapshot'},%s}", of(s, 1, true)), "[ { \"n\" : 3 } ]");
  assert_int_equal(raw_code(&r, "db", "{'insert':'c','documents':[{'x':8},{'x':9}]}"), 0);
  assert_int_equal(raw_code(&r, "db", "{'insert':'c','documents':[{'x':4}],%s}", of(s, 1, false)), 0);
  assert_string_equal(found("{'aggregate':'v','cursor':{},'pipeline':[{'$lookup':{'from':'c','as':'n','pipeline':["
                            "{'$set':{'i':{'$range':[0,100]}}},{'$unwind':'$i'}]}},{'$set':{'n':{'$size':'$n'}}}],%s}",
                            of(s, 1, false)),
                      "[ { \"n\" : 400 } ]");
  assert_int_equal(raw_code(&r, "admin", "{'commitTransaction':1,'statements':3,%s}", of(s, 1, false)), 0);
  // A failure deep inside ends it, with the cursors on the way.
  assert_int_not_equal(raw_code(&r, "db",
                                "{'aggregate':'v','cursor':{},'readConcern':{'level':'local'},'pipeline':[{'$lookup':"
                                "{'from':'c','as':'n','pipeline':[{'$set':{'i':{'$size':'$x'}}}]}}],%s}",
                                of(s, 2, true)),
                       0);
  assert_int_equal(raw_code(&r, "admin", "{'commitTransaction':1,%s}", of(s, 2, false)), NO_SUCH);
}

int main(void) {
  mongoc_init();
  mongoc_log_set_handler(NULL, NULL); // it warns of each conflict
  const struct CMUnitTest tests[] = {
      cmocka_unit_test(test_reads_views_and_other_collections),
      cmocka_unit_test(test_sees_its_own_writes),
      cmocka_unit_test(test_conflicts),
      cmocka_unit_test(test_abort),
      cmocka_unit_test(test_snapshots),
      cmocka_unit_test(test_limits),
      cmocka_unit_test(test_long_statement),
      cmocka_unit_test(test_with_transaction),
      cmocka_unit_test(test_restart),
  };
  int failed = cmocka_run_group_tests(tests, start_member, end_member);
  mongoc_cleanup();
  return failed;
}
