// The checkers of a sequence and of a queue on small histories, right ones and wrong ones.
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "tests/chaos/check_contention.h"

// Each operation is {kind, worker, called, done, value, expected, version}.
#define HOLDS(check, ...)                                                                                              \
  check(&(struct history){.ops = (struct op[]){__VA_ARGS__},                                                           \
                          .n = sizeof((struct op[]){__VA_ARGS__}) / sizeof(struct op)},                                \
        &(struct verdict){0})

static void sequences(void **state) {
  const struct op first = {OP_WRITE, 0, 10, 20, 71, 0, 1};
  assert_true(HOLDS(check_sequence, first, {OP_WRITE, 1, 5, 15, 72, 71, 2}, {OP_READ, 2, 12, 30, 71, 0, 1}));
  assert_false(HOLDS(check_sequence, first, {OP_WRITE, 1, 5, 15, 72, 0, 1}));  // the same number twice
  assert_false(HOLDS(check_sequence, first, {OP_WRITE, 1, 5, 15, 72, 70, 2})); // builds on a lost version
  assert_false(HOLDS(check_sequence, first, {OP_READ, 1, 5, 15, 70, 0, 1}));   // has seen a lost version
  assert_false(HOLDS(check_sequence, first, {OP_READ, 1, 21, 22, 71, 0, 2}));  // a retry was applied again
  assert_false(HOLDS(check_sequence, first, {OP_READ, 1, 21, 22, 0, 0, 0}));   // stale
  assert_false(HOLDS(check_sequence, first, {OP_READ, 1, 5, 9, 71, 0, 1}));    // seen before its call
}

static void queues(void **state) {
  const struct op added = {OP_APPEND, 0, 1, 2, 0, 5}, claimed = {OP_CAS, 1, 3, 4, 71, 5};
  const struct op waiting = {OP_READ, -1, 9, 9, 0, 5}, taken = {OP_READ, -1, 9, 9, 71, 5};
  assert_true(HOLDS(check_queue, added, claimed, {OP_CAS_MISSED, 2, 3, 4}, taken));
  assert_true(HOLDS(check_queue, added, {OP_CAS_MISSED, 2, 1, 4}, waiting));
  assert_false(HOLDS(check_queue, added));
  assert_false(HOLDS(check_queue, added, claimed, waiting));
  assert_false(HOLDS(check_queue, added, claimed, {OP_CAS, 2, 3, 4, 72, 5}, taken));
  assert_false(HOLDS(check_queue, taken, {OP_READ, -1, 9, 9, 71, 6}));
  assert_false(HOLDS(check_queue, added, {OP_CAS_MISSED, 2, 3, 4}, waiting));
}

int main(void) {
  const struct CMUnitTest tests[] = {cmocka_unit_test(sequences), cmocka_unit_test(queues)};
  return cmocka_run_group_tests(tests, NULL, NULL);
}
