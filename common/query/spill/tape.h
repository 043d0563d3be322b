// Records, each a key and a value, one behind the other in a temporary file. Reading and writing may yield (spill.h).
#ifndef SHARDLET_QUERY_TAPE_H
#define SHARDLET_QUERY_TAPE_H

#include "common/base/buf.h"
#include "common/bson/key.h"
#include "common/query/spill/spill.h"

struct tape {
  struct spill *spill;
  int file;
  uint64_t written; // bytes in the file
  struct buf tail;  // whole records behind them
};

struct tape_record {
  struct key key, value;
};

struct tape tape_empty(struct spill *s); // which has a disk by the time anything is added
void tape_clear(struct tape *t);         // frees all; it is empty again
uint64_t tape_end(const struct tape *t); // where the next record will begin
bool tape_add(struct tape *t, struct tape_record r, struct error *err);

struct tape_reader {
  struct tape *tape;
  uint64_t at, end;  // the records that are left
  struct buf buffer; // the caller's to free
  uint64_t buffer_at;
};

// The next one, while at < end; valid until the next call.
bool tape_read(struct tape_reader *r, struct tape_record *out, struct error *err);

#endif
