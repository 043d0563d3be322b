// The array builder produces the same bytes as libbson, and the readers handle missing arrays and mixed types.
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "common/bson/doc_array.h"

static void builds_nested_values(void **state) {
  struct arena *a = arena_new();
  bson_t *made = arena_bson(a), *expected = arena_bson(a), *source = arena_bson(a), element;
  bson_iter_t it;
  BCON_APPEND(source, "x", "[", BCON_NULL, "]");
  assert_true(doc_get(source, "x", &it));
  struct bson_array list = BSON_ARRAY_BEGIN(made, "list");
  bson_array_add(&list, source);
  bson_array_add_str(&list, "s");
  bson_array_add_value(&list, value_int64(7));
  bson_array_add_iter(&list, &it);
  bson_array_begin_doc(&list, &element);
  BSON_APPEND_BOOL(&element, "b", true);
  bson_array_end_doc(&list, &element);
  struct bson_array inner = BSON_ARRAY_BEGIN(list.bson, bson_array_next_key(&list));
  bson_append_regex(inner.bson, bson_array_next_key(&inner), -1, "^a", "i");
  bson_array_end(list.bson, &inner);
  bson_array_end(made, &list);
  BCON_APPEND(expected, "list", "[", BCON_DOCUMENT(source), "s", BCON_INT64(7), "[", BCON_NULL, "]", "{", "b",
              BCON_BOOL(true), "}", "[", BCON_REGEX("^a", "i"), "]", "]");
  assert_true(doc_equal_bytes(made, expected));
  arena_free(a);
}

static void numbers_elements(void **state) {
  struct arena *a = arena_new();
  bson_t *expected = arena_bson(a), *empty = arena_bson(a);
  struct bson_array list = {.bson = arena_bson(a)};
  for (int i = 0; i <= 10000; i++) {
    bson_array_add(&list, empty);
    bson_append_document(expected, arena_printf(a, "%d", i), -1, empty);
  }
  assert_int_equal(list.bytes, expected->len - empty->len);
  list = bson_array_resume(list.bson);
  bson_array_add_value(&list, (bson_value_t){.value_type = BSON_TYPE_EOD});
  assert_true(doc_equal_bytes(list.bson, expected));
  assert_string_equal(bson_array_next_key(&list), "10002");
  list.n = UINT32_MAX;
  assert_string_equal(bson_array_next_key(&list), "4294967295");
  arena_free(a);
}

static void reader_stops_at_another_type(void **state) {
  bson_t *doc = BCON_NEW("in", "{", "docs", "[", "{", "k", "a", "}", "s", "{", "k", "b", "}", "]", "}", "strings", "[",
                         "x", BCON_NULL, "]");
  bson_t element;
  const char *s;
  struct array_reader r = array_at(doc, "in.docs");
  assert_true(array_next_doc(&r, &element));
  assert_string_equal(doc_str(&element, "k", ""), "a");
  assert_false(array_next_doc(&r, &element));
  assert_false(array_next_doc(&r, &element));
  assert_true(array_find_doc(doc, "in.docs", "k", "a", &element));
  assert_false(array_find_doc(doc, "in.docs", "k", "b", &element));
  r = array_at(doc, "strings");
  assert_true(array_next_str(&r, &s));
  assert_string_equal(s, "x");
  assert_false(array_next_str(&r, &s));
  r = array_at(doc, "missing");
  assert_false(array_next_doc(&r, &element));
  bson_destroy(doc);
}

static void list_keeps_every_position(void **state) {
  struct arena *a = arena_new();
  bson_t *doc = arena_bson(a);
  size_t n;
  BCON_APPEND(doc, "docs", "[", "s", "{", "k", "a", "}", "]", "scalar", "s");
  const bson_t **list = array_docs(a, doc, "docs", &n);
  assert_int_equal(n, 2);
  assert_true(bson_empty(list[0]));
  assert_string_equal(doc_str(list[1], "k", ""), "a");
  assert_null(list[2]);
  assert_null(array_docs(a, doc, "scalar", NULL)[0]);
  assert_null(array_docs(a, doc, "missing", &n)[0]);
  assert_int_equal(n, 0);
  arena_free(a);
}

int main(void) {
  const struct CMUnitTest tests[] = {
      cmocka_unit_test(builds_nested_values),
      cmocka_unit_test(numbers_elements),
      cmocka_unit_test(reader_stops_at_another_type),
      cmocka_unit_test(list_keeps_every_position),
  };
  return cmocka_run_group_tests(tests, NULL, NULL);
}
