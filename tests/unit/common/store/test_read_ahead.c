// Scans read ahead, see every change of their file, and keep the pages of other requests in the cache.
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include <cmocka.h>
#include <sqlite3.h>

#include "common/base/fast_hash.h"
#include "common/base/memory_shares.h"
#include "common/store/files/page_cache.h"
#include "common/store/files/read_ahead.h"
#include "common/store/files/wal_vfs.h"

enum { MIB = 1 << 20, ROWS = 2000, HOT_ROWS = 40 }; // each row fills a page

struct fixture {
  char path[64];
  sqlite3 *ours, *theirs; // with the shared cache and reading ahead; plain
};

static int64_t usual_bytes, extra_bytes; // that the other processes leave for the cache, including its present size

struct spare_memory fake_spare(void) __asm__("__wrap_memory_spare");
struct spare_memory fake_spare(void) {
  int64_t taken = (int64_t)page_cache_stats().bytes;
  return (struct spare_memory){.usual = usual_bytes - taken, .extra = extra_bytes - taken};
}

static size_t system_reads;
static sqlite3_syscall_ptr real_pread;

static ssize_t counting_pread(int fd, void *to, size_t n, off_t at) {
  system_reads++;
  return ((ssize_t (*)(int, void *, size_t, off_t))real_pread)(fd, to, n, at);
}

// Returns the first value of the last row, or 0.
__attribute__((format(printf, 2, 3))) static int64_t run(sqlite3 *sql, const char *format, ...) {
  char text[300];
  va_list ap;
  va_start(ap, format);
  (void)vsnprintf(text, sizeof text, format, ap);
  va_end(ap);
  sqlite3_stmt *s = NULL;
  int64_t value = 0;
  int rc = sqlite3_prepare_v2(sql, text, -1, &s, NULL);
  while ((rc == SQLITE_OK || rc == SQLITE_ROW) && (rc = sqlite3_step(s)) == SQLITE_ROW)
    value = sqlite3_column_int64(s, 0);
  sqlite3_finalize(s);
  assert_int_equal(rc, SQLITE_DONE);
  return value;
}

static void open_both(struct fixture *f, int first_value) {
  assert_int_equal(sqlite3_open(f->path, &f->theirs), SQLITE_OK);
  run(f->theirs, "PRAGMA synchronous = OFF");
  run(f->theirs, "PRAGMA journal_mode = WAL");
  run(f->theirs, "PRAGMA wal_autocheckpoint = 0");
  run(f->theirs,
      "CREATE TABLE t AS WITH RECURSIVE r(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM r WHERE i < %d) "
      "SELECT %d AS v, zeroblob(3000) AS padding FROM r",
      ROWS, first_value);
  page_cache_share(true);
  assert_int_equal(sqlite3_open_v2(f->path, &f->ours, SQLITE_OPEN_READWRITE, wal_vfs_reading_ahead()), SQLITE_OK);
  page_cache_share(false);
  run(f->ours, "PRAGMA synchronous = OFF");
  run(f->ours, "PRAGMA wal_autocheckpoint = 0");
}

static void remove_file(struct fixture *f) {
  assert_int_equal(sqlite3_close(f->ours), SQLITE_OK);
  assert_int_equal(sqlite3_close(f->theirs), SQLITE_OK);
  (void)unlink(f->path);
}

static int setup(void **state) {
  static struct fixture f;
  (void)snprintf(f.path, sizeof f.path, "/tmp/shardlet-XXXXXX");
  (void)close(mkstemp(f.path));
  while (page_cache_release_slab(0)) continue;
  page_cache_set_limits(MIB, MIB);
  usual_bytes = extra_bytes = INT32_MAX;
  open_both(&f, 1);
  *state = &f;
  return 0;
}

static int teardown(void **state) {
  remove_file(*state);
  read_ahead_release();
  return 0;
}

static size_t reads_of(sqlite3 *sql, const char *query, int64_t expected) {
  size_t before = system_reads;
  assert_int_equal(run(sql, "%s", query), expected);
  return system_reads - before;
}

static const char SUM[] = "SELECT sum(v) FROM t";

static void a_scan_reads_blocks_of_the_wal_and_of_the_file(void **state) {
  struct fixture *f = *state;
  assert_in_range(reads_of(f->ours, SUM, ROWS), 1, ROWS / 8);
  run(f->theirs, "PRAGMA wal_checkpoint(TRUNCATE)");
  assert_in_range(reads_of(f->ours, SUM, ROWS), 1, ROWS / 8);
  assert_in_range(reads_of(f->ours, "SELECT v FROM t ORDER BY rowid DESC", 1), 1, ROWS / 8);
}

static size_t read_hot_rows(sqlite3 *sql) {
  size_t before = system_reads;
  for (int i = 0; i < HOT_ROWS; i++) run(sql, "SELECT v FROM t WHERE rowid = %d", 1 + i * 37 % HOT_ROWS * 49);
  return system_reads - before;
}

static void a_scan_keeps_the_pages_of_other_requests(void **state) {
  struct fixture *f = *state;
  run(f->theirs, "PRAGMA wal_checkpoint(TRUNCATE)");
  assert_true(read_hot_rows(f->ours) >= HOT_ROWS);
  run(f->ours, "%s", SUM);
  assert_int_equal(read_hot_rows(f->ours), 0);
}

static void the_cache_grows_for_repeated_scans_until_it_is_idle(void **state) {
  struct fixture *f = *state;
  page_cache_set_limits(MIB, 32 * (size_t)MIB);
  run(f->ours, "%s", SUM);
  assert_true(page_cache_stats().bytes <= 2 * (size_t)MIB);
  for (int i = 0; i < 2; i++) run(f->ours, "%s", SUM);
  assert_in_range(reads_of(f->ours, SUM, ROWS), 0, ROWS / 200);
  page_cache_begin_period(true);
  while (page_cache_release_slab(0)) continue;
  run(f->ours, "%s", SUM);
  assert_true(page_cache_stats().bytes <= 2 * (size_t)MIB);
}

// The pages of a load stay in the cache when they are clean, so they can far exceed the limit for clean pages.
static void the_second_scan_after_a_load_fills_the_cache(void **state) {
  struct fixture *f = *state;
  page_cache_set_limits(MIB, 32 * (size_t)MIB);
  run(f->ours, "CREATE TABLE loaded AS SELECT v, padding FROM t LIMIT %d", ROWS / 2);
  assert_true(page_cache_stats().bytes > 2 * page_cache_stats().clean_limit);
  page_cache_begin_period(true);
  for (int i = 0; i < 2; i++) run(f->ours, "%s", SUM);
  size_t pages_read = page_cache_stats().reads;
  assert_int_equal(run(f->ours, "%s", SUM), ROWS);
  assert_in_range(page_cache_stats().reads - pages_read, 0, ROWS / 200);
}

// Returns the size of the cache in MiB, after it has adapted to the memory and has served repeated scans.
static size_t size_after_scans(struct fixture *f, int64_t usual_mib, int64_t extra_mib) {
  usual_bytes = usual_mib * MIB;
  extra_bytes = extra_mib * MIB;
  for (size_t bytes = page_cache_adapt(); page_cache_release_slab(bytes);) continue;
  for (int i = 0; i < 4; i++) assert_int_equal(run(f->ours, "%s", SUM), ROWS);
  return page_cache_stats().bytes / MIB;
}

static void the_cache_follows_the_spare_memory(void **state) {
  struct fixture *f = *state;
  page_cache_set_limits(5 * (size_t)MIB, 32 * (size_t)MIB);
  assert_int_equal(size_after_scans(f, 100, 0), 6);
  assert_int_equal(size_after_scans(f, 100, 6), 8); // the limit for clean pages omits the pinned ones
  assert_int_equal(size_after_scans(f, 100, 100), 10);
  assert_int_equal(size_after_scans(f, 100, 0), 6);
  assert_int_equal(size_after_scans(f, 0, 0), 4);
  assert_int_equal(size_after_scans(f, 100, 100), 10);
}

// Another daemon takes the memory between two ticks.
static void dirty_pages_are_spilled_if_no_memory_is_spare(void **state) {
  struct fixture *f = *state;
  page_cache_set_limits(MIB, 32 * (size_t)MIB);
  usual_bytes = extra_bytes = 0;
  run(f->ours, "UPDATE t SET v = 2");
  assert_in_range(page_cache_stats().bytes, 0, 4 * MIB);
  assert_int_equal(run(f->theirs, "%s", SUM), 2 * ROWS);
}

static void read_scattered_rows(sqlite3 *sql) {
  for (int i = 0; i < ROWS; i++) run(sql, "SELECT v FROM t WHERE rowid = %d", 1 + i * 617 % ROWS);
}

static void the_cache_grows_for_single_reads_up_to_its_total_limit(void **state) {
  struct fixture *f = *state;
  page_cache_set_limits(MIB, 4 * (size_t)MIB);
  read_scattered_rows(f->ours);
  assert_in_range(page_cache_stats().clean_limit, 3 * MIB, 4 * MIB);
  assert_in_range(page_cache_stats().bytes, 3 * MIB, 6 * MIB);
  page_cache_begin_period(false);
  assert_true(page_cache_stats().clean_limit >= 3 * (size_t)MIB);
  page_cache_begin_period(true);
  assert_true(page_cache_stats().clean_limit <= MIB);
}

static void scans_replace_a_part_of_a_full_cache_in_each_period(void **state) {
  struct fixture *f = *state, other = {.path = "/tmp/shardlet-XXXXXX"};
  page_cache_set_limits(10 * (size_t)MIB, 10 * (size_t)MIB); // holds one of the two files
  (void)close(mkstemp(other.path));
  open_both(&other, 1);
  run(f->theirs, "PRAGMA wal_checkpoint(TRUNCATE)");
  read_scattered_rows(other.ours);
  page_cache_begin_period(false);
  for (int i = 0; i < 10; i++) run(f->ours, "%s", SUM);
  size_t in_one_period = reads_of(f->ours, SUM, ROWS);
  for (int i = 0; i < 10; i++) {
    page_cache_begin_period(false);
    run(f->ours, "%s", SUM);
  }
  size_t in_the_end = reads_of(f->ours, SUM, ROWS);
  remove_file(&other);
  assert_true(in_one_period > ROWS / 100);
  assert_in_range(in_the_end, 0, ROWS / 200);
}

static void a_file_with_the_name_of_a_removed_one_has_its_own_pages(void **state) {
  struct fixture *f = *state;
  static const char part[] = "SELECT sum(v) FROM t WHERE rowid <= 50";
  assert_int_equal(run(f->ours, part), 50);
  remove_file(f);
  open_both(f, 2);
  assert_int_equal(run(f->ours, part), 100);
}

// The ranges overlap, so a read often begins in the block in which the last one ended. The cache holds almost no page.
static void reads_equal_a_model_beside_writes_and_checkpoints(void **state) {
  enum { STEPS = 1500, SPAN = 100, LONGEST = 50 };
  struct fixture *f = *state;
  int64_t committed[SPAN + LONGEST], visible[SPAN + LONGEST];
  uint64_t seed = 1;
  enum { NONE, READING, WRITING } transaction = NONE;
  page_cache_set_limits(32 << 10, 32 << 10);
  for (int i = 0; i < SPAN + LONGEST; i++) committed[i] = visible[i] = 1;
  for (int step = 0; step < STEPS; step++) {
    int from = 1 + (int)(splitmix64(&seed) % SPAN), to = from + (int)(splitmix64(&seed) % LONGEST);
    uint64_t choice = splitmix64(&seed) % 8;
    if (choice < 2) {
      bool own = transaction == WRITING || (transaction == NONE && choice);
      run(own ? f->ours : f->theirs, "UPDATE t SET v = %d WHERE rowid BETWEEN %d AND %d", step, from, to);
      for (int i = from; i <= to; i++) (transaction == WRITING ? visible : committed)[i] = step;
    } else if (choice == 2) {
      run(transaction == NONE && step % 2 ? f->ours : f->theirs, "PRAGMA wal_checkpoint(PASSIVE)");
    } else if (choice == 3 && transaction == NONE) {
      transaction = step % 2 ? READING : WRITING;
      run(f->ours, "%s", transaction == READING ? "BEGIN" : "BEGIN IMMEDIATE");
    } else if (choice == 3) {
      run(f->ours, "%s", step % 3 ? "COMMIT" : "ROLLBACK");
      for (int i = 0; transaction == WRITING && step % 3 && i < SPAN + LONGEST; i++) committed[i] = visible[i];
      transaction = NONE;
    }
    for (int i = 0; transaction == NONE && i < SPAN + LONGEST; i++) visible[i] = committed[i];
    int64_t sum = 0;
    for (int i = from; i <= to; i++) sum += visible[i];
    assert_int_equal(run(f->ours, "SELECT sum(v) FROM t WHERE rowid BETWEEN %d AND %d", from, to), sum);
  }
}

int main(void) {
  page_cache_install();
  sqlite3_vfs *vfs = sqlite3_vfs_find(NULL);
  const char *call = vfs->xGetSystemCall(vfs, "pread64") ? "pread64" : "pread";
  real_pread = vfs->xGetSystemCall(vfs, call);
  (void)vfs->xSetSystemCall(vfs, call, (sqlite3_syscall_ptr)counting_pread);
  const struct CMUnitTest tests[] = {
      cmocka_unit_test_setup_teardown(a_scan_reads_blocks_of_the_wal_and_of_the_file, setup, teardown),
      cmocka_unit_test_setup_teardown(a_scan_keeps_the_pages_of_other_requests, setup, teardown),
      cmocka_unit_test_setup_teardown(the_cache_grows_for_repeated_scans_until_it_is_idle, setup, teardown),
      cmocka_unit_test_setup_teardown(the_second_scan_after_a_load_fills_the_cache, setup, teardown),
      cmocka_unit_test_setup_teardown(the_cache_follows_the_spare_memory, setup, teardown),
      cmocka_unit_test_setup_teardown(dirty_pages_are_spilled_if_no_memory_is_spare, setup, teardown),
      cmocka_unit_test_setup_teardown(the_cache_grows_for_single_reads_up_to_its_total_limit, setup, teardown),
      cmocka_unit_test_setup_teardown(scans_replace_a_part_of_a_full_cache_in_each_period, setup, teardown),
      cmocka_unit_test_setup_teardown(a_file_with_the_name_of_a_removed_one_has_its_own_pages, setup, teardown),
      cmocka_unit_test_setup_teardown(reads_equal_a_model_beside_writes_and_checkpoints, setup, teardown),
  };
  return cmocka_run_group_tests(tests, NULL, NULL);
}
