// $jsonSchema and the explanation of a refusal, where size matters. What MongoDB answers stands in tests/oracle.
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "common/bson/doc.h"
#include "common/query/schema/schema.h"
#include "common/query/schema/validator.h"

static const bson_t *json(struct arena *a, const char *text) {
  bson_error_t e;
  bson_t *made = bson_new_from_json((const uint8_t *)text, -1, &e);
  if (!made) fail_msg("%s: %s", text, e.message);
  const bson_t *copy = doc_copy(a, made);
  bson_destroy(made);
  return copy;
}

// A search for duplicates that compares each with each would take minutes.
static void many_items(void **state) {
  enum { ITEMS = 300000 };
  struct arena *a = arena_new();
  struct error err = {0};
  bson_value_t spec = value_doc(json(a, "{\"properties\": {\"l\": {\"uniqueItems\": true}}}"));
  const struct schema *s = schema_parse(a, &spec, NULL, &err);
  assert_non_null(s);
  bson_t *doc = arena_bson(a), list;
  BSON_APPEND_ARRAY_BEGIN(doc, "l", &list);
  for (uint32_t i = 0; i < ITEMS; i++) {
    char text[16];
    const char *name;
    bson_uint32_to_string(i, &name, text, sizeof text);
    BSON_APPEND_INT32(&list, name, (int32_t)i);
  }
  bson_append_array_end(doc, &list);
  bson_value_t v = value_doc(doc);
  assert_true(schema_accepts(s, &v));
  arena_free(a);
}

// Each alternative would tell the whole value again.
static void explanation_is_limited(void **state) {
  enum { ALTERNATIVES = 100, LENGTH = 1 << 20 };
  struct arena *a = arena_new();
  bson_t *filter = arena_bson(a), *doc = arena_bson(a), *info = arena_bson(a), list, one;
  BSON_APPEND_ARRAY_BEGIN(filter, "$or", &list);
  for (uint32_t i = 0; i < ALTERNATIVES; i++) {
    char text[16];
    const char *name;
    bson_uint32_to_string(i, &name, text, sizeof text);
    BSON_APPEND_DOCUMENT_BEGIN(&list, name, &one);
    BSON_APPEND_INT32(&one, "a", (int32_t)i);
    bson_append_document_end(&list, &one);
  }
  bson_append_array_end(filter, &list);
  char *long_text = arena_alloc(a, LENGTH + 1);
  memset(long_text, 'x', LENGTH);
  long_text[LENGTH] = 0;
  BSON_APPEND_INT32(doc, "_id", 7);
  BSON_APPEND_UTF8(doc, "a", long_text);
  validator_explain(a, filter, &(struct match_options){0}, doc, info);
  assert_int_equal(doc_i64(info, "failingDocumentId", 0), 7);
  assert_true(doc_has(info, "note"));
  assert_true(info->len < 1000);
  arena_free(a);
}

// It nests deeper than the filter, and a reply that nests too deeply cannot be read.
static void explanation_is_not_too_deep(void **state) {
  struct arena *a = arena_new();
  const bson_t *schema = json(a, "{\"required\": [\"z\"]}"), *doc = json(a, "{\"_id\": 7}");
  for (int i = 0; i < 80; i++) {
    bson_t *outer = arena_bson(a), list;
    BSON_APPEND_ARRAY_BEGIN(outer, "allOf", &list);
    BSON_APPEND_DOCUMENT(&list, "0", schema);
    bson_append_array_end(outer, &list);
    schema = outer;
  }
  bson_t *filter = arena_bson(a), *info = arena_bson(a);
  BSON_APPEND_DOCUMENT(filter, "$jsonSchema", schema);
  validator_explain(a, filter, &(struct match_options){0}, doc, info);
  assert_int_equal(doc_i64(info, "failingDocumentId", 0), 7);
  assert_true(doc_nests_within(bson_get_data(info), info->len, DOC_MAX_STORED_DEPTH));
  arena_free(a);
}

static void nesting_is_limited(void **state) {
  struct arena *a = arena_new();
  struct error err = {0};
  const bson_t *inner = json(a, "{}");
  for (int i = 0; i < 150; i++) {
    bson_t *outer = arena_bson(a);
    BSON_APPEND_DOCUMENT(outer, "not", inner);
    inner = outer;
  }
  bson_value_t spec = value_doc(inner);
  assert_null(schema_parse(a, &spec, NULL, &err));
  assert_int_equal(err.code, ERR_BadValue);
  arena_free(a);
}

int main(void) {
  const struct CMUnitTest tests[] = {
      cmocka_unit_test(many_items),
      cmocka_unit_test(explanation_is_limited),
      cmocka_unit_test(explanation_is_not_too_deep),
      cmocka_unit_test(nesting_is_limited),
  };
  return cmocka_run_group_tests(tests, NULL, NULL);
}
