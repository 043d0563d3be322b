// What a daemon's cursors hold between their batches: sorted documents, groups, the shards' batches.
//
// Together they have a limit. A cursor that would pass it fails; one that holds little never does, nor one that holds
// hardly more than it did.
#ifndef SHARDLET_SERVICE_CURSOR_MEMORY_H
#define SHARDLET_SERVICE_CURSOR_MEMORY_H

#include "common/service/parameters/parameters.h"

struct cursor_memory {
  int64_t limit_mb; // parameter idleCursorMemoryLimitMB
  size_t bytes;
};

// Declares idleCursorMemoryLimitMB and commandMemoryLimitMB, whose defaults depend on the memory of the process.
void cursor_memory_init(struct cursor_memory *m, struct parameters *p);
// A cursor goes to rest with so much. *booked is the cursor's, 0 at first. err ExceededMemoryLimit: it has to end.
bool cursor_memory_book(struct cursor_memory *m, size_t *booked, size_t bytes, struct error *err);
void cursor_memory_release(struct cursor_memory *m, size_t booked);

#endif
