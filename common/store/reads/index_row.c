// See index_row.h.
#include "common/store/reads/index_row.h"

#include "common/store/internal.h"
#include "common/store/tables/index_reader.h"

static bool ids_have_row(struct collection_core *c, uint32_t file, struct key key, int64_t rid) {
  if (!ids_read(c)) return false;
  sqlite3_stmt *s = ids_cursor(c->ids, IDS_FORWARD);
  bind_key(s, 1, key);
  sqlite3_bind_int64(s, 2, file);
  sqlite3_bind_int64(s, 3, rid - 1);
  bind_key(s, 4, KEY_ABOVE_ALL);
  bool found = db_step(&c->ids->db, s) && key_compare(column_key(s, 0), key) == 0 &&
               sqlite3_column_int64(s, 1) == file && sqlite3_column_int64(s, 2) == rid;
  ids_cursor_back(c->ids, IDS_FORWARD, s);
  return found;
}

bool store_index_has_row(struct collection *c, const struct index *i, uint32_t file, struct key key, int64_t rid) {
  struct store_file *f = core_file(core_of(c), file);
  if (!f) return false;
  if (i->id == 0 && !f->table.own_id) return ids_have_row(f->core, file, key, rid);
  struct table_index *stored = table_index(&f->table, i->id);
  if (!stored || !file_read(f)) return false;
  struct index_reader reader;
  struct index_row row;
  sqlite3_stmt *s =
      index_reader_open(&reader, &f->table, stored, (struct index_row){key, rid - 1}, KEY_ABOVE_ALL, false);
  bool found = index_reader_next(&reader, f->table.db, s, &row) && row.rid == rid && key_compare(row.key, key) == 0;
  index_cursor_back(stored, CURSOR_FORWARD, s);
  return found;
}
