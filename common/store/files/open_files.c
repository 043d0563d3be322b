// Limits the number of open databases.
//
// The catalog and internal.sqlite stay open. Range files and ids files are opened on demand. Beyond the limit, the
// least recently used one is closed, unless a scan or a job of the thread pool has pinned it. The files of the entry
// that is being applied are closed only if descriptors run short.
#include "common/store/internal.h"

void store_add_db(struct store *s, struct db *d) {
  d->limits = &s->limits;
  d->stamp = pairing_stamp;
  d->store = s;
  d->prev = NULL;
  d->next = s->all;
  if (s->all) s->all->prev = d;
  s->all = d;
  s->n_known++;
}

void store_remove_db(struct store *s, struct db *d) {
  s->n_known--;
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
  link_open(s, d);
  s->n_open++;
  d->pins++; // keeps this database from being closed, because it is about to be used
  store_trim_open(s);
  d->pins--;
}
