// The limits that Linux control groups set for this process. Versions 1 and 2 are supported.
#ifndef SHARDLET_BASE_CGROUP_H
#define SHARDLET_BASE_CGROUP_H

#include <stdint.h>

// Both functions return the lowest limit of the process's group and its ancestors, or UINT64_MAX if there is none.
uint64_t cgroup_memory_bytes(void);
uint64_t cgroup_processors(void); // The quota is rounded down, so the result can be 0.

// Returns the bytes that the processes of the group can still allocate together, or UINT64_MAX if there is no limit.
// Cached files count as free, because the kernel can evict them. The function reads several files.
uint64_t cgroup_free_bytes(void);

#endif
