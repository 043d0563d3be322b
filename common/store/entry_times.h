// The times of the operations in a log entry. No function here yields.
//
// An operation is a run of changes that MongoDB logs as one oplog entry. A log entry contains many operations, because an
// entry for each would slow down bulk writes. Its field `starts` has the number of each operation's first change, as
// little-endian 32-bit integers. The operations have consecutive times, and the last one has the entry's `ts`. Earlier
// changes belong to the first operation.
//
// local.oplog.rs, change streams and snapshots all use these times. Releases before 0.7 ignore the field. The events of an
// entry without it share one time, so the resume tokens of those releases keep their meaning.
#ifndef SHARDLET_STORE_ENTRY_TIMES_H
#define SHARDLET_STORE_ENTRY_TIMES_H

#include "common/store/change.h"

struct entry_times {
  uint64_t time;       // the time of the current operation
  const uint8_t *next; // the start of the next operation, which points into the entry
  uint32_t left;       // the number of operations that follow
};

// Returns a reader that is at the entry's first operation. An entry without `starts` counts as one operation.
struct entry_times entry_times_of(const bson_t *entry);
// Advances to the change `number`, which counts from 0 and must not decrease, and returns its time.
uint64_t entry_times_advance(struct entry_times *t, uint32_t number);

#endif
