// A sort that is interrupted, wherever, still has each of its elements once.
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "common/base/budget.h"

static bool refuse(struct budget *b, struct error *err) {
  return false;
}

static int by_value(const void *a, const void *b) {
  return *(const int *)a - *(const int *)b;
}

static void an_interrupted_sort_can_be_done_again(void **state) {
  enum { N = 1500 };
  int numbers[N];
  bool done = false;
  for (int64_t work = 1; !done; work += 97) {
    struct budget b = {.left = work, .look = refuse};
    for (int i = 0; i < N; i++) numbers[i] = i * 331 % N;
    done = budget_sort(&b, numbers, N, sizeof *numbers, by_value, NULL);
    if (!done) assert_true(budget_sort(NULL, numbers, N, sizeof *numbers, by_value, NULL));
    for (int i = 0; i < N; i++) assert_int_equal(numbers[i], i);
  }
}

int main(void) {
  const struct CMUnitTest tests[] = {cmocka_unit_test(an_interrupted_sort_can_be_done_again)};
  return cmocka_run_group_tests(tests, NULL, NULL);
}
