// The sentences about a request.
#include "common/tools/observer/incident_text.h"
#include "common/tools/observer/request_text.h"
#include "tests/unit/tables.h"

#define CALL(on, set, start, ms, more)                                                                                 \
  "{" more "'for':'reply','by':'mongos','on':'" on "','set':'" set "','start':" #start ",'ms':" #ms "}"
#define OWN(kind, on, start, ms, more)                                                                                 \
  "{" more "'for':'" kind "','by':'mongos','on':'" on "','start':" #start ",'ms':" #ms "}"
#define INNER(kind, ms, more) "{" more "'for':'" kind "','by':'sh1-1','start':0,'ms':" #ms ",'depth':1}"
#define TRIPS(on, set, ms, count) CALL(on, set, 0, ms, "'count':" #count ",")
#define ERROR(code, name) "'error':" #code ",'errorName':'" name "',"
#define LOST "'lost':true," ERROR(6, "HostUnreachable")
#define STALE "'stale':{'sent':'2|1'}," ERROR(13388, "StaleConfig")
#define FAILED(code, name) "'code':" #code ",'error':'" name "',"

static const struct {
  const char *fields, *steps, *text;
} stories[] = {
    {"'ms':45,'applied':'yes','retryable':true",
     CALL("sh1-1", "sh1", 0, 2, LOST) "," OWN("primary", "sh1", 2, 40, "") "," CALL("sh1-2", "sh1", 42, 3, ""),
     "The connection to sh1-1 closed. The router waited 40 ms for a primary and retried on sh1-2. The request "
     "succeeded after 45 ms. The write was applied."},
    {FAILED(6, "HostUnreachable") "'ms':1700,'applied':'unknown','gaveUp':'unsafe'",
     CALL("sh1-1", "sh1", 0, 1700, LOST) "," OWN("silence", "sh1-1", 0, 1700, "'depth':1,"),
     "sh1-1 sent nothing for 1.7 s. The router did not retry, because the write is not retryable. The client got "
     "HostUnreachable. The write may have been applied."},
    {"'running':true,'ms':14000,'command':'find'",
     CALL("sh1-1", "sh1", 0, 14000, "'running':true,") "," OWN("silence", "sh1-1", 0, 14000,
                                                               "'depth':1,'running':true,"),
     "The request is still waiting. sh1-1 has sent nothing for 14.0 s."},
    {FAILED(133, "FailedToSatisfyReadPreference") "'ms':15000,'applied':'no','retryable':true",
     OWN("primary", "sh1", 0, 15000, ""),
     "The router found no primary in sh1 for 15.0 s. The client got FailedToSatisfyReadPreference, which means that no "
     "suitable member was found. This attempt wrote nothing."},
    // The refresh has a call of its own, which is no retry.
    {"'ms':2310,'applied':'yes'",
     CALL("sh1-1", "sh1", 0, 2300, STALE) "," INNER("criticalSection", 2300, "'on':'a.b',") "," OWN(
         "refresh", "a.b", 2300, 2, "") "," CALL("cfg-1", "config", 2300, 2, "'depth':1,") "," CALL("sh2-1", "sh2",
                                                                                                    2302, 8, ""),
     "sh1-1 held the request for 2.3 s in the critical section of a.b, during a migration or a DDL command. sh1-1 "
     "refused version 2|1 with StaleConfig. The router refreshed its routing table in 2 ms and retried on sh2-1. The "
     "request succeeded after 2.3 s. The write was applied."},
    {FAILED(64, "WriteConcernFailed") "'ms':701,'applied':'unknown','retryable':true",
     CALL("sh1-1", "sh1", 0, 701, "") "," INNER("replication", 700, "'detail':'write concern',"),
     "sh1-1 waited 700 ms for replication to satisfy the write concern. The client got WriteConcernFailed, which means "
     "that too few members had confirmed the write. The write may have been applied."},
    {FAILED(251, "NoSuchTransaction") "'ms':3,'command':'commitTransaction','transaction':true,'applied':'no'",
     CALL("sh1-2", "sh1", 0, 3, ERROR(251, "NoSuchTransaction")),
     "sh1-2 answered the commit with NoSuchTransaction. The client got that error, which means that the transaction "
     "had been aborted, or had ended with its primary. The transaction was not applied."},
    {FAILED(6, "HostUnreachable") "'ms':1,'command':'getMore','gaveUp':'cursor'", CALL("sh1-1", "sh1", 0, 1, LOST),
     "The connection to sh1-1 closed. The router did not retry, because a cursor cannot move to another "
     "member. The client got HostUnreachable."},
    // The second call aborts the transaction.
    {FAILED(6, "HostUnreachable") "'ms':9,'transaction':true,'applied':'ifCommitted'",
     CALL("sh1-1", "sh1", 0, 2, LOST) "," CALL("sh1-2", "sh1", 2, 7, ""),
     "The connection to sh1-1 closed. The client got HostUnreachable. A transaction changes nothing until it commits."},
    {"'code':0,'ms':9,'transaction':true,'applied':'ifCommitted'",
     CALL("sh1-1", "sh1", 0, 2, ERROR(10107, "NotWritablePrimary")) "," CALL("sh1-2", "sh1", 2, 7, ""),
     "sh1-1 answered with NotWritablePrimary. The router retried on sh1-2. The request succeeded after 9 ms. The write "
     "takes effect only if its transaction commits."},
    {FAILED(251, "NoSuchTransaction") "'ms':1,'command':'commitTransaction','transaction':true,'applied':'unknown'", "",
     "The client got NoSuchTransaction. The transaction may have been committed."},
    {FAILED(11000, "DuplicateKey") "'ms':1,'transaction':true,'applied':'ifCommitted'", "",
     "The client got DuplicateKey. A transaction changes nothing until it commits."},
    {"'ms':900,'applied':'yes'", INNER("primary", 400, "") "," OWN("cut", "", 400, 500, ""),
     "sh1-1 held the request for 400 ms during a change of primaries. The router held the request or its reply for 500 "
     "ms, because 'shardlet cut' had silenced the client's connection. The request succeeded after 900 ms. The write "
     "was applied."},
    // A call to the config servers is no retry.
    {"'ms':9,'command':'find'",
     CALL("sh1-1", "sh1", 0, 2, STALE) "," CALL("cfg-1", "config", 2, 1, "") "," CALL(
         "sh2-1", "sh2", 3, 2, "") "," CALL("cfg-1", "config", 5, 2, ""),
     "sh1-1 refused version 2|1 with StaleConfig. The router retried on sh2-1. The request succeeded after 9 ms."},
    // An unordered bulk continues after a failure.
    {FAILED(6, "HostUnreachable") "'ms':9,'applied':'partly','gaveUp':'unsafe'",
     CALL("sh1-1", "sh1", 0, 2, LOST) "," CALL("sh1-2", "sh1", 2, 7, ""),
     "The connection to sh1-1 closed. The router did not retry, because the write is not retryable. The client got "
     "HostUnreachable. The write was applied at least in part."},
    {"'ms':431,'comment':'shardlet','applied':'yes'",
     CALL("sh1-2", "sh1", 0, 214, "'count':127,") "," CALL("sh2-1", "sh2", 2, 209, "'count':126,"),
     "127 round trips to sh1-2 took 214 ms. 126 round trips to sh2-1 took 209 ms. The request succeeded after 431 ms. "
     "The write was applied."},
    {"'clientLeft':true,'ms':3000,'applied':'no'",
     CALL("sh1-1", "sh1", 0, 3000, "") "," INNER("lock", 3000, "'detail':'an open transaction',"),
     "sh1-1 waited 3.0 s for a lock that an open transaction holds. The request ended after 3.0 s, but its connection "
     "had closed, so the client got no reply. This command wrote nothing."},
    {FAILED(11000, "DuplicateKey") "'ms':1,'applied':'no'", CALL("sh1-1", "sh1", 0, 1, ""),
     "The client got DuplicateKey. This command wrote nothing."},
    // Two parallel calls meet the same silence.
    {"'ms':2400,'command':'getMore','awaits':true",
     OWN("silence", "sh1-1", 0, 1700, "") "," OWN("silence", "sh1-1", 100, 1700, "") "," OWN("other", "", 1800, 600,
                                                                                             ""),
     "sh1-1 sent nothing for 1.8 s. The request succeeded after 2.4 s."},
    {"'ms':9,'command':'find'",
     CALL("sh1-1", "sh1", 0, 2, STALE) "," CALL("sh2-1", "sh2", 1, 2, "") "," CALL("sh1-1", "sh1", 5, 2, "") "," CALL(
         "sh3-1", "sh3", 5, 2, ""),
     "sh1-1 refused version 2|1 with StaleConfig. The router retried on sh1-1 and sh3-1. The request succeeded after 9 "
     "ms."},
    {"'ms':900,'command':'drop'", CALL("sh1-1", "sh1", 0, 900, "") "," INNER("ofLaterRelease", 900, ""),
     "sh1-1 waited 900 ms for a reason that the record does not name. The request succeeded after 900 ms."},
    // The last notice of a member that dies or falls silent has only a part of the wait.
    {"'ms':1003,'command':'find'",
     CALL("sh1-1", "sh1", 0, 1000, LOST) "," INNER("criticalSection", 500, "") "," CALL("sh1-2", "sh1", 1000, 3, ""),
     "sh1-1 held the request for at least 500 ms in the critical section, during a migration or a DDL command. The "
     "connection to sh1-1 closed. The router retried on sh1-2. The request succeeded after 1.0 s."},
    {"'running':true,'ms':2500,'command':'find'",
     CALL("sh1-1", "sh1", 0, 2500, "'running':true,") "," INNER("lock", 500, "") "," OWN("silence", "sh1-1", 500, 2000,
                                                                                         "'depth':1,'running':true,"),
     "The request is still waiting. sh1-1 waited at least 500 ms for a lock. sh1-1 has sent nothing for 2.0 s."},
    // The config server passes on the reports of a migration's donor.
    {"'clientLeft':true,'ms':800,'command':'moveRange'",
     CALL("cfg-1", "config", 0, 800, LOST) "," INNER("stall", 500, ""),
     "cfg-1 had not replied after 800 ms. Then the connection closed. sh1-1 held the request for at least 500 ms "
     "because of 'shardlet stall'. The "
     "request ended after 800 ms, but its connection had closed, so the client got no reply. The record does not show "
     "whether the command took effect."},
    // `shardlet release --next` has moved the hold to another step.
    {"'running':true,'ms':3000,'command':'moveRange'",
     OWN("hold", "", 0, 1000, "'detail':'cloning',") "," OWN("hold", "", 1000, 2000,
                                                             "'detail':'caught-up','running':true,"),
     "The request is still waiting. The router held the request for 1.0 s at a hold or a fail point (cloning). The "
     "router has held the request for 2.0 s at a hold or a fail point (caught-up)."},
    {"'ms':3000,'command':'moveRange'",
     INNER("work", 3000, "'detail':'the end of the migration',") "," INNER("work", 2000, "'detail':'a checkpoint',"),
     "sh1-1 waited 3.0 s for the end of the migration. sh1-1 waited 2.0 s for a checkpoint. The request succeeded "
     "after 3.0 s."},
    {"'running':true,'ms':900,'applied':'unknown','unwritten':true", OWN("primary", "sh1", 0, 900, "'running':true,"),
     "The request is still waiting. The router has found no primary in sh1 for 900 ms. The command had written nothing "
     "when this list was made, but it can still take effect."},
    {"'ms':700,'command':'find'",
     CALL("sh1-1", "sh1", 0, 700, "") "," INNER("refresh", 700, "'on':'a.b','detail':'from the primary',"),
     "The secondary sh1-1 waited 700 ms for the routing metadata of a.b, which it can get only from its primary. The "
     "request succeeded after 700 ms."},
    // Two members of one shard count as one shard, and the config servers as none.
    {"'ms':900,'orderedRoundTrips':30",
     TRIPS("sh1-1", "sh1", 100, 5) "," TRIPS("sh1-2", "sh1", 100, 10) "," TRIPS("sh2-1", "sh2", 600,
                                                                                15) "," TRIPS("cfg-1", "config", 10, 2),
     "The bulk is ordered, so the router waited for each shard before it called the next. That took 30 round trips to "
     "2 shards. sh2-1 needed the most time, 600 ms for 15 of them. If the order does not matter, pass ordered: false, "
     "and the router calls all shards at once. The request succeeded after 900 ms."},
    {"'ms':2510,'applied':'yes','multi':true",
     CALL("sh1-1", "sh1", 0, 2500, "'unsent':true," LOST) "," OWN("silence", "sh1-1", 0, 2500,
                                                                  "'depth':1,") "," CALL("sh1-1", "sh1", 2500, 10, ""),
     "sh1-1 sent nothing for 2.5 s. The request had not been sent to it, because no connection was ready. The router "
     "retried on sh1-1. The request succeeded after 2.5 s. The write was applied."},
    {"'ms':900,'w':3,'applied':'yes'", CALL("sh1-1", "sh1", 0, 900, "") "," INNER("replication", 890, ""),
     "sh1-1 waited 890 ms for replication. The write concern was w: 3. The request succeeded after 900 ms. The write "
     "was applied."},
    {"'ms':9,'command':'find','partial':true", "", "The request succeeded after 9 ms, but only with partial results."},
    {FAILED(10107, "NotWritablePrimary") "'ms':1,'applied':'no','retryable':true", "",
     "The client got NotWritablePrimary, which means that the member was not the primary. This attempt wrote nothing. "
     "A driver can retry such a write, and a retry that succeeds quickly is not listed."},
    // An unordered bulk would have waited for this one call too.
    {"'ms':900,'orderedRoundTrips':3", TRIPS("sh1-1", "sh1", 2, 2) "," CALL("sh2-1", "sh2", 1, 890, ""),
     "2 round trips to sh1-1 took 2 ms. sh2-1 replied after 890 ms. The request succeeded after 900 ms."},
    {"'ms':200,'command':'find'",
     TRIPS("a", "a", 9, 2) "," TRIPS("b", "b", 9, 2) "," TRIPS("c", "c", 9, 2) "," TRIPS("d", "d", 150,
                                                                                         2) "," TRIPS("e", "e", 9, 3),
     "2 round trips to a took 9 ms. 2 round trips to b took 9 ms. 2 round trips to c took 9 ms. 5 round trips went to "
     "2 other members, and took up to 150 ms for each member. The request succeeded after 200 ms."},
};

static const bson_t *request_of(size_t row) {
  return JSON("{%s,'server':'mongos','command':'insert','steps':[%s]}", stories[row].fields, stories[row].steps);
}

static void test_stories(void **state) {
  for (size_t i = 0; i < ROWS(stories); i++)
    assert_string_equal(request_sentences(memory, request_of(i), NULL, true), stories[i].text);
}

static void test_only_an_unknown_result_may_have_been_applied(void **state) {
  static const char *const verdicts[] = {"yes", "no", "partly", "acknowledged", "ifCommitted", "unknown"};
  static const char *const kinds[] = {"'retryable':true", "'transaction':true", "'multi':true",
                                      "'command':'commitTransaction'"};
  static const char *const ends[] = {"'code':0", "'code':6", "'code':11000", "'running':true", "'clientLeft':true"};
  for (size_t i = 0; i < ROWS(verdicts) * ROWS(kinds) * ROWS(ends); i++) {
    const char *verdict = verdicts[i % ROWS(verdicts)];
    const bson_t *request = JSON("{'applied':'%s',%s,%s}", verdict, kinds[i / ROWS(verdicts) % ROWS(kinds)],
                                 ends[i / ROWS(verdicts) / ROWS(kinds)]);
    assert_parts(request_sentences(memory, request, NULL, true),
                 strcmp(verdict, "unknown") ? "!may have been|!safe|!repeat" : "may have been|!safe|!repeat");
  }
}

static void test_headings(void **state) {
  static const char *const rows[][2] = {
      {"'running':true,'cause':{'for':'silence','on':'sh1-1','by':'mongos'}", "sh1-1 has sent nothing."},
      {"'cause':{'for':'work','by':'sh1-1'}", "sh1-1 waited for internal work."},
      {"'steps':[" CALL("sh1-1", "sh1", 0, 2, STALE) "]", "mongos had a stale routing table."},
      {"'ms':901,'steps':[" CALL("sh1-1", "sh1", 0, 900, "") "]", "sh1-1 was slow to reply."},
      {"'ms':2000,'steps':[" CALL("sh1-1", "sh1", 0, 900, "") "]", "Slow, with no single cause"},
      {"'code':11000,'error':'DuplicateKey'", "Failed with DuplicateKey"},
      {"'ms':5,'steps':[" CALL("sh1-1", "sh1", 0, 4, "") "]", "A short wait or a retry"}};
  for (size_t i = 0; i < ROWS(rows); i++)
    assert_string_equal(request_heading(memory, JSON("{'server':'mongos',%s}", rows[i][0])), rows[i][1]);
}

static void test_failures_of_migrations(void **state) {
  static const char *const rows[][3] = {
      {"moveChunk.from", "'note':'success','steppedDown':true", "moved from sh1 to sh2|unknown how long"},
      {"moveChunk.from", "'errmsg':'StaleConfig: No.'", "did not begin|may already have moved"},
      {"moveChunk.from", "'errmsg':'BadValue: No.'", "did not begin|BadValue|!may already"},
      {"moveChunk.from", "'errmsg':'BadValue: No.','min':{}", "failed: BadValue"},
      {"moveChunk.recovered", "'note':'success'", "has recovered|The range has moved"},
      {"moveChunk.recovered", "'note':'aborted'", "has recovered|It was aborted"}};
  for (size_t i = 0; i < ROWS(rows); i++)
    assert_parts(
        migration_failure_text(memory, rows[i][0], "a.b", "[1, 2)", JSON("{'from':'sh1','to':'sh2',%s}", rows[i][1])),
        rows[i][2]);
  assert_null(migration_failure_text(memory, "moveChunk.from", "a.b", "[1, 2)", JSON("{'note':'success'}")));
}

static void test_a_later_attempt_is_named(void **state) {
  const bson_t *later = JSON("{'command':'insert','server':'mongos-2','code':0}");
  assert_parts(request_sentences(memory, request_of(5), later, true),
               "may have been applied. The driver retried on mongos-2, and that attempt succeeded.");
}

static void test_a_distance_is_named_only_if_it_has_cost_time(void **state) {
  const char *far = CALL("sh1-1", "sh1", 0, 163, "'distanceMs':80,") "," INNER("replication", 81, "'distanceMs':80,");
  const bson_t *r = JSON("{'server':'mongos','ms':164,'steps':[%s]}", far);
  assert_parts(request_sentences(memory, r, NULL, true),
               "sh1-1 was 80 ms away from mongos|The nearest majority was 80 ms away from sh1-1");
  assert_string_equal(request_heading(memory, r), "sh1-1 was far away from mongos.");
  r = JSON("{'server':'mongos','ms':410,'steps':[%s]}", CALL("sh1-1", "sh1", 0, 405, "'count':5,'distanceMs':80,"));
  assert_parts(request_sentences(memory, r, NULL, true), "paid that round trip 5 times");
  r = JSON("{'server':'mongos','ms':3000,'steps':[%s]}", CALL("sh1-1", "sh1", 0, 3000, "'distanceMs':80,"));
  assert_parts(request_sentences(memory, r, NULL, true), "!away");
  assert_string_equal(request_heading(memory, r), "sh1-1 was slow to reply.");
  r = JSON("{'server':'sh1-1','ms':120,'steps':[%s]}", INNER("replication", 20, "'distanceMs':80,"));
  assert_parts(request_sentences(memory, r, NULL, false), "!away");
}

int main(void) {
  const struct CMUnitTest tests[] = {
      cmocka_unit_test(test_stories),
      cmocka_unit_test(test_headings),
      cmocka_unit_test(test_failures_of_migrations),
      cmocka_unit_test(test_only_an_unknown_result_may_have_been_applied),
      cmocka_unit_test(test_a_later_attempt_is_named),
      cmocka_unit_test(test_a_distance_is_named_only_if_it_has_cost_time),
  };
  return cmocka_run_group_tests(tests, set_up_tables, tear_down_tables);
}
