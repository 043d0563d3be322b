// A pattern that is too long for callouts in PCRE2's 8-bit library gives the same results as a short one.
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <string.h>

#include "common/base/buf.h"
#include "common/query/regex.h"

static const char *repeat(struct arena *a, const char *piece, size_t n, const char *end) {
  struct buf text __attribute__((cleanup(buf_cleanup))) = {0};
  for (size_t i = 0; i < n; i++) buf_add(&text, piece, strlen(piece));
  return arena_printf(a, "%s%s", buf_str(&text), end);
}

static struct regex *compile(struct arena *a, const char *pattern, const char *options) {
  struct regex *r = regex_compile(a, pattern, strlen(pattern), options, NULL);
  assert_non_null(r);
  return r;
}

static void test_long_pattern_finds_the_same_groups(void **state) {
  struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
  struct budget b = {.left = INT64_MAX};
  const char *pattern = "(?<=é)(ж+)(x)?(.)";
  const char *texts[] = {repeat(a, "aé€ ", 300, "éЖж😀 éжx€"), repeat(a, "éжz", 400, ""), repeat(a, "é", 900, "ж\xff")};
  const size_t counts[] = {2, 400, 0};
  struct regex *brief = compile(a, pattern, "i");
  struct regex *padded = compile(a, arena_printf(a, "%s|%s", pattern, repeat(a, "q", 12000, "")), "i");
  for (size_t t = 0; t < sizeof texts / sizeof *texts; t++) {
    size_t len = strlen(texts[t]), count = 0, from, to, other_from, other_to;
    assert_int_equal(regex_test(padded, texts[t], len, &b, NULL), counts[t] > 0);
    for (size_t at = 0; regex_search(padded, texts[t], len, at, &b, NULL) == 1; count++) {
      assert_int_equal(regex_search(brief, texts[t], len, at, &b, NULL), 1);
      for (size_t i = 0; i <= regex_group_count(brief); i++) {
        bool set = regex_group(brief, i, &from, &to);
        assert_int_equal(regex_group(padded, i, &other_from, &other_to), set);
        assert_true(!set || (from == other_from && to == other_to));
      }
      assert_true(regex_group(brief, 0, &from, &at));
    }
    assert_int_equal(count, counts[t]);
  }
}

static bool refuse(struct budget *b, struct error *err) {
  return error_set(err, ERR_MaxTimeMSExpired, "enough");
}

static void test_one_attempt_of_a_long_pattern_is_interrupted(void **state) {
  struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
  struct budget b = {.look = refuse};
  struct error err = {0};
  struct regex *r = compile(a, arena_printf(a, "^%s", repeat(a, "(?=a*+)", 4000, "")), "");
  const char *text = repeat(a, "a", 2000, "");
  budget_debt = 0;
  b.left = 3 * BUDGET_ROUND;
  assert_int_equal(regex_test(r, text, strlen(text), &b, &err), -1);
  assert_int_equal(err.code, ERR_MaxTimeMSExpired);
}

static void test_only_a_long_repetition_of_a_large_class_fails(void **state) {
  struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
  struct budget b = {.left = INT64_MAX};
  struct error err = {0};
  struct regex *r = compile(a, arena_printf(a, "^(?:[\\p{Ll}%s]+ )+$", repeat(a, "\\p{Lu}", 2000, "")), "");
  const char *words = repeat(a, repeat(a, "ж", 1000, " "), 100, ""), *word = repeat(a, "ж", 100000, " ");
  assert_int_equal(regex_search(r, words, strlen(words), 0, &b, &err), 1);
  assert_int_equal(regex_test(r, word, strlen(word), &b, &err), -1);
  assert_int_equal(err.code, 51156);
}

int main(void) {
  const struct CMUnitTest tests[] = {
      cmocka_unit_test(test_long_pattern_finds_the_same_groups),
      cmocka_unit_test(test_one_attempt_of_a_long_pattern_is_interrupted),
      cmocka_unit_test(test_only_a_long_repetition_of_a_large_class_fails),
  };
  return cmocka_run_group_tests(tests, NULL, NULL);
}
