// A client can pass on a cluster time after a clock has stepped back, but it cannot move the cluster into the future.
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <cmocka.h>

#include "common/auth/client_time.h"

static void test_plausible_times(void **state) {
  const int64_t wall_ms = INT64_C(1800000000000);
  const uint64_t second = UINT64_C(1) << 32, now = 1800000000 * second, ahead = now + 3600 * second;
  assert_true(client_time_is_plausible(now + 60 * second, now, wall_ms));
  assert_false(client_time_is_plausible(now + 61 * second, now, wall_ms));
  assert_true(client_time_is_plausible(ahead - second, ahead, wall_ms));
  assert_true(client_time_is_plausible(ahead + 1000, ahead, wall_ms));
  assert_false(client_time_is_plausible(ahead + UINT32_MAX, ahead, wall_ms));
}

int main(void) {
  const struct CMUnitTest tests[] = {cmocka_unit_test(test_plausible_times)};
  return cmocka_run_group_tests(tests, NULL, NULL);
}
