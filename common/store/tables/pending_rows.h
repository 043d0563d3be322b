// Keeps the scattered index rows of a bulk load in memory, and writes them later in key order. No function here yields.
//
// If each row went directly into a large index, every commit would rewrite most pages of that index. The rows of new
// documents therefore wait in a set, and a sweep over the set writes each page once for many rows. Readers merge the set
// with the SQL table (index_reader.h). Unique indexes have no pending rows, because each insert must look for its key.
//
// The set is local to the member and is not stored. The file stores a record id instead, below which the SQL table has
// the rows of all documents. Loading the file computes the set again from the later documents. The set then repeats
// rows that the table already has, so readers skip repeated rows and a deletion removes a row from both.
//
// The cost of a set estimates both its memory and the work to restore it. A sweep begins when the sets together reach
// `db_limits.pending_cost`, and the inserts that follow drive it. If the load has stopped for `tunables.idle_ms`,
// store_tick() writes all rows.
#ifndef SHARDLET_STORE_PENDING_ROWS_H
#define SHARDLET_STORE_PENDING_ROWS_H

#include "common/base/buf.h"
#include "common/bson/index_keys.h"
#include "common/store/tables/row_set.h"

struct table;
struct table_index;

struct pending_rows {
  struct row_set *set; // NULL if the SQL table is complete
  int64_t first_rid;   // the SQL table has the rows of all documents below it; stored; 0 if the table is complete
  size_t cost;         // of the documents from `first_rid` on
  struct sweep {
    int64_t end_rid; // the sweep writes the rows of all documents below it; 0 if there is no sweep
    size_t cost;     // of those documents
    struct buf key;  // with `rid`, the last row that it has written
    int64_t rid;
    size_t page_share; // the bytes of dirty pages for each row
    size_t owed_rows;
  } sweep;
};

// --- pending_rows.c ---

void pending_rows_open(struct pending_rows *p); // Creates the empty set.
void pending_rows_free(struct pending_rows *p); // Discards the rows, if there are any.
// Adds the cost of a document of `doc_bytes` that has these keys.
void pending_rows_charge(struct pending_rows *p, const struct index_keys *keys, size_t doc_bytes);
void pending_rows_end_sweep(struct pending_rows *p); // Forgets the documents that the completed sweep has covered.
bool pending_rows_above_average(const struct pending_rows *p); // Returns true if the set has at least the average cost.
bool pending_rows_exist(void);                                 // Returns true if any index of this process has a set.
size_t pending_rows_cost(void);                                // Returns the cost of all sets of this process.
bool table_has_pending(const struct table *t);

// --- pending_sweep.c. These functions require a write transaction. ---

// Accounts for a new document, before `next_rid` is raised. Returns true if its rows are now pending. Otherwise, the
// caller must write them to the SQL table.
bool pending_rows_add(struct table *t, struct table_index *i, const struct index_keys *keys, int64_t rid,
                      size_t doc_bytes);
// Begins and advances the table's sweeps. Call it after each new document.
void pending_rows_pace(struct table *t);
// Writes some pending rows of the table. Returns false if it had none.
bool pending_rows_write_some(struct table *t);

// --- pending_restore.c ---

// Computes the sets of a table. Call it after table_load() of a range file.
void pending_rows_restore(struct table *t);

#endif
