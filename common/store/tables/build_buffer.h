// Index rows that a build holds in memory, so that it can insert them in key order. No function here yields.
//
// Each slice of the build adds one sorted run, and taking rows merges the runs. No call therefore sorts more than the
// rows of one slice. Only the event loop's thread may use a buffer, but any thread may prepare a run.
#ifndef SHARDLET_STORE_BUILD_BUFFER_H
#define SHARDLET_STORE_BUILD_BUFFER_H

#include "common/bson/index_keys.h"

struct build_run {  // zero-initialized; the fields are private
  struct key *keys; // in ascending order of their record ids
  int64_t *rids;
  size_t rows, cap_keys, cap_rids;
  size_t key_bytes, doc_bytes;
  uint8_t *sorted;
};

// Adds the rows of a document of `doc_bytes`. Record ids must ascend. The keys must stay valid until build_run_sort().
void build_run_add(struct build_run *r, const struct index_keys *keys, int64_t rid, size_t doc_bytes);
void build_run_sort(struct build_run *r); // Sorts and copies the rows. No rows may be added afterwards.
void build_run_free(struct build_run *r);

struct build_buffer;

struct build_buffer *build_buffer_new(void);
void build_buffer_free(struct build_buffer *b); // Accepts NULL.

// Adds the rows of a document of `doc_bytes`. The keys must stay valid until build_buffer_end_run().
void build_buffer_add(struct build_buffer *b, const struct index_keys *keys, int64_t rid, size_t doc_bytes);
// Sorts and copies the rows that were added since the last call.
void build_buffer_end_run(struct build_buffer *b);
// Copies the rows of a sorted run.
void build_buffer_add_run(struct build_buffer *b, const struct build_run *r);
// Lets a compute thread merge the runs ahead of build_buffer_take(). If a run is added afterwards, its rows can follow
// higher rows that were already merged.
void build_buffer_merge_ahead(struct build_buffer *b);
// Makes build_buffer_take() omit all present and future rows of a document.
void build_buffer_omit(struct build_buffer *b, int64_t rid);
// Removes the lowest row, which must exist and belong to an ended run. Returns false if the row is omitted. The key is
// valid until the buffer is freed.
bool build_buffer_take(struct build_buffer *b, struct key *key, int64_t *rid);
// Returns the number of rows that have not been taken, including the omitted ones.
size_t build_buffer_rows(const struct build_buffer *b);

// Taking rows releases no memory, so these two results change only when rows are added or a buffer is freed.
//
// Returns true if the buffer, or all buffers together, are so large that this one should be emptied and freed.
bool build_buffer_is_large(const struct build_buffer *b);
// Returns true if no more rows may be added. `b` is NULL for a buffer that has not been created yet.
bool build_buffer_is_full(const struct build_buffer *b);

#endif
