// Reading encoded keys.
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <cmocka.h>
#include <string.h>

#include "common/bson/doc.h"
#include "common/bson/key_fields.h"

static bson_t *values_of(const char *text) {
  char *quoted = bson_strdup(text);
  for (char *c = quoted; (c = strchr(c, '\''));) *c = '"';
  bson_error_t why;
  bson_t *values = bson_new_from_json((const uint8_t *)quoted, -1, &why);
  if (!values) fail_msg("%s", why.message);
  bson_free(quoted);
  return values;
}

static void check(const bson_value_t *v, bool descending, uint8_t others, bool readable) {
  struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
  struct buf key __attribute__((cleanup(buf_cleanup))) = {0};
  bson_value_t read;
  key_append(&key, v, descending);
  size_t len = key.len;
  key_append(&key, v, !descending);
  assert_int_equal(key_field_length((struct key){key.data, key.len}, descending), len);
  for (size_t cut = 0; cut < len; cut++) assert_true(key_field_length((struct key){key.data, cut}, descending) <= cut);
  assert_int_equal(key_field_value(a, (struct key){key.data, len}, descending, key_type_bit(v) | others, &read),
                   readable);
  if (!readable) return;
  bson_t *was = arena_bson(a), *is = arena_bson(a);
  doc_append_value(was, "v", v);
  doc_append_value(is, "v", &read);
  assert_true(bson_equal(was, is));
}

static void check_all(const char *text, uint8_t others, bool readable) {
  bson_t *values = values_of(text);
  bson_iter_t it;
  for (bson_iter_init(&it, values); bson_iter_next(&it);) {
    check(bson_iter_value(&it), false, others, readable);
    check(bson_iter_value(&it), true, others, readable);
  }
  bson_destroy(values);
}

static void values_come_back_as_they_were(void **state) {
  check_all("[0, -7, 2147483647, 0.0, 3.0, -2.5, 1e300, {'$numberDouble': '-Infinity'}, {'$numberLong': '5'},"
            "{'$numberLong': '-9223372036854775808'}, '', 'a\\u0000b', true, false, {'$date': {'$numberLong': '-5'}},"
            "{'$oid': '00ff0123456789abcdef0000'}, {'$binary': {'base64': 'AP8A', 'subType': '80'}}]",
            0, true);
}

static void others_have_their_length(void **state) {
  check_all(
      "[null, {'$undefined': true}, {'$minKey': 1}, {'$maxKey': 1}, -0.0, {'$numberDouble': 'NaN'},"
      "{'$numberLong': '-9007199254740993'}, {'$numberDecimal': '0.1'}, {'$numberDecimal': '1'}, {'$symbol': 's'},"
      "{}, [], {'a': [1, {'b': 'x'}, []], 'c': -1}, {'$timestamp': {'t': 1, 'i': 0}}, {'x': {'$code': 'f'}},"
      "{'x': {'$code': 'f', '$scope': {'a': 1}}}, {'$regularExpression': {'pattern': 'a', 'options': ''}},"
      "{'x': {'$dbPointer': {'$ref': 'c', '$id': {'$oid': '00ff0123456789abcdef0000'}}}}]",
      0, false);
}

static void whole_numbers_of_two_types_are_unclear(void **state) {
  bson_value_t other = value_int64(1);
  check_all("[0, 1, 2.0]", key_type_bit(&other), false);
  check_all("[1.5, 'a']", key_type_bit(&other), true);
  check_all("[1, 1.5, 'a']", UINT8_MAX, false);
}

int main(void) {
  const struct CMUnitTest tests[] = {cmocka_unit_test(values_come_back_as_they_were),
                                     cmocka_unit_test(others_have_their_length),
                                     cmocka_unit_test(whole_numbers_of_two_types_are_unclear)};
  return cmocka_run_group_tests(tests, NULL, NULL);
}
