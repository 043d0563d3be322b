// Each step of remove-shard lists all collections of the shard, so the steps must not grow in number with the chunks.
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "deploy/cli/cluster/shards.h"

// Returns the steps of a drain that migrates a chunk in 30 ms, and checks that they notice its end without delay.
static int count_steps(int64_t chunks) {
  enum { MIGRATION_MS = 30 };
  int steps = 0;
  int64_t left_ms = chunks * MIGRATION_MS;
  for (; left_ms > 0; steps++) {
    bson_t *reply = BCON_NEW("remaining", "{", "chunks", BCON_INT64(left_ms / MIGRATION_MS), "}");
    left_ms -= shard_drain_pause_ms(reply);
    bson_destroy(reply);
  }
  assert_true(-left_ms <= 200);
  return steps;
}

static void test_ten_times_the_chunks_need_few_more_steps(void **state) {
  assert_true(count_steps(500) <= 2 * count_steps(50));
}

int main(void) {
  const struct CMUnitTest tests[] = {cmocka_unit_test(test_ten_times_the_chunks_need_few_more_steps)};
  return cmocka_run_group_tests(tests, NULL, NULL);
}
