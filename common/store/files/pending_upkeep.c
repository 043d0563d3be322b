// Writes the pending index rows (tables/pending_rows.h) of files whose bulk load has ended.
#include "common/base/tunables.h"
#include "common/store/files/disk_space.h"
#include "common/store/internal.h"

struct search {
  int64_t loaded_before_ms;
  struct store_file *found;
};

static bool consider_file(void *ctx, const void *key, size_t len, void *value) {
  struct search *search = ctx;
  struct store_file *f = value;
  if (f->loaded_ms < search->loaded_before_ms && table_has_pending(&f->table) && file_read(f)) search->found = f;
  return !search->found;
}

// Writes rows until the transaction is due, and commits it.
static void write_rows(struct operation *op, struct store *s, struct store_file *f) {
  struct db *d = f->table.db;
  struct error err;
  file_ref(f);
  d->pins++;
  do {
    scans_save_all(s);
    if (d->txn != DB_WRITE) policy_transaction_begins(s, d);
    db_write(d);
    d->written = true;
  } while (pending_rows_write_some(&f->table) && d->dirty_bytes < d->limits->commit_dirty &&
           op_yield_if_due(op, &err) && !f->forgotten);
  if (!f->forgotten) policy_commit(op, s, d);
  d->pins--;
  file_unref(f);
}

bool store_write_pending(struct operation *op, struct store *s, int64_t now_ms) {
  // A load that only pauses would rewrite the same pages. At the limit, however, its rows would hinder other loads.
  int64_t pause_ms = pending_rows_cost() < s->limits.pending_cost ? tunables.idle_ms : tunables.commit_ms;
  struct search search = {.loaded_before_ms = s->policy.completions ? INT64_MAX : now_ms - pause_ms};
  if (!pending_rows_exist() || store_is_full(s)) return false;
  map_each(s->files, consider_file, &search);
  if (search.found) write_rows(op, s, search.found);
  return search.found != NULL;
}
