// Patches reproduce the new version exactly, stay small, and reject another old version.
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <cmocka.h>

#include <string.h>

#include "common/bson/doc.h"
#include "common/bson/patch.h"

#define PAD "\"0123456789012345678901234567890123456789\""

static const bson_t *parse(struct arena *a, const char *json) {
  bson_t *parsed = bson_new_from_json((const uint8_t *)json, -1, NULL);
  assert_non_null(parsed);
  const bson_t *doc = doc_copy(a, parsed);
  bson_destroy(parsed);
  return doc;
}

static struct patch checked_patch(struct arena *a, const bson_t *before, const bson_t *after) {
  struct patch p;
  assert_true(patch_make(a, before, after, SIZE_MAX, &p));
  assert_true(patch_fits(p, before));
  assert_true(doc_equal_bytes(patch_apply(a, p, before), after));
  return p;
}

static void every_pair_of_versions(void **state) {
  static const char *const versions[] = {
      "{}",
      "{\"a\": 1}",
      "{\"a\": 1.5}",
      "{\"a\": 1, \"b\": " PAD ", \"c\": 3}",
      "{\"c\": 3, \"b\": " PAD ", \"a\": 1}",
      "{\"a\": 1, \"a\": 2, \"\": 3}",
      "{\"a\": {}}",
      "{\"a\": {\"0\": " PAD "}}",
      "{\"a\": [" PAD "]}",
      "{\"a\": [" PAD ", 1, {\"x\": " PAD ", \"y\": 1}], \"c\": 3}",
      "{\"a\": [" PAD ", 1, {\"x\": " PAD ", \"z\": [1]}, null], \"c\": 4}",
      "{\"a\": [1, {\"x\": " PAD ", \"y\": 1}]}",
      "{\"0\":0,\"1\":1,\"2\":2,\"3\":3,\"4\":4,\"5\":5,\"6\":6,\"7\":7,\"8\":8,\"9\":9,\"c\":3,\"b\":" PAD "}",
  };
  const size_t n = sizeof versions / sizeof *versions;
  struct arena *a = arena_new();
  for (size_t i = 0; i < n; i++)
    for (size_t k = 0; k < n; k++) (void)checked_patch(a, parse(a, versions[i]), parse(a, versions[k]));
  arena_free(a);
}

static void unchanged_bytes_are_left_out(void **state) {
  struct arena *a = arena_new();
  const bson_t *before = parse(a, "{\"x\": 1, \"a\": [" PAD ", {\"p\": " PAD ", \"n\": 1}], \"z\": " PAD "}");
  const bson_t *counted = parse(a, "{\"x\": 1, \"a\": [" PAD ", {\"p\": " PAD ", \"n\": 2}], \"z\": " PAD "}");
  const bson_t *pushed = parse(a, "{\"a\": [" PAD ", {\"p\": " PAD ", \"n\": 1}, 7], \"z\": " PAD "}");
  struct patch p = checked_patch(a, before, counted);
  assert_int_equal(p.len, 12 + 12 + 7);
  assert_true(patch_is_in_place(p));
  assert_false(patch_make(a, before, counted, p.len - 1, &p));
  p = checked_patch(a, before, pushed);
  assert_int_equal(p.len, 12 + 3 * 12 + 4 + 7); // the outer size stays the same
  assert_false(patch_is_in_place(p));
  arena_free(a);
}

static void another_version_or_a_damaged_patch_does_not_fit(void **state) {
  struct arena *a = arena_new();
  const bson_t *before = parse(a, "{\"n\": 1}"), *after = parse(a, "{\"n\": 2}");
  struct patch p = checked_patch(a, before, after);
  assert_false(patch_fits(p, after));
  assert_false(patch_fits(p, parse(a, "{\"n\": 1, \"m\": 1}")));
  for (size_t len = 0; len < p.len; len++)
    assert_false(patch_fits((struct patch){arena_memdup(a, p.data, len), len}, before));
  for (size_t i = 0; i < 24; i++) { // the numbers of the patch and of its edit
    uint8_t *damaged = arena_memdup(a, p.data, p.len);
    damaged[i] ^= 0x80;
    assert_false(patch_fits((struct patch){damaged, p.len}, before));
  }
  arena_free(a);
}

int main(void) {
  const struct CMUnitTest tests[] = {
      cmocka_unit_test(every_pair_of_versions),
      cmocka_unit_test(unchanged_bytes_are_left_out),
      cmocka_unit_test(another_version_or_a_damaged_patch_does_not_fit),
  };
  return cmocka_run_group_tests(tests, NULL, NULL);
}
