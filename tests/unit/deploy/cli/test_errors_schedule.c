// The runs of `shardlet test --errors` reach the tests behind a set-up. In the simulated suite, a failed step of the
// set-up ends the run, and a failed operation of a test ends that test.
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "deploy/cli/test/errors/schedule.h"

enum { OPERATIONS_OF_TEST = 2 };

struct outcome {
  int runs;
  size_t untried_steps, untried_in_tests;
};

static void run_suite(const struct schedule *s, size_t steps) {
  size_t failed_test = SIZE_MAX;
  for (size_t i = 0; i < s->n; i++) {
    struct known_operation *x = s->operations[i];
    size_t test = i < steps ? 0 : (i - steps) / OPERATIONS_OF_TEST;
    if (test == failed_test || !operation_is_due(x)) continue;
    x->has_failed = x->is_tried = true;
    if (i < steps) return;
    failed_test = test;
  }
}

// The steps of the set-up agree in the journal's field `shared`.
static struct outcome search(size_t steps, size_t tests, const char *shared) {
  __attribute__((cleanup(arena_cleanup))) struct arena *a = arena_new();
  struct schedule s = {.n = steps + tests * OPERATIONS_OF_TEST};
  s.operations = arena_alloc(a, s.n * sizeof(struct known_operation *));
  for (size_t i = 0; i < s.n; i++) {
    bson_t *entry = arena_bson(a);
    BSON_APPEND_UTF8(entry, shared, arena_printf(a, "%zu", i < steps ? 0 : i));
    s.operations[i] = arena_memdup(a, &(struct known_operation){.entry = entry}, sizeof(struct known_operation));
  }
  for (; schedule_continues(&s); schedule_end_run(a, &s)) run_suite(&s, steps);
  struct outcome o = {.runs = s.runs};
  for (size_t i = 0; i < s.n; i++) *(i < steps ? &o.untried_steps : &o.untried_in_tests) += !s.operations[i]->is_tried;
  return o;
}

static void a_short_set_up_is_tried_completely(void **state) {
  for (size_t steps = 0; steps <= 16; steps++) {
    struct outcome o = search(steps, 50, "test");
    assert_int_equal(o.untried_steps + o.untried_in_tests, 0);
    if (steps < 10) assert_int_equal(o.runs, steps + OPERATIONS_OF_TEST);
  }
}

static void all_tests_behind_similar_steps_are_tried(void **state) {
  for (size_t steps = 10; steps < 200; steps++)
    for (size_t tests = 1; tests <= 100; tests *= 10) {
      struct outcome o = search(steps, tests, steps % 2 ? "test" : "command");
      assert_int_equal(o.untried_in_tests, 0);
      assert_true(o.runs <= 20);
    }
}

static void tests_behind_unrelated_steps_are_reached(void **state) {
  for (size_t steps = 10; steps < 100; steps++)
    for (size_t tests = 1; tests <= 100; tests *= 10)
      assert_true(search(steps, tests, "unknown").untried_in_tests <= tests * OPERATIONS_OF_TEST / 4);
}

// The first operation has failed. It shares its test line with the next `similar` of the 100 hidden operations.
static void a_repeated_postponement_needs_more_similar_steps(void **state) {
  static const struct {
    int earlier;
    size_t similar, postponed;
  } rows[] = {{0, 1, 1}, {1, 1, 20}, {1, 2, 2}, {2, 3, 40}, {3, 0, 50}, {0, 99, 99}, {0, 100, 10}};
  for (size_t row = 0; row < sizeof rows / sizeof *rows; row++) {
    __attribute__((cleanup(arena_cleanup))) struct arena *a = arena_new();
    struct schedule s = {.n = 101, .runs = 15, .postponements = rows[row].earlier};
    s.operations = arena_alloc(a, s.n * sizeof(struct known_operation *));
    for (size_t i = 0; i < s.n; i++) {
      bson_t *entry = arena_bson(a);
      if (i <= rows[row].similar) BSON_APPEND_UTF8(entry, "test", "a.js:1");
      const struct known_operation x = {.entry = entry, .has_failed = i == 0};
      s.operations[i] = arena_memdup(a, &x, sizeof x);
    }
    schedule_end_run(a, &s);
    assert_int_equal(schedule_count_remaining(&s) - schedule_count_due(&s), rows[row].postponed);
  }
}

int main(void) {
  const struct CMUnitTest tests[] = {
      cmocka_unit_test(a_short_set_up_is_tried_completely),
      cmocka_unit_test(all_tests_behind_similar_steps_are_tried),
      cmocka_unit_test(tests_behind_unrelated_steps_are_reached),
      cmocka_unit_test(a_repeated_postponement_needs_more_similar_steps),
  };
  return cmocka_run_group_tests(tests, NULL, NULL);
}
