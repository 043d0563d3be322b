// Blocks of memory that come directly from the system and return to it when they are freed.
#ifndef SHARDLET_STORE_SLAB_H
#define SHARDLET_STORE_SLAB_H

#include <stddef.h>

enum { SLAB_BYTES = 2 << 20 }; // the size of a huge page

// Returns SLAB_BYTES of zeros, and never NULL. `owned` is the number of slabs that the caller already has. The first
// ones use ordinary pages, so that a small load takes little memory. The later ones use huge pages if the system has
// them, which makes random access faster.
void *slab_map(size_t owned);
void slab_unmap(void *slab);

#endif
