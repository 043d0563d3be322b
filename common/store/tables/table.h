// The documents of one file and their indexes: tables of a database. A range file holds one such set (documents,
// index_<n>); internal.sqlite one for each internal collection (documents_<file>, index_<file>_<n>).
//
// A set carries everything that decides what an entry does to it: index definitions, shard key, counters. They are kept
// in memory, also while the database is closed, and written before each commit.
#ifndef SHARDLET_STORE_TABLE_H
#define SHARDLET_STORE_TABLE_H

#include "common/base/arena.h"
#include "common/base/buf.h"
#include "common/bson/index_keys.h"
#include "common/query/index/index_form.h"
#include "common/store/tables/build_progress.h"
#include "common/store/change.h"
#include "common/store/files/db.h"

// Statements of a scan that are not in use; a scan takes one out and puts it back when it is saved.
enum cursor_kind { CURSOR_FORWARD, CURSOR_BACKWARD, CURSOR_GET, CURSOR_AHEAD /* of documents only */, CURSOR_KINDS };

// Greater than every key: no encoding begins with FF.
#define KEY_ABOVE_ALL ((struct key){.data = (const uint8_t *)"\xff", .len = 1})

struct table_index {
  uint32_t id;
  struct arena *arena; // everything below that points
  const bson_t *spec;
  struct index_form form;
  bool unique;
  bool outdated;               // its keys were made by another version of a library: table_renew() rebuilds it
  const char *key_version;     // index_form_key_version()
  int64_t rebuild_conflicts;   // documents that the last rebuild found to violate the index
  bool ready;                  // the primary says that the build is complete
  bool multikey;               // sticky: a document had an array here
  bool multikey_shown;         // readers know
  bool conflict;               // a put met a key that another document has: the index is not complete
  struct key_traits traits;    // sticky, too
  struct build_progress built; // since the process began: not stored
  int64_t entries, key_bytes;
  double dirty_pages; // since the last commit, estimated
  struct buf highest; // the highest key put since the file was opened: keys above it go to the last page
  bool highest_known; // it is the highest of all keys, or one that is gone was
  sqlite3_stmt *insert, *insert_rows, *erase;
  sqlite3_stmt *idle[CURSOR_KINDS]; // GET: the document of a unique key
};

struct table {
  struct db *db;
  uint32_t file;
  bool prefixed; // one of several in its database
  bool exists;   // its SQL tables do
  bool changed;  // since they were written: definitions or counters
  uint8_t uuid[16];
  bool own_id; // has an _id index (index 0)
  bson_t *shard_key;
  struct table_index **indexes; // by id
  size_t n_indexes;
  int64_t count, bytes, next_rid; // next_rid is above every rid that was ever put here
  double dirty_pages;             // of the documents, as above
  sqlite3_stmt *insert, *replace, *erase;
  sqlite3_stmt *idle[CURSOR_KINDS];
};

// The definitions of a new file, as the catalog keeps them: {u, ownId, sk, x: [{id, spec, ready}]}.
void table_definitions(bson_t *out, const uint8_t uuid[16], bool own_id, const bson_t *shard_key);

void table_define(struct table *t, const bson_t *definitions); // in memory
void table_create(struct table *t, const bson_t *definitions);
bool table_load(struct table *t, struct error *err); // from meta; err: damaged
void table_save(struct table *t);                    // if changed
void table_drop(struct table *t);
void table_finalize(struct table *t); // its statements: the database is about to be closed
void table_free(struct table *t);     // its memory, not the struct

// --- definitions; each in a write transaction ---
struct table_index *table_index(const struct table *t, uint32_t id); // NULL = not there
void table_add_index(struct table *t, uint32_t id, const bson_t *spec);
void table_remove_index(struct table *t, uint32_t id);
void table_index_ready(struct table *t, uint32_t id);
void table_set_shard_key(struct table *t, const bson_t *key);
// The index that has the documents of a range of the shard key together; NULL = none.
struct table_index *table_shard_key_index(const struct table *t);

// Whether an index is outdated, and what is to be done then before anything else.
bool table_outdated(const struct table *t);
void table_renew(struct table *t);
// Replaces the rows of an index with an empty table. If `duplicates` is true, several documents can have the same key
// even if the index is unique.
void table_reset_index(struct table *t, struct table_index *i, bool duplicates);

// --- documents; each in a write transaction, `a` for what is needed meanwhile ---
enum { TABLE_KEPT_KEY_BYTES = 1 << 20 }; // of index keys that may stay in `a` after they are written
// Inserts or replaces. Returns whether the rid was there. changed() sees what was there before, or NULL.
bool table_put(struct table *t, struct arena *a, int64_t rid, const bson_t *doc,
               void (*changed)(void *ctx, int64_t rid, const bson_t *old), void *ctx);
// Deletes the document and returns its size; 0: it is not there. gone() sees it before.
size_t table_remove(struct table *t, struct arena *a, int64_t rid,
                    void (*gone)(void *ctx, int64_t rid, const bson_t *doc), void *ctx);
// Rows for one index, which go in by one statement: that takes half the time of one each.
enum { INDEX_ROWS = 25 };
struct index_rows {
  struct table_index *index;
  struct key keys[INDEX_ROWS];
  int64_t rids[INDEX_ROWS];
  size_t n;
  int64_t duplicate_rid; // the first whose key in a unique index belongs to another document, which keeps it; 0 = none
};
// The keys' bytes have to stay until table_flush_rows(), after which all are in the index.
void table_add_rows(struct table *t, struct index_rows *r, const struct index_keys *keys, int64_t rid);
void table_flush_rows(struct table *t, struct index_rows *r);
// The keys a document has in the index: none when it is sparse or partial and leaves the document out, or when the keys
// cannot be made (*failed receives the code). The size of the keys is limited only while the index is being built: the
// primary has checked every document of a ready index.
void table_keys(const struct table_index *i, struct arena *a, const bson_t *doc, struct index_keys *out,
                int32_t *failed);

// --- slices ---
enum { MAX_SLICE = 100000 }; // documents
void table_build(struct table *t, uint32_t index_id, int64_t after_rid, int64_t n);
// Deletes up to n documents whose shard key is in [min, max), calling gone() for each. len 0 = without bound.
void table_delete_range(struct table *t, struct arena *a, struct key min, struct key max, int64_t n,
                        void (*gone)(void *ctx, int64_t rid, const bson_t *doc), void *ctx, struct slice_result *out);
// The rids that it would delete: how many.
size_t table_range_rids(struct table *t, struct key min, struct key max, size_t n, int64_t *rids);

// --- reading; the database is open and in a transaction ---
// false: not there. The bytes are valid until the statement is given back.
bool table_get(struct table *t, int64_t rid, sqlite3_stmt **held, struct key *doc);
sqlite3_stmt *table_cursor(struct table *t, enum cursor_kind kind);
void table_cursor_back(struct table *t, enum cursor_kind kind, sqlite3_stmt *s);
sqlite3_stmt *index_cursor(struct table *t, struct table_index *i, enum cursor_kind kind);
void index_cursor_back(struct table_index *i, enum cursor_kind kind, sqlite3_stmt *s);
// The document that has this key in a unique index (or any of those that have it in another).
// false: the key is above all that the index has; no need to look.
bool index_may_have(struct table *t, struct table_index *i, struct key key);
bool index_get(struct table *t, struct table_index *i, struct key key, int64_t *rid);

// What writing somewhere into `bytes` of a B-tree adds to the transaction's dirty pages, as an expected value.
size_t dirty_estimate(double *dirty_pages, int64_t bytes);

// --- keys ---
// Whether documents with one _id have one shard key: {_id: 1} or {_id: "hashed"}; or no shard key at all.
bool shard_key_determines_id(const bson_t *pattern);
// A bound that stands for everything becomes len 0: MinKey in every field as a lower one, MaxKey as an upper one.
void shard_key_normalize_range(const bson_t *pattern, struct key *min, struct key *max);

#endif
