// See memory_shares.h.
#include "common/base/memory_shares.h"

#include <malloc.h>
#include <stdlib.h>

#include "common/base/memory.h"

enum {
  IDLE_BYTES = 48 << 20, // for the daemons themselves
  LEAST_BYTES = 1 << 20,
  BUFFER_DIVISOR = 8,
  BATCH_DIVISOR = 24, // a batch exists several times on its way from a shard through the router
};

static size_t share(size_t divisor, size_t usual) {
  static _Thread_local uint64_t memory;
  if (!memory) memory = memory_of_process();
  uint64_t bytes = memory > IDLE_BYTES ? (memory - IDLE_BYTES) / divisor : 0;
  if (bytes < LEAST_BYTES) bytes = LEAST_BYTES;
  return bytes < usual ? (size_t)bytes : usual;
}

size_t memory_for_buffer(size_t usual) {
  return share(BUFFER_DIVISOR, usual);
}

size_t memory_for_batch(size_t usual) {
  return share(BATCH_DIVISOR, usual);
}

// By default, glibc raises both thresholds after large blocks are freed, and each daemon then keeps tens of megabytes.
void memory_adapt_allocator(void) {
  enum { SCARCE_BYTES = 304 << 20, THRESHOLD_BYTES = 256 << 10 };
  if (memory_of_process() >= SCARCE_BYTES) return;
  (void)mallopt(M_MMAP_THRESHOLD, THRESHOLD_BYTES);
  (void)mallopt(M_TRIM_THRESHOLD, THRESHOLD_BYTES);
}

// Freeing a mapped block raises glibc's trim threshold to twice its size, but only if it is smaller than 32 MiB.
bool memory_keep_batches(void) {
  enum { BLOCK_BYTES = 31 << 20 };
  if (memory_for_batch(BLOCK_BYTES) < BLOCK_BYTES) return false;
  void *volatile block = malloc(BLOCK_BYTES); // may be NULL
  free(block);
  return true;
}
