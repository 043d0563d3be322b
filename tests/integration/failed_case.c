// Prints the evidence (evidence.h) of each case that does not return. cmocka has no hook for a failure, so the linker
// wraps its function that runs a group (tests.mk).
#include <fnmatch.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>

#include <cmocka.h>

#include "tests/integration/evidence.h"

typedef int group_runner(const char *name, const struct CMUnitTest *tests, size_t n, CMFixtureFunction setup,
                         CMFixtureFunction teardown);
group_runner run_group __asm__("__real__cmocka_run_group_tests");
group_runner run_group_with_evidence __asm__("__wrap__cmocka_run_group_tests");

static const struct CMUnitTest *current, *next;
static size_t group_daemons; // those that the group's setup has started
static bool unfinished;      // a function of the case has not returned

static void report_if_failed(void) {
  if (unfinished) evidence_print();
  unfinished = false;
}

static int set_up_case(void **state) {
  const char *pattern = getenv("CASE");
  report_if_failed();
  if (!current) group_daemons = evidence_daemons();
  evidence_forget_after(group_daemons);
  while (pattern && *pattern && fnmatch(pattern, next->name, 0) != 0) next++; // cmocka omits these (case_filter.c)
  current = next++;
  unfinished = true;
  return current->setup_func ? current->setup_func(state) : 0;
}

static void run_case(void **state) {
  current->test_func(state);
  unfinished = false;
}

static int tear_down_case(void **state) {
  report_if_failed(); // before the teardown removes the logs
  unfinished = true;
  int status = current->teardown_func ? current->teardown_func(state) : 0;
  unfinished = status != 0;
  return status;
}

int run_group_with_evidence(const char *name, const struct CMUnitTest *tests, size_t n, CMFixtureFunction setup,
                            CMFixtureFunction teardown) {
  struct CMUnitTest wrapped[n];
  for (size_t i = 0; i < n; i++)
    wrapped[i] = (struct CMUnitTest){tests[i].name, run_case, set_up_case, tear_down_case, tests[i].initial_state};
  current = NULL;
  next = tests;
  int failed = run_group(name, wrapped, n, setup, teardown);
  if (failed && !current) unfinished = true; // the group's setup has failed
  report_if_failed();
  return failed;
}
