// Reading documents by _id, by index range or by collection scan, across the files of a collection. No function here
// yields.
//
// No SQLite statement may stay active across a yield, so call scan_save() first. It stores the position as a key and a
// record id, and the next scan_next() seeks to it. A scan is not a snapshot, and returns each row in its state at the
// time of the read. It does not return a document whose key has moved to a position that the scan has passed. It never
// misses a document whose key stays the same throughout.
//
// If files are merged during a scan, the scan continues on the rows that the old files had at the time of the merge. It
// reads each document from its current file, and reports that file in the row. The caller can therefore write to the
// document in the same step. A document that changes after the merge can appear at the position of its old key.
#ifndef SHARDLET_STORE_SCAN_H
#define SHARDLET_STORE_SCAN_H

#include "common/query/match/bounds.h"
#include "common/store/store.h"

struct scan;
struct sieve;        // common/query/match/bounds_checker.h
struct key_traits;   // common/bson/key_fields.h
struct field_subset; // common/bson/field_subset.h

struct scan_spec {
  const struct index *index;      // NULL scans the documents in insertion order
  const struct key_range *ranges; // ascending, disjoint ranges of index keys; n_ranges 0 = all keys
  size_t n_ranges;
  bool backward;
  bool by_order;             // merge the files by key or record id, instead of reading one after another
  uint32_t only_file;        // 0 = all active files; otherwise only this file, even if it is staged
  const struct sieve *sieve; // a bounds checker that must outlive the scan; NULL accepts all keys in the ranges
  bool every_key;            // return a row for each key of a multikey document
  // If this is not NULL, a document may end after the first occurrences of these fields. That saves reading the rest of
  // a large one, but costs time for small ones. It must outlive the scan.
  const struct field_subset *fields;
};

struct scan_row {
  uint32_t file;
  int64_t rid;
  struct key key; // the index key, with length 0 in a collection scan; valid until the next call
  // The traits of the index in the row's file, valid until the next call. If it is NULL, the caller must read the
  // document instead of relying on the key.
  const struct key_traits *traits;
  bool sifted; // the bounds checker rejected this key; it is returned only so that the caller can yield
};

struct scan *scan_open(struct arena *a, struct collection *c, const struct scan_spec *spec);
// Advances to the next row. Returns false with err->code 0 at the end. Fails with QueryPlanKilled (175) if the
// collection, the index or a needed file has been dropped. Unless every_key is set, a multikey index returns a document
// once per file.
[[nodiscard]] bool scan_next(struct scan *s, struct scan_row *row, struct error *err);
// Returns the row's document, which is valid until the next call. Returns NULL if the document has been deleted since
// the row was read, which can happen in index scans and after a merge.
const bson_t *scan_document(struct scan *s, const struct scan_row *row);
// Allows an index scan to skip the rows before `to`, or the rows from `to` on in a backward scan. The last returned row
// must be one of them.
void scan_skip(struct scan *s, struct key to);
// Sets every_key of a scan that has not returned a row yet.
void scan_every_key(struct scan *s);
void scan_save(struct scan *s);
void scan_close(struct scan *s); // Freeing the scan's arena also closes it.
int64_t scan_keys_examined(const struct scan *s);
int64_t scan_seeks(const struct scan *s);
// Adds the traits that the index has in each file to *to.
void collection_index_traits(const struct collection *c, const struct index *i, struct key_traits *to);

// Finds a document by _id in the active files, using the _id index or the ids file. Returns false if there is none. An
// _id is unique within a shard's part of a collection, unless collection_id_is_unique() is false.
bool store_find_id(struct collection *c, struct arena *a, const bson_value_t *id, uint32_t *file, int64_t *rid,
                   const bson_t **doc);
// Finds a document by its file and record id.
bool store_find_rid(struct collection *c, struct arena *a, uint32_t file, int64_t rid, const bson_t **doc);
// Returns true, and the document's location, if the unique index contains the key.
bool store_find_unique(struct collection *c, const struct index *i, struct key key, uint32_t *file, int64_t *rid);

#endif
