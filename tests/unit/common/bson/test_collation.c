// Comparing under a collation and the keys made with it must agree on every pair of values.
#include <dlfcn.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>
#include <unicode/ucol.h>

#include "common/base/arena.h"
#include "common/bson/collation.h"
#include "common/bson/compare.h"
#include "common/bson/doc.h"
#include "common/bson/key.h"

static const char *const specs[] = {
    "{'locale':'en'}",
    "{'locale':'en','strength':1}",
    "{'locale':'en_US','strength':2}",
    "{'locale':'en','strength':1,'caseLevel':true}",
    "{'locale':'de@collation=phonebook'}",
    "{'locale':'fr_CA','backwards':true,'normalization':true}",
    "{'locale':'en','numericOrdering':true,'strength':5}",
    "{'locale':'en','alternate':'shifted','maxVariable':'space'}",
    "{'locale':'sv','caseFirst':'upper'}",
};

static const char *const texts[] = {"",
                                    "a",
                                    "A",
                                    "b",
                                    "ab",
                                    "a b",
                                    "a-b",
                                    "\xC3\xA4",
                                    "a\xCC\x88",
                                    "ae",
                                    "z",
                                    "\xC3\x85",
                                    "a2",
                                    "a10",
                                    "cot\xC3\xA9",
                                    "c\xC3\xB4te",
                                    "1",
                                    "\xE6\x97\xA5",
                                    "\x01",
                                    "\xFF",
                                    "a\xFF",
                                    "\xF0\x9F\x98\x80"};

static const struct collation *collation(struct arena *a, const char *spec, struct error *err) {
  char text[300];
  const struct collation *c;
  size_t n = strlen(spec);
  memcpy(text, spec, n + 1);
  for (size_t i = 0; i < n; i++) {
    if (text[i] == '\'') text[i] = '"';
  }
  bson_t *holder = arena_bson(a), *doc = bson_new_from_json((const uint8_t *)text, -1, NULL);
  assert_non_null(doc);
  BSON_APPEND_DOCUMENT(holder, "collation", doc);
  bson_destroy(doc);
  return collation_of(a, holder, &c, err) ? c : NULL;
}

static int sign(int n) {
  return (n > 0) - (n < 0);
}

// The text itself, and within a document.
static bson_value_t value(struct arena *a, const char *text, bool inside) {
  bson_t *doc = arena_bson(a);
  bson_value_t v = value_str(text);
  doc_append_value(doc, "x", &v);
  return inside ? value_doc(doc) : v;
}

static void keys_agree(void **state) {
  enum { LONG = 5000 };
  struct arena *a = arena_new();
  char many[LONG + 1] = "";
  for (size_t i = 0; i < LONG; i++) many[i] = (char)('a' + i % 26);
  for (size_t s = 0; s < sizeof specs / sizeof *specs; s++) {
    struct error err = {0};
    const struct collation *c = collation(a, specs[s], &err);
    if (!c) fail_msg("%s: %s", specs[s], err.message);
    for (size_t i = 0; i <= sizeof texts / sizeof *texts; i++) {
      for (size_t k = 0; k < sizeof texts / sizeof *texts; k++) {
        const char *first = i < sizeof texts / sizeof *texts ? texts[i] : many;
        for (int inside = 0; inside < 2; inside++) {
          bson_value_t x = value(a, first, inside), y = value(a, texts[k], inside);
          struct buf kx = {0}, ky = {0};
          key_append_by(c, &kx, &x, false);
          key_append_by(c, &ky, &y, false);
          int keys = key_compare((struct key){kx.data, kx.len}, (struct key){ky.data, ky.len});
          if (sign(keys) != sign(value_compare_by(c, &x, &y)))
            fail_msg("%s: \"%s\" and \"%s\" compare otherwise than their keys", specs[s], first, texts[k]);
          buf_free(&kx);
          buf_free(&ky);
        }
      }
    }
  }
  arena_free(a);
}

static void order(void **state) {
  struct arena *a = arena_new();
  struct error err = {0};
  const struct collation *en = collation(a, "{'locale':'en'}", &err), *two = collation(a, specs[2], &err);
  bson_value_t lower = value_str("apple"), upper = value_str("APPLE"), b = value_str("Banana");
  assert_true(value_compare_by(en, &lower, &upper) < 0);
  assert_true(value_compare_by(en, &upper, &b) < 0);
  assert_int_equal(value_compare_by(two, &lower, &upper), 0);
  assert_true(value_compare_by(NULL, &lower, &b) > 0);
  assert_null(collation(a, "{'locale':'simple'}", &err));
  assert_int_equal(err.code, 0);
  assert_null(collation(a, "{'locale':'nowhere'}", &err));
  assert_int_equal(err.code, ERR_BadValue);
  arena_free(a);
}

#define EXPANDED_TEXT(macro) BSON_STR(macro)

static int icu_calls;

// This replaces ICU's function. The linker's --wrap is no help, because the symbol contains ICU's version.
int32_t ucol_getSortKey(const UCollator *coll, const UChar *source, int32_t sourceLength, uint8_t *result,
                        int32_t resultLength) {
  typeof(ucol_getSortKey) *real = dlsym(RTLD_NEXT, EXPANDED_TEXT(ucol_getSortKey));
  icu_calls++;
  return real(coll, source, sourceLength, result, resultLength);
}

static void long_key_is_computed_once(void **state) {
  enum { LONG = 100000 };
  struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
  struct buf key __attribute__((cleanup(buf_cleanup))) = {0};
  char *text = arena_alloc(a, LONG);
  for (size_t i = 0; i < LONG; i++) text[i] = "Some words. "[i % 12];
  icu_calls = 0;
  collation_append_key(collation(a, specs[0], NULL), text, LONG, &key);
  assert_true(key.len > LONG);
  assert_int_equal(icu_calls, 1);
}

int main(void) {
  const struct CMUnitTest tests[] = {cmocka_unit_test(keys_agree), cmocka_unit_test(order),
                                     cmocka_unit_test(long_key_is_computed_once)};
  return cmocka_run_group_tests(tests, NULL, NULL);
}
