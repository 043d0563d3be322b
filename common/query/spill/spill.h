// Spilling: sorts, groups and windows write the data that exceeds their memory limit to temporary files.
//
// The query layer does not use files or threads. The caller provides the disk (service/aggregation/spill_files.h).
// Waiting for the disk lets other fibers run, so it happens only where the budget may yield (net/loop/work.h).
#ifndef SHARDLET_QUERY_SPILL_H
#define SHARDLET_QUERY_SPILL_H

#include "common/base/budget.h"

enum { SPILL_MEMORY_BYTES = 100 * 1024 * 1024, SPILL_NO_FILE = -1 };

struct spill_transfer {
  int *file; // if it is SPILL_NO_FILE, a file is created
  bool write;
  uint64_t at;
  uint8_t *bytes;
  size_t len;
};

struct spill_disk {
  // Reads or writes all bytes of the transfer. May yield. Fails with OutOfDiskSpace, FileStreamFailed or the error that
  // has ended the operation.
  bool (*transfer)(const struct spill_disk *d, struct budget *b, const struct spill_transfer *t, struct error *err);
  void (*close)(const struct spill_disk *d, int file); // also deletes the file; never yields
};

enum spill_kind { SPILL_SORT, SPILL_GROUP, SPILL_WINDOW, SPILL_KINDS };

// A command's limits for spilling. A zeroed struct allows SPILL_MEMORY_BYTES of memory and no disk.
struct spill_options {
  const struct spill_disk *disk;
  int64_t memory[SPILL_KINDS]; // bytes
};

// One stage's limits for spilling, and its statistics.
struct spill {
  const char *who;               // the stage's name, such as "$group"
  const struct spill_disk *disk; // NULL if spilling is not allowed
  size_t memory;
  struct budget *budget;
  int64_t spills, bytes; // the number of spills, and the bytes written
};

struct spill spill_of(const struct spill_options *o, enum spill_kind kind, const char *who, struct budget *b);
// Notes that the memory limit is exceeded. Fails with QueryExceededMemoryLimitNoDiskUseAllowed if there is no disk.
[[nodiscard]] bool spill_begin(struct spill *s, struct error *err);
// How much is read or written at a time.
size_t spill_block_bytes(const struct spill *s);

#endif
