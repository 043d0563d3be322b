// The progress of an index build's slices (change_index_build()) in a file. The primary uses it to pace them.
//
// The primary may propose several slices at once, each from where it expects the previous one to end. If documents are
// inserted in between, that slice ends earlier and leaves a gap. The progress then stops at the gap, and the next
// slices begin there.
#ifndef SHARDLET_STORE_BUILD_PROGRESS_H
#define SHARDLET_STORE_BUILD_PROGRESS_H

#include "common/store/store.h"

enum { BUILD_WRITE_ROWS = 2000 }; // A slice of zero documents writes at most this many buffered rows.

struct build_progress {
  int64_t up_to;        // invariant: all documents up to this rid have their keys in the index or in its buffer
  bool read_all;        // the same holds for all other documents
  bool done;            // all keys are in the index
  size_t rows_to_write; // buffered rows that should be written before more documents are read
  bool duplicate;
  int64_t duplicate_rid; // the document with the duplicate key, or 0 if it is unknown
  int32_t failed;        // the error code of index_keys_of() if a document's keys could not be computed, or 0
};

// Returns NULL if the file has no such index. The result is valid until the caller yields.
const struct build_progress *build_progress_of(const struct range_file *f, uint32_t index_id);
// Returns whether the index lacks keys in the file or has met a duplicate key there, also one from a write after the last
// slice. The next slice reports such a duplicate in its progress.
bool build_needs_slice(const struct range_file *f, uint32_t index_id);
// Moves *rid to the end of a slice of *n documents that follow it. Lowers *n if so many documents would take long to
// index. Returns false, and changes neither, if the file ends within the slice.
bool build_slice_end(const struct range_file *f, int32_t *n, int64_t *rid);

#endif
