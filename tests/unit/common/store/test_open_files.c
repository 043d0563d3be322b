// The open data files leave descriptors for connections and for the jobs of the thread pool.
#include <sys/resource.h>

#include "tests/unit/common/net/net_test.h"
#include "tests/unit/common/store/fixture.h"

enum { COLLECTIONS = 40 };

static void create_collections(struct fixture *f) {
  for (uint32_t id = 1; id <= COLLECTIONS; id++)
    create(f, (uint8_t[16]){(uint8_t)id}, arena_printf(f->a, "db.c%u", id), id, "{}", "[]");
  store_commit_all(f->s);
}

static void test_low_descriptor_limit(void **state) {
  enum { LIMIT = 180 };
  struct fixture *f = *state;
  struct rlimit before;
  assert_int_equal(getrlimit(RLIMIT_NOFILE, &before), 0);
  assert_int_equal(setrlimit(RLIMIT_NOFILE, &(struct rlimit){LIMIT, before.rlim_max}), 0);
  reopen(f);
  create_collections(f);
  assert_int_equal(setrlimit(RLIMIT_NOFILE, &before), 0);
  assert_int_equal(f->s->n_open * DB_DESCRIPTORS, LIMIT / 3);
}

static void read_all_files(struct operation *op, void *store) {
  struct store *s = store;
  EXPECT(s->maintenance.held);
  for (uint32_t id = 1; id <= COLLECTIONS; id++) EXPECT(file_read(file_find(s, id)));
  EXPECT(s->n_open <= s->max_open);
}

// The reader runs when the snapshot first yields.
static void read_during_snapshot(struct operation *op, void *store) {
  (void)operation_start(op->loop, "reader", read_all_files, store);
  EXPECT(store_snapshot(op, store) == COLLECTIONS);
}

static void test_files_close_during_a_snapshot(void **state) {
  struct fixture *f = *state;
  f->s->max_open = 4;
  create_collections(f);
  in_loop(read_during_snapshot, f->s);
}

int main(void) {
  const struct CMUnitTest tests[] = {
      cmocka_unit_test_setup_teardown(test_low_descriptor_limit, fixture_setup, fixture_teardown),
      cmocka_unit_test_setup_teardown(test_files_close_during_a_snapshot, fixture_setup, fixture_teardown),
  };
  return cmocka_run_group_tests(tests, NULL, NULL);
}
