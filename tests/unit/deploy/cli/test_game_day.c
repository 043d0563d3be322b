// The report of `shardlet watch --report`, from given claims and requests. A run begins at 100 s and ends at 160 s.
#include <malloc.h>

#include "deploy/cli/watch/report/report.h"
#include "tests/unit/tables.h"

enum { START_MS = 100000, END_MS = 160000 };

static struct run_record *record;

static void begin(void) {
  record = run_record_new(memory, START_MS);
  record->has_routers = true;
  bson_array_add_str(&record->lanes, "sh1");
}

// `name` is a member of the set that its first three letters name.
static struct claim *claim_of(enum claim_kind kind, enum claim_state state, const char *name, int64_t ms,
                              const char *values) {
  struct claim *c = claims_add(memory, &(struct claims){}, kind, nullptr, "%s", name);
  c->state = state;
  c->when.latest_ms = ms;
  (void)bson_concat(c->values, JSON("{%s%s'name':'%s','set':'%.3s'}", values, *values ? "," : "", name, name));
  return c;
}

static void say(enum claim_kind kind, enum claim_state state, const char *name, int64_t ms) {
  run_record_claim(record, claim_of(kind, state, name, ms, ""), 0);
}

static void fault(enum claim_kind kind, const char *name, int64_t from_ms, int64_t to_ms) {
  say(kind, CLAIM_HOLDS, name, from_ms);
  say(kind, CLAIM_ENDED, name, to_ms);
}

static void elect(const char *name, int64_t from_ms, int64_t to_ms, const char *values) {
  struct claim *c = claim_of(CLAIM_ELECTED, CLAIM_HOLDS, name, to_ms,
                             TEXT("%s'term':2,'former':'x','afterMs':%ld", values, to_ms - from_ms));
  c->when.earliest_ms = from_ms;
  run_record_claim(record, c, 0);
}

#define UP "'reached':true,'since':1"
#define ON(set) "'cause':{'for':'reply','set':'" set "'},"

// Adds a reply of the router r, with at most one request.
static void fetch(int64_t now_ms, const char *source, const char *request) {
  const char *requests =
      !request ? ""
               : TEXT("{%s,'id':'run:1','server':'r','app':'shop','command':'insert','text':'T','story':'%zx'}",
                      request, strlen(request));
  run_record_requests(record,
                      JSON("{'now':%ld,'sources':[{'name':'r',%s}],'requests':[%s]}", now_ms, source, requests));
}

static const bson_t *finish(void) {
  record->observed_ms = END_MS;
  run_record_finish(record, END_MS);
  return incidents_build(record);
}

static void expect(size_t incidents, const char *parts) {
  const char *text = compact(finish());
  assert_parts(text, parts);
  assert_int_equal(occurrences(text, "reaction:"), incidents);
}

static void test_an_incident_lasts_until_its_daemon_serves_and_its_set_has_a_primary(void **) {
  begin();
  say(CLAIM_UNREACHABLE, CLAIM_HOLDS, "sh1-1", 110200);
  say(CLAIM_KILLED, CLAIM_HOLDS, "sh1-1", 110000);
  say(CLAIM_TIMER, CLAIM_HOLDS, "sh1-1", 110300);
  fault(CLAIM_STARTING, "sh1-1", 113000, 114000);
  elect("sh1-2", 109900, 120000, "");
  expect(1, "start:110000,ms:10000,ended:true,lane:sh1,kind:killed,fault:sh1-1waskilled.,|sh1-2became|failoverMs:10100|"
            "!timer");
}

static void test_each_injected_fault_has_a_row_even_during_another(void **) {
  static const enum claim_kind kinds[] = {CLAIM_KILLED,   CLAIM_EXITED,     CLAIM_PAUSED,     CLAIM_ISOLATED,
                                          CLAIM_STOPPING, CLAIM_CUT,        CLAIM_CLIENT_CUT, CLAIM_STALL,
                                          CLAIM_LOCK,     CLAIM_FAIL_POINT, CLAIM_DELAY,      CLAIM_DISK};
  for (size_t i = 0; i < ROWS(kinds); i++) {
    begin();
    run_record_claim(record, claim_of(CLAIM_LAG, CLAIM_HOLDS, "sh1-3", 90000, "'names':['sh1-3'],'lagMs':5"), 0);
    for (enum claim_state state = CLAIM_HOLDS; state <= CLAIM_ENDED; state++)
      run_record_claim(record, claim_of(kinds[i], state, "sh1-1", 110000 + 2000 * state, "'names':['a'],'peers':['b']"),
                       0);
    expect(2, "start:100000,ms:60000,ended:false|start:110000,ms:2000,ended:true");
  }
}

static void test_handovers_silences_and_unknown_ends(void **) {
  begin();
  say(CLAIM_STALL, CLAIM_HOLDS, "sh1-1", 101000);
  elect("sh1-2", 105000, 105010, "'handoverReason':'step_down','_cause':'Asked.',");
  say(CLAIM_STALL, CLAIM_UNKNOWN, "sh1-1", 108000);
  fault(CLAIM_UNRESPONSIVE, "sh2-1", 120000, 125000);
  elect("sh1-3", 121000, 122000, "");
  expect(4, "ms:7000,ended:false|kind:handover,fault:Asked.|fault:sh2-1doesnotrespond.|fault:Nofaultwasobserved.");
}

static void test_a_rolling_restart_gives_the_election_to_the_former_primary(void **) {
  begin();
  fault(CLAIM_STOPPING, "sh1-3", 110000, 112700);
  elect("sh1-3", 112740, 112790, "'_handover':true,'former':'sh1-1',");
  fault(CLAIM_STOPPING, "sh1-1", 112815, 115000);
  expect(2, "fault:sh1-3isshuttingdown.|kind:stopping,fault:sh1-1isshuttingdown.,reaction:sh1-3became");
}

static void test_a_repeated_fault_and_a_claim_without_an_end(void **) {
  begin();
  fault(CLAIM_KILLED, "sh1-1", 110000, 112000);
  say(CLAIM_OUTAGE, CLAIM_HOLDS, "sh1", 110500);
  record->claims[2]->text = "No primary.";
  record->claims[2]->held_ms = 113000;
  fault(CLAIM_KILLED, "sh1-1", 120000, 122000);
  expect(2, "ms:3000,ended:true|ms:2000,ended:true");
}

static void test_faults_that_share_a_sentence_end_with_the_last(void **) {
  begin();
  run_record_claim(record, claim_of(CLAIM_DELAY, CLAIM_HOLDS, "sh1", 110000, "'names':['a','b']"), 0);
  run_record_claim(record, claim_of(CLAIM_DELAY, CLAIM_ENDED, "sh1", 112000, "'names':['a']"), 0);
  run_record_claim(record, claim_of(CLAIM_DELAY, CLAIM_ENDED, "sh1", 115000, "'names':['b']"), 0);
  expect(1, "ms:5000,ended:true");
}

static void test_a_request_counts_once_for_the_set_that_it_waited_for(void **) {
  begin();
  fault(CLAIM_PAUSED, "sh1-1", 110000, 120000);
  fault(CLAIM_PAUSED, "sh2-1", 112000, 120000);
  fetch(100000, UP, "'start':90000,'ms':700");
  fetch(113000, UP, ON("sh1") "'start':112000,'ms':1000,'running':true,'applied':'unknown'");
  fetch(114000, UP, ON("sh1") "'start':112000,'ms':2000");
  fetch(114000, UP, ON("sh2") "'start':112000,'ms':500,'error':'E','applied':'partly'");
  fetch(114000, UP, "'start':112000,'ms':99");
  fetch(114000, UP, "'start':112000,'ms':9000,'awaits':true");
  fetch(END_MS, UP, "'start':130000,'ms':100");
  expect(2, "outside:|waited:1,|longestMs:100,|lane:sh1|waited:1,failed:0,unfinished:0,inDoubt:0,longestMs:2000|"
            "lane:sh2|waited:0,failed:1,unfinished:0,inDoubt:1,longestMs:500,errors:[E]|gaps:[]");
}

static void test_a_request_without_a_cause_belongs_to_its_longest_wait_and_the_writer_counts(void **) {
  begin();
  fault(CLAIM_PAUSED, "sh1-1", 110000, 120000);
  fault(CLAIM_PAUSED, "sh2-1", 112000, 120000);
  run_record_requests(record,
                      JSON("{'now':160000,'sources':[{'name':'r'," UP "}],'ownRequests':[{'server':'r','app':'w',"
                           "'start':112000,'ms':110,'steps':[{'set':'sh2','ms':9},{'set':'sh1','ms':40}]}]}"));
  expect(2, "lane:sh1|app:w,waited:1|lane:sh2");
}

static void test_a_burst_adds_only_its_new_requests(void **) {
  begin();
  fault(CLAIM_PAUSED, "sh1-1", 110000, 112000);
  fetch(112000, UP, "'start':111800,'ms':200,'burst':5,'omitted':30,'longestMs':1900");
  fetch(END_MS, UP, "'start':116000,'ms':200,'burst':5,'omitted':34,'longestMs':1900");
  expect(1, "outside:|waited:4,|longestMs:200,|incidents:|waited:31,|longestMs:1900,");
}

static void test_a_successful_retry_ends_the_doubt(void **) {
  begin();
  for (int number = 1; number <= 2; number++)
    fetch(111000, UP,
          TEXT("'start':110000,'ms':5,'error':'E','applied':'unknown','retryable':true,'txnNumber':%d", number));
  fetch(END_MS, UP, "'start':110010,'ms':5,'applied':'yes','retryable':true,'txnNumber':2");
  expect(0, "waited:0,failed:2,unfinished:0,inDoubt:1");
}

static void test_a_dead_router_leaves_its_waiting_requests_and_a_gap(void **) {
  begin();
  fault(CLAIM_STALL, "sh1-1", 110000, 120000);
  fetch(112000, UP, "'start':111000,'ms':1000,'running':true,'applied':'unknown','omitted':2");
  fetch(113000, "'reached':false", nullptr);
  fetch(116000, "'reached':true,'since':115000", nullptr);
  fetch(130000, "'reached':true,'since':115000,'evicted':9", nullptr);
  fetch(130500, "'reached':true,'since':115000,'evicted':15,'gap':true", nullptr);
  fetch(131000, "'reached':true,'since':115000,'evicted':20,'gap':true", nullptr);
  fetch(159900, "'reached':false", nullptr);
  expect(1, "unfinished:3,inDoubt:3|gaps:rended,|gaps:[{start:112000,ms:3000,|start:130000,ms:1000,text:rhadmore|"
            "start:131000,ms:29000,text:Therecordsofr");
}

static void test_a_time_without_evidence_is_a_gap(void **) {
  begin();
  run_record_finish(record, END_MS);
  assert_parts(compact(incidents_build(record)), "gaps:[{start:100000,ms:60000,text:Thiscommandcouldnotobserve");
}

static void test_a_gap_begins_when_the_router_falls_silent(void **) {
  begin();
  record->observed_ms = END_MS - 500;
  run_record_silence(record, END_MS - 3000);
  run_record_finish(record, END_MS);
  assert_parts(compact(incidents_build(record)), "gaps:[{start:157000,ms:3000,");
}

static const char *formatted(const bson_t *report, enum report_format format) {
  __attribute__((cleanup(buf_cleanup))) struct buf text = {};
  game_day_format(record, report, format, &text);
  return arena_strdup(memory, buf_str(&text));
}

static void test_names_stay_text(void **) {
  begin();
  bson_array_add_str(&record->lanes, "<i>");
  fault(CLAIM_KILLED, "<i>|[a](b)", 110000, 120000);
  fetch(END_MS, UP, "'start':111000,'ms':500,'app':'<i>|[a](b)\\n# c','ns':'<i>','error':'<i>'");
  const bson_t *report = finish();
  assert_parts(formatted(report, FORMAT_HTML), "<svg|&lt;i&gt;|<table>|&lt;i&gt;|!<i>");
  const char *markdown = formatted(report, FORMAT_MARKDOWN);
  assert_parts(markdown, "&lt;i&gt;|!<i>|![a]|!\n# c");
  assert_int_equal(occurrences(markdown, "|"), 3 * 7);
}

static void test_the_numbers_of_close_incidents_do_not_cover_each_other(void **) {
  begin();
  for (int i = 0; i < 3; i++) fault(CLAIM_KILLED, "sh1-1", 110000 + 3000 * i * i * i, 111000 + 3000 * i * i * i);
  record->observed_ms = 700000;
  run_record_finish(record, 700000);
  assert_parts(formatted(incidents_build(record), FORMAT_HTML), "took 10 min 0 s|>1</text>|>3</text>|!>2</text>");
}

// Each request has a story of its own and a long text, which is the most expensive case.
static void test_a_long_run_stays_small(void **) {
  enum { FAULTS = 100, REQUESTS = 100000, RUN_MS = 30 * 60000, PERIOD_MS = RUN_MS / FAULTS };
  struct mallinfo2 before = mallinfo2();
  uint64_t random = 1;
  begin();
  for (int i = 2; i <= 5; i++) bson_array_add_str(&record->lanes, TEXT("sh%d", i));
  for (int i = 0; i < FAULTS; i++)
    fault(CLAIM_KILLED, TEXT("sh%d-1", i % 5 + 1), START_MS + i * PERIOD_MS, START_MS + (i + 1) * PERIOD_MS);
  const char *text = TEXT("%0400d", 0);
  for (int i = 0; i < REQUESTS; i++) {
    char story[16], app[16], set[4];
    random = random * 6364136223846793005 + 1;
    (void)snprintf(story, sizeof story, "%d", i);
    (void)snprintf(app, sizeof app, "app%d", i % 1000);
    (void)snprintf(set, sizeof set, "sh%d", (int)(random >> 32 & 0xffff) % 5 + 1);
    bson_t *list = BCON_NEW(
        "now", BCON_INT64(START_MS + RUN_MS), "sources", "[", "{", "name", "r", "reached", BCON_BOOL(true), "}", "]",
        "requests", "[", "{", "server", "r", "story", BCON_UTF8(story), "app", BCON_UTF8(app), "text", BCON_UTF8(text),
        "start", BCON_INT64(START_MS + i * (RUN_MS / REQUESTS)), "ms", BCON_INT64(100 + (int64_t)(random >> 50)),
        i % 3 ? "other" : "error", "E", "cause", "{", "set", BCON_UTF8(set), "}", "}", "]");
    run_record_requests(record, list);
    bson_destroy(list);
  }
  run_record_finish(record, START_MS + RUN_MS);
  const bson_t *report = incidents_build(record);
  size_t html = strlen(formatted(report, FORMAT_HTML)), incidents;
  int64_t counted = 0;
  for (const bson_t **x = array_docs(memory, report, "incidents", &incidents); *x; x++)
    for (const bson_t **app = array_docs(memory, *x, "applications", nullptr); *app; app++)
      counted += doc_i64(*app, "waited", 0) + doc_i64(*app, "failed", 0);
  struct mallinfo2 after = mallinfo2();
  size_t bytes = after.uordblks + after.hblkhd - before.uordblks - before.hblkhd;
  print_message("%zu bytes of memory, and %zu of HTML\n", bytes, html);
  assert_int_equal(incidents, FAULTS);
  assert_int_equal(counted, REQUESTS);
  assert_true(html < 5000000);
  assert_true(bytes < 70000000); // The rest of `watch` needs less than 30 MB.
}

int main(void) {
  const struct CMUnitTest tests[] = {
      cmocka_unit_test(test_an_incident_lasts_until_its_daemon_serves_and_its_set_has_a_primary),
      cmocka_unit_test(test_each_injected_fault_has_a_row_even_during_another),
      cmocka_unit_test(test_handovers_silences_and_unknown_ends),
      cmocka_unit_test(test_a_rolling_restart_gives_the_election_to_the_former_primary),
      cmocka_unit_test(test_a_repeated_fault_and_a_claim_without_an_end),
      cmocka_unit_test(test_faults_that_share_a_sentence_end_with_the_last),
      cmocka_unit_test(test_a_request_counts_once_for_the_set_that_it_waited_for),
      cmocka_unit_test(test_a_request_without_a_cause_belongs_to_its_longest_wait_and_the_writer_counts),
      cmocka_unit_test(test_a_burst_adds_only_its_new_requests),
      cmocka_unit_test(test_a_successful_retry_ends_the_doubt),
      cmocka_unit_test(test_a_dead_router_leaves_its_waiting_requests_and_a_gap),
      cmocka_unit_test(test_a_time_without_evidence_is_a_gap),
      cmocka_unit_test(test_a_gap_begins_when_the_router_falls_silent),
      cmocka_unit_test(test_names_stay_text),
      cmocka_unit_test(test_the_numbers_of_close_incidents_do_not_cover_each_other),
      cmocka_unit_test(test_a_long_run_stays_small),
  };
  return cmocka_run_group_tests(tests, set_up_tables, tear_down_tables);
}
