// A new collection stays in memory until its first commit, and the next collection reuses the connection of a dropped one.
#include <fcntl.h>
#include <sys/resource.h>
#include <sys/wait.h>

#include "common/base/tunables.h"
#include "tests/unit/common/net/net_test.h"
#include "tests/unit/common/store/fixture.h"

#define PLAIN_A "{\"id\": 1, \"spec\": {\"key\": {\"a\": 1}, \"name\": \"a\"}}"
#define UNIQUE_A "{\"id\": 1, \"spec\": {\"key\": {\"a\": 1}, \"name\": \"a\", \"unique\": true}}"
#define PLAIN_B "{\"id\": 2, \"spec\": {\"key\": {\"b\": 1}, \"name\": \"b\"}}"

static bool is_on_disk(struct fixture *f, const uint8_t uuid[16]) {
  char *directory = file_path(f->s, uuid, "");
  bool there = access(directory, F_OK) == 0;
  free(directory);
  return there;
}

static void drop(struct fixture *f, const uint8_t uuid[16]) {
  change_drop(f->list, uuid, coll(f, uuid)->ns);
  apply(f);
}

static const char *all_ids(struct fixture *f, const uint8_t uuid[16]) {
  return ids_of(f, uuid, (struct scan_spec){0}, 0);
}

static const char *indexed_ids(struct fixture *f, const uint8_t uuid[16], size_t index) {
  return ids_of(f, uuid, (struct scan_spec){.index = coll(f, uuid)->indexes[index]}, 0);
}

static void test_short_life_leaves_no_file(void **state) {
  struct fixture *f = *state;
  create(f, UUID_A, "db.a", 1, "{}", "[" PLAIN_A "]");
  put(f, UUID_A, 1, 1, "{\"_id\": 1, \"a\": 9}");
  put(f, UUID_A, 1, 2, "{\"_id\": 2, \"a\": 8}");
  put(f, UUID_A, 1, 3, "{\"_id\": 3, \"a\": 7}");
  del(f, UUID_A, 1, 2, 2);
  assert_string_equal(indexed_ids(f, UUID_A, 1), "3 1");
  drop(f, UUID_A);
  store_commit_all(f->s);
  assert_false(is_on_disk(f, UUID_A));
}

static void test_scan_continues_in_the_file(void **state) {
  struct fixture *f = *state;
  struct arena *a __attribute__((cleanup(arena_cleanup))) = arena_new();
  struct scan *scan = idle_scan(f, a);
  struct scan_row row;
  assert_false(is_on_disk(f, UUID_A));
  store_commit_due(f->s, clock_mono_ms() + tunables.commit_ms);
  assert_true(is_on_disk(f, UUID_A));
  assert_true(scan_next(scan, &row, NULL));
  assert_int_equal(doc_i64(scan_document(scan, &row), "_id", 0), 5001);
  assert_false(scan_next(scan, &row, NULL));
}

static void test_large_content_goes_to_disk(void **state) {
  struct fixture *f = *state;
  create(f, UUID_A, "db.a", 1, "{}", "[]");
  put(f, UUID_A, 1, 5000, "{\"_id\": 5000}");
  apply_quarter_mib(f);
  assert_true(is_on_disk(f, UUID_A));
  reopen(f);
  assert_true(has_id(f, UUID_A, 5000, 1, 5000));
  assert_int_equal(coll(f, UUID_A)->files[0]->count, 65);
}

// The second collection has a non-unique index where the first had a unique one, and it adds an index later.
static void test_reuse_leaves_nothing_behind(void **state) {
  struct fixture *f = *state;
  create(f, UUID_A, "db.a", 1, "{}", "[" UNIQUE_A ", " PLAIN_B "]");
  put(f, UUID_A, 1, 7, "{\"_id\": 7, \"a\": 1, \"b\": 1}");
  drop(f, UUID_A);
  assert_int_equal(f->s->spare_dbs.n, 1);
  create(f, UUID_B, "db.b", 2, "{}", "[" PLAIN_A "]");
  assert_int_equal(f->s->spare_dbs.n, 0);
  assert_string_equal(all_ids(f, UUID_B), "");
  put(f, UUID_B, 2, 1, "{\"_id\": 1, \"a\": 1}");
  put(f, UUID_B, 2, 2, "{\"_id\": 2, \"a\": 1}");
  assert_string_equal(indexed_ids(f, UUID_B, 0), "1 2");
  assert_string_equal(indexed_ids(f, UUID_B, 1), "1 2");
  reopen(f);
  change_index(f->list, UUID_B, 2, json(f, "{\"key\": {\"b\": 1}, \"name\": \"b\"}"));
  apply(f);
  assert_string_equal(indexed_ids(f, UUID_B, 1), "1 2");
}

static void test_index_changes_after_writes_prevent_reuse(void **state) {
  struct fixture *f = *state;
  create(f, UUID_A, "db.a", 1, "{}", "[" PLAIN_A "]");
  put(f, UUID_A, 1, 7, "{\"_id\": 7, \"a\": 1}");
  change_unindex(f->list, UUID_A, 1, "db.a", "a");
  apply(f);
  drop(f, UUID_A);
  create(f, UUID_B, "db.b", 2, "{}", "[" PLAIN_A "]");
  put(f, UUID_B, 2, 1, "{\"_id\": 1, \"a\": 1}");
  assert_string_equal(all_ids(f, UUID_B), "1");
  assert_string_equal(indexed_ids(f, UUID_B, 1), "1");
}

static void test_spare_connections_are_closed(void **state) {
  struct fixture *f = *state;
  create(f, UUID_A, "db.a", 1, "{}", "[]");
  drop(f, UUID_A);
  assert_int_equal(f->s->spare_dbs.n, 1);
  store_commit_due(f->s, clock_mono_ms() + tunables.commit_ms);
  assert_int_equal(f->s->spare_dbs.n, 0);
}

static void test_commit_needs_no_free_descriptors(void **state) {
  enum { MOST = 100 };
  struct fixture *f = *state;
  create(f, UUID_A, "db.a", 1, "{}", "[]");
  create(f, UUID_B, "db.b", 2, "{}", "[]");
  put(f, UUID_A, 1, 1, "{\"_id\": 1}");
  struct rlimit before;
  assert_int_equal(getrlimit(RLIMIT_NOFILE, &before), 0);
  assert_int_equal(setrlimit(RLIMIT_NOFILE, &(struct rlimit){MOST, before.rlim_max}), 0);
  int taken[MOST], n = 0;
  while ((taken[n] = open("/dev/null", O_RDONLY | O_CLOEXEC)) >= 0) n++;
  create(f, UUID_C, "db.c", 3, "{}", "[]"); // closes one of the others
  store_commit_all(f->s);
  while (n) (void)close(taken[--n]);
  assert_int_equal(setrlimit(RLIMIT_NOFILE, &before), 0);
  assert_true(is_on_disk(f, UUID_B) && is_on_disk(f, UUID_C));
  assert_string_equal(all_ids(f, UUID_A), "1");
}

static void apply_first_entries(struct fixture *f) {
  create(f, UUID_A, "db.a", 1, "{}", "[" PLAIN_A "]");
  put(f, UUID_A, 1, 1, "{\"_id\": 1, \"a\": 1}");
}

static void apply_later_entries(struct fixture *f) {
  create(f, UUID_B, "db.b", 2, "{}", "[" PLAIN_A "]");
  put(f, UUID_B, 2, 1, "{\"_id\": 2, \"a\": 1}");
}

static void take_snapshot(struct operation *op, void *fixture) {
  (void)store_snapshot(op, ((struct fixture *)fixture)->s);
}

// The snapshot must write the first collection. The catalog knows the second one, which only the log can restore.
static void test_crash(void **state) {
  struct fixture *f = *state;
  int status;
  store_close(f->s);
  pid_t child = fork();
  if (!child) {
    f->s = open_at(f->dir);
    store_replay_done(f->s);
    apply_first_entries(f);
    in_loop(take_snapshot, f);
    apply_later_entries(f);
    db_commit(&f->s->catalog);
    _exit(0);
  }
  assert_int_equal(waitpid(child, &status, 0), child);
  assert_int_equal(status, 0);
  f->s = open_at(f->dir);
  f->index = store_applied(f->s);
  assert_int_equal(f->index, 2);
  assert_false(is_on_disk(f, UUID_B));
  apply_later_entries(f);
  store_replay_done(f->s);
  assert_string_equal(indexed_ids(f, UUID_A, 1), "1");
  assert_string_equal(indexed_ids(f, UUID_B, 1), "2");
}

int main(void) {
  const struct CMUnitTest tests[] = {
      cmocka_unit_test_setup_teardown(test_short_life_leaves_no_file, fixture_setup, fixture_teardown),
      cmocka_unit_test_setup_teardown(test_scan_continues_in_the_file, fixture_setup, fixture_teardown),
      cmocka_unit_test_setup_teardown(test_large_content_goes_to_disk, fixture_setup, fixture_teardown),
      cmocka_unit_test_setup_teardown(test_reuse_leaves_nothing_behind, fixture_setup, fixture_teardown),
      cmocka_unit_test_setup_teardown(test_index_changes_after_writes_prevent_reuse, fixture_setup, fixture_teardown),
      cmocka_unit_test_setup_teardown(test_spare_connections_are_closed, fixture_setup, fixture_teardown),
      cmocka_unit_test_setup_teardown(test_commit_needs_no_free_descriptors, fixture_setup, fixture_teardown),
      cmocka_unit_test_setup_teardown(test_crash, fixture_setup, fixture_teardown),
  };
  return cmocka_run_group_tests(tests, NULL, NULL);
}
