// Limits the memory that a daemon's cursors hold between their batches, such as sorted documents, groups and the
// batches of shards.
//
// A cursor fails if it would raise the total above the limit. A cursor that has grown only slightly since its last
// batch never fails, and neither does a small one.
#ifndef SHARDLET_SERVICE_CURSOR_MEMORY_H
#define SHARDLET_SERVICE_CURSOR_MEMORY_H

#include "common/service/parameters/parameters.h"

struct cursor_memory {
  int64_t limit_mb; // parameter idleCursorMemoryLimitMB
  size_t bytes;
};

// Declares idleCursorMemoryLimitMB and commandMemoryLimitMB, whose defaults depend on the memory of the process.
void cursor_memory_init(struct cursor_memory *m, struct parameters *p);
// Records that a cursor becomes idle and holds `bytes`. *booked is the amount already recorded for this cursor, which
// is 0 at first. Fails with ExceededMemoryLimit, and the caller must then close the cursor.
[[nodiscard]] bool cursor_memory_book(struct cursor_memory *m, size_t *booked, size_t bytes, struct error *err);
void cursor_memory_release(struct cursor_memory *m, size_t booked);

#endif
