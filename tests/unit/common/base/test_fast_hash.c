// Stored values depend on the hash functions, so their results must never change.
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "common/base/fast_hash.h"

static void results_are_stable(void **state) {
  uint64_t seed = 0;
  assert_int_equal(fnv1a_32("foobar", 6), 0xbf9cf968);
  assert_int_equal(fnv1a_64(fnv1a_64(FNV1A_64_BASIS, "foo", 3), "bar", 3), 0x85944171f73967e8);
  assert_int_equal(fnv1a_32("\xff", 1), 0x7a0b824e);
  assert_int_equal(fnv1a_64(FNV1A_64_BASIS, "\xff", 1), 0xaf64724c8602eb6e);
  assert_int_equal(hash_mix(1), 0x9e3779b9e17d05ac);
  assert_int_equal(splitmix64(&seed), 0xe220a8397b1dcdaf);
  assert_int_equal(splitmix64(&seed), 0x6e789e6aa1b965f4);
}

int main(void) {
  const struct CMUnitTest tests[] = {cmocka_unit_test(results_are_stable)};
  return cmocka_run_group_tests(tests, NULL, NULL);
}
