// A pattern that is searched for often runs as machine code. Its results must be those of the interpreter.
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "common/base/buf.h"
#include "common/query/regex.h"
#include "tests/support/environment.h"

enum { PATTERNS = 500, WARMING_SEARCHES = 300, TEXTS = 40 };

#define PICK(list) (list)[(size_t)rand() % (sizeof(list) / sizeof *(list))]

static void random_pattern(struct buf *out) {
  static const char *const atoms[] = {"a",    "b",   "K",   " ",   "é",   ".",      "[ab]",
                                      "[^a]", "\\w", "\\d", "\\s", "\\W", "\\p{L}", "\\R"};
  static const char *const repeats[] = {"", "", "", "", "*", "+", "?", "*?", "+?", "++", "{2}", "{1,3}"};
  static const char *const marks[] = {"^", "$", "|", "\\b", "\\B", "\\z"};
  for (int n = 1 + rand() % 5; n; n--) {
    if (rand() % 4 == 0) buf_printf(out, "%s", PICK(marks));
    buf_printf(out, "%s", PICK(atoms));
    buf_printf(out, "%s", PICK(repeats));
  }
  if (rand() % 4 == 0) buf_printf(out, "%s", PICK(marks));
}

static void random_text(struct buf *out) {
  static const char *const letters[] = {"a", "a", "a", "b", "b", "A", "k", "1", " ", "\n", "\r\n", "é", "É", "\u212a"};
  buf_clear(out);
  for (int n = rand() % 24; n; n--) buf_printf(out, "%s", PICK(letters));
}

static int search(struct regex *r, struct buf *text, size_t span[2]) {
  struct budget budget = {.left = BUDGET_ROUND};
  int found = regex_search(r, buf_str(text), text->len, 0, &budget, NULL);
  span[0] = span[1] = 0;
  if (found > 0) assert_true(regex_group(r, 0, &span[0], &span[1]));
  return found;
}

static void frequent_searches_keep_their_results(void **state) {
  static const char *const options[] = {"", "i", "m", "s", "ims"};
  struct buf pattern = {0}, text = {0};
  size_t expected[2], actual[2];
  int matches = 0;
  srand((unsigned)test_seed());
  for (int p = 0; p < PATTERNS; p++) {
    struct arena *a = arena_new();
    const char *flags = PICK(options);
    buf_clear(&pattern);
    buf_clear(&text);
    random_pattern(&pattern);
    struct regex *fresh = regex_compile(a, buf_str(&pattern), pattern.len, flags, NULL);
    struct regex *frequent = regex_compile(a, buf_str(&pattern), pattern.len, flags, NULL);
    for (int i = 0; i < WARMING_SEARCHES; i++) (void)search(frequent, &text, actual);
    for (int i = 0; i < TEXTS; i++) {
      random_text(&text);
      int found = search(fresh, &text, expected);
      matches += found;
      if (search(frequent, &text, actual) != found || memcmp(actual, expected, sizeof actual) != 0)
        fail_msg("/%s/%s differs on \"%s\"", buf_str(&pattern), flags, buf_str(&text));
    }
    arena_free(a);
  }
  assert_in_range(matches, PATTERNS * TEXTS / 10, PATTERNS * TEXTS * 9 / 10);
  buf_free(&pattern);
  buf_free(&text);
}

// The machine code of an unpatched PCRE2 10.45 to 10.47 misses this match.
static void an_alternative_after_a_bounded_repeat_keeps_matching(void **state) {
  static const char pattern[] = "room[0-9]{0,2}|hall";
  struct arena *a = arena_new();
  struct regex *r = regex_compile(a, pattern, strlen(pattern), "", NULL);
  struct buf text = {0};
  size_t span[2];
  buf_printf(&text, "the hall");
  for (int i = 0; i < WARMING_SEARCHES; i++) assert_int_equal(search(r, &text, span), 1);
  buf_free(&text);
  arena_free(a);
}

static bool stop(struct budget *b, struct error *err) {
  return error_set(err, ERR_Interrupted, "stopped");
}

static void backtracking_stays_interruptible(void **state) {
  static const char pattern[] = "^a*.*a*.*a*.*a*.*a*.*a*.*a*.*a*.*\\d";
  struct arena *a = arena_new();
  struct buf text = {0};
  struct regex *r = regex_compile(a, pattern, strlen(pattern), "", NULL);
  struct budget budget = {.left = BUDGET_ROUND, .look = stop};
  struct error err = {0};
  size_t span[2];
  for (int i = 0; i < WARMING_SEARCHES; i++) (void)search(r, &text, span);
  for (int i = 0; i < 500; i++) buf_printf(&text, "a");
  assert_int_equal(regex_search(r, buf_str(&text), text.len, 0, &budget, &err), -1);
  assert_int_equal(err.code, ERR_Interrupted);
  buf_free(&text);
  arena_free(a);
}

static void invalid_text_matches_nothing(void **state) {
  struct arena *a = arena_new();
  struct regex *r = regex_compile(a, "a", 1, "", NULL);
  for (size_t at = 1; at < 20; at++) {
    char text[20];
    memset(text, 'a', sizeof text);
    text[at] = (char)0xff;
    assert_int_equal(regex_test(r, text, at, NULL, NULL), 1);
    assert_int_equal(regex_test(r, text, sizeof text, NULL, NULL), 0);
  }
  arena_free(a);
}

int main(void) {
  const struct CMUnitTest tests[] = {
      cmocka_unit_test(frequent_searches_keep_their_results),
      cmocka_unit_test(an_alternative_after_a_bounded_repeat_keeps_matching),
      cmocka_unit_test(backtracking_stays_interruptible),
      cmocka_unit_test(invalid_text_matches_nothing),
  };
  return cmocka_run_group_tests(tests, NULL, NULL);
}
