// The store under scarce resources: few descriptors, a write lock that another connection holds, little disk space, and a
// data directory that it shares with a user's files.
#include <fcntl.h>
#include <sys/resource.h>

#include "common/base/tunables.h"
#include "common/store/files/copy.h"
#include "tests/unit/common/net/net_test.h"
#include "tests/unit/common/store/fixture.h"
#include "tests/unit/common/write_lock.h"

enum { FILES = 24, ROUNDS = 3, DESCRIPTORS = 60 };

static const char UNIQUE[] =
    "[{\"id\": 1, \"spec\": {\"v\": 2, \"key\": {\"u\": 1}, \"name\": \"u\", \"unique\": true}}]";

// Visits all files three times. If a file applied one of these changes twice, two documents would have the same key.
static const bson_t *wide_entry(struct fixture *f) {
  static const int ids[ROUNDS] = {1, 1, 2}, keys[ROUNDS] = {1, 2, 1};
  for (int round = 0; round < ROUNDS; round++)
    for (uint32_t file = 1; file <= FILES; file++)
      change_put(f->list, coll(f, (uint8_t[16]){(uint8_t)file}), file, ids[round],
                 json(f, "{\"_id\": %d, \"u\": %d}", ids[round], keys[round]));
  f->index++;
  const bson_t *entry = doc_copy(f->a, changes_finish(f->list, f->index << 32, f->wall));
  changes_clear(f->list);
  return entry;
}

static void check_wide_entry(struct fixture *f) {
  for (uint32_t file = 1; file <= FILES; file++) {
    const uint8_t uuid[16] = {(uint8_t)file};
    assert_true(collection_file_whole(coll(f, uuid), file));
    assert_string_equal(ids_of(f, uuid, (struct scan_spec){.index = coll(f, uuid)->indexes[1]}, 0), "2 1");
  }
}

// Keeps the files as a kill would leave them, in the middle of the second and of the third round.
static void copy_directory(void *fixture) {
  struct fixture *f = fixture;
  if (f->s->change < FILES || f->s->change % FILES != FILES / 2) return;
  assert_int_equal(system(arena_printf(f->a, "cp -r %s %s.%u", f->dir, f->dir, f->s->change / FILES)), 0);
}

static void test_entry_with_more_files_than_descriptors(void **state) {
  struct fixture *f = *state;
  struct rlimit before;
  assert_int_equal(getrlimit(RLIMIT_NOFILE, &before), 0);
  assert_int_equal(setrlimit(RLIMIT_NOFILE, &(struct rlimit){DESCRIPTORS, before.rlim_max}), 0);
  reopen(f);
  for (uint32_t file = 1; file <= FILES; file++)
    create(f, (uint8_t[16]){(uint8_t)file}, arena_printf(f->a, "db.c%u", file), file, "{}", UNIQUE);
  reopen(f);
  const bson_t *entry = wide_entry(f);
  tunables.apply_pause_us = 0;
  store_apply_long(f->s, f->index, entry, copy_directory, f);
  check_wide_entry(f);
  reopen(f);
  check_wide_entry(f);
  for (int round = 1; round < ROUNDS; round++) {
    const char *crashed = arena_printf(f->a, "%s.%d", f->dir, round);
    store_close(f->s);
    f->s = open_at(crashed);
    assert_int_equal(store_replay_target(f->s), f->index);
    store_apply(f->s, f->index, entry);
    check_wide_entry(f);
    store_close(f->s);
    f->s = open_at(f->dir);
    remove_tree(crashed);
  }
  assert_int_equal(setrlimit(RLIMIT_NOFILE, &before), 0);
}

// An update reads before it writes, and SQLite does not wait for the lock in a transaction that has read.
static void test_update_waits_for_the_write_lock(void **state) {
  struct fixture *f = *state;
  create(f, UUID_A, "db.a", 1, "{}", "[]");
  put(f, UUID_A, 1, 1, "{\"_id\": 1}");
  store_commit_all(f->s);
  pthread_t holder = hold_write_lock(file_find(f->s, 1)->own_db.path);
  put(f, UUID_A, 1, 1, "{\"_id\": 1, \"updated\": true}");
  assert_int_equal(pthread_join(holder, NULL), 0);
  assert_true(has_id(f, UUID_A, 1, 1, 1));
}

static void tick(struct operation *op, void *store) {
  store_tick(op, store);
}

static void test_overwritten_pages_reserve_no_space(void **state) {
  enum { ENTRIES = 16 };
  struct fixture *f = *state;
  create(f, UUID_A, "db.a", 1, "{}", "[]");
  for (int i = 0; i < ENTRIES; i++) apply_quarter_mib(f);
  reopen(f);
  f->turn = 4000; // the same documents again
  for (int i = 0; i < ENTRIES; i++) apply_quarter_mib(f);
  store_commit_all(f->s);
  in_loop(tick, f->s);
  assert_true(file_find(f->s, 1)->own_db.wal_bytes > 4 << 20);
  assert_true(f->s->uncopied_bytes < 1 << 20);
}

static void test_files_of_a_user_are_kept(void **state) {
#define UUID "01234567-0123-0123-0123-0123456789ab"
  static const struct {
    const char *name;
    bool kept;
  } files[] = {
      {"catalog.sqlite", false},
      {"catalog.sqlite.bak", true},
      {"copying-7-wal", false},
      {"copying-notes", true},
      {"generation-plans/1.txt", true},
      {"generation-1/internal.sqlite", false},
      {"generation-1/notes.txt", true},
      {"generation-1/" UUID "/3.sqlite-wal", false},
      {UUID "/ids.sqlite", false},
      {UUID "/photo.png", true},
      {"raft.sqlite", true},
      {"generation-2/catalog.sqlite", true},
  };
  struct fixture *f = *state;
  const char *base = arena_printf(f->a, "%s/shared", f->dir);
  for (size_t i = 0; i < sizeof files / sizeof *files; i++)
    assert_int_equal(system(arena_printf(f->a, "install -D /dev/null %s/%s", base, files[i].name)), 0);
  store_generation_keep(base, 2);
  for (size_t i = 0; i < sizeof files / sizeof *files; i++)
    if ((access(arena_printf(f->a, "%s/%s", base, files[i].name), F_OK) == 0) != files[i].kept)
      fail_msg("%s was %s", files[i].name, files[i].kept ? "deleted" : "kept");
  assert_int_not_equal(access(arena_printf(f->a, "%s/generation-1/" UUID, base), F_OK), 0);
}

int main(void) {
  const struct CMUnitTest tests[] = {
      cmocka_unit_test_setup_teardown(test_entry_with_more_files_than_descriptors, fixture_setup, fixture_teardown),
      cmocka_unit_test_setup_teardown(test_update_waits_for_the_write_lock, fixture_setup, fixture_teardown),
      cmocka_unit_test_setup_teardown(test_overwritten_pages_reserve_no_space, fixture_setup, fixture_teardown),
      cmocka_unit_test_setup_teardown(test_files_of_a_user_are_kept, fixture_setup, fixture_teardown),
  };
  return cmocka_run_group_tests(tests, NULL, NULL);
}
