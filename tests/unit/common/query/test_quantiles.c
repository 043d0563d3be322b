// $median and $percentile of more numbers than are kept, and over shards; $topN and kin among many.
#include <math.h>

#include "common/query/pipeline/accumulators/quantiles.h"
#include "common/query/pipeline/accumulators/ranking.h"
#include "json.h"

enum { MANY = 200000, PARTS = 4 };

// 0 to MANY - 1 in an order that is neither ascending nor descending.
static uint32_t shuffled(uint32_t i) {
  return (uint32_t)((uint64_t)i * 48271 % MANY);
}

static void within(struct quantiles *q, double tolerance) {
  static const double wanted[] = {0, 0.001, 0.01, 0.25, 0.5, 0.9, 0.99, 0.999, 1};
  for (size_t i = 0; i < sizeof wanted / sizeof *wanted; i++) {
    assert_true(fabs(quantiles_at(q, wanted[i]) - wanted[i] * MANY) <= tolerance * MANY);
  }
}

static void many_numbers(void **state) {
  struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
  struct quantiles *q = quantiles_new(a);
  for (uint32_t i = 0; i < MANY; i++) quantiles_add(q, shuffled(i));
  within(q, 0.002);
  assert_true(quantiles_bytes(q) < 300000);
}

static void over_shards(void **state) {
  struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
  struct quantiles *all = quantiles_new(a);
  for (uint32_t part = 0; part < PARTS; part++) {
    struct quantiles *q = quantiles_new(a);
    for (uint32_t i = part; i < MANY; i += PARTS) quantiles_add(q, shuffled(i));
    bson_t *saved = arena_bson(a);
    quantiles_save(q, saved);
    bson_value_t v = value_array(saved);
    assert_true(quantiles_merge(all, &v));
  }
  within(all, 0.005);
}

static void equal_numbers(void **state) {
  struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
  struct quantiles *q = quantiles_new(a);
  for (uint32_t i = 0; i < MANY; i++) quantiles_add(q, i % 2 ? 0 : shuffled(i) + 1);
  assert_true(quantiles_at(q, 0.3) == 0);
}

static void ranked(enum ranking_end end, uint32_t first, uint32_t last) {
  struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
  struct ranking *r = ranking_new(a, 10, end, NULL);
  bson_t *out = arena_bson(a);
  for (uint32_t i = 0; i < MANY; i++) {
    struct buf key __attribute__((cleanup(buf_cleanup))) = {0};
    bson_value_t v = value_int32((int32_t)shuffled(i));
    key_append(&key, &v, false);
    ranking_add(r, (struct key){key.data, key.len}, &v);
    if (i == MANY / 2) ranking_values(r, NULL, out); // goes on as it was
  }
  bson_reinit(out);
  ranking_values(r, NULL, out);
  assert_int_equal(bson_count_keys(out), 10);
  assert_int_equal(doc_i64(out, "0", -1), first);
  assert_int_equal(doc_i64(out, "9", -1), last);
  assert_true(ranking_bytes(r) < 10000);
}

static void rankings(void **state) {
  ranked(KEEP_FIRST, 0, 9);
  ranked(KEEP_LAST, MANY - 10, MANY - 1);
}

int main(void) {
  const struct CMUnitTest tests[] = {cmocka_unit_test(many_numbers), cmocka_unit_test(over_shards),
                                     cmocka_unit_test(equal_numbers), cmocka_unit_test(rankings)};
  return cmocka_run_group_tests(tests, NULL, NULL);
}
