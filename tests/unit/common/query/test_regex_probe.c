// Machine code is used only if PCRE2 passes a probe. This program wraps pcre2_match() to imitate a correct and a faulty
// library, so its result does not depend on the installed version.
#define PCRE2_CODE_UNIT_WIDTH 8
#include <dlfcn.h>
#include <pcre2.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

#include "common/query/regex.h"

enum { SEARCHES = 1000 };
enum outcome { INTERPRETED = 10, COMPILED, MISSED };

static bool faulty, used_machine_code;
static const pcre2_code *compiled;

int pcre2_jit_compile(pcre2_code *code, uint32_t options) {
  compiled = code;
  return 0;
}

int pcre2_match(const pcre2_code *code, PCRE2_SPTR text, PCRE2_SIZE len, PCRE2_SIZE start, uint32_t options,
                pcre2_match_data *data, pcre2_match_context *context) {
  typeof(pcre2_match) *interpret = dlsym(RTLD_NEXT, "pcre2_match_8");
  used_machine_code = code == compiled && !(options & PCRE2_NO_JIT);
  return faulty && used_machine_code ? PCRE2_ERROR_NOMATCH : interpret(code, text, len, start, options, data, context);
}

static enum outcome search_often(void) {
  struct arena *a = arena_new();
  struct regex *r = regex_compile(a, "a|b", 3, "", NULL);
  int matches = 0;
  for (int i = 0; i < SEARCHES; i++)
    matches += regex_search(r, "b", 1, 0, &(struct budget){.left = BUDGET_ROUND}, NULL);
  arena_free(a);
  if (matches != SEARCHES) return MISSED;
  return used_machine_code ? COMPILED : INTERPRETED;
}

// A process probes only once, so each case needs a process of its own.
static void assert_outcome(enum outcome expected) {
  pid_t child = fork();
  if (child == 0) _exit((int)search_often());
  int status = 0;
  assert_int_equal(waitpid(child, &status, 0), child);
  assert_int_equal(WEXITSTATUS(status), expected);
}

static void correct_machine_code_is_used(void **state) {
  faulty = false;
  assert_outcome(COMPILED);
}

static void faulty_machine_code_is_not_used(void **state) {
  faulty = true;
  assert_outcome(INTERPRETED);
}

int main(void) {
  const struct CMUnitTest tests[] = {
      cmocka_unit_test(correct_machine_code_is_used),
      cmocka_unit_test(faulty_machine_code_is_not_used),
  };
  return cmocka_run_group_tests(tests, NULL, NULL);
}
