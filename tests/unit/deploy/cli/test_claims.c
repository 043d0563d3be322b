// The lines of `shardlet watch` for scripted observations of one replica set. Each case belongs to a rule of
// common/tools/observer/README.md.
#include "common/bson/record_ring.h"
#include "deploy/cli/watch/claim_lines.h"
#include "tests/unit/deploy/cli/printed.h"

enum { MEMBERS = 3 };

static struct evidence *evidence;
static struct claim_lines printer;
static long long now_ms;
static const char *samples[MEMBERS]; // the differences from a healthy secondary in term 1

static void probe(int i, const char *fields) {
  samples[i] = fields;
  now_ms += 10;
  evidence_add(
      evidence, "member",
      JSON("{%s,'host':'m%d','name':'m%d','set':'rs','role':'secondary','term':1,'run':'a','links':{'unheard':[]},"
           "'sent':%lld,'received':%lld}",
           fields, i, i, now_ms, now_ms));
}

static void probe_all(void) {
  for (int i = 0; i < MEMBERS; i++) probe(i, samples[i]);
}

static void launcher_records(int i, const char *state, int pid) {
  now_ms += 10;
  evidence_add(evidence, "process",
               JSON("{'host':'m%d','name':'m%d','state':'%s','pid':%d,'time':%lld}", i, i, state, pid, now_ms));
  evidence->launcher_ms = INT64_MAX;
}

static void member_records(int i, const char *records) {
  evidence_add(evidence, "history", JSON("{'host':'m%d','run':'a','records':[%s]}", i, records));
}

static void print_due(void) {
  claim_lines_print(&printer, now_ms);
  now_ms += 10000;
  claim_lines_print(&printer, now_ms);
}

// `expected` has the parts of each new line, separated by "\n".
#define expect_lines(expected) check_lines(PRINTED(print_due()), expected, __LINE__)

static void check_lines(const char *printed, const char *expected, int line) {
  if (occurrences(printed, "\n") != (*expected ? occurrences(expected, "\n") + 1 : 0))
    fail_msg("Line %d gets:\n%s", line, printed);
  char *lines = arena_strdup(memory, printed);
  for (char *rest = *expected ? arena_strdup(memory, expected) : NULL; rest;)
    assert_parts(strsep(&lines, "\n"), strsep(&rest, "\n"));
}

#define PRIMARY "'role':'primary'"
#define HEALTHY "'lag':0"
#define DOWN "'role':'unreachable'"

static int begin(void **state) {
  static const struct output text_output;
  now_ms = 1000;
  evidence = evidence_new(memory);
  evidence_await(evidence, false);
  evidence->lacks_routers = false;
  printer = (struct claim_lines){evidence, claim_log_new(evidence), &text_output};
  for (int i = 0; i < MEMBERS; i++) probe(i, i ? HEALTHY : PRIMARY);
  evidence_add(evidence, "roster", JSON("{'hosts':['m0','m1','m2']}"));
  expect_lines("has 3 members|Primary: m0");
  return 0;
}

static void an_outage_needs_an_instant_at_which_all_samples_were_true(void **state) {
  probe(0, DOWN);
  probe(1, DOWN);
  expect_lines("m0 is unreachable\nm1 is unreachable");
  probe(0, HEALTHY); // It had returned before m1 failed.
  probe(2, "'role':'primary','term':2");
  probe_all();
  expect_lines("m0 is back as a secondary\nm2 became the primary of rs in term 2.");
  probe(2, DOWN);
  probe_all();
  expect_lines("m2 is unreachable\nno primary in rs that this command can reach|2 of 3|Bring back m1 and m2");
  probe(0, DOWN);
  probe_all();
  expect_lines("m0 is unreachable\n3 of 3");
}

static void a_probe_from_before_a_start_does_not_end_the_kill(void **state) {
  launcher_records(0, "killed", 0);
  launcher_records(0, "running", 2);
  expect_lines("m0 was killed.|!primary");
  probe(0, "'run':'b'");
  expect_lines("m0 is back as a secondary");
}

static void the_launcher_explains_a_silence_before_it_gets_a_line(void **state) {
  probe(1, DOWN);
  launcher_records(1, "killed", 0);
  expect_lines("m1 was killed");
}

static void late_records_of_a_pause_do_not_repeat_the_return(void **state) {
  probe(1, "'role':'unresponsive'");
  long long paused_ms = now_ms - 5;
  expect_lines("m1 does not respond");
  long long resumed_ms = now_ms;
  probe(1, HEALTHY);
  evidence_add(evidence, "process", JSON("{'host':'m1','name':'m1','state':'paused','pid':1,'time':%lld}", paused_ms));
  evidence_add(evidence, "process",
               JSON("{'host':'m1','name':'m1','state':'running','pid':1,'time':%lld}", resumed_ms));
  probe(1, HEALTHY);
  expect_lines("m1 was paused\nm1 is back as a secondary");
}

static void a_rollback_is_news_whatever_the_clock_of_its_member_says(void **state) {
  printer.began_ms = now_ms;
  probe(1, "'rollbacks':[{'id':2,'writes':3,'time':{'$date':{'$numberLong':'5'}}}]");
  expect_lines("m1 has rolled back 3 writes");
}

static void a_resumed_primary_is_not_back_until_it_knows_its_role(void **state) {
  launcher_records(0, "paused", 1);
  expect_lines("m0 was paused");
  launcher_records(0, "running", 1);
  probe(0, PRIMARY ",'unconfirmed':true");
  expect_lines("");
  probe(0, "'term':2");
  expect_lines("m0 is back as a secondary");
}

static void a_wait_ends_only_by_a_reply_of_its_reporter(void **state) {
  static const char waits[] = PRIMARY ",'frozenWaits':[{'operation':'drop','ns':'a.b','host':'m2'}]";
  probe(2, "'role':'unresponsive'");
  probe(0, waits);
  expect_lines("m2 does not respond\nThe drop of a.b waits for the frozen member m2");
  launcher_records(0, "paused", 1);
  expect_lines("m0 was paused\ndrop of a.b is no longer reported by m0");
  launcher_records(0, "running", 1);
  probe(0, waits);
  expect_lines("m0 is back\nThe drop of a.b waits");
  probe(0, PRIMARY);
  expect_lines("The drop of a.b no longer waits for m2");
}

static void a_wait_may_pass_to_the_successor_of_its_reporter(void **state) {
  probe(2, "'role':'unresponsive'");
  probe(0, PRIMARY ",'frozenWaits':[{'operation':'drop','host':'m2'}]");
  expect_lines("m2 does not respond\nA drop waits");
  probe(0, HEALTHY);
  expect_lines("no longer reported by m0\nm0 is no longer the primary");
}

static void a_daemon_does_not_return_when_its_launcher_is_lost(void **state) {
  launcher_records(1, "paused", 1);
  evidence_add(evidence, "launcher", JSON("{'daemons':[]}"));
  expect_lines("m1 was paused");
}

static void a_cut_that_the_probe_sees_first_gets_one_line(void **state) {
  probe(1, "'role':'cut off'");
  launcher_records(1, "cut off", 1);
  expect_lines("m1 was cut off");
}

static void a_silence_counts_against_a_link_only_while_both_ends_run(void **state) {
  probe(2, DOWN);
  probe(1, "'links':{'unheard':['m2']}");
  probe(2, HEALTHY);
  probe_all();
  expect_lines("m2 is unreachable\nm2 is back");
  probe_all();
  expect_lines("m2 cannot reach m1");
  probe(2, DOWN);
  probe_all();
  expect_lines("m2 is unreachable");
  probe(1, HEALTHY);
  probe(2, HEALTHY);
  probe_all();
  expect_lines("m2 is back\nm2 reaches m1 again");
}

static void the_records_reveal_a_fault_between_two_probes(void **state) {
  for (int ms = 50; ms >= 0; ms -= 50)
    for (int i = 1; i < MEMBERS; i++)
      evidence_add(evidence, "faults",
                   JSON("{'host':'m%d','run':'a','time':%lld,'fields':{'delayMs':%d}}", i, ++now_ms, ms));
  expect_lines("delay of 50 ms is set on m1 and m2\nno longer set on m1 and m2");
}

#define RECORD(n, kind, term, ms, more)                                                                                \
  "{'n':" #n ",'kind':'" kind "','term':" #term ",'mono':" #ms ",'time':" #ms more "}"
#define ELECTION                                                                                                       \
  RECORD(3, "timeout", 1, 7000, ",'peer':'m0','reason':'silence','silenceMs':1500")                                    \
  "," RECORD(4, "vote_received", 2, 7010, ",'peer':'m2','forTerm':2,'granted':true") "," RECORD(                       \
      5, "won", 2, 7010, ",'votes':2,'voters':3") "," RECORD(6, "writable", 2, 7100, "")

static void an_election_is_told_once_from_the_records_of_its_winner(void **state) {
  member_records(1, RECORD(1, "following", 1, 100, ",'peer':'m0'") "," ELECTION);
  expect_lines("m1 became the primary of rs in term 2, 1.6 s after it last heard from m0\n"
               "m1 noticed that m0 had been silent for 1.5 s\nm1 won 2 of 3 votes: its own and that of m2");
  member_records(1, ELECTION); // Another router repeats them.
  expect_lines("");
}

static void a_winner_that_stood_still_gives_no_duration(void **state) {
  member_records(1, RECORD(2, "stood_still", 1, 5501, ",'ms':4000") "," ELECTION);
  expect_lines("m1 became the primary of rs in term 2.\nm1 stood still for 4.0 s|!silent for\nvotes");
}

static const char *next_absence(void) {
  struct claims due = claim_log_take(printer.log, memory, INT64_MAX);
  for (size_t i = 0; i < due.n; i++)
    if (due.items[i]->kind == CLAIM_ABSENT) return claim_text(memory, due.items[i]);
  return "";
}

static void a_late_record_of_the_launcher_explains_an_absence(void **state) {
  now_ms = 6000;
  probe(0, DOWN);
  member_records(1, RECORD(1, "following", 1, 100, ",'peer':'m0'") "," ELECTION);
  assert_string_equal(next_absence(), "m0 became unreachable.");
  launcher_records(0, "killed", 0);
  assert_string_equal(next_absence(), "m0 was killed.");
}

static void a_resumption_does_not_date_the_cut_that_the_pause_has_hidden(void **state) {
  launcher_records(1, "paused", 1);
  evidence_add(evidence, "process",
               JSON("{'host':'m1','name':'m1','state':'cut off','pid':1,'resumed':true,'time':%lld}", ++now_ms));
  expect_lines("m1 was paused\nm1 was resumed, but it is cut off");
}

static void a_kill_is_not_joined_to_an_election_after_an_unrecorded_return(void **state) {
  launcher_records(2, "killed", 0);
  evidence->launcher_ms = now_ms;
  evidence_add(evidence, "launcher", JSON("{'daemons':[['m2','m2','running',[],2]],'sent':8000}"));
  now_ms = 9000;
  launcher_records(2, "paused", 2);
  member_records(1, RECORD(1, "following", 1, 100, ",'peer':'m0'") "," ELECTION);
  assert_string_equal(next_absence(), "");
}

static void an_election_keeps_its_values_when_its_records_are_dropped(void **state) {
  member_records(1, RECORD(1, "following", 1, 100, ",'peer':'m0'") "," ELECTION);
  (void)claim_log_take(printer.log, memory, INT64_MAX);
  for (int n = 7; n < 7 + RING_RECORDS; n++) {
    member_records(1, arena_printf(memory, "{'n':%d,'kind':'append_sent','term':2,'time':8000}", n));
    assert_int_equal(claim_log_take(printer.log, memory, INT64_MAX).n, 0);
  }
}

static bool holds(enum claim_kind kind) {
  const struct claims *current = claim_log_current(printer.log);
  for (size_t i = 0; i < current->n; i++)
    if (current->items[i]->kind == kind) return true;
  return false;
}

static void the_summary_waits_for_the_end_of_the_outage(void **state) {
  probe(1, DOWN);
  assert_true(holds(CLAIM_SUMMARY));
  probe(0, DOWN);
  assert_false(holds(CLAIM_SUMMARY));
  probe_all();
  probe(1, HEALTHY);
  probe(2, PRIMARY ",'term':2");
  assert_true(holds(CLAIM_OUTAGE) && !holds(CLAIM_SUMMARY));
  probe_all();
  assert_true(!holds(CLAIM_OUTAGE) && holds(CLAIM_SUMMARY));
}

static void a_critical_section_is_named_while_its_donor_is_cut_from_the_config_servers(void **state) {
  static const char config[] = "'host':'c0','name':'c0','set':'config'," PRIMARY;
  probe(0, config);
  evidence_add(evidence, "roster", JSON("{'hosts':['c0','m0','m1','m2']}"));
  probe(0, PRIMARY ",'criticalSections':[{'ns':'a.b'}]");
  expect_lines("c0 has joined");
  probe(0, PRIMARY ",'criticalSections':[{'ns':'a.b'}],'cutFrom':['c0']");
  probe_all();
  assert_parts(PRINTED(print_due()), "blocks the writes to a.b|cannot commit while rs cannot reach the config servers");
}

static void names_are_never_taken_for_templates(void **state) {
  probe(1, "'clientCuts':[{'app':'[{name}]%s'}]");
  expect_lines("m1 is cut from app:[{name}]%s.");
}

int main(void) {
  const struct CMUnitTest tests[] = {
      cmocka_unit_test_setup(an_outage_needs_an_instant_at_which_all_samples_were_true, begin),
      cmocka_unit_test_setup(a_probe_from_before_a_start_does_not_end_the_kill, begin),
      cmocka_unit_test_setup(the_launcher_explains_a_silence_before_it_gets_a_line, begin),
      cmocka_unit_test_setup(late_records_of_a_pause_do_not_repeat_the_return, begin),
      cmocka_unit_test_setup(a_rollback_is_news_whatever_the_clock_of_its_member_says, begin),
      cmocka_unit_test_setup(a_resumed_primary_is_not_back_until_it_knows_its_role, begin),
      cmocka_unit_test_setup(a_wait_ends_only_by_a_reply_of_its_reporter, begin),
      cmocka_unit_test_setup(a_wait_may_pass_to_the_successor_of_its_reporter, begin),
      cmocka_unit_test_setup(a_daemon_does_not_return_when_its_launcher_is_lost, begin),
      cmocka_unit_test_setup(a_cut_that_the_probe_sees_first_gets_one_line, begin),
      cmocka_unit_test_setup(a_silence_counts_against_a_link_only_while_both_ends_run, begin),
      cmocka_unit_test_setup(the_records_reveal_a_fault_between_two_probes, begin),
      cmocka_unit_test_setup(an_election_is_told_once_from_the_records_of_its_winner, begin),
      cmocka_unit_test_setup(a_winner_that_stood_still_gives_no_duration, begin),
      cmocka_unit_test_setup(a_late_record_of_the_launcher_explains_an_absence, begin),
      cmocka_unit_test_setup(a_resumption_does_not_date_the_cut_that_the_pause_has_hidden, begin),
      cmocka_unit_test_setup(a_kill_is_not_joined_to_an_election_after_an_unrecorded_return, begin),
      cmocka_unit_test_setup(an_election_keeps_its_values_when_its_records_are_dropped, begin),
      cmocka_unit_test_setup(the_summary_waits_for_the_end_of_the_outage, begin),
      cmocka_unit_test_setup(a_critical_section_is_named_while_its_donor_is_cut_from_the_config_servers, begin),
      cmocka_unit_test_setup(names_are_never_taken_for_templates, begin),
  };
  return cmocka_run_group_tests(tests, set_up_tables, tear_down_tables);
}
