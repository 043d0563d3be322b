// The SQL tables that hold the documents and indexes of one file. No function here yields.
//
//   documents(rid INTEGER PRIMARY KEY, doc BLOB)    the documents (stored_document.h)
//   index_<n>(key BLOB, rid)                        the encoded keys of index n, WITHOUT ROWID
//
// The primary key of an index is `key` if it is unique, and (key, rid) if it can hold duplicates. A range file has one
// such set of tables. internal.sqlite has one for each internal collection, named documents_<file> and
// index_<file>_<n>.
//
// A set includes all state that determines the effect of a log entry on it: the index definitions, the shard key and
// the counters. This state stays in memory even while the database is closed, and it is written to the table `meta`
// before each commit.
#ifndef SHARDLET_STORE_TABLE_H
#define SHARDLET_STORE_TABLE_H

#include "common/base/arena.h"
#include "common/base/buf.h"
#include "common/bson/index_keys.h"
#include "common/query/index/index_form.h"
#include "common/store/tables/build_progress.h"
#include "common/store/tables/key_batch.h"
#include "common/store/change.h"
#include "common/store/files/db.h"
#include "common/store/tables/pending_rows.h"
#include "common/store/tables/stored_document.h"

// The kinds of cached scan statements. A scan takes a statement from the cache and returns it when the scan is saved.
enum cursor_kind { CURSOR_FORWARD, CURSOR_BACKWARD, CURSOR_GET, CURSOR_AHEAD /* of documents only */, CURSOR_KINDS };

// A key that is greater than all others, because no encoding begins with FF.
#define KEY_ABOVE_ALL ((struct key){.data = (const uint8_t *)"\xff", .len = 1})

struct rid_span {
  int64_t first, last; // inclusive; both are 0 if the span is empty
};

struct table_index {
  uint32_t id;
  struct arena *arena; // holds the data to which the fields below point
  const bson_t *spec;
  struct index_form form;
  bool unique;
  bool outdated;               // its keys were made by another version of a library (rebuild.h)
  const char *key_version;     // index_form_key_version()
  int64_t rebuild_conflicts;   // documents that the last rebuild found to violate the index
  bool checked_distinct;       // these duplicates are known to be gone, and no write has added one; not stored
  bool ready;                  // the primary says that the build is complete
  bool multikey;               // a document has had an array here; never reset
  bool multikey_shown;         // readers have been shown that flag
  bool conflict;               // the index is incomplete: a put has met a duplicate
  struct key_traits traits;    // these only accumulate
  struct key_batches batches;  // the part of `buffer` that is still being computed; empty if that is NULL
  struct build_progress built; // the progress since the process started; not stored
  struct build_buffer *buffer; // the rows that the build has not written yet; NULL if there are none or they are lost
  struct rid_span buffered;    // includes the documents of these rows; stored
  struct pending_rows pending;
  int64_t entries, key_bytes; // include the pending rows
  double dirty_pages;         // an estimate since the last commit
  struct buf highest;         // the highest key written since the file was opened; higher keys go to the last page
  bool highest_known;         // no key in the index is above `highest`
  sqlite3_stmt *insert, *insert_rows, *erase;
  sqlite3_stmt *idle[CURSOR_KINDS]; // CURSOR_GET finds the document of a unique key
};

struct table {
  struct db *db;
  uint32_t file;
  bool prefixed; // the database has several sets of tables
  bool exists;   // the SQL tables exist
  bool changed;  // the definitions or counters have changed since they were written
  bool bulk;     // the current change is a part of a bulk load, so its index rows may wait (pending_rows.h)
  uint8_t uuid[16];
  bool own_id; // it has an _id index, which is index 0
  bson_t *shard_key;
  struct table_index **indexes; // by id
  size_t n_indexes;
  int64_t count, bytes, next_rid; // next_rid is above every record id that was ever used here
  double dirty_pages;             // the same estimate for the documents
  sqlite3_stmt *insert, *replace, *erase;
  sqlite3_stmt *idle[CURSOR_KINDS];
};

// Appends the definitions of a new file in the catalog's format: {u, ownId, sk, x: [{id, spec, ready}]}.
void table_definitions(bson_t *out, const uint8_t uuid[16], bool own_id, const bson_t *shard_key);

void table_define(struct table *t, const bson_t *definitions); // Sets the definitions in memory only.
void table_create(struct table *t, const bson_t *definitions);
[[nodiscard]] bool table_load(struct table *t,
                              struct error *err); // Loads the state from `meta`. Fails if it is damaged.
void table_save(struct table *t);                 // Writes the state if it has changed.
void table_drop(struct table *t);
void table_finalize(struct table *t); // Finalizes the statements before the database is closed.
void table_free(struct table *t);     // Frees the table's memory, but not the struct.

// --- Definitions. Changes require a write transaction. ---
struct table_index *table_index(const struct table *t, uint32_t id); // Returns NULL if there is no such index.
bool table_has_regex_filter(const struct table *t);                  // Returns true if any index has a `regex_filter`.
void table_add_index(struct table *t, uint32_t id, const bson_t *spec);
void table_remove_index(struct table *t, uint32_t id);
void table_index_ready(struct table *t, uint32_t id); // Also writes all rows that the build has buffered.
void table_set_shard_key(struct table *t, const bson_t *key);

// Replaces the rows of an index with an empty table. If `duplicates` is true, several documents can have the same key
// even if the index is unique.
void table_reset_index(struct table *t, struct table_index *i, bool duplicates);

// --- Documents. These require a write transaction, and use `a` for temporary memory. ---
enum { TABLE_KEPT_KEY_BYTES = 1 << 20 }; // the size of written index keys that may remain in `a`
// Inserts or replaces a document. Returns true if the record existed. changed() receives the old document, or NULL.
bool table_put(struct table *t, struct arena *a, int64_t rid, const bson_t *doc,
               void (*changed)(void *ctx, int64_t rid, const bson_t *old), void *ctx);
// Applies a patch to a document, if the document exists. Returns false, and changes nothing, if the patch does not fit.
bool table_patch(struct table *t, struct arena *a, int64_t rid, struct patch patch,
                 void (*changed)(void *ctx, int64_t rid, const bson_t *old), void *ctx);
// Deletes a document and returns its size, or 0 if it does not exist. It calls gone() with the document first.
size_t table_remove(struct table *t, struct arena *a, int64_t rid,
                    void (*gone)(void *ctx, int64_t rid, const bson_t *doc), void *ctx);
// A batch of rows for one index. Inserting them with one statement takes half the time of inserting them singly.
enum { INDEX_ROWS = 25 };
struct index_rows {
  struct table_index *index;
  struct key keys[INDEX_ROWS];
  int64_t rids[INDEX_ROWS];
  size_t n;
  int64_t duplicate_rid; // the first record whose unique key belongs to another document, which keeps the key; 0 = none
};
// Adds rows to the batch. The keys must stay valid until table_flush_rows(), after which all rows are in the index.
void table_add_rows(struct table *t, struct index_rows *r, const struct index_keys *keys, int64_t rid);
void table_flush_rows(struct table *t, struct index_rows *r);
// Writes rows that are already counted into the SQL table, except those that it has.
void table_write_sorted(struct table *t, struct table_index *i, const struct index_row *rows, size_t n);
size_t index_rows_bytes(const struct table_index *i);                         // Returns the estimated size of the rows.
void table_note_traits(struct table_index *i, const struct index_keys *keys); // Records arrays and numeric types.
// Computes a document's keys in the index. There are none if a sparse or partial index omits the document. There are
// also none if the keys cannot be computed, and *failed then receives the error code. The size of the keys is limited
// only during a build, because the primary has checked every document of a ready index.
void table_keys(const struct table_index *i, struct arena *a, const bson_t *doc, struct index_keys *out,
                int32_t *failed);

// --- Slices of index builds and range deletions ---
enum { MAX_SLICE = 100000 }; // documents
// Makes the index rows of the n documents after `after_rid`. If n is 0, writes some of the buffered rows instead.
void table_build(struct table *t, uint32_t index_id, int64_t after_rid, int64_t n);
void table_drop_buffer(struct table_index *i); // Discards the buffered rows.
// Deletes up to n documents whose shard key is in [min, max), and calls gone() for each. A key of length 0 is
// unbounded.
void table_delete_range(struct table *t, struct arena *a, struct key min, struct key max, int64_t n,
                        void (*gone)(void *ctx, int64_t rid, const bson_t *doc), void *ctx, struct slice_result *out);
// Finds the record ids that table_delete_range() would delete, and returns their number.
size_t table_range_rids(struct table *t, struct key min, struct key max, size_t n, int64_t *rids);

// --- Reading. The database must be open and in a transaction. ---
//
// Reads a document, or returns false if it does not exist. The bytes are valid until the statement *held is returned.
bool table_get(struct table *t, int64_t rid, sqlite3_stmt **held, struct key *doc);
sqlite3_stmt *table_cursor(struct table *t, enum cursor_kind kind);
void table_cursor_back(struct table *t, enum cursor_kind kind, sqlite3_stmt *s);
// Returns a statement that does not see pending rows. Use index_reader.h unless the index is unique.
sqlite3_stmt *index_cursor(struct table *t, struct table_index *i, enum cursor_kind kind);
void index_cursor_back(struct table_index *i, enum cursor_kind kind, sqlite3_stmt *s);
// index_may_have() returns false if the key is above all keys of the index, so that no lookup is needed. index_get()
// finds a document with the key, which is any one of them if the index is not unique.
bool index_may_have(struct table *t, struct table_index *i, struct key key);
bool index_get(struct table *t, struct table_index *i, struct key key, int64_t *rid);

// Returns the expected increase of the transaction's dirty pages from a random write into a B-tree of this size.
size_t dirty_estimate(double *dirty_pages, int64_t bytes);

// --- Keys ---
//
// Returns true if the _id determines the shard key. That holds for {_id: 1}, {_id: "hashed"} and an empty pattern.
bool shard_key_determines_id(const bson_t *pattern);
// Sets a bound to length 0 if it is unbounded: a `min` with MinKey in every field, or a `max` with MaxKey in every
// field.
void shard_key_normalize_range(const bson_t *pattern, struct key *min, struct key *max);

#endif
