// Transactions over two shards of three members each, whose primaries go at every step of the commit.
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "tests/integration/raw.h"
#include "tests/integration/sets.h"
#include "tests/support/case_filter.h"

enum { MEMBERS = 3, PATIENCE_MS = 60000, MAX_TIME_EXPIRED = 50, NO_SUCH = 251 };

static struct set_cluster cluster;
static struct raw router, other; // other: a second one, for what goes on meanwhile
static int number;               // of the last transaction

static int start_cluster(void **state) {
  set_cluster_start(&cluster, MEMBERS, "--setParameter enableTestCommands=1 " LASTING_TRANSACTIONS);
  *state = &cluster;
  mongoc_client_t *c = client_of(&cluster.routers[0]);
  must(c, "admin", "{'enableSharding':'t','primaryShard':'sh1'}");
  must(c, "admin", "{'shardCollection':'t.c','key':{'_id':1}}");
  must(c, "t", "{'insert':'c','documents':[{'_id':-1,'n':0},{'_id':1,'n':0}]}");
  must(c, "admin", "{'split':'t.c','middle':{'_id':0}}");
  must(c, "admin", "{'moveChunk':'t.c','find':{'_id':1},'to':'sh2'}");
  mongoc_client_destroy(c);
  router = raw_dial(&cluster.routers[0]);
  other = raw_dial(&cluster.routers[1]);
  return 0;
}

static int end_cluster(void **state) {
  raw_close(&router);
  raw_close(&other);
  return set_cluster_teardown(state);
}

// --- a transaction that adds 1 to both documents; sh1 coordinates ---

#define SESSION                                                                                                        \
  "'lsid':{'id':{'$binary':{'base64':'AAAAAAAAAAAAAAAAAAAAdA==','subType':'04'}}},"                                    \
  "'txnNumber':{'$numberLong':'%d'},'autocommit':false"

static void change_both(void) {
  number++;
  for (int i = 0; i < 2; i++) {
    const char *first = i ? "" : ",'startTransaction':true";
    int code = raw_code(&router, "t", "{'update':'c','updates':[{'q':{'_id':%d},'u':{'$inc':{'n':1}}}]," SESSION "%s}",
                        i ? 1 : -1, number, first);
    assert_int_equal(code, 0);
  }
}

static void send_commit(void) {
  char text[400];
  bson_error_t why;
  (void)snprintf(text, sizeof text, "{'commitTransaction':1," SESSION "}", number);
  for (char *at = text; *at; at++)
    if (*at == '\'') *at = '"';
  bson_t *command = bson_new_from_json((const uint8_t *)text, -1, &why);
  raw_send(&router, "admin", command, 0);
  bson_destroy(command);
}

// As a driver does it: asks again until it is certain. Returns the error's code, 0 = committed.
static int outcome(void) {
  bson_t reply;
  uint32_t flags;
  int32_t id, to;
  assert_true(raw_receive(&router, WAIT_LIMIT_MS, &reply, &flags, &id, &to));
  int code = reply_i64(&reply, "ok") == 1 ? 0 : (int)reply_i64(&reply, "code");
  bson_destroy(&reply);
  WAIT_WHILE(code && code != NO_SUCH) {
    code = raw_code(&router, "admin", "{'commitTransaction':1," SESSION "}", number);
  }
  return code;
}

// Both documents, read and free to be changed again.
static void expect(int64_t n) {
  for (int i = -1; i <= 1; i += 2) {
    bson_t reply;
    int code;
    WAIT_UNTIL(
        !(code = raw_code(&router, "t",
                          "{'update':'c','updates':[{'q':{'_id':%d},'u':{'$inc':{'m':1}}}],'maxTimeMS':2000}", i)),
        "document %d cannot be changed: %d", i, code);
    assert_true(
        raw_command(&router, "t", &reply, "{'find':'c','filter':{'_id':%d},'readConcern':{'level':'majority'}}", i));
    assert_int_equal(reply_i64(&reply, "cursor.firstBatch.0.n"), n);
    bson_destroy(&reply);
  }
}

// --- fail points of sh1's primary ---

static int64_t set_point(const struct process *p, const char *point, const char *mode) {
  mongoc_client_t *c = client_of(p);
  bson_t reply;
  must_answer(c, "admin", &reply, "{'configureFailPoint':'%s','mode':'%s'}", point, mode);
  int64_t entered = reply_i64(&reply, "count");
  bson_destroy(&reply);
  mongoc_client_destroy(c);
  return entered;
}

// Commits until the coordinator is held at this point.
static struct process *commit_until(const char *point) {
  struct process *p = set_primary(&cluster.shards[0]);
  int64_t before = set_point(p, point, "alwaysOn");
  change_both();
  send_commit();
  WAIT_UNTIL(set_point(p, point, "alwaysOn") != before);
  return p;
}

static int64_t committed; // transactions so far

static void kill_coordinator_at(const char *point, bool decided) {
  set_await_all(&cluster.shards[0]); // the election needs the member that was killed last
  struct process *was = commit_until(point);
  (void)process_end(was, SIGKILL);
  assert_int_equal(outcome(), decided ? 0 : NO_SUCH);
  committed += decided;
  expect(committed);
  process_start(was);
}

static void coordinator_killed_before_its_decision(void **state) {
  kill_coordinator_at("hangBeforeSendingPrepare", false);
  kill_coordinator_at("hangBeforeWritingDecision", false);
}

static void coordinator_killed_after_its_decision(void **state) {
  kill_coordinator_at("hangBeforeSendingCommit", true);
  kill_coordinator_at("hangBeforeDeletingCoordinatorDoc", true);
}

// Its successor has the prepared transaction, with its locks, and so has the whole set after a restart.
static void participant_replaced(void **state) {
  struct set *shard = &cluster.shards[1];
  set_election_timeout(shard, SHORT_ELECTION_MS); // restarted members wait for the timeout
  struct process *coordinator = commit_until("hangBeforeWritingDecision");
  (void)set_step_down_primary(shard);
  assert_int_not_equal(
      raw_code(&other, "t", "{'update':'c','updates':[{'q':{'_id':1},'u':{'$inc':{'n':5}}}],'maxTimeMS':500}"), 0);
  set_kill_all(&shard, 1);
  set_restart_all(shard);
  (void)set_point(coordinator, "hangBeforeWritingDecision", "off");
  assert_int_equal(outcome(), 0);
  expect(++committed);
}

// All documents at one time, from secondaries: at the given one, or now, which is filled in. Returns the error's code.
static int read_snapshot(uint32_t at[2], bool given, int64_t n[2]) {
  char time[100] = "";
  bson_t reply;
  bson_iter_t it, field;
  if (given) (void)snprintf(time, sizeof time, ",'atClusterTime':{'$timestamp':{'t':%u,'i':%u}}", at[0], at[1]);
  bool ok = raw_command(&other, "t", &reply,
                        "{'find':'c','sort':{'_id':1},'readConcern':{'level':'snapshot'%s},'maxTimeMS':%d,"
                        "'$readPreference':{'mode':'secondary'}}",
                        time, given ? PATIENCE_MS : 500);
  int code = ok ? 0 : (int)reply_i64(&reply, "code");
  n[0] = reply_i64(&reply, "cursor.firstBatch.0.n");
  n[1] = reply_i64(&reply, "cursor.firstBatch.1.n");
  if (ok && bson_iter_init(&it, &reply) && bson_iter_find_descendant(&it, "cursor.atClusterTime", &field))
    bson_iter_timestamp(&field, &at[0], &at[1]);
  bson_destroy(&reply);
  return code;
}

// A snapshot waits for who was prepared by its time, also on a secondary; an earlier one is as it was.
static void secondaries_have_snapshots(void **state) {
  uint32_t before[2] = {0}, now[2] = {0};
  int64_t n[2];
  WAIT_UNTIL(!read_snapshot(before, false, n));
  assert_true(n[0] == committed && n[1] == committed);
  struct process *coordinator = commit_until("hangBeforeWritingDecision");
  int code;
  WAIT_WHILE((code = read_snapshot(now, false, n)) == 0) {
    assert_true(n[0] == committed && n[1] == committed); // a time before it was prepared
  }
  assert_int_equal(code, MAX_TIME_EXPIRED);
  (void)set_point(coordinator, "hangBeforeWritingDecision", "off");
  assert_int_equal(outcome(), 0);
  committed++;
  assert_int_equal(read_snapshot(before, true, n), 0);
  assert_true(n[0] == committed - 1 && n[1] == committed - 1);
  WAIT_UNTIL(!read_snapshot(now, false, n));
  assert_true(n[0] == committed && n[1] == committed);
}

// The coordinator's word arrives, but who brings it goes before it is in the log: the locks are free all the same.
static void abort_interrupted(void **state) {
  static const char of[] = "'lsid':{'id':{'$binary':{'base64':'AAAAAAAAAAAAAAAAAAAAdQ==','subType':'04'}}},"
                           "'txnNumber':{'$numberLong':'1'},'autocommit':false";
  struct set *s = &cluster.shards[1];
  struct process *others[] = {set_secondary(s, 0), set_secondary(s, 1)};
  struct raw p = raw_dial(set_primary(s));
  assert_int_equal(raw_code(&p, "db", "{'insert':'x','documents':[{'_id':1}]}"), 0);
  assert_int_equal(
      raw_code(&p, "db", "{'update':'x','updates':[{'q':{'_id':1},'u':{'$set':{'n':1}}}],'startTransaction':true,%s}",
               of),
      0);
  assert_int_equal(raw_code(&p, "admin", "{'prepareTransaction':1,'coordinator':'sh1',%s}", of), 0);
  for (int i = 0; i < 2; i++) set_pause(s, others[i], true);
  assert_int_equal(raw_code(&p, "admin", "{'abortTransaction':1,'decided':true,'maxTimeMS':200,%s}", of),
                   MAX_TIME_EXPIRED);
  for (int i = 0; i < 2; i++) set_pause(s, others[i], false);
  raw_close(&p);
  bson_t reply;
  set_must_answer(
      s, "db", &reply,
      "{\"update\":\"x\",\"updates\":[{\"q\":{\"_id\":1},\"u\":{\"$set\":{\"m\":1}}}],\"maxTimeMS\":20000}");
  bson_destroy(&reply);
}

// The code of the commit's writeConcernError; -1: none.
static int64_t commit_on_three(int wtimeout) {
  bson_t reply;
  assert_true(raw_command(&router, "admin", &reply,
                          "{'commitTransaction':1,'writeConcern':{'w':3,'wtimeout':%d}," SESSION "}", wtimeout,
                          number));
  int64_t code = reply_i64(&reply, "writeConcernError.code");
  bson_destroy(&reply);
  return code;
}

// Also on the shard that does not coordinate, and when the commit is repeated.
static void concern_holds_on_each_shard(void **state) {
  enum { CONCERN_FAILED = 64 };
  for (int i = 0; i < 2; i++) {
    struct set *s = &cluster.shards[i];
    set_await_all(s);
    struct process *away = set_secondary(s, 0);
    set_pause(s, away, true);
    change_both();
    for (int again = 0; again < 2; again++) assert_int_equal(commit_on_three(50), CONCERN_FAILED);
    set_pause(s, away, false);
    assert_int_equal(commit_on_three(0), -1);
    expect(++committed);
  }
}

// An entry that is applied in several steps: each member has all of it, or nothing.
static void large_transaction(void **state) {
  enum { DOCUMENTS = 200, BYTES = 16000 };
  mongoc_client_t *c = client_of(&cluster.routers[0]);
  mongoc_collection_t *coll = mongoc_client_get_collection(c, "t", "c");
  mongoc_client_session_t *session = mongoc_client_start_session(c, NULL, NULL);
  bson_error_t why;
  char pad[BYTES + 1];
  memset(pad, 'x', BYTES);
  pad[BYTES] = '\0';
  assert_true(mongoc_client_session_start_transaction(session, NULL, &why));
  for (int side = -1; side <= 1; side += 2) {
    bson_t opts = BSON_INITIALIZER, *docs[DOCUMENTS];
    assert_true(mongoc_client_session_append(session, &opts, &why));
    for (int i = 0; i < DOCUMENTS; i++) docs[i] = BCON_NEW("_id", BCON_INT32(side * (10 + i)), "pad", BCON_UTF8(pad));
    if (!mongoc_collection_insert_many(coll, (const bson_t **)docs, DOCUMENTS, &opts, NULL, &why))
      fail_msg("%s", why.message);
    for (int i = 0; i < DOCUMENTS; i++) bson_destroy(docs[i]);
    bson_destroy(&opts);
  }
  if (!mongoc_client_session_commit_transaction(session, NULL, &why)) fail_msg("%s", why.message);
  assert_int_equal(count_documents(c, "t", "c", "{\"pad\":{\"$exists\":true}}"), 2 * DOCUMENTS);
  for (int i = 0; i < 2; i++) { // a successor has it, too
    (void)set_step_down_primary(&cluster.shards[i]);
  }
  assert_int_equal(count_documents(c, "t", "c", "{\"pad\":{\"$exists\":true}}"), 2 * DOCUMENTS);
  mongoc_client_session_destroy(session);
  mongoc_collection_destroy(coll);
  mongoc_client_destroy(c);
}

int main(void) {
  mongoc_init();
  const struct CMUnitTest tests[] = {
      cmocka_unit_test(concern_holds_on_each_shard),
      cmocka_unit_test(coordinator_killed_before_its_decision),
      cmocka_unit_test(coordinator_killed_after_its_decision),
      SLOW_ONLY(cmocka_unit_test_teardown(participant_replaced, set_cluster_restore)),
      cmocka_unit_test(secondaries_have_snapshots),
      cmocka_unit_test(abort_interrupted),
      cmocka_unit_test(large_transaction),
  };
  int failed = cmocka_run_group_tests(tests, start_cluster, end_cluster);
  mongoc_cleanup();
  return failed;
}
