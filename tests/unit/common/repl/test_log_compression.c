// Large entries are compressed in raft.sqlite, but they are read, measured and retained as if they were not.
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <cmocka.h>

#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/base/fast_hash.h"
#include "common/repl/log/log_file.h"

enum { BYTES = 1 << 20, ENTRIES = 30, NOISY = 7 };

// Only the entry NOISY cannot be compressed.
static struct entry *make_entry(uint64_t index) {
  struct entry *e = entry_new(ENTRY_COMMAND, 1, NULL, BYTES);
  uint64_t seed = index, x = 0;
  for (size_t i = 0; i < BYTES; i++) {
    if (index == NOISY || i % 4096 == 0) x = splitmix64(&seed);
    e->data[i] = (uint8_t)(x >> 56);
  }
  return e;
}

static void append(struct log_file *f, uint64_t index, bool replaces) {
  struct entry *e = make_entry(index);
  struct log_op o = {.kind = LOG_PUT_ENTRIES, .first = index, .replaces = replaces, .entries = &e, .n = 1}, *ops = &o;
  log_file_write(f, &ops, 1);
  entry_unref(e);
}

static struct log_file *open_log(const char *dir, size_t entries) {
  struct error err;
  struct log_found found;
  struct log_file *f = log_file_open(dir, &err);
  assert_non_null(f);
  log_file_load(f, &found);
  assert_int_equal(found.state.n, entries);
  for (size_t i = 0; i < entries; i++) {
    assert_int_equal(found.lengths[i], BYTES);
    assert_int_equal(found.heads[i].type, ENTRY_COMMAND);
  }
  log_found_free(&found);
  return f;
}

static void check_entry(struct log_file *f, uint64_t index) {
  struct entry *e, *want = make_entry(index);
  assert_int_equal(log_file_read(f, index, 1, 1, &e), 1);
  assert_int_equal(e->type, ENTRY_COMMAND);
  assert_int_equal(e->len, BYTES);
  assert_memory_equal(e->data, want->data, BYTES);
  entry_unref(e);
  entry_unref(want);
}

// Returns the first index that remains if the log may keep that many entries' worth of bytes.
static uint64_t cut(struct log_file *f, uint64_t entries) {
  uint64_t oldest = 1;
  while (log_file_cut(f, ENTRIES, entries * BYTES, &oldest)) continue;
  return oldest;
}

static void compressed_entries(void **state) {
  char dir[] = "/tmp/shardlet-log-XXXXXX", path[64];
  struct stat st;
  assert_non_null(mkdtemp(dir));
  struct log_file *f = open_log(dir, 0);
  for (uint64_t i = 1; i <= ENTRIES + 5; i++) append(f, i, false);
  append(f, ENTRIES, true);
  log_file_close(f);
  (void)snprintf(path, sizeof path, "%s/raft.sqlite", dir);
  assert_int_equal(stat(path, &st), 0);
  assert_in_range(st.st_size, BYTES, 2 * BYTES);

  f = open_log(dir, ENTRIES);
  for (uint64_t i = NOISY - 1; i <= NOISY + 1; i++) check_entry(f, i);
  assert_int_equal(cut(f, ENTRIES + 1), 1);
  assert_int_equal(cut(f, ENTRIES - 1), 13); // one slice of 12 MiB
  check_entry(f, ENTRIES);
  log_file_close(f);

  static const char *const suffixes[] = {"", "-wal", "-shm"};
  for (size_t i = 0; i < 3; i++) {
    (void)snprintf(path, sizeof path, "%s/raft.sqlite%s", dir, suffixes[i]);
    (void)unlink(path);
  }
  assert_int_equal(rmdir(dir), 0);
}

int main(void) {
  const struct CMUnitTest tests[] = {cmocka_unit_test(compressed_entries)};
  return cmocka_run_group_tests(tests, NULL, NULL);
}
