// Reads a range of an index in order. It merges the SQL table with the pending rows (pending_rows.h).
//
// The database must be open and in a transaction. The index must not change until the reader is closed, and the keys of
// the bounds must stay valid until then. No function here yields.
#ifndef SHARDLET_STORE_INDEX_READER_H
#define SHARDLET_STORE_INDEX_READER_H

#include "common/store/tables/table.h"

// The state of the merge. Its statement is kept by the caller, who returns it with index_cursor_back().
struct index_reader {
  struct row_cursor cursor; // its set is NULL if the index has no pending rows
  struct key end;
  struct reader_side {
    struct index_row row;
    enum { SIDE_TAKEN, SIDE_READY, SIDE_ENDED } state;
  } stored, pending;
};

// Starts to read the rows after `start` with keys below `end`. If `backward` is true, it reads the rows before `start`
// with keys from `end` on, in descending order. Returns a statement of index_cursor().
sqlite3_stmt *index_reader_open(struct index_reader *r, struct table *t, struct table_index *i, struct index_row start,
                                struct key end, bool backward);
// Returns the next row, or false at the end. The key is valid until the next call.
bool index_reader_next(struct index_reader *r, struct db *d, sqlite3_stmt *s, struct index_row *row);

// Prepares a query for the key and the record id of the n-th stored row after `start`, among the keys below `end`. It
// ignores pending rows. The caller finalizes the statement.
sqlite3_stmt *index_nth_row(struct table *t, uint32_t index_id, struct index_row start, struct key end, int64_t n);

#endif
