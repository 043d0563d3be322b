// The caches of queries share one budget, and they do not count toward the limit of their command.
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "common/base/arena_held.h"
#include "common/base/cache_memory.h"
#include "common/base/memory.h"
#include "common/base/memory_shares.h"

static int64_t spare_bytes = INT64_MAX;

struct spare_memory fake_spare(void) __asm__("__wrap_memory_spare");
struct spare_memory fake_spare(void) {
  return (struct spare_memory){.usual = spare_bytes};
}

static void only_a_small_cache_is_admitted_without_spare_memory(void **state) {
  struct arena *owner = arena_new();
  struct cache_memory *c = cache_memory_new(owner);
  spare_bytes = 0;
  assert_true(cache_memory_admits(c, 1000));
  assert_false(cache_memory_admits(c, 1 << 20));
  spare_bytes = INT64_MAX;
  assert_true(cache_memory_admits(c, 1 << 20));
  arena_free(owner);
}

static void a_cache_is_not_charged_to_its_owner(void **state) {
  memory_command_limit_mb = 1;
  struct memory_account *account = memory_account_open();
  memory_charge_to(account);
  struct arena *owner = arena_new();
  (void)arena_zalloc(cache_memory_new(owner)->arena, 2 << 20);
  assert_true(memory_check(NULL));
  assert_int_equal(arena_held(owner), 0);
  arena_free(owner);
  memory_charge_to(NULL);
  memory_account_close(account);
}

static void caches_share_a_budget(void **state) {
  size_t large = memory_for_buffer(SIZE_MAX) / 3 * 2;
  struct arena *first_owner = arena_new(), *second_owner = arena_new();
  struct cache_memory *first = cache_memory_new(first_owner), *second = cache_memory_new(second_owner);
  assert_true(cache_memory_admits(first, large));
  assert_false(cache_memory_admits(second, large));
  assert_true(cache_memory_admits(second, 1000));
  cache_memory_clear(first);
  assert_true(cache_memory_admits(second, large));
  arena_free(second_owner);
  assert_true(cache_memory_admits(first, large));
  arena_free(first_owner);
}

static void a_growing_cache_ends_at_the_budget(void **state) {
  enum { STEP = 100 << 10 };
  size_t budget = memory_for_buffer(SIZE_MAX), free_bytes = 8 << 20, steps = 0;
  struct arena *owner = arena_new();
  assert_true(cache_memory_admits(cache_memory_new(owner), budget - free_bytes));
  struct cache_memory *c = cache_memory_new(owner);
  for (; steps < 2 * free_bytes / STEP && cache_memory_admits(c, STEP); steps++) (void)arena_alloc(c->arena, STEP);
  assert_in_range(steps * STEP, free_bytes / 4, free_bytes);
  cache_memory_clear(c);
  assert_true(arena_bytes(c->arena) < free_bytes / 4);
  assert_true(cache_memory_admits(c, free_bytes / 2));
  arena_free(owner);
}

int main(void) {
  const struct CMUnitTest tests[] = {
      cmocka_unit_test(a_cache_is_not_charged_to_its_owner),
      cmocka_unit_test(caches_share_a_budget),
      cmocka_unit_test(only_a_small_cache_is_admitted_without_spare_memory),
      cmocka_unit_test(a_growing_cache_ends_at_the_budget),
  };
  return cmocka_run_group_tests(tests, NULL, NULL);
}
