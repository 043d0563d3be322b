// Limits the number of open databases.
//
// The catalog and internal.sqlite stay open. Range files and ids files are opened on demand. Beyond the limit, the
// least recently used one is closed, unless a scan or a job of the thread pool has pinned it. The files of the entry
// that is being applied are closed only if descriptors run short.
//
// Opening a file takes over a hundred system calls, so the limit is high. The open files are a cache that adds up with
// those of other daemons, so the limit follows the free memory (memory_shares.h).
#include <sys/resource.h>
#include <utlist.h>

#include "common/base/memory_shares.h"
#include "common/base/tunables.h"
#include "common/store/internal.h"

enum {
  LEAST_FILES = 4,
  SURE_FILES = 256,       // a lack of memory does not lower the limit below this
  FILE_BYTES = 110 << 10, // the memory of an open file: its connection, its statements and the index of its WAL
  FILES_PER_MEASUREMENT = 16,
  SPARE_DESCRIPTORS = 4096, // for connections and the jobs of the thread pool
};

// The open files may take a third of the descriptors, or all but the spare ones if that is more.
static size_t affordable_files(void) {
  struct rlimit limit;
  if (getrlimit(RLIMIT_NOFILE, &limit) != 0) return SIZE_MAX;
  rlim_t beyond_spare = limit.rlim_cur > SPARE_DESCRIPTORS ? limit.rlim_cur - SPARE_DESCRIPTORS : 0;
  return BSON_MAX(BSON_MAX(limit.rlim_cur / 3, beyond_spare) / DB_DESCRIPTORS, LEAST_FILES);
}

void store_limit_open(struct store *s) {
  size_t wanted = (size_t)tunables.open_files, in_memory = memory_for_buffer(wanted * FILE_BYTES) / FILE_BYTES;
  s->most_open = affordable_files();
  s->max_open = BSON_MIN(BSON_MIN(wanted, s->most_open), BSON_MAX(in_memory, SURE_FILES));
}

void store_wake_db(void *store, struct db *d) {
  struct store *s = store;
  if (!d->rests) return;
  d->rests = false;
  s->rested_wal_bytes -= d->rested_wal_bytes;
  DL_APPEND2(s->awake, d, prev_awake, next_awake);
  s->n_awake++;
}

static void unlink_awake(struct store *s, struct db *d) {
  if (s->next_due == d) s->next_due = d->next_awake;
  DL_DELETE2(s->awake, d, prev_awake, next_awake);
  s->n_awake--;
}

void store_rest_db(struct store *s, struct db *d) {
  unlink_awake(s, d);
  d->rests = true;
  d->rested_wal_bytes = d->wal_bytes;
  s->rested_wal_bytes += d->wal_bytes;
}

void store_add_db(struct store *s, struct db *d) {
  d->limits = &s->limits;
  d->stamp = pairing_stamp;
  d->wake = store_wake_db;
  d->store = s;
  DL_PREPEND2(s->awake, d, prev_awake, next_awake);
  s->n_awake++;
  d->prev = NULL;
  d->next = s->all;
  if (s->all) s->all->prev = d;
  s->all = d;
  s->n_known++;
}

void store_remove_db(struct store *s, struct db *d) {
  s->n_known--;
  store_wake_db(s, d);
  unlink_awake(s, d);
  if (d->next) d->next->prev = d->prev;
  if (d->prev) d->prev->next = d->next;
  if (s->all == d) s->all = d->next;
  d->next = d->prev = NULL;
}

static void unlink_open(struct store *s, struct db *d) {
  if (d->newer) d->newer->older = d->older;
  if (d->older) d->older->newer = d->newer;
  if (s->newest == d) s->newest = d->older;
  if (s->oldest == d) s->oldest = d->newer;
  d->newer = d->older = NULL;
}

static void link_open(struct store *s, struct db *d) {
  d->older = s->newest;
  d->newer = NULL;
  if (s->newest) s->newest->newer = d;
  s->newest = d;
  if (!s->oldest) s->oldest = d;
}

void store_used(struct store *s, struct db *d) {
  if (s->newest == d || d == &s->catalog || d == &s->internal) return;
  unlink_open(s, d);
  link_open(s, d);
}

void store_closed(struct store *s, struct db *d) {
  store_wake_db(s, d);
  unlink_open(s, d);
  s->n_open--;
}

// Closes the least recently used databases until at most `most` are open, as far as they can be closed. If `in_entry`
// is true, that includes the files that earlier changes of the current entry have written.
static void close_oldest(struct store *s, size_t most, bool in_entry) {
  struct db *d = s->oldest;
  while (s->n_open > most && d) {
    struct db *newer = d->newer;
    if (!d->pins && (!d->entry || (in_entry && d->change < s->change))) {
      if (d->entry) store_suspend_file(d);
      // Skip the checkpoint if the WAL has content, because it could take long. store_tick() runs it later.
      db_commit(d);
      db_close(d, d->wal_bytes == 0);
      store_closed(s, d);
    }
    d = newer;
  }
}

void store_trim_open(struct store *s) {
  close_oldest(s, s->max_open, false);
  close_oldest(s, s->most_open, true);
}

void store_adapt_open(struct store *s) {
  if (s->n_open <= SURE_FILES && !s->withheld) return;
  size_t full = s->max_open + s->withheld;
  // Few files are closed at a time, because closing blocks the event loop.
  int64_t change = BSON_MAX(memory_spare().usual / FILE_BYTES, -FILES_PER_MEASUREMENT);
  s->max_open = BSON_MIN(full, (size_t)BSON_MAX((int64_t)s->n_open + change, SURE_FILES));
  s->withheld = full - s->max_open;
  store_trim_open(s);
}

bool store_free_descriptors(struct store *s) {
  size_t open = s->n_open;
  if (!open || !file_no_descriptors()) return false;
  close_oldest(s, open - 1, false);
  close_oldest(s, open - 1, true);
  return s->n_open < open;
}

uint64_t store_unread(const struct store *s) {
  return s->unread;
}

bool store_all_read(const struct store *s, uint64_t since, struct error *err) {
  if (s->unread == since) return true;
  if (err) *err = s->unread_why;
  return false;
}

void store_opened(struct store *s, struct db *d) {
  store_wake_db(s, d);
  link_open(s, d);
  s->n_open++;
  d->pins++; // keeps this database from being closed, because it is about to be used
  if (s->n_open <= s->max_open && s->n_open % FILES_PER_MEASUREMENT == 0) store_adapt_open(s);
  store_trim_open(s);
  d->pins--;
}
