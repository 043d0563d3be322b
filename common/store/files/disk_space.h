// The handling of a full disk, which neither ends the process nor loses data:
//
// 1. A member that finds its disk full accepts no more changes (repl/full_disk.h).
// 2. The store keeps its transactions open while their commits may not fit. It can be read meanwhile.
// 3. If a write still meets the full disk, its thread retries until it succeeds, because SQLite would otherwise roll
//    back acknowledged changes. If that thread is the event loop's, the member does not respond meanwhile.
#ifndef SHARDLET_STORE_DISK_SPACE_H
#define SHARDLET_STORE_DISK_SPACE_H

#include <stdint.h>

// Returns the free bytes of the path's file system, or UINT64_MAX if they are unknown. If few inodes are free, it returns
// at most 1 MiB for each, so that every threshold of free space also applies to inodes.
uint64_t room_left(const char *path);
// Repeats attempt(arg) until it returns 0 or fails for another reason than a full disk. Returns its last result.
[[nodiscard]] int room_await(const char *path, int (*attempt)(void *arg), void *arg);

// maintenance.c implements the following functions.
struct store;
enum { LEAST_FREE_BYTES = 64 << 20 };  // with less free space, a primary rejects writes
enum { DELETE_FREE_BYTES = 16 << 20 }; // the same limit for deletes, which leaves room for a drop
enum { FULL_BYTES = 8 << 20 };
// Returns true if less than FULL_BYTES would be free after the store's commits. The measurement can be 10 ms old.
bool store_is_full(struct store *s);
bool store_may_commit(struct store *s); // Measures the free space now, and returns true if the open transactions fit.

#endif
