// Runs around every case and fixture of a cmocka program. It checks the child processes after each of them, and it keeps
// and prints the evidence of a failure. cmocka has no hook for this, so the linker wraps its function that runs a
// group (tests.mk).
#include <stdlib.h>
#include <unistd.h>

#include "tests/support/case_filter.h"
#include "tests/support/children.h"
#include "tests/support/evidence.h"
#include "tests/support/folders.h"
#include "tests/support/wait.h"

enum { MIN_PRINTED_MS = 100 };

typedef int group_runner(const char *name, const struct CMUnitTest *tests, size_t n, CMFixtureFunction setup,
                         CMFixtureFunction teardown);
group_runner run_group __asm__("__real__cmocka_run_group_tests");
group_runner run_group_with_evidence __asm__("__wrap__cmocka_run_group_tests");

static CMFixtureFunction group_setup, group_teardown;
static const struct CMUnitTest *current, *next;
static size_t group_daemons; // the number of daemons that the group's setup has started
static bool unfinished;      // the last case or fixture has not returned successfully
static int64_t case_begun_ms;
static pid_t program;

static void report_if_failed(void) {
  if (!unfinished || getpid() != program) return;
  unfinished = false;
  evidence_print();
  folders_keep();
}

// If an assertion fails in a forked child, cmocka continues there as if the child were the test program.
static void abort_if_forked(void) {
  if (getpid() == program) return;
  (void)setenv("CMOCKA_TEST_ABORT", "1", 1); // cmocka then prints the failed assertion and aborts
  fail();
}

static int run_fixture(CMFixtureFunction fixture, void **state) {
  abort_if_forked();
  report_if_failed(); // before a teardown removes the logs
  unfinished = true;
  int status = fixture ? fixture(state) : 0;
  children_check();
  unfinished = status != 0;
  return status;
}

static int set_up_group(void **state) {
  int status = run_fixture(group_setup, state);
  group_daemons = evidence_daemons();
  return status;
}

static int set_up_case(void **state) {
  report_if_failed();
  evidence_forget_after(group_daemons);
  current = next++;
  case_begun_ms = now_ms();
  return run_fixture(current->setup_func, state);
}

static void run_case(void **state) {
  // The program has failed already, and each further case would wait for the dead daemon of the shared cluster.
  if (group_daemons && children_check_has_failed()) skip();
  unfinished = true;
  current->test_func(state);
  children_check();
  unfinished = false;
}

static int tear_down_case(void **state) {
  int status = run_fixture(current->teardown_func, state);
  int64_t ms = now_ms() - case_begun_ms;
  if (ms >= MIN_PRINTED_MS) print_message("[     TIME ] %s: %.1f s\n", current->name, (double)ms / 1000);
  return status;
}

static int tear_down_group(void **state) {
  return run_fixture(group_teardown, state);
}

int run_group_with_evidence(const char *name, const struct CMUnitTest *tests, size_t n, CMFixtureFunction setup,
                            CMFixtureFunction teardown) {
  struct CMUnitTest selected[n], wrapped[n];
  size_t count = cases_select(tests, n, selected);
  if (!count) return 0;
  for (size_t i = 0; i < count; i++)
    wrapped[i] =
        (struct CMUnitTest){selected[i].name, run_case, set_up_case, tear_down_case, selected[i].initial_state};
  next = selected;
  group_setup = setup;
  group_teardown = teardown;
  program = getpid();
  (void)atexit(report_if_failed); // cmocka exits if an assertion fails in another thread
  int failed = run_group(name, wrapped, count, set_up_group, tear_down_group);
  if (unfinished) failed++; // cmocka does not count a failure of the group's teardown
  report_if_failed();
  current = next = NULL;
  return failed;
}
