// The judgements on the names of test files, fields and families of collections.
#include "common/workload/generated_names.h"
#include "common/workload/names.h"
#include "common/workload/test_files.h"
#include "tests/unit/tables.h"

static bool is_default_test_file(const char *path) {
  return is_test_file(path, JSON("{}"));
}

static void check_words(bool (*judge)(const char *), bool expected, const char *words) {
  for (char *rest = arena_strdup(memory, words), *word; (word = strsep(&rest, " "));)
    if (judge(word) != expected) fail_msg("%s", word);
}

static void only_whole_words_count(void **state) {
  check_words(
      is_default_test_file, true,
      "test/a.js a/tests/b/c.py __tests__/a __mocks__/a spec/a e2e/a test.js tests.py test_a.py test-a.js "
      "a_test.go ./a.test.ts a-spec.js ATest.java ATests.cs a/conftest.py jest.setup.js vitest.setup.ts setupTests.js");
  check_words(is_default_test_file, false, "latest.js contest/a.js testing/a.js testimony.py inspec.js setup.js");
  check_words(name_looks_generated, false, "SHIPMENTS shipmentLabels parcel_labels");
  check_words(field_is_counter, true, "attempt version a.step seqNo revision_number pageNum lineNr retryCount");
  check_words(field_is_counter, false, "account invoiceNumber number page server stepId version.owner 1");
}

static void a_pattern_of_test_files_is_independent_of_the_others(void **state) {
  static const char *const rows[][3] = {// a pattern, a file that it matches, and one that no pattern matches
                                        {"checks", "x/checks/y/a.js", "test/a.js"},
                                        {"qa/", "x/qa/a.js", "aqa/a.js"},
                                        {"./top.js", "top.js", "x/top.js"},
                                        {"src/*.it.js", "./src/a.it.js", "src/x/a.it.js"},
                                        {"a/**/b/*.go", "a/b/x/b/c.go", "x/a/b/c.go"},
                                        {"c/**/*.py", "c/a.py", "c/a.js"}};
  for (struct combination c = {ROWS(rows)}; next_combination(&c);) {
    struct bson_array patterns = {.bson = arena_bson(memory)};
    for (size_t i = 0; i < c.n; i++) bson_array_add_str(&patterns, rows[c.at[i]][0]);
    for (size_t row = 0; c.n && row < ROWS(rows); row++) {
      assert_int_equal(is_test_file(rows[row][1], patterns.bson), has_row(&c, row));
      assert_false(is_test_file(rows[row][2], patterns.bson));
    }
  }
}

static void a_family_has_the_same_pattern_beside_any_others(void **state) {
  static const char *const rows[][4] = {// a pattern and its namespaces
                                        {"a.jobs_*", "a.jobs_k3xqzp", "a.jobs_banope"},
                                        {"a.jobs_failed", "a.jobs_failed"},
                                        {"a.mail_banope", "a.mail_banope"},
                                        {"a.log*", "a.log1"},
                                        {"a.q_12", "a.q_12", "a.q_12"},
                                        {"a.r_*", "a.r_12", "a.r_13"},
                                        {"a.s_*", "a.s_12", "a.s_123", "a.s_1234"},
                                        {"*.carts", "test_kqxzpw.carts", "test_banope.carts"}};
  for (struct combination c = {ROWS(rows)}; next_combination(&c);) {
    const char *names[MAX_ROWS], *expected[MAX_ROWS];
    size_t n = 0;
    for (size_t i = 0; i < 3 * c.n; i++) {
      expected[n] = rows[c.at[i % c.n]][0];
      names[n] = rows[c.at[i % c.n]][1 + (c.round + i / c.n) % 3];
      n += names[n] != NULL;
    }
    const char **patterns = namespace_patterns(memory, names, n);
    for (size_t i = 0; i < n; i++) assert_string_equal(patterns[i], expected[i]);
  }
}

static const char *name_of_pieces(size_t number) {
  static const char *const pieces[] = {"",       "_",      "-",  "v",  "12",     "log",  "jobs",
                                       "gadget", "banope", "XQ", "Kz", "k3xqzp", "fade", "hatqul"};
  const char *name = "";
  for (; number; number /= ROWS(pieces)) name = TEXT("%s%s", name, pieces[number % ROWS(pieces)]);
  return name;
}

// Saved baselines and keys rely on the thresholds of the heuristic, so these totals must change only on purpose.
static void the_recognition_of_generated_names_is_stable(void **state) {
  size_t literal_bytes = 0, variants = 0;
  for (size_t i = 0; i < 100000; i += 5) {
    const char *name = name_of_pieces(i);
    literal_bytes += strlen(name_with_wildcards(memory, name));
    variants += names_are_variants(name, name_of_pieces(i + 3)) + names_are_variants(name, name_of_pieces(i + 28));
  }
  assert_string_equal(TEXT("%zu %zu", literal_bytes, variants), "142531 12078");
}

int main(void) {
  const struct CMUnitTest tests[] = {
      cmocka_unit_test(only_whole_words_count),
      cmocka_unit_test(a_pattern_of_test_files_is_independent_of_the_others),
      cmocka_unit_test(a_family_has_the_same_pattern_beside_any_others),
      cmocka_unit_test(the_recognition_of_generated_names_is_stable),
  };
  return cmocka_run_group_tests(tests, set_up_tables, tear_down_tables);
}
