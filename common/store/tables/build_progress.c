#include "common/store/tables/build_progress.h"

#include "common/store/internal.h"

const struct build_progress *build_progress_of(const struct range_file *f, uint32_t index_id) {
  const struct table_index *i = table_index(&f->handle->table, index_id);
  return i ? &i->built : NULL;
}

bool build_needs_slice(const struct range_file *f, uint32_t index_id) {
  const struct table_index *i = table_index(&f->handle->table, index_id);
  return i && (!i->built.done || i->conflict);
}

bool build_slice_end(const struct range_file *f, int64_t n, int64_t *rid) {
  struct table *t = &f->handle->table;
  if (!file_read(f->handle)) return false;
  sqlite3_stmt *s = table_cursor(t, CURSOR_AHEAD);
  sqlite3_bind_int64(s, 1, *rid);
  sqlite3_bind_int64(s, 2, n - 1);
  bool found = db_step(t->db, s);
  if (found) *rid = sqlite3_column_int64(s, 0);
  table_cursor_back(t, CURSOR_AHEAD, s);
  return found;
}
