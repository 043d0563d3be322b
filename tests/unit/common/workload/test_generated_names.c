// The recognition of generated names, for baselines and for the patterns of shard key rules.
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "common/workload/generated_names.h"
#include "common/workload/key_traits.h"
#include "common/workload/names.h"

#define COUNT(array) (sizeof(array) / sizeof *(array))
#define LETTERS "abcdefghijklmnopqrstuvwxyz"
#define BASE36 LETTERS "0123456789"
#define NANOID BASE36 "ABCDEFGHIJKLMNOPQRSTUVWXYZ_-"

static void check_pairs(const char *const (*pairs)[2], size_t n, bool expected) {
  for (size_t i = 0; i < n; i++) {
    if (names_are_variants(pairs[i][0], pairs[i][1]) != expected ||
        names_are_variants(pairs[i][1], pairs[i][0]) != expected)
      fail_msg("%s and %s", pairs[i][0], pairs[i][1]);
  }
}

static void generated_names_are_variants(void **state) {
  static const char *const pairs[][2] = {
      {"jobs_k3xqzp", "jobs_p7gwzi"},
      {"jobs_k3xqzp", "jobs_banope"},
      {"jobs_kqxzpw", "jobs_qwerty"},
      {"jobs_k3xqzp", "jobs_mote7"},
      {"jobs_hatqul", "jobs_bekmor"},
      {"k3xqzp_jobs", "banope_jobs"},
      {"k3xqzp", "wzqhtr"},
      {"jobsk3xqzp", "jobs9tqkxm"},
      {"userk3xqzp", "usersbqkxm"},
      {"gadgetsk3xqzp", "gadgets576dgr"},
      {"jobs_V1StGXR8_Z5jdHi6B-myT", "jobs_-ab_Uakgb_J5m9g-0JDMb"},
      {"3f2a9c1d-abcd-41d4-a716-446655440000", "550e8400-1234-4c1b-9f00-0a1b2c3d4e5f"},
      {"jobs_9", "jobs_10"},
      {"c1", "c22"},
      {"gw0_jobs", "gw11_jobs"},
      {"jobs_999_banope", "jobs_41234_k3xqzp"},
      {"files_k3xqzp.chunks", "files_p7gwzi.chunks"}};
  check_pairs(pairs, COUNT(pairs), true);
}

static void ordinary_names_stay_apart(void **state) {
  static const char *const pairs[][2] = {{"user_events", "user_orders"},
                                         {"userEvents", "userOrders"},
                                         {"jobs_k3xqzp", "mail_p7gwzi"},
                                         {"k3xqzp_jobs", "p7gwzi_mail"},
                                         {"jobs_k3xqzp", "jobs_failed"},
                                         {"jobs_k3xqzp", "jobs_overdue"},
                                         {"jobs_k3xqzp", "jobs"},
                                         {"k3xqzp", "orders"},
                                         {"k3xqzp", "shipments"},
                                         {"jobs_12345", "jobs_stale"},
                                         {"events_v1", "events_v2"},
                                         {"alpha1", "gamma2"},
                                         {"smtp_logs", "mqtt_logs"},
                                         {"txns", "pdfs"},
                                         {"workflows", "backfills"},
                                         {"gadgetsk3xqzp", "helpersp7gwzi"},
                                         {"jobs_1_done", "jobs_2_open"},
                                         {"zamówienia", "zamówienie"},
                                         {"files_k3xqzp.files", "files_p7gwzi.chunks"},
                                         {"", "1"}};
  check_pairs(pairs, COUNT(pairs), false);
}

static const char *random_name(struct arena *a, uint64_t *seed, const char *prefix, const char *alphabet, size_t len) {
  char *id = arena_zalloc(a, len + 1);
  for (size_t i = 0; i < len; i++) {
    *seed = *seed * 6364136223846793005U + 1442695040888963407U;
    id[i] = alphabet[(*seed >> 33) % strlen(alphabet)];
  }
  return arena_printf(a, "%s%s", prefix, id);
}

// A random id can look like a word, so a small share of the pairs is missed.
static void random_ids_are_rarely_missed(void **state) {
  enum { TRIALS = 5000 };
  static const struct {
    const char *prefix, *alphabet;
    size_t len, permille;
  } generators[] = {{"jobs_", BASE36, 6, 6},   {"", BASE36, 8, 2},        {"jobs_", BASE36, 11, 1},
                    {"jobs_", LETTERS, 6, 40}, {"jobs_", LETTERS, 10, 6}, {"jobs_", NANOID, 21, 1},
                    {"", NANOID, 10, 3}};
  __attribute__((cleanup(arena_cleanup))) struct arena *a = arena_new();
  uint64_t seed = 1;
  for (size_t g = 0; g < COUNT(generators); g++) {
    size_t missed = 0;
    for (size_t i = 0; i < TRIALS; i++) {
      const char *first = random_name(a, &seed, generators[g].prefix, generators[g].alphabet, generators[g].len);
      missed += !names_are_variants(
          first, random_name(a, &seed, generators[g].prefix, generators[g].alphabet, generators[g].len));
    }
    assert_in_range(missed, 0, generators[g].permille * TRIALS / 1000);
  }
}

static void a_family_shares_its_pattern(void **state) {
  static const char *const cases[][2] = {{"shop.jobs_k3xqzp", "shop.jobs_*"},
                                         {"shop.jobs_banope", "shop.jobs_*"},
                                         {"shop.jobs_bigya1", "shop.jobs_*"},
                                         {"shop.jobs_failed", "shop.jobs_failed"},
                                         {"shop.user_events", "shop.user_events"},
                                         {"shop.user_orders", "shop.user_orders"},
                                         {"shop.3f2a9c1d_mail", "shop.*_mail"},
                                         {"shop.logs_V1StGXR8_Z5jdHi6B-myT", "shop.logs_*"},
                                         {"shop.c1", "shop.c1"},
                                         {"shop.tasks_550e8400-abcd-41d4-a716-446655440000", "shop.tasks_*"},
                                         {"test_kqxzpw.carts", "*.carts"},
                                         {"test_banope.carts", "*.carts"},
                                         {"shop.carts", "shop.carts"},
                                         {"run1.sha256sums", "*.sha256sums"},
                                         {"run2.sha256sums", "*.sha256sums"},
                                         {"run3.sha256sums", "*.sha256sums"},
                                         {"shop", "shop"}};
  __attribute__((cleanup(arena_cleanup))) struct arena *a = arena_new();
  const char *namespaces[COUNT(cases)];
  for (size_t i = 0; i < COUNT(cases); i++) namespaces[i] = cases[i][0];
  const char **patterns = namespace_patterns(a, namespaces, COUNT(cases));
  for (size_t i = 0; i < COUNT(cases); i++) assert_string_equal(patterns[i], cases[i][1]);
  patterns = namespace_patterns(a, (const char *[]){"shop.k3xqzp", "shop.p7gwzi", "shop.orders"}, 3);
  assert_string_equal(patterns[1], "shop.*");
  assert_string_equal(patterns[2], "shop.orders");
}

// Any bytes in any arrangement of joints give a pattern that matches its name.
static void a_pattern_matches_its_name(void **state) {
  __attribute__((cleanup(arena_cleanup))) struct arena *a = arena_new();
  uint64_t seed = 1;
  for (size_t i = 0; i < 5000; i++) {
    const char *name = random_name(a, &seed, "", "__--.aesXQ19\xc3", i % 10 == 0 ? 240 + i / 10 % 30 : i % 30);
    assert_true(namespace_matches(name_with_wildcards(a, name), name));
  }
}

int main(void) {
  const struct CMUnitTest tests[] = {
      cmocka_unit_test(generated_names_are_variants), cmocka_unit_test(ordinary_names_stay_apart),
      cmocka_unit_test(random_ids_are_rarely_missed), cmocka_unit_test(a_family_shares_its_pattern),
      cmocka_unit_test(a_pattern_matches_its_name)};
  return cmocka_run_group_tests(tests, NULL, NULL);
}
