#include "common/store/tables/build_progress.h"

#include "common/base/tunables.h"
#include "common/store/internal.h"

const struct build_progress *build_progress_of(const struct range_file *f, uint32_t index_id) {
  const struct table_index *i = table_index(&f->handle->table, index_id);
  return i ? &i->built : NULL;
}

bool build_needs_slice(const struct range_file *f, uint32_t index_id) {
  const struct table_index *i = table_index(&f->handle->table, index_id);
  return i && (!i->built.done || i->conflict);
}

bool build_slice_end(const struct range_file *f, int32_t *n, int64_t *rid) {
  struct table *t = &f->handle->table;
  if (!file_read(f->handle)) return false;
  sqlite3_stmt *s = table_cursor(t, CURSOR_AHEAD);
  sqlite3_bind_int64(s, 1, *rid);
  int64_t mean = (int64_t)range_file_mean_bytes(f), bytes = 0;
  int32_t count = 0;
  bool found = true;
  while (count < *n && bytes < tunables.entry_bytes && (found = db_step(t->db, s))) {
    int64_t stored = sqlite3_column_int64(s, 1);
    bytes += BSON_MAX(stored, mean); // a compressed document is larger than its stored form
    count++;
  }
  if (found) {
    *n = count;
    *rid = sqlite3_column_int64(s, 0);
  }
  table_cursor_back(t, CURSOR_AHEAD, s);
  return found;
}
