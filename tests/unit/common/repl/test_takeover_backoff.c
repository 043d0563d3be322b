// A member that fails to take over is offered the role less and less often.
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <cmocka.h>

#include "common/repl/takeover_backoff.h"

static void test_pauses_double_up_to_a_limit(void **state) {
  static const int64_t pauses_s[] = {5, 10, 20, 40, 80, 160, 320, 640, 640, 640};
  struct takeover_backoff b = {0};
  int64_t now_ms = 1;
  for (size_t i = 0; i < sizeof pauses_s / sizeof *pauses_s; i++) {
    assert_true(backoff_allows(&b, 1, now_ms));
    backoff_note_transfer(&b, 1, now_ms);
    now_ms += 1000 * pauses_s[i];
    assert_false(backoff_allows(&b, 1, now_ms - 1));
    assert_true(backoff_allows(&b, 2, now_ms - 1));
  }
  backoff_note_primary(&b, 1);
  assert_true(backoff_allows(&b, 1, now_ms - 1));
  backoff_note_transfer(&b, 1, now_ms);
  assert_true(backoff_allows(&b, 1, now_ms + 5000));
}

static void test_former_members_make_room(void **state) {
  struct takeover_backoff b = {0};
  for (uint64_t id = 1; id <= BACKOFF_MEMBERS + 2; id++) backoff_note_transfer(&b, id, (int64_t)id);
  for (uint64_t id = 1; id <= BACKOFF_MEMBERS + 2; id++) assert_int_equal(backoff_allows(&b, id, 100), id <= 2);
}

int main(void) {
  const struct CMUnitTest tests[] = {
      cmocka_unit_test(test_pauses_double_up_to_a_limit),
      cmocka_unit_test(test_former_members_make_room),
  };
  return cmocka_run_group_tests(tests, NULL, NULL);
}
