// The runs and the verdicts of `shardlet test --errors`. A model of the command writes the journal, in virtual time.
#include <poll.h>

#include "common/workload/error_journal.h"
#include "deploy/cli/test/child.h"
#include "deploy/cli/test/errors/escapes.h"
#include "deploy/cli/test/errors/search.h"
#include "tests/unit/deploy/cli/printed.h"
#include "tests/unit/deploy/cli/reports.h"

// --- the verdict on an escape ---

#define SITE(file, line) "'site':{'file':'" file "','line':" #line ",'function':'f','code':'g();'}"
#define PACKAGE(name, line) "'dependency':{'file':'index.js','line':" #line ",'package':'" name "'}"
#define FRAMES(file) "'frames':[" LINE(file, 1) "," LINE("main-" file, 2) "]"
#define EVENT(emitter, package) "'kind':'event','emitter':'" emitter "','package':'" package "'"

// Rows with the same letter are one mistake. A row without a letter is no finding. `text` has parts of the compact
// finding, or of the note.
static const struct {
  char mistake;
  const char *escape, *failure, *text;
} escapes[] = {
    {'a', SITE("a.js", 5), FRAMES("op.js"),
     "a.js:5neither|scope:a.jsf,code:g();|atop.js:1,calledfrommain-op.js:2|remedy:Await|sites:[{file:a.js,line:5"},
    {'a', SITE("a.js", 5) ",'through':['lib.js']", "'inTest':true", "a.js:5"},
    {'b', SITE("a.js", 6) ",'returned':true", NULL, "a.js:6returns|insidethisfunction"},
    {'c', SITE("c.js", 5) "," PACKAGE("web 4", 1), NULL, "c.js:5returns|packageweb4"},
    {'d', SITE("d.js", 5) "," PACKAGE("web 4", 1) ",'kind':'exception'", NULL,
     "cause:exception|d.js:5throws|remedy:Handle"},
    {'e', SITE("e.py", 5) ",'kind':'thread'", NULL, "cause:thread|insidethethread"},
    {'f', SITE("f.py", 5) ",'kind':'task'", NULL, "cause:task|awaitthetask"},
    {'g', PACKAGE("web 4", 1), FRAMES("g.js") ",'inTest':true",
     "packageweb4neither|index.js:1|scope:g.js|Upgrade|sites:[{file:g.js"},
    {'g', PACKAGE("web 4", 1), NULL, "scope:index.js|sites:[{file:index.js"},
    {'h', PACKAGE("web 4", 2), FRAMES("g.js"), "index.js:2"},
    {'i', PACKAGE("queue 1", 1), FRAMES("g.js"), "queue1"},
    {'j', "'script':'j.mjs'", FRAMES("j.js"), "j.mjs|top-level|scope:j.js|sites:[{file:main-j.js,line:2"},
    {'j', "'script':'j.mjs'", NULL, "top-level|sites:[]"},
    {'k', "'script':'k.mjs'", FRAMES("j.js"), "k.mjs"},
    {'l', EVENT("ChangeStream", "mongodb 6"), FRAMES("l.js") ",'inTest':true", "Achangestreamhas|!package"},
    {'m', EVENT("ChangeStream", "mongodb 6"), FRAMES("m.js"), "sites:[{file:m.js"},
    {'n', EVENT("ChangeStream", "mongoose 8"), FRAMES("n.js"), "!package"},
    {'o', EVENT("ChangeStream", "mongodb-queue 1"), FRAMES("o.js"), "streamfromthepackagemongodb-queue|upgrade"},
    {'p', EVENT("Queue", "queue 1"), FRAMES("p.js"), "classQueuefromthepackage"},
    {'p', EVENT("Queue", "queue 1"), FRAMES("other.js"), "classQueue"},
    {'q', EVENT("Worker", "queue 1"), FRAMES("p.js"), "classWorker"},
    {'r', EVENT("Queue", "queue 1") ",'creator':" LINE("r.js", 3), FRAMES("p.js"),
     "callatr.js:3|scope:p.js|sites:[{file:r.js,line:3"},
    {'u', PACKAGE("deep 1", 1), "'frames':[" LINE("u", 1) "," LINE("u", 2) "," LINE("u", 3) "," LINE("u", 4) "]",
     "u:2<u:3.|!code:"},
    {'s', "'through':[]", "'command':'find'", "Apromiseis|sites:[]|!scope"},
    {'t', "'through':[]", "'command':'insert'", "Apromiseis"},
    {0, "'through':[]", "'command':'find','inTest':true"},
    {0, SITE("a.js", 5) ",'through':['a.js','a.test.js','b.js']"},
    {0, SITE("a.js", 5) ",'kind':'of-a-newer-hook'"},
    {0, SITE("a.js", 5) ",'kind':'event'", NULL, "a.js:5 emitted"},
    {0, SITE("a.js", 6) ",'kind':'event'", NULL, "a.js:6 emitted"},
    {'v', EVENT("ChangeStream", "mongodb 6") ",'owners':['v.js','v.test.js']", FRAMES("v.js"), "mustreopenit"},
    {'w', EVENT("Upload", "scans 1") ",'owners':['']", NULL, "packagescans1"},
    {0, EVENT("Upload", "scans 1") ",'owners':['w.test.js']", NULL, "class Upload|only the test w.test.js"},
    {0, SITE("a.js", 5) ",'fatal':true,'through':['a.js','x.test.js']", NULL, "ended a process|reached x.test.js"},
    {0, "'kind':'assertion','fatal':true", NULL, "ended a process|reached a test"},
};

static const bson_t *add_escape(struct escapes *all, size_t row) {
  const char *identity =
      TEXT("'failed':'%zu','spare':'<%zu>','ns':'%c.c'", row, row, escapes[row].mistake ? escapes[row].mistake : '-');
  return escapes_add(all, JSON("{%s,'kind':'rejection'}", escapes[row].escape),
                     JSON("{%s}", with_item(identity, escapes[row].failure)));
}

static void an_escape_has_the_same_verdict_beside_any_others(void **state) {
  for (struct combination c = {ROWS(escapes)}; next_combination(&c);) {
    struct escapes all = escapes_new(memory, JSON("{}"));
    const char *spares['z'] = {0};
    size_t mistakes = 0, notes = 0;
    for (size_t i = 0; i < c.n; i++) {
      size_t row = c.at[i], name = (size_t)escapes[row].mistake;
      const bson_t *found = add_escape(&all, row);
      assert_null(add_escape(&all, row));
      if ((found != NULL) != (name && !spares[name])) fail_msg("The verdict on %s is wrong", escapes[row].escape);
      bool is_note = !name && escapes[row].text;
      mistakes += found != NULL;
      notes += is_note;
      assert_int_equal(all.notes.n, notes);
      if (found || is_note) assert_parts(found ? compact(found) : all.notes.all[notes - 1], escapes[row].text);
      spares[name] = with_item(spares[name] ? spares[name] : "", TEXT("<%zu>", row));
    }
    struct bson_array findings = {.bson = arena_bson(memory)};
    escapes_append_findings(&all, &findings);
    assert_int_equal(findings.n, mistakes);
    for (size_t i = 0; i < mistakes; i++) {
      const bson_t *f = part_at(memory, findings.bson, TEXT("%zu", i));
      const char *tokens = spares[(size_t)*doc_str(f, "ns", "")];
      assert_parts(compact(f), TEXT("spares:[%s],count:%zu,", tokens, occurrences(tokens, "<")));
    }
  }
}

// --- the model of the command ---

enum { FIRST_RUN_MS = 4000, FOR_EVER_MS = 1000000 };

// An operation of the command. Each failure has one retry, unless the search asks for an error without retries.
struct behaviour {
  int failures;                                        // the expected number of runs in which it fails
  bool is_tried;                                       // the expected result
  int received;                                        // the number of errors that reach the process
  const char *fields, *always, *after_error, *at_stop; // more fields of the failure, and lines of the journal
  const char *text;                                    // parts of the compact report
  bool escapes, vanishes;
};

static struct {
  const struct behaviour *operations[MAX_ROWS];
  int failures[MAX_ROWS];
  size_t n, without_line;
  bool hangs, ends_at_error;
  int signal;
  int64_t end_ms;
  const char *instructions;
} command;
static struct error_journal journal;
static int64_t now_ms;

static void append(const char *fields) {
  if (fields) assert_true(error_journal_append(&journal, JSON("{%s}", fields)));
}

static void take_instruction(void *unused, const bson_t *entry) {
  command.instructions = with_item(command.instructions, compact(entry));
}

// Returns whether the operation has failed.
static bool send_operation(size_t i, bool injects) {
  const struct behaviour *b = command.operations[i];
  if ((injects && b->vanishes) || strstr(command.instructions, TEXT("{tried:%zu}", i))) return false;
  append(TEXT("'seen':'%zu','ns':'<%zu>','frames':[{'line':%d}]", i, i, i >= command.without_line));
  if (!injects) return false;
  command.failures[i]++;
  append(with_item(TEXT("'failed':'%zu','marker':'%zu','retries':%d", i, i,
                        !strstr(command.instructions, TEXT("{unretried:%zu}", i))),
                   b->fields));
  for (int k = 0; k < b->received; k++) append(TEXT("'received':'%zu'", i));
  if (b->escapes) append(TEXT("'escape':'%zu','kind':'task','through':['a.test.js']," SITE("escape.js", 1), i));
  append(b->after_error);
  return true;
}

REPLACE(child_start, struct child, const char *const *argv, struct child_options options) {
  assert_true(error_journal_open(&journal, scratch_folder, false));
  command.instructions = "";
  error_journal_read(&journal, take_instruction, NULL);
  bool injects = strstr(command.instructions, "inject") != NULL;
  assert_int_equal(injects, options.output != NULL);
  append("'active':true");
  for (size_t i = 0; i < command.n; i++) append(command.operations[i]->always);
  for (size_t i = 0; i < command.n; i++)
    if (send_operation(i, injects) && command.ends_at_error) break;
  command.end_ms = now_ms + (!command.hangs ? 0 : injects ? FOR_EVER_MS : FIRST_RUN_MS);
  return (struct child){0};
}

REPLACE(child_poll, bool, struct child *c) {
  return now_ms >= command.end_ms;
}

REPLACE(child_caught_signal, int, void) {
  return command.signal;
}

REPLACE(child_stop, void, struct child *c) {
  for (size_t i = 0; i < command.n; i++)
    if (command.failures[i]) append(command.operations[i]->at_stop);
  error_journal_close(&journal);
}

REPLACE(hooks_install_escapes, bool, struct arena *a, const char *folder, bool injects) {
  return true;
}

REPLACE(clock_mono_ms, int64_t, void) {
  return now_ms;
}

REPLACE(poll, int, struct pollfd *files, nfds_t n, int timeout_ms) {
  now_ms += timeout_ms;
  return 0;
}

static void begin_command(size_t n, const struct behaviour *b) {
  memset(&command, 0, sizeof command);
  while (command.n < n) command.operations[command.n++] = b;
}

// Returns the compact report. `first` has the fields of the first run's report.
static const char *search(const char *first) {
  struct error_search *s = error_search_new(memory, JSON("{'testFiles':['checks']}"), NULL);
  do (void)error_search_run(s, NULL, &(struct test_cluster){.data = scratch_folder}, scratch_folder);
  while (error_search_continues(s));
  return compact(error_search_report(s, JSON("{%s}", first)));
}

// --- the search ---

#define UNCAUGHT(name) "'uncaught':'" name "'," SITE(name ".js", 1)

static const struct behaviour handled = {1, true, 2}, vanishing = {.vanishes = true};
static const struct behaviour behaviours[] = {
    {1, true, 2},
    {2, true, 1},
    {3, false, 0},
    {0, false, .vanishes = true, .text = "didnotoccuragain"},
    {1, true, .fields = "'compressed':true"},
    {1, true, .escapes = true, .text = "findings:[{id:first},{|escape.js"},
    {1, true, 2, .after_error = "'escape':'unknown','kind':'task'," SITE("stray.js", 1), .text = "!stray.js"},
    {1, true, 2, .after_error = UNCAUGHT("new"), .text = "notes|new.js:1"},
    {1, true, 2, .after_error = "'uncaught':'x'," PACKAGE("web 4", 1), .text = "notes|index.js:1inthepackageweb4"},
    {1, true, 2, .after_error = UNCAUGHT("assertion") ",'through':['checks/a.js']", .text = "!assertion.js"},
    {1, true, 2, .always = UNCAUGHT("usual"), .after_error = UNCAUGHT("usual"), .text = "!usual.js"},
    {1, true, 2, .at_stop = UNCAUGHT("stopped"), .text = "!stopped.js"},
    {1, true, 2, .always = "'accepted':'x','spare':'token'," FRAMES("old.js"),
     .text = "spares:[token],sites:[{file:old.js|accepted:1,"},
    {1, true, 2, .always = "'active':false", .text = "withoutthehook"},
};

static void an_operation_has_the_same_result_beside_any_others(void **state) {
  for (struct combination c = {ROWS(behaviours)}; next_combination(&c);) {
    size_t tried = 0;
    begin_command(c.n, NULL);
    command.ends_at_error = c.n < 7 && test_random() % 2;
    for (size_t i = 0; i < c.n; i++) command.operations[i] = &behaviours[c.at[i]];
    const char *report = search("'findings':[{'id':'first'}]");
    for (size_t i = 0; i < c.n; i++) {
      const struct behaviour *b = command.operations[i];
      assert_int_equal(command.failures[i], b->failures);
      assert_parts(report, b->is_tried ? TEXT("!<%zu>", i) : TEXT("untried|<%zu>", i));
      if (b->text) assert_parts(report, b->text);
      tried += b->is_tried;
    }
    assert_parts(report, TEXT("%sincomplete|operations:%zu,tried:%zu,", tried == c.n ? "!" : "", c.n, tried));
  }
}

static void the_search_ends_with_its_reason(void **state) {
  begin_command(3, &handled);
  assert_parts(search(""), "runs:2,|notes:[]");
  begin_command(1, &vanishing);
  assert_parts(search(""), "runs:2,|didnotoccur");
  begin_command(1, &(struct behaviour){0});
  assert_parts(search(""), "runs:4,|endedbefore");
  for (size_t n = 20; n <= 22; n++) {
    begin_command(n, &handled);
    command.ends_at_error = true;
    assert_parts(search(""), n == 20 ? "runs:21,|tried:20,|notes:[]" : "runs:21,|tried:20,|limitofruns");
  }
}

static void a_hanging_command_is_stopped(void **state) {
  enum { AFTER_LAST_ERROR_MS = 5000, STUCK_MS = FIRST_RUN_MS + 10000, WITHOUT_ERROR_MS = 3 * FIRST_RUN_MS + 30000 };
  static const int64_t durations_ms[] = {AFTER_LAST_ERROR_MS, STUCK_MS + AFTER_LAST_ERROR_MS, WITHOUT_ERROR_MS};
  for (size_t i = 0; i < ROWS(durations_ms); i++) {
    int64_t end_ms = now_ms + FIRST_RUN_MS + durations_ms[i];
    begin_command(2, i == 2 ? &vanishing : &handled);
    command.hangs = true;
    command.ends_at_error = i == 1;
    (void)search("");
    assert_in_range(now_ms, end_ms, end_ms + 100);
  }
}

static void missing_lines_are_noted_from_a_fifth_on(void **state) {
  for (size_t missing = 0; missing <= 2; missing++)
    for (int requests = 19; requests <= 20; requests++) {
      begin_command(10, &handled);
      command.without_line = missing;
      const char *report = search(TEXT("'operations':100,'withoutLine':{'noCaller':9,'noSourceMap':%d}", requests - 9));
      assert_int_equal(occurrences(report, "hadnosourceline"), missing == 2 || (missing && requests == 20));
    }
}

static void a_signal_or_a_missing_directory_interrupts_the_search(void **state) {
  for (int is_broken = 0; is_broken <= 1; is_broken++) {
    struct error_search *s = error_search_new(memory, JSON("{}"), NULL);
    begin_command(1, &handled);
    (void)error_search_run(s, NULL, NULL, scratch_folder);
    if (is_broken) assert_int_equal(error_search_run(s, NULL, NULL, TEXT("%s/missing", scratch_folder)), 1);
    command.signal = !is_broken;
    assert_false(error_search_continues(s));
    assert_parts(compact(error_search_report(s, JSON("{}"))), "incomplete|interrupted");
  }
}

static void each_run_prints_its_progress(void **state) {
  begin_command(3, &handled);
  assert_parts(PRINTED(search("")), "run 1, without errors: 3 operations. The next runs|"
                                    "run 2: 3 operations failed on purpose, and 0 remain.\n|!also sent|!stopped");
  begin_command(2, &(struct behaviour){.escapes = true});
  command.ends_at_error = true;
  assert_parts(PRINTED(search("")), "run 2: |escape.js:1|run 2: 1 operation failed on purpose, and 1 remains.|"
                                    "run 3: 1 operation failed on purpose, and 0 remain.");
  begin_command(1, &(struct behaviour){.received = 2, .after_error = "'seen':'of-the-handler'"});
  assert_parts(PRINTED(search("")), "run 2 also sent 1 operation|!run 3 also");
  begin_command(1, &vanishing);
  command.hangs = true;
  assert_parts(PRINTED(search("")), "1 remains. The command is still running.|run 2 is stopped");
  begin_command(0, NULL);
  assert_parts(PRINTED(search("")), "0 operations.\n|!run 2");
}

int main(void) {
  const struct CMUnitTest tests[] = {
      cmocka_unit_test(an_escape_has_the_same_verdict_beside_any_others),
      cmocka_unit_test(an_operation_has_the_same_result_beside_any_others),
      cmocka_unit_test(the_search_ends_with_its_reason),
      cmocka_unit_test(each_run_prints_its_progress),
      cmocka_unit_test(a_hanging_command_is_stopped),
      cmocka_unit_test(missing_lines_are_noted_from_a_fifth_on),
      cmocka_unit_test(a_signal_or_a_missing_directory_interrupts_the_search),
  };
  return cmocka_run_group_tests(tests, set_up_tables, tear_down_tables);
}
