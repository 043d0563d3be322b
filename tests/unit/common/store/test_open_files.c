// The open data files leave descriptors for connections and for the jobs of the thread pool.
#include <sys/resource.h>

#include "common/store/backpressure.h"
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

static void test_only_an_open_file_holds_up_writes(void **state) {
  struct fixture *f = *state;
  struct store *s = f->s;
  s->max_open = 4;
  create_collections(f);
  for (struct db *d = s->all; d; d = d->next) {
    s->checkpointed = d;
    d->checkpoint = CHECKPOINT_THROTTLED;
    assert_int_equal(store_why_wait(s, WORK_CATCHING_UP, 0), d->sql ? WAIT_CHECKPOINT_LAGS : WAIT_NONE);
    d->checkpoint = CHECKPOINT_NONE;
  }
  s->checkpointed = NULL;
}

enum { FILES = 12, DOCUMENTS = 5 * FILES };

// Creates a collection whose files take turns in the order of the record ids and of the index {a: 1}.
static void create_interleaved(struct fixture *f) {
  create(f, UUID_A, "db.a", 1, "{\"k\": 1}",
         "[{\"id\": 1, \"spec\": {\"v\": 2, \"key\": {\"a\": 1}, \"name\": \"a_1\"}}]");
  for (uint32_t file = 2; file <= FILES; file++) {
    struct key min = num(f, (int32_t)file), max = num(f, (int32_t)file + 1);
    change_file(f->list, UUID_A, file, min, max);
    change_adopt(f->list, UUID_A, file, min, max);
    apply(f);
  }
  for (int id = 1; id <= DOCUMENTS; id++) {
    int file = 1 + id % FILES;
    put(f, UUID_A, (uint32_t)file, id, arena_printf(f->a, "{\"_id\": %d, \"k\": %d, \"a\": [%d, 99]}", id, file, id));
  }
}

// Every fifth document is deleted while its source waits for its turn.
static void test_ordered_scan_of_more_files_than_can_be_open(void **state) {
  struct fixture *f = *state;
  f->s->max_open = f->s->most_open = 4;
  create_interleaved(f);
  for (int indexed = 0; indexed < 2; indexed++) {
    struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
    struct collection *c = coll(f, UUID_A);
    struct scan *s = scan_open(a, c, &(struct scan_spec){.index = indexed ? c->indexes[1] : NULL, .by_order = true});
    struct scan_row row;
    for (int id = 1; id <= DOCUMENTS; id++) {
      if (id % 5 == 0) {
        del(f, UUID_A, (uint32_t)(1 + id % FILES), id, id);
        continue;
      }
      assert_true(scan_next(s, &row, NULL));
      assert_int_equal(doc_i64(scan_document(s, &row), "_id", 0), id);
      assert_in_range(f->s->n_open, 1, f->s->most_open + 2);
    }
    assert_false(scan_next(s, &row, NULL));
  }
}

int main(void) {
  const struct CMUnitTest tests[] = {
      cmocka_unit_test_setup_teardown(test_low_descriptor_limit, fixture_setup, fixture_teardown),
      cmocka_unit_test_setup_teardown(test_files_close_during_a_snapshot, fixture_setup, fixture_teardown),
      cmocka_unit_test_setup_teardown(test_only_an_open_file_holds_up_writes, fixture_setup, fixture_teardown),
      cmocka_unit_test_setup_teardown(test_ordered_scan_of_more_files_than_can_be_open, fixture_setup,
                                      fixture_teardown),
  };
  return cmocka_run_group_tests(tests, NULL, NULL);
}
