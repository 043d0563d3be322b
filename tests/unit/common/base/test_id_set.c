// id_set against a plain table.
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>

#include <cmocka.h>

#include "common/base/fast_hash.h"
#include "common/base/id_set.h"
#include "tests/support/environment.h"

enum { RIDS = 20000 };

static void holds_what_was_added(void **state) {
  struct id_set s = {0};
  uint8_t *added = calloc(RIDS, 1);
  uint64_t seed = test_seed();
  assert_false(id_set_has(&s, 1));
  for (int i = 0; i < RIDS; i++) {
    int64_t rid = 1 + (int64_t)(splitmix64(&seed) % (RIDS - 1));
    assert_int_equal(id_set_add(&s, rid), !added[rid]);
    added[rid] = 1;
  }
  size_t n = 0;
  for (int64_t rid = 1; rid < RIDS; rid++) {
    assert_int_equal(id_set_has(&s, rid), added[rid]);
    n += added[rid];
  }
  assert_int_equal(s.n, n);
  assert_false(id_set_has(&s, 0)); // no document has rid 0
  id_set_free(&s);
  free(added);
}

int main(void) {
  const struct CMUnitTest tests[] = {cmocka_unit_test(holds_what_was_added)};
  return cmocka_run_group_tests(tests, NULL, NULL);
}
