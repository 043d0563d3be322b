// The direct writer produces the same bytes as libbson, and the validator's fast loop rejects each kind of damage.
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "common/bson/doc.h"
#include "common/bson/writer.h"

static void assert_written(struct buf *b, bson_t *expected) {
  assert_int_equal(b->len, expected->len);
  assert_memory_equal(b->data, bson_get_data(expected), b->len);
  buf_free(b);
  bson_destroy(expected);
}

static void writes_fields(void **state) {
  static const uint8_t uuid[16] = {1, 2, 3};
  bson_t *inner = BCON_NEW("0", BCON_INT32(1));
  bson_value_t real = value_real(1.5);
  struct buf b = {0};
  size_t start = writer_begin(&b);
  writer_number(&b, "small", INT32_MIN);
  writer_number(&b, "large", (int64_t)INT32_MAX + 1);
  writer_u64(&b, BSON_TYPE_TIMESTAMP, "ts", (UINT64_C(7) << 32) + 9);
  writer_true(&b, "yes");
  writer_string(&b, "", "text");
  writer_uuid(&b, "u", uuid);
  writer_binary(&b, "none", BSON_SUBTYPE_BINARY, NULL, 0);
  writer_document(&b, "d", inner);
  writer_array(&b, "a", inner);
  size_t nested = writer_begin_field(&b, BSON_TYPE_DOCUMENT, "n");
  writer_fields(&b, inner);
  writer_value(&b, "v", &real);
  writer_end(&b, nested);
  writer_end(&b, start);
  assert_written(&b, BCON_NEW("small", BCON_INT32(INT32_MIN), "large", BCON_INT64((int64_t)INT32_MAX + 1), "ts",
                              BCON_TIMESTAMP(7, 9), "yes", BCON_BOOL(true), "", "text", "u",
                              BCON_BIN(BSON_SUBTYPE_UUID, uuid, 16), "none", BCON_BIN(BSON_SUBTYPE_BINARY, uuid, 0),
                              "d", BCON_DOCUMENT(inner), "a", BCON_ARRAY(inner), "n", "{", "0", BCON_INT32(1), "v",
                              BCON_DOUBLE(1.5), "}"));
  bson_destroy(inner);
}

static void names_elements(void **state) {
  bson_t *expected = bson_new(), empty = BSON_INITIALIZER;
  struct buf b = {0};
  size_t start = writer_begin(&b);
  for (uint32_t i = 0; i <= 10000; i++) {
    char text[16];
    const char *name;
    bson_uint32_to_string(i, &name, text, sizeof text);
    BSON_APPEND_DOCUMENT(expected, name, &empty);
    if (i % 2)
      writer_add_element(&b, i, &empty);
    else
      writer_end(&b, writer_begin_element(&b, i));
  }
  writer_end(&b, start);
  assert_written(&b, expected);
}

// Returns whether a document with these bytes as its elements is valid.
static bool is_valid(const char *elements, size_t n) {
  struct buf b __attribute__((cleanup(buf_cleanup))) = {0};
  size_t start = writer_begin(&b);
  buf_add(&b, elements, n);
  writer_end(&b, start);
  return doc_validate(b.data, b.len, NULL);
}
#define IS_VALID(elements) is_valid(elements, sizeof(elements) - 1)

static void validates_plain_values(void **state) {
  assert_true(IS_VALID("\x10n\0\1\0\0\0\2s\0\2\0\0\0x\0"));
  assert_true(IS_VALID("\x10\xc3\xa4\0\1\0\0\0\2s\0\3\0\0\0\xc3\xa4\0"));
  assert_false(IS_VALID("\x10name"));
  assert_false(IS_VALID("\x10\xc3\0\1\0\0\0"));
  assert_false(IS_VALID("\x10n\0\1\0\0"));
  assert_false(IS_VALID("\x12n\0\1\0\0\0\0\0\0"));
  assert_false(IS_VALID("\2s\0\0\0\0\0\x0an\0"));
  assert_false(IS_VALID("\2s\0\2\0\0\0x"));
  assert_false(IS_VALID("\2s\0\2\0\0\0xy"));
  assert_false(IS_VALID("\2s\0\2\0\0\0\xc3\0"));
  assert_false(IS_VALID("\2s\0\xff\xff\xff\xffx\0"));
}

int main(void) {
  const struct CMUnitTest tests[] = {cmocka_unit_test(writes_fields), cmocka_unit_test(names_elements),
                                     cmocka_unit_test(validates_plain_values)};
  return cmocka_run_group_tests(tests, NULL, NULL);
}
