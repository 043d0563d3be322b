// The sizes of large buffers, which shrink in a small container. The shares leave room for the four daemons of the
// default cluster, because a daemon cannot know how many others run in its container. Caches outlive their commands, so
// they add up with any number of daemons. They therefore also follow the memory that is still free (memory_spare()).
#ifndef SHARDLET_BASE_MEMORY_SHARES_H
#define SHARDLET_BASE_MEMORY_SHARES_H

#include <stddef.h>
#include <stdint.h>

struct error;

// Both functions return at most `usual`, which is the size in bytes for a machine with enough memory.

// Returns the size of a buffer that can be written out or discarded, such as the memory of a sort.
size_t memory_for_buffer(size_t usual);
// Returns the size at which a batch of documents is full, such as that of a cursor or of a write to a shard.
size_t memory_for_batch(size_t usual);

// The bytes that all caches in the container or on the machine may still take. A negative number asks them to return memory.
struct spare_memory {
  int64_t usual; // for the usual size of a cache; it leaves a quarter of the memory free, or 512 MiB if that is less
  int64_t extra; // for growth that only saves time; it leaves half of the memory free, or 2 GiB if that is less
};
// Measures the spare memory. It reads several files, so call it only once for each megabyte that a cache takes, or on a timer.
struct spare_memory memory_spare(void);

// Announces that the current command accumulates documents. Such a command checks the free memory of a small container
// from 1 MB on instead of 8 MB, because several of them can fill the container together.
void memory_accumulates(void);

// The copies of a command or statement that a router makes before it has sent it.
enum { FORWARDED_COPIES = 3 };
// Fails with ExceededMemoryLimit if a small container has no room for this number of further copies of a message or
// document. Call it before work that cannot stop at a memory check, such as applying a write. It does not yield, and it
// accepts small sizes at once.
[[nodiscard]] bool memory_admits(size_t bytes, unsigned copies, struct error *err);

// Makes the allocator return freed memory to the system early if memory is scarce. Call it when the process starts.
void memory_adapt_allocator(void);
// Makes the allocator keep enough free memory for the copies of a full batch. Their page faults would otherwise cost more
// than the rest of a dump. Does nothing without extra memory. Returns true if the caller should call malloc_trim() later,
// which a small container does not need.
bool memory_keep_batches(void);

#endif
