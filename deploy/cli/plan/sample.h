// Summarizes the documents of a collection in bounded memory.
//
// The sample keeps a row for every document until it is full, so the figures for a small collection are exact. It then
// keeps each document with a probability that grows with the document's size. From that point on, it also feeds the
// sketches and keeps the newest documents separately.
//
// The newest documents stand for future inserts. Their order comes from the ObjectIds in _id, or else from a date field
// with a name such as createdAt or ts, or else from the file.
#ifndef SHARDLET_LAUNCHER_PLAN_SAMPLE_H
#define SHARDLET_LAUNCHER_PLAN_SAMPLE_H

#include "deploy/cli/plan/fields.h"
#include "deploy/cli/plan/sketch.h"

enum { MAX_SKETCHES = 48 };

struct row {
  uint32_t offset, size; // of the row in its store, and of the document
  uint32_t id_seconds, clock_seconds;
  float weight, priority;
  uint64_t position; // in the dump
};

struct row_store {
  struct buf bytes;
  struct row *rows;
  size_t n, cap;
};

struct sample {
  struct fields fields;
  size_t max_bytes; // of the rows
  int64_t documents, bytes;
  int64_t present[MAX_FIELDS]; // the number of documents that have each field
  int64_t arrays[MAX_FIELDS];  // the number of documents that have an array in each field
  field_set dates;             // the fields that have a date in some document
  bool has_own_ids;

  struct row_store kept, newest;
  double threshold; // the lowest priority that is kept; 0 while all documents are kept
  enum { ORDER_OF_FILE, ORDER_OF_IDS, ORDER_OF_CLOCK } order; // the source of the order of insertion
  uint64_t newest_from;                                       // the lowest age in `newest`
  struct {
    field_set fields;
    struct sketch *sketch;
  } sketches[MAX_SKETCHES];
  size_t n_sketches;
};

// The caller adds fields and sketches before the first document. It may add more while `threshold` is 0.
void sample_init(struct sample *s, struct arena *a, size_t max_bytes); // The arena frees the sample's memory.
void sample_want_sketch(struct sample *s, field_set fields);
// Adds a document of `len` bytes that stands for a stored document of `size` bytes.
void sample_add(struct sample *s, const uint8_t *doc, size_t len, size_t size);
const struct sketch *sample_sketch(const struct sample *s, field_set fields); // Returns NULL if there is none.
bool sample_is_time(const struct sample *s, int field); // Judges a field by its type and its name.

struct sampled_document {
  const uint8_t *row;
  double documents, bytes; // the part of the collection that it represents; 0 if it is only among the newest
  double time;             // the share of the collection that was inserted earlier
  bool is_newest;
};

// Returns the sampled and the newest documents in the order of insertion. Ends the sampling.
struct sampled_document *sample_finish(struct sample *s, struct arena *a, size_t *n);

#endif
