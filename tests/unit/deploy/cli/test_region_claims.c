// The lines of `shardlet watch` for faults of whole regions. Two sets have a member in each of three regions.
#include "deploy/cli/watch/claim_lines.h"
#include "tests/unit/deploy/cli/printed.h"

enum { MEMBERS = 6 };

static const char *const regions[] = {"us", "eu", "ap"};
static struct evidence *evidence;
static struct claim_lines printer;
static long long now_ms;

// The member i is in the region i % 3 of the set i / 3. The primaries are in "us".
static void probe(int i, const char *fields) {
  now_ms += 10;
  evidence_add(evidence, "member",
               JSON("{%s%s'host':'m%d','name':'m%d','set':'rs%d','region':'%s','role':'%s','term':1,'run':'a',"
                    "'links':{'unheard':[]},'sent':%lld,'received':%lld}",
                    fields, *fields ? "," : "", i, i, i / 3, regions[i % 3], i % 3 ? "secondary" : "primary", now_ms,
                    now_ms));
}

static void probe_eu(const char *fields) {
  probe(1, fields);
  probe(4, fields);
}

static void launcher_records(int i, const char *state, int pid) {
  evidence_add(evidence, "process",
               JSON("{'host':'m%d','name':'m%d','state':'%s','pid':%d,'time':%lld}", i, i, state, pid, now_ms += 10));
  evidence->launcher_ms = INT64_MAX;
}

static void watch_for(int64_t ms) {
  for (int64_t end_ms = now_ms + ms; now_ms < end_ms; now_ms += 200) claim_lines_print(&printer, now_ms);
}

static void check_lines(int64_t ms, size_t n, const char *parts) {
  const char *printed = PRINTED(watch_for(ms));
  if (occurrences(printed, "\n") != n) fail_msg("Expected %zu lines with \"%s\", and got:\n%s", n, parts, printed);
  if (n) assert_parts(printed, parts);
}

static void expect_lines(size_t n, const char *parts) {
  check_lines(10000, n, parts);
}

static int begin(void **state) {
  static const struct output text_output;
  now_ms = 1000;
  evidence = evidence_new(memory);
  evidence_await(evidence, false);
  evidence->lacks_routers = false;
  printer = (struct claim_lines){evidence, claim_log_new(evidence), &text_output};
  for (int i = 0; i < MEMBERS; i++) probe(i, "");
  evidence_add(evidence, "roster", JSON("{'hosts':['m0','m1','m2','m3','m4','m5']}"));
  expect_lines(1, "has 3 members");
  return 0;
}

static void a_kill_and_a_slow_return_have_one_line_each(void **state) {
  launcher_records(1, "killed", 0);
  check_lines(200, 0, "");
  launcher_records(4, "killed", 0);
  expect_lines(1, "All 2 daemons in the region eu were killed.|revive region:eu");
  launcher_records(1, "running", 2);
  launcher_records(4, "running", 3);
  probe(1, "'run':'b'");
  probe(4, "'role':'starting','run':'b'");
  check_lines(3000, 0, "");
  probe(4, "'run':'b'");
  expect_lines(1, "All 2 daemons in the region eu are back.");
}

static void a_part_of_a_region_is_named_by_its_daemons(void **state) {
  launcher_records(1, "paused", 1);
  expect_lines(1, "m1 was paused.");
  launcher_records(2, "killed", 0);
  launcher_records(5, "killed", 0);
  expect_lines(1, "region ap were killed");
  launcher_records(2, "running", 2);
  probe(2, "'run':'b'");
  check_lines(4000, 1, "m2 is back|!region");
}

static void probes_that_fail_at_different_times_share_a_line(void **state) {
  probe(1, "'role':'unreachable'");
  check_lines(1000, 0, "");
  probe(4, "'role':'unresponsive'");
  expect_lines(1, "No daemon in the region eu responds.|!killed");
  probe(1, "");
  check_lines(4000, 0, "");
  probe(4, "");
  expect_lines(1, "region eu are back");
}

static void a_cut_names_only_the_links_that_are_cut(void **state) {
  probe_eu("'cutFrom':['m0','m2','m3','m5']");
  expect_lines(1, "The region eu is cut from all other daemons.|join region:eu");
  probe_eu("'cutFrom':['m0','m3']");
  expect_lines(1, "is no longer cut from the region");
  probe_eu("");
  expect_lines(1, "is no longer cut from the region");
  probe_eu("'cutFrom':['m0','m2']");
  expect_lines(1, "The region eu is cut from m0 and m2.");
}

static void links_that_are_cut_one_by_one_share_a_line(void **state) {
  static const char *const stages[] = {"'cutFrom':['m0']", "'cutFrom':['m0','m2','m3']",
                                       "'cutFrom':['m0','m2','m3','m5']"};
  for (size_t i = 0; i < ROWS(stages); i++) {
    probe_eu(stages[i]);
    check_lines(1200, 0, "");
  }
  expect_lines(1, "The region eu is cut from all other daemons.");
}

static void a_cut_of_one_daemon_is_no_cut_of_a_region(void **state) {
  probe(1, "'cutFrom':['m0','m2','m3','m4','m5']");
  expect_lines(1, "m1 is cut from m0, m2, m3, m4 and m5.");
}

#define TIMER(peer) "{'fault':'cut','from':'" peer "','endsAtMs':56000}"

// A link belongs to the end with more cuts, so these links change their owner while they wait for their line.
static void the_timers_of_a_cut_join_its_line(void **state) {
  for (int i = 0; i < MEMBERS; i++)
    if (i % 3 != 2) probe(i, "'cutFrom':['m2','m5'],'timers':[" TIMER("m2") "," TIMER("m5") "]");
  for (int i = 2; i < MEMBERS; i += 3)
    probe(i,
          "'cutFrom':['m0','m1','m3','m4'],'timers':[" TIMER("m0") "," TIMER("m1") "," TIMER("m3") "," TIMER("m4") "]");
  expect_lines(1, "The region ap is cut from all|The fault ends in 4|!join");
}

static void a_delay_lasts_until_no_daemon_reports_it(void **state) {
  probe_eu("'linkDelays':[{'what':'region:eu','ms':80},{'what':'m0','from':'a b','ms':5}]");
  expect_lines(2, "between the region eu and all other daemons is delayed by 80 ms.|delay region:eu 0|"
                  "between m0 and a b is delayed by 5 ms.|delay m0 0 --from 'a b'");
  probe(4, "");
  expect_lines(0, "");
  probe(1, "");
  expect_lines(2, "The delay between the region eu and all other daemons has ended.");
}

int main(void) {
  const struct CMUnitTest tests[] = {
      cmocka_unit_test_setup(a_kill_and_a_slow_return_have_one_line_each, begin),
      cmocka_unit_test_setup(a_part_of_a_region_is_named_by_its_daemons, begin),
      cmocka_unit_test_setup(probes_that_fail_at_different_times_share_a_line, begin),
      cmocka_unit_test_setup(a_cut_names_only_the_links_that_are_cut, begin),
      cmocka_unit_test_setup(links_that_are_cut_one_by_one_share_a_line, begin),
      cmocka_unit_test_setup(a_cut_of_one_daemon_is_no_cut_of_a_region, begin),
      cmocka_unit_test_setup(the_timers_of_a_cut_join_its_line, begin),
      cmocka_unit_test_setup(a_delay_lasts_until_no_daemon_reports_it, begin),
  };
  return cmocka_run_group_tests(tests, set_up_tables, tear_down_tables);
}
