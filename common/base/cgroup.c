// See cgroup.h. uv_get_constrained_memory() is not used, because libuv 1.44 reads only cgroup v1.
#include "common/base/cgroup.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

// Returns the limit of the group in a directory, or UINT64_MAX.
typedef uint64_t limit_reader(const char *directory);

static uint64_t lower(uint64_t x, uint64_t y) {
  return x < y ? x : y;
}

// Returns the number in a column of a file. Returns UINT64_MAX if the file is missing or the column is "max" or -1.
static uint64_t read_number(const char *directory, const char *name, int column) {
  char path[PATH_MAX], text[64];
  (void)snprintf(path, sizeof path, "%s/%s", directory, name);
  FILE *f = fopen(path, "re");
  const char *at = f ? fgets(text, sizeof text, f) : NULL;
  for (; at && column; column--) at = strchr(at + 1, ' ');
  long long number = at ? strtoll(at, NULL, 10) : 0;
  if (f) (void)fclose(f);
  return number > 0 ? (uint64_t)number : UINT64_MAX;
}

static uint64_t lowest_of_ancestors(const char *root, const char *group, limit_reader *read_limit) {
  char directory[PATH_MAX];
  (void)snprintf(directory, sizeof directory, "%s%s", root, group);
  uint64_t limit = read_limit(directory);
  for (char *slash; (slash = strrchr(directory + strlen(root), '/'));) {
    *slash = 0;
    limit = lower(limit, read_limit(directory));
  }
  return limit;
}

static uint64_t lowest_limit(const char *controller, limit_reader *read_v1, limit_reader *read_v2) {
  uint64_t limit = UINT64_MAX;
  FILE *f = fopen("/proc/self/cgroup", "re");
  char line[4096], v1_root[64];
  (void)snprintf(v1_root, sizeof v1_root, "/sys/fs/cgroup/%s", controller);
  while (f && fgets(line, sizeof line, f)) { // "id:controller,controller:group"; version 2 names no controller
    line[strcspn(line, "\n")] = 0;
    char *group = line;
    (void)strsep(&group, ":");
    char *names = strsep(&group, ":");
    if (!group) continue;
    if (!*names) limit = lower(limit, lowest_of_ancestors("/sys/fs/cgroup", group, read_v2));
    for (const char *name; (name = strsep(&names, ","));) {
      if (strcmp(name, controller) == 0) limit = lower(limit, lowest_of_ancestors(v1_root, group, read_v1));
    }
  }
  if (f) (void)fclose(f);
  return limit;
}

static uint64_t memory_v1(const char *directory) {
  return read_number(directory, "memory.limit_in_bytes", 0);
}

static uint64_t memory_v2(const char *directory) {
  return read_number(directory, "memory.max", 0);
}

uint64_t cgroup_memory_bytes(void) {
  return lowest_limit("memory", memory_v1, memory_v2);
}

// Subtracts the two rows of memory.stat that cannot be evicted from the limit. Their names end with a space.
static uint64_t free_bytes(const char *directory, uint64_t limit, const char *anonymous, const char *shared) {
  enum { UNLIMITED_BITS = 60 }; // version 1 reports a huge number instead of "max"
  if (limit >> UNLIMITED_BITS) return UINT64_MAX;
  char path[PATH_MAX], line[128];
  (void)snprintf(path, sizeof path, "%s/memory.stat", directory);
  FILE *f = fopen(path, "re");
  while (f && fgets(line, sizeof line, f)) {
    if (strncmp(line, anonymous, strlen(anonymous)) == 0 || strncmp(line, shared, strlen(shared)) == 0)
      limit -= lower(limit, strtoull(line + strcspn(line, " "), NULL, 10));
  }
  if (f) (void)fclose(f);
  return limit;
}

static uint64_t free_v1(const char *directory) {
  return free_bytes(directory, memory_v1(directory), "total_rss ", "total_shmem ");
}

static uint64_t free_v2(const char *directory) {
  return free_bytes(directory, memory_v2(directory), "anon ", "shmem ");
}

uint64_t cgroup_free_bytes(void) {
  return lowest_limit("memory", free_v1, free_v2);
}

static uint64_t processors_of(uint64_t quota, uint64_t period) {
  return quota == UINT64_MAX ? UINT64_MAX : quota / period;
}

static uint64_t processors_v1(const char *directory) {
  return processors_of(read_number(directory, "cpu.cfs_quota_us", 0), read_number(directory, "cpu.cfs_period_us", 0));
}

static uint64_t processors_v2(const char *directory) {
  return processors_of(read_number(directory, "cpu.max", 0), read_number(directory, "cpu.max", 1));
}

uint64_t cgroup_processors(void) {
  return lowest_limit("cpu", processors_v1, processors_v2);
}
