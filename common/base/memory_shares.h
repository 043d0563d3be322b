// The sizes of large buffers, which shrink in a small container. The shares leave room for the four daemons of the
// default cluster, because a daemon cannot know how many others run in its container.
#ifndef SHARDLET_BASE_MEMORY_SHARES_H
#define SHARDLET_BASE_MEMORY_SHARES_H

#include <stddef.h>

// Both functions return at most `usual`, which is the size in bytes for a machine with enough memory.

// Returns the size of a buffer that can be written out or discarded, such as the memory of a sort.
size_t memory_for_buffer(size_t usual);
// Returns the size at which a cursor's batch is full.
size_t memory_for_batch(size_t usual);

// Announces that the current command accumulates documents. Such a command checks the free memory of a small container
// from 1 MB on instead of 8 MB, because several of them can fill the container together.
void memory_accumulates(void);

// Makes the allocator return freed memory to the system early if memory is scarce. Call it when the process starts.
void memory_adapt_allocator(void);

#endif
