// See index_reader.h.
#include "common/store/tables/index_reader.h"

sqlite3_stmt *index_reader_open(struct index_reader *r, struct table *t, struct table_index *i, struct index_row start,
                                struct key end, bool backward) {
  sqlite3_stmt *s = index_cursor(t, i, backward ? CURSOR_BACKWARD : CURSOR_FORWARD);
  bind_key(s, 1, start.key);
  sqlite3_bind_int64(s, 2, start.rid);
  bind_key(s, 3, end);
  *r = (struct index_reader){.end = end};
  if (i->pending.set) r->cursor = row_set_seek(i->pending.set, start, backward);
  return s;
}

static bool next_stored(struct db *d, sqlite3_stmt *s, struct index_row *row) {
  if (!db_step(d, s)) return false;
  *row = (struct index_row){column_key(s, 0), sqlite3_column_int64(s, 1)};
  return true;
}

static bool next_pending(struct index_reader *r, struct index_row *row) {
  return row_cursor_next(&r->cursor, row) && (key_compare(row->key, r->end) < 0) != r->cursor.backward;
}

// Returns a negative number if the stored row comes first, and 0 if both sides have the same row.
static int order_of_sides(const struct index_reader *r) {
  if (r->pending.state == SIDE_ENDED) return -1;
  if (r->stored.state == SIDE_ENDED) return 1;
  return r->cursor.backward ? index_row_compare(r->pending.row, r->stored.row)
                            : index_row_compare(r->stored.row, r->pending.row);
}

bool index_reader_next(struct index_reader *r, struct db *d, sqlite3_stmt *s, struct index_row *row) {
  if (!r->cursor.set) return next_stored(d, s, row);
  if (r->stored.state == SIDE_TAKEN) r->stored.state = next_stored(d, s, &r->stored.row) ? SIDE_READY : SIDE_ENDED;
  if (r->pending.state == SIDE_TAKEN) r->pending.state = next_pending(r, &r->pending.row) ? SIDE_READY : SIDE_ENDED;
  if (r->stored.state == SIDE_ENDED && r->pending.state == SIDE_ENDED) return false;
  int order = order_of_sides(r);
  *row = order < 0 ? r->stored.row : r->pending.row;
  if (order <= 0) r->stored.state = SIDE_TAKEN;
  if (order >= 0) r->pending.state = SIDE_TAKEN;
  return true;
}
