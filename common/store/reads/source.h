// One ordered stream of a scan: the documents of a file, one of its indexes, or the ids file.
//
// A source holds a statement while it is positioned on a row. Saving returns the statement and keeps the position as
// (key, file, rid), and the next step seeks to that position.
#ifndef SHARDLET_STORE_SOURCE_H
#define SHARDLET_STORE_SOURCE_H

#include "common/base/buf.h"
#include "common/base/id_set.h"
#include "common/store/internal.h"
#include "common/store/tables/index_reader.h"

struct source {
  struct scan *scan;
  struct store_file *file;    // NULL = the source reads the ids file
  sqlite3_stmt *stmt;         // NULL = the source is not positioned on a row
  struct db *pinned;          // the database of stmt
  struct index_reader reader; // with stmt, if the source is an index of a file
  size_t range;               // the number of the current range, counted in the scan's direction
  bool ended;
  // The current row.
  struct key key; // belongs to the statement or the pending rows
  uint32_t file_id;
  int64_t rid;
  const struct key_traits *traits;
  bool sifted;     // the bounds checker has rejected the row
  struct buf leap; // the key to which the next step then skips
  // If `placed` is set, a source without a statement continues after (at_key, at_file, at_rid).
  bool placed;
  bool parked; // see source_park()
  struct buf at_key;
  uint32_t at_file;
  int64_t at_rid;
  struct id_set seen; // for a multikey index, the documents that have been returned
  int64_t given;      // for the ids file, the record id of the last returned row; see wanted_id()
};

struct scan {
  struct store *store;
  struct arena *arena;
  struct collection *collection;
  struct collection_core *core;
  bool indexed, backward, every_key, closed;
  bool ordered, by_order; // The caller needs the order, and the sources are merged for it.
  const struct sieve *sieve;
  const struct field_subset *fields;
  uint32_t index_id, only_file;
  struct key_range *ranges;
  size_t n_ranges;
  struct source *sources;
  size_t n_sources;
  struct source **heap; // with by_order, the sources that have a row; the next one is first
  size_t n_heap;
  bool heap_ready;
  size_t at; // without by_order, the source that is being read
  // The last document that was fetched. If doc_file is set, the scan holds doc_stmt and pins the file.
  struct store_file *doc_file;
  sqlite3_stmt *doc_stmt;
  sqlite3_blob *doc_blob; // replaces the statement after several fetches from the same file; may be NULL
  int64_t doc_rid;
  struct key doc_bytes; // in the statement's row or in doc_copy
  struct buf doc_copy;
  int fetches; // the number of fetches from doc_file that have used the statement
  bson_t *doc;
  struct follower *follower; // relocation.h; NULL = the scan does not follow relocations
  int64_t keys, seeks;
  bool unread; // a document's file could not be opened, which the next step reports
  bool listed; // the scan is in the store's list of active scans
  struct scan *next, *prev;
};

enum step { STEP_ROW, STEP_END, STEP_KILLED };

[[nodiscard]] enum step source_next(struct source *s, struct error *err);
// Saves the position after the current row, or before it if `pending` is set.
void source_save(struct source *s, bool pending);
// Lets the file be closed while the source waits in the heap of an ordered scan. `key` and `rid` remain as a lower bound
// of its next row. source_next() reads that row again.
void source_park(struct source *s);
// Makes the source continue at or after this key, or before it in a backward scan.
void source_skip(struct source *s, struct key to);
void source_free(struct source *s);
int source_compare(const struct source *a,
                   const struct source *b); // Compares their current rows in the scan's direction.

// --- scan_fetch.c ---
bool scan_includes(const struct scan *s, const struct range_file *f);
// Returns the file with this id if the scan may read it, and NULL otherwise. The scan may read the files that it
// selected when it was opened, and those into which they were merged.
struct store_file *scan_file(const struct scan *s, uint32_t id);
// Fetches the document unless it is already the current one. Returns false if it does not exist.
bool scan_fetch(struct scan *s, struct store_file *f, int64_t rid);
void scan_release_document(struct scan *s); // Releases the current document, if there is one.
void scan_activate(struct scan *s);

#endif
