// See slab.h.
#include "common/store/files/slab.h"

#include <stdint.h>
#include <sys/mman.h>

#include "common/base/memory.h"

enum { SMALL_SLABS = 4 };

void *slab_map(size_t owned) {
  // Twice the size is mapped, because a huge page must be aligned.
  uint8_t *mapped = mmap(NULL, 2 * (size_t)SLAB_BYTES, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  if (mapped == MAP_FAILED) memory_exhausted(SLAB_BYTES);
  size_t before = -(uintptr_t)mapped % SLAB_BYTES;
  if (before) (void)munmap(mapped, before);
  (void)munmap(mapped + before + SLAB_BYTES, SLAB_BYTES - before);
  (void)madvise(mapped + before, SLAB_BYTES, owned < SMALL_SLABS ? MADV_NOHUGEPAGE : MADV_HUGEPAGE);
  return mapped + before;
}

void slab_unmap(void *slab) {
  (void)munmap(slab, SLAB_BYTES);
}
