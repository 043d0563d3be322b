// The report of a game day, from given commands, claims and figures. A run begins at 100 s and ends at 160 s.
#include "deploy/cli/watch/commands.h"
#include "deploy/cli/watch/report/formats.h"
#include "deploy/cli/watch/report/report.h"
#include "tests/unit/tables.h"

enum { START_MS = 100000, END_MS = 160000 };

static struct run_record *record;
static struct report_input input;
static bool keeps_limits;

static void begin(void) {
  record = run_record_new(memory, START_MS);
  input = (struct report_input){record};
}

// `name` is a member of the set that its first three letters name.
static struct claim *claim_of(enum claim_kind kind, enum claim_state state, const char *name, int64_t ms,
                              const char *values) {
  struct claim *c = claims_add(memory, &(struct claims){}, kind, nullptr, "%s", name);
  c->state = state;
  c->when.latest_ms = ms;
  if (claim_is_absence(kind)) c->when.earliest_ms = ms;
  (void)bson_concat(c->values, JSON("{%s%s'name':'%s','set':'%.3s'}", values, *values ? "," : "", name, name));
  return c;
}

static void tell(enum claim_kind kind, enum claim_state state, const char *name, int64_t ms, const char *values) {
  run_record_claim(record, claim_of(kind, state, name, ms, values), 0);
}

static void fault(enum claim_kind kind, const char *name, int64_t from_ms, int64_t to_ms) {
  tell(kind, CLAIM_HOLDS, name, from_ms, "");
  tell(kind, CLAIM_ENDED, name, to_ms, "");
}

static void elect(const char *name, const char *former, int64_t from_ms, int64_t to_ms, const char *values) {
  struct claim *c = claim_of(CLAIM_ELECTED, CLAIM_HOLDS, name, to_ms,
                             TEXT("%s'term':2,'former':'%s','afterMs':%ld", values, former, to_ms - from_ms));
  c->when.earliest_ms = from_ms;
  run_record_claim(record, c, 0);
}

#define ON(name) "'targets':[{'name':'" name "'}]"
#define ON_BOTH "'targets':[{'name':'sh1-1'},{'name':'sh1-2'}]"
#define HANDOVER(reason) "'_handover':true,'handoverReason':'" reason "','_cause':'Asked.',"

// Each note arrives twice, as it does from two daemons. `fields` can override the success and the duration.
static void command(const char *words, int64_t at_ms, const char *fields) {
  const char *note = TEXT("'id':'%ld','words':'%s','do':'%.*s',%s,'ms':0,'ok':true", at_ms, words,
                          (int)strcspn(words, " "), words, fields);
  for (int i = 0; i < 2; i++)
    run_record_command(record, JSON("{'time':%ld,'command':{%s}}", at_ms + doc_i64(JSON("{%s}", note), "ms", 0), note),
                       0);
}

static void finish(int64_t end_ms) {
  record->observed_ms = end_ms;
  run_record_finish(record, end_ms);
  input.rows = rows_build(record);
  input.calls.rows = arena_zalloc(memory, (input.rows.n + 1) * sizeof *input.calls.rows);
}

static void expect(size_t rows, const char *parts) {
  finish(END_MS);
  assert_parts(compact(report_build(&input, &keeps_limits)), parts);
  assert_int_equal(input.rows.n, rows);
}

// --- rows ---

static void test_a_row_lasts_until_its_daemon_serves_and_has_a_successor(void **) {
  begin();
  command("kill p", 110000, ON("sh1-1") ",'for':3000");
  tell(CLAIM_UNREACHABLE, CLAIM_HOLDS, "sh1-1", 110200, "");
  tell(CLAIM_TIMER, CLAIM_HOLDS, "sh1-1", 110300, "");
  fault(CLAIM_STARTING, "sh1-1", 113000, 114000);
  elect("sh1-2", "sh1-1", 109900, 120000, "");
  run_record_event(record, 115000, "migration", "Moved.");
  run_record_event(record, 125000, "migration", "Later.");
  expect(1,
         "command:killp,start:110000,ms:10000,ended:true,lane:,kind:killed,fault:sh1-1waskilled.,reaction:sh1-2became|"
         "failoverMs:10100|Moved.,meanwhile:true|outside:|Later.|!timer|!term");
}

static void test_one_command_is_one_row_and_two_are_two(void **) {
  begin();
  command("cut all", 110000, ON_BOTH ",'clients':['app:a']");
  command("stall one", 110001, ON("sh1-1"));
  fault(CLAIM_STALL, "sh1-1", 110002, 111000);
  for (int i = 1; i <= 2; i++)
    for (enum claim_state state = CLAIM_HOLDS; state <= CLAIM_ENDED; state++)
      tell(CLAIM_CLIENT_CUT, state, TEXT("sh1-%d", i), 110000 + 2000L * i * state, "'peers':['app:a']");
  expect(2, "command:cutall,start:110000,ms:4000,ended:true|werecutfromapp:a.|command:stallone,start:110001,ms:999|!"
            "nolonger");
}

static void test_a_daemon_is_not_cut_from_itself(void **) {
  begin();
  command("cut p", 110000, ON("sh1-1") ",'peers':[{'name':'sh1-1'},{'name':'sh1-2'}],'for':1000");
  expect(1, "fault:sh1-1wascutfromsh1-2.");
}

static void test_a_delay_of_links_is_one_row_unless_it_precedes_the_run(void **) {
  static const char *const rules[] = {"'what':'region:us','from':'sh1'", "'what':'region:us','from':'sh2'"};
  begin();
  tell(CLAIM_LINK_DELAY, CLAIM_HOLDS, "", START_MS, "'what':'region:eu'");
  command("delay both", 110000, ON("sh1-1") ",'links':{'what':'region:us','from':['sh1','sh2'],'duration':80}");
  for (size_t i = 0; i < ROWS(rules); i++) {
    tell(CLAIM_LINK_DELAY, CLAIM_HOLDS, "", 110100, rules[i]);
    tell(CLAIM_LINK_DELAY, CLAIM_ENDED, "", 112000 + 3000 * (int64_t)i, rules[i]);
  }
  expect(1, "command:delayboth,start:110000,ms:5000,ended:true|fromregion:ustosh1andsh2gotaroundtripof80ms.");
}

static void test_a_crash_never_joins_a_command_and_gets_the_election(void **) {
  static const char *const commands[] = {"stall", "delay", "lag"};
  for (size_t i = 0; i < ROWS(commands); i++) {
    begin();
    command(commands[i], 110000, ON_BOTH ",'for':20000");
    elect("sh1-2", "sh1-1", 110050, 110100, "");
    fault(CLAIM_UNREACHABLE, "sh1-1", 110090, 112000);
    expect(2, "ms:20000,ended:true|reaction:,|meanwhile:true|{start:110090|kind:unreachable|reaction:sh1-2became");
  }
  begin();
  command("pause p", 110000, ON("sh1-1"));
  tell(CLAIM_PAUSED, CLAIM_HOLDS, "sh1-1", 110000, "");
  fault(CLAIM_KILLED, "sh1-1", 118000, 120000);
  expect(2, "command:pausep,start:110000,ms:8000,ended:true|{start:118000,ms:2000");
  begin();
  command("kill p", 110000, ON("sh1-1") ",'for':30000");
  fault(CLAIM_KILLED, "sh1-1", 110000, 112000);
  fault(CLAIM_KILLED, "sh1-1", 112100, 115000);
  expect(2, "command:killp,start:110000,ms:2000|{start:112100,ms:2900");
}

static void test_a_repeated_command_takes_over(void **) {
  begin();
  command("delay a", 110000, ON("sh1-1"));
  tell(CLAIM_DELAY, CLAIM_HOLDS, "sh1-1", 110000, "'names':['sh1-1']");
  command("delay b", 120000, ON("sh1-1"));
  tell(CLAIM_DELAY, CLAIM_ENDED, "sh1-1", 125000, "'names':['sh1-1']");
  expect(2, "delaya,start:110000,ms:10000,ended:true|delayb,start:120000,ms:5000,ended:true");
}

static void test_ends_that_no_claim_shows(void **) {
  begin();
  command("pause old", 90000, ON("sh1-3") ",'for':1");
  command("pause short", 110000, ON("sh1-1") ",'for':200");
  command("kill rejected", 111000, ON("sh1-1") ",'ok':false");
  command("stall lost", 120000, ON("sh1-2"));
  tell(CLAIM_STALL, CLAIM_HOLDS, "sh1-2", 120000, "");
  tell(CLAIM_STALL, CLAIM_UNKNOWN, "sh1-2", 128000, "");
  command("kill late", 150000, ON("sh1-1") ",'for':20000");
  expect(3, "ms:200,ended:true|ms:8000,ended:false|ms:10000,ended:false");
}

static void test_a_late_sign_of_a_kill_makes_no_row(void **) {
  begin();
  command("kill all", 110000, ON("sh1-1") ",'for':2000");
  tell(CLAIM_RESTARTED, CLAIM_HOLDS, "sh1-1", 118000, "");
  tell(CLAIM_RESTARTED, CLAIM_HOLDS, "sh1-1", 130000, "");
  expect(2, "command:killall,start:110000,ms:8000,ended:true|{start:130000");
}

static void test_a_rolling_restart_and_handovers(void **) {
  begin();
  command("restart sh1", 110000, ON_BOTH ",'ms':6000");
  fault(CLAIM_STOPPING, "sh1-2", 110000, 112700);
  elect("sh1-2", "sh1-1", 112740, 112790, HANDOVER("step_down"));
  fault(CLAIM_STOPPING, "sh1-1", 112815, 113000);
  fault(CLAIM_UNREACHABLE, "sh1-1", 113500, 117000);
  elect("sh1-3", "sh1-2", 130000, 130010, HANDOVER("step_down"));
  elect("sh1-1", "sh1-3", 140000, 140010, HANDOVER("priority"));
  elect("sh1-2", "sh1-1", 150000, 150010, HANDOVER("shutdown"));
  fault(CLAIM_STOPPING, "sh1-1", 150200, 151000);
  expect(3, "restartsh1,start:110000,ms:7000,ended:true|reaction:sh1-2became|kind:handover,fault:Asked.|"
            "{start:150000,ms:1000|reaction:sh1-2became|outside:|sh1-1became");
}

static void test_a_hold_lasts_while_it_holds(void **) {
  begin();
  command("hold m", 110000, "'targets':[]");
  tell(CLAIM_HOLD, CLAIM_HOLDS, "", 110100, "'state':'waiting','_text':'Next.'");
  tell(CLAIM_HOLD, CLAIM_HOLDS, "", 120000, "'state':'held','_text':'Held.'");
  tell(CLAIM_HOLD, CLAIM_HOLDS, "", 123000, "'state':'finished','_text':'Over.'");
  tell(CLAIM_HOLD, CLAIM_ENDED, "", 140000, "'state':'finished'");
  expect(1, "command:holdm,start:120000,ms:3000,ended:true|fault:Held.");
}

static void test_a_broken_link_is_a_row_only_without_another_fault(void **) {
  begin();
  command("stall p", 110000, ON("sh1-3") ",'for':5000");
  for (int64_t ms = 111000; ms < 130000; ms += 10000)
    for (enum claim_state state = CLAIM_HOLDS; state <= CLAIM_ENDED; state++)
      tell(CLAIM_LOST_LINK, state, "sh1-1", ms + 2000L * state, "'peers':['sh1-2']");
  expect(2, "command:stallp|meanwhile|{start:121000,ms:2000,ended:true");
}

static void test_a_gap_begins_when_the_router_falls_silent(void **) {
  begin();
  record->observed_ms = END_MS - 500;
  run_record_silence(record, END_MS - 3000);
  run_record_finish(record, END_MS);
  assert_parts(compact(report_build(&input, &keeps_limits)),
               "gaps:[{start:157000,ms:3000,text:Thiscommandcouldnotobserve");
}

// --- the verdict ---

static const char *read_limits(const char *text) {
  static struct error err;
  struct command_line line;
  char *argv[] = {"watch", arena_printf(memory, "--limit=%s", text), nullptr};
  assert_true(command_line_read(memory,
                                (const struct option_group *const[]){&watch_group, &config_group, &help_group, nullptr},
                                2, argv, &line, &err));
  return limits_read(&line, &input.limits, &err) ? nullptr : err.message;
}

static void give(struct call_figures *to, struct application_figures figures, size_t n) {
  *to = (struct call_figures){arena_alloc(memory, n * sizeof figures), .n_applications = n};
  for (size_t i = 0; i < n; i++) {
    to->applications[i] = figures;
    if (i) to->applications[i].app = TEXT("%s%zu", figures.app, i);
  }
}

// Gives each row and the time outside the same figures.
static void give_all(struct application_figures figures, size_t n) {
  for (size_t i = 0; i < input.rows.n; i++) give(&input.calls.rows[i], figures, n);
  give(&input.calls.outside, figures, n);
  give(&input.calls.total, figures, n);
}

static void test_bad_limits(void **) {
  static const char *const bad[] = {"",
                                    "a:",
                                    "failed",
                                    "failed=",
                                    "failed=-1",
                                    "failed=1s",
                                    "failed=1,",
                                    "wait=12",
                                    "wait=nans",
                                    "silence=2h",
                                    "Failed=0",
                                    "indoubt=0",
                                    "a:failed=0,b:wait=1s",
                                    "failed=99999999999999999999",
                                    "\xff:failed=0"};
  for (size_t i = 0; i < ROWS(bad); i++) assert_parts(read_limits(bad[i]), "--limit: ");
}

static void test_each_limit_at_its_boundary(void **) {
  static const char *const cases[][2] = {
      {"failed=2,inDoubt=1, wait=3s,silence=4s", "PASSED:a:bstayedwithinthelimitsin1fault."},
      {"a:b:failed=1", "FAILED:a:bexceededalimitin1of1fault.|exceeded:[failed=1]"},
      {"inDoubt=0", "exceeded:[inDoubt=0]"},
      {"wait=2999ms", "exceeded:[wait=2999ms]"},
      {"silence=3.9s", "exceeded:[silence=3.9s]"},
      {"silence=99ms", "in1of1fault,andoutsidethefaults."},
      {"c:failed=9", "FAILED:csentnothing.|!exceeded"},
  };
  for (size_t i = 0; i < ROWS(cases); i++) {
    begin();
    fault(CLAIM_KILLED, "sh1-1", 110000, 120000);
    finish(END_MS);
    give_all((struct application_figures){"a:b", .silent_ms = {100, -1, 100, 100}}, 1);
    give(input.calls.rows, (struct application_figures){"a:b", 9, 2, .in_doubt = 1, 3000, {100, -1, 4000, 100}}, 1);
    assert_null(read_limits(cases[i][0]));
    assert_parts(compact(report_build(&input, &keeps_limits)), cases[i][1]);
    assert_int_equal(keeps_limits, i == 0);
  }
  begin();
  fault(CLAIM_KILLED, "sh1-1", 110000, 120000);
  finish(END_MS);
  give_all((struct application_figures){"a", .silent_ms = {7000, -1, -1, 7000}}, 1);
  give(&input.calls.total, (struct application_figures){"a", .silent_ms = {14000, -1, -1, 14000}}, 1);
  assert_null(read_limits("silence=10s"));
  assert_parts(compact(report_build(&input, &keeps_limits)), "FAILED:aexceededalimitwithasilenceof14.0s");
  begin();
  assert_null(read_limits("failed=0"));
  expect(0, "ok:false,text:FAILED:Noapplicationsentanything.");
}

// --- formats ---

static const char *formatted(const bson_t *report, const char *format, size_t points) {
  __attribute__((cleanup(buf_cleanup))) struct buf text = {};
  struct call_series series[CALLS_MAX_APPLICATIONS + 1];
  struct call_point *all = arena_alloc(memory, points * sizeof *all);
  for (size_t i = 0; i < points; i++) all[i] = (struct call_point){(int64_t)i % 97, 1, 10, 20, 30};
  for (size_t i = 0; i < ROWS(series); i++) series[i] = (struct call_series){START_MS, 4000, all, points};
  if (!strcmp(format, "html"))
    game_day_html(memory, report, series, &text);
  else
    (!strcmp(format, "md")    ? game_day_markdown
     : !strcmp(format, "xml") ? game_day_junit
                              : game_day_text)(memory, report, &text);
  return arena_strdup(memory, buf_str(&text));
}

static void test_names_stay_text_and_gaps_are_named(void **) {
  begin();
  command("kill <i>|[a](b)\\n# c\\u001b", 110000, ON("<i>") ",'for':1000");
  finish(END_MS);
  give_all((struct application_figures){"<i>|[a](b)\n# c\x1b", 5, 1, .errors = (const char *[]){"<i>", nullptr}}, 1);
  input.calls.total.gaps = input.calls.rows->gaps = &(struct call_gap){110000, 111000, "<i> ended."};
  input.calls.total.n_gaps = input.calls.rows->n_gaps = 1;
  assert_null(read_limits("failed=0"));
  const bson_t *report = report_build(&input, &keeps_limits);
  assert_parts(formatted(report, "html", 9), "<h1|incomplete: &lt;i&gt; ended.|<svg|<table|5+|!<i>|!\x1b");
  assert_parts(formatted(report, "xml", 1), "tests=\"3\" failures=\"3\"|&lt;i&gt;|at least 1 failed|!<i>|!\x1b");
  assert_parts(formatted(report, "text", 1), "FAILED|5+|0 ms+|!\x1b|!\n# c");
  const char *markdown = formatted(report, "md", 1);
  assert_parts(markdown, "&lt;i&gt;|!<i>|![a]|!\n# c");
  assert_int_equal(occurrences(markdown, "|"), 5 * 10);
}

static void test_a_long_name_keeps_the_columns_aligned(void **) {
  const char *words = "cut sh1-primary --from sh2 --from mongos-1 --from cfg --for 15s";
  begin();
  command(words, 110000, ON("sh1-1") ",'for':1000");
  finish(END_MS);
  give_all((struct application_figures){"shop"}, 1);
  assert_parts(formatted(report_build(&input, &keeps_limits), "text", 1),
               TEXT("\nfault               app |\n%s\n                    shop |\noutside the faults  shop ", words));
}

static void test_a_comparison_follows_the_words(void **) {
  begin();
  for (int i = 0; i < 3; i++) command(i ? "pause p" : "pause q", 110000 + 5000 * i, ON("sh1-1") ",'for':1000");
  finish(END_MS);
  give_all((struct application_figures){"a"}, 1);
  input.earlier =
      JSON("{'incidents':[7,{'command':'pause p','applications':[{'app':'a','longestMs':1,'failed':'<i>'}]},"
           "{'command':'pause p','applications':[{'app':'b'},{'app':'a','longestMs':2}]}]}");
  const char *text = compact(report_build(&input, &keeps_limits));
  assert_parts(text, "pauseq|pausep|before:{longestMs:1,|pausep|before:{longestMs:2,");
  assert_int_equal(occurrences(text, "before:"), 2);
}

// Every application has trouble in every row, and every list is full.
static void test_a_long_run_stays_small(void **) {
  enum { FAULTS = 100, RUN_MS = 30 * 60000, PERIOD_MS = RUN_MS / FAULTS };
  struct call_example examples[5];
  begin();
  for (int i = 0; i < FAULTS; i++)
    command("kill sh1-primary --for 15s", START_MS + i * PERIOD_MS, ON("sh1-1") ",'for':15000");
  for (int ms = 0; ms < RUN_MS; ms += 200) run_record_event(record, START_MS + ms, "migration", TEXT("%0120d", ms));
  finish(START_MS + RUN_MS);
  give_all(
      (struct application_figures){
          "the-name-of-a-service", 90000, 10, 10, 10, 10, 10, 10, 15000, {15000, 15000, 15000}},
      CALLS_MAX_APPLICATIONS + 1);
  for (size_t i = 0; i < ROWS(examples); i++) examples[i] = (struct call_example){START_MS, 1, "", TEXT("%0600d", 0)};
  for (size_t i = 0; i < input.rows.n; i++) {
    input.calls.rows[i].examples = examples;
    input.calls.rows[i].n_examples = ROWS(examples);
  }
  assert_null(read_limits("failed=0"));
  const bson_t *report = report_build(&input, &keeps_limits);
  size_t html = strlen(formatted(report, "html", 450));
  print_message("%zu bytes of HTML\n", html);
  assert_int_equal(input.rows.n, FAULTS);
  assert_true(html < 5000000);
  assert_true(strlen(formatted(report, "md", 1)) <= MARKDOWN_MAX_BYTES);
}

int main(void) {
  const struct CMUnitTest tests[] = {
      cmocka_unit_test(test_a_row_lasts_until_its_daemon_serves_and_has_a_successor),
      cmocka_unit_test(test_one_command_is_one_row_and_two_are_two),
      cmocka_unit_test(test_a_daemon_is_not_cut_from_itself),
      cmocka_unit_test(test_a_delay_of_links_is_one_row_unless_it_precedes_the_run),
      cmocka_unit_test(test_a_crash_never_joins_a_command_and_gets_the_election),
      cmocka_unit_test(test_a_repeated_command_takes_over),
      cmocka_unit_test(test_ends_that_no_claim_shows),
      cmocka_unit_test(test_a_late_sign_of_a_kill_makes_no_row),
      cmocka_unit_test(test_a_rolling_restart_and_handovers),
      cmocka_unit_test(test_a_hold_lasts_while_it_holds),
      cmocka_unit_test(test_a_broken_link_is_a_row_only_without_another_fault),
      cmocka_unit_test(test_a_gap_begins_when_the_router_falls_silent),
      cmocka_unit_test(test_bad_limits),
      cmocka_unit_test(test_each_limit_at_its_boundary),
      cmocka_unit_test(test_names_stay_text_and_gaps_are_named),
      cmocka_unit_test(test_a_long_name_keeps_the_columns_aligned),
      cmocka_unit_test(test_a_comparison_follows_the_words),
      cmocka_unit_test(test_a_long_run_stays_small),
  };
  return cmocka_run_group_tests(tests, set_up_tables, tear_down_tables);
}
