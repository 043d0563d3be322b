// A sequence of records in a temporary file. Each record has a key and a value. Reading and writing may yield
// (spill.h).
#ifndef SHARDLET_QUERY_TAPE_H
#define SHARDLET_QUERY_TAPE_H

#include "common/base/buf.h"
#include "common/bson/key.h"
#include "common/query/spill/spill.h"

struct tape {
  struct spill *spill;
  int file;
  uint64_t written; // bytes in the file
  struct buf tail;  // the complete records that are not written yet
};

struct tape_record {
  struct key key, value;
};

struct tape tape_empty(struct spill *s); // `s` must have a disk before anything is added.
void tape_clear(struct tape *t);         // Frees everything, and leaves the tape empty.
uint64_t tape_end(const struct tape *t); // where the next record will begin
[[nodiscard]] bool tape_add(struct tape *t, struct tape_record r, struct error *err);

struct tape_reader {
  struct tape *tape;
  uint64_t at, end;  // the offsets of the remaining records
  struct buf buffer; // the caller must free it
  uint64_t buffer_at;
};

// Reads the next record, which is valid until the next call. Call it only while at < end.
[[nodiscard]] bool tape_read(struct tape_reader *r, struct tape_record *out, struct error *err);

#endif
