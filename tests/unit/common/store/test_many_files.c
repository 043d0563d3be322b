// Hundreds of collections keep their files open, as far as descriptors and memory allow. Their commits and their
// closing do not take unbounded time.
#include <sys/resource.h>

#include "common/base/cgroup.h"
#include "common/base/memory_shares.h"
#include "common/base/tunables.h"
#include "tests/unit/common/net/net_test.h"
#include "tests/unit/common/store/fixture.h"

enum { MANY = 320, SOME = 100, SURE_FILES = 256 };

static uint64_t free_memory = UINT64_MAX;

// These replace cgroup.c.
uint64_t cgroup_free_bytes(void) {
  return free_memory;
}
uint64_t cgroup_memory_bytes(void) {
  return UINT64_MAX;
}
uint64_t cgroup_processors(void) {
  return UINT64_MAX;
}

static useconds_t sync_us;

// Imitates a slow disk.
int fsync(int fd) {
  return sync_us ? usleep(sync_us) : 0;
}

static const uint8_t *uuid_of(struct fixture *f, uint32_t id) {
  return memcpy(arena_zalloc(f->a, 16), &id, sizeof id);
}

static void create_collections(struct fixture *f, uint32_t n) {
  for (uint32_t id = 1; id <= n; id++) create(f, uuid_of(f, id), arena_printf(f->a, "db.c%u", id), id, "{}", "[]");
  store_commit_all(f->s);
}

static void read_all(struct store *s) {
  for (uint32_t id = 1; id <= MANY; id++) {
    assert_true(file_read(file_find(s, id)));
    assert_true(s->n_open <= s->max_open);
  }
}

static void test_files_stay_open_while_memory_lasts(void **state) {
  struct fixture *f = *state;
  struct rlimit limit;
  assert_int_equal(getrlimit(RLIMIT_NOFILE, &limit), 0);
  if (limit.rlim_max < 8192 || memory_spare().extra < 0) skip();
  assert_int_equal(setrlimit(RLIMIT_NOFILE, &(struct rlimit){8192, limit.rlim_max}), 0);
  reopen(f);
  struct store *s = f->s;
  assert_int_equal(s->max_open, (8192 - 4096) / DB_DESCRIPTORS);
  create_collections(f, MANY);
  read_all(s);
  assert_int_equal(s->n_open, MANY); // so the next round opens none

  free_memory = 0;
  for (int tick = 0; tick < MANY; tick++) store_adapt_open(s);
  read_all(s);
  assert_int_equal(s->n_open, SURE_FILES);
  free_memory = UINT64_MAX;
  store_adapt_open(s);
  read_all(s);
  assert_int_equal(s->n_open, MANY);

  free_memory = 0; // A start opens all files before the first tick.
  reopen(f);
  free_memory = UINT64_MAX;
  assert_in_range(f->s->n_open, SURE_FILES, SURE_FILES + 16);
}

static void write_all(struct fixture *f) {
  for (uint32_t id = 1; id <= SOME; id++) put(f, uuid_of(f, id), id, 1, "{\"_id\": 1}");
}

static void commit_slowly(void *store, struct db *d) {
  (void)usleep(1000);
  pairing_stamp(store, d);
}

static size_t count_uncommitted(const struct store *s) {
  size_t n = 0;
  for (const struct db *d = s->all; d; d = d->next) n += d->committed < d->applied;
  return n;
}

static void test_due_files_take_turns(void **state) {
  struct fixture *f = *state;
  create_collections(f, SOME);
  write_all(f);
  for (struct db *d = f->s->all; d; d = d->next) d->stamp = commit_slowly;
  for (int step = 0; step < SOME / 16 + 1; step++) {
    store_commit_due(f->s, clock_mono_ms() + tunables.commit_ms);
    if (!step) assert_true(count_uncommitted(f->s) >= SOME - 16);
    for (struct db *d = f->s->all; d; d = d->next)
      if (d->sql) db_write(d); // Every file is due again.
  }
  assert_int_equal(count_uncommitted(f->s), 0);
}

static void tick(struct operation *op, void *store) {
  store_tick(op, store);
}

static void test_tick_visits_only_used_files(void **state) {
  struct fixture *f = *state;
  struct store *s = f->s;
  create_collections(f, 20);
  in_loop(tick, s);
  uint64_t wal_bytes = s->wal_bytes;
  in_loop(tick, s);
  assert_int_equal(s->n_awake, 0);
  assert_true(wal_bytes > 0 && s->wal_bytes == wal_bytes);

  put(f, uuid_of(f, 7), 7, 1, "{\"_id\": 1}");
  assert_true(file_read(file_find(s, 8)));
  store_commit_due(s, clock_mono_ms() + tunables.commit_ms);
  for (const struct db *d = s->all; d; d = d->next) assert_int_equal(d->txn, DB_IDLE);

  s->max_open = 4; // A file that is closed while it rests needs a checkpoint.
  store_trim_open(s);
  in_loop(tick, s);
  for (const struct db *d = s->all; d; d = d->next) assert_true(d->sql || !d->wal_bytes);
}

static void test_slow_stop_leaves_the_rest_to_the_log(void **state) {
  struct fixture *f = *state;
  create_collections(f, SOME);
  reopen(f);
  write_all(f);
  sync_us = 35000; // Each file needs at least one sync, so the time is up before the last one.
  store_close(f->s);
  sync_us = 0;
  f->s = open_at(f->dir);
  assert_int_equal(store_applied(f->s), SOME);
  f->index = SOME;
  write_all(f); // the replay
  store_replay_done(f->s);
  for (uint32_t id = 1; id <= SOME; id++) {
    struct collection_stats stats;
    collection_stats(coll(f, uuid_of(f, id)), &stats);
    assert_int_equal(stats.count, 1);
  }
}

int main(void) {
  const struct CMUnitTest tests[] = {
      cmocka_unit_test_setup_teardown(test_files_stay_open_while_memory_lasts, fixture_setup, fixture_teardown),
      cmocka_unit_test_setup_teardown(test_due_files_take_turns, fixture_setup, fixture_teardown),
      cmocka_unit_test_setup_teardown(test_tick_visits_only_used_files, fixture_setup, fixture_teardown),
      cmocka_unit_test_setup_teardown(test_slow_stop_leaves_the_rest_to_the_log, fixture_setup, fixture_teardown),
  };
  return cmocka_run_group_tests(tests, NULL, NULL);
}
