// Compressed columns of time series buckets.
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "common/bson/column.h"
#include "common/bson/doc.h"

// Decodes the string "a", followed by one word that holds a difference from it.
static bool decode_step(uint8_t step, bson_t *values, struct error *err) {
  enum { ONE_SLOT = 14 };
  unsigned word = 2U * step << 4 | ONE_SLOT;
  const uint8_t column[] = {BSON_TYPE_UTF8,       0, 2, 0, 0, 0, 'a', 0, 0x80, (uint8_t)word,
                            (uint8_t)(word >> 8), 0, 0, 0, 0, 0, 0,   0};
  struct column_limits limits = {.rows = 10, .bytes = 1000, .steps = 100};
  bson_reinit(values);
  return column_decode(column, sizeof column, &limits, values, err);
}

static void test_differences_must_give_valid_strings(void **state) {
  bson_t values = BSON_INITIALIZER;
  struct error err = {0};
  assert_true(decode_step(1, &values, &err));
  assert_string_equal(doc_str(&values, "1", ""), "b");
  assert_false(decode_step(0xff - 'a', &values, &err));
  assert_int_equal(err.code, ERR_BadValue);
  bson_destroy(&values);
}

int main(void) {
  const struct CMUnitTest tests[] = {cmocka_unit_test(test_differences_must_give_valid_strings)};
  return cmocka_run_group_tests(tests, NULL, NULL);
}
