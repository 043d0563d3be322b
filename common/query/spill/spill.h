// What sorts, groups and windows do with more than they may keep in memory: they write it to temporary files.
//
// The query layer does not use files or threads. The caller provides the disk (service/aggregation/spill_files.h).
// Waiting for the disk lets others run, so it is done only where the budget may yield (net/loop/work.h).
#ifndef SHARDLET_QUERY_SPILL_H
#define SHARDLET_QUERY_SPILL_H

#include "common/base/budget.h"

enum { SPILL_MEMORY_BYTES = 100 * 1024 * 1024, SPILL_NO_FILE = -1 };

struct spill_transfer {
  int *file; // SPILL_NO_FILE: one is made
  bool write;
  uint64_t at;
  uint8_t *bytes;
  size_t len;
};

struct spill_disk {
  // Reads or writes all of it. May yield. err: OutOfDiskSpace, FileStreamFailed, or what ended the operation.
  bool (*transfer)(const struct spill_disk *d, struct budget *b, const struct spill_transfer *t, struct error *err);
  void (*close)(const struct spill_disk *d, int file); // with which the file is gone; never yields
};

enum spill_kind { SPILL_SORT, SPILL_GROUP, SPILL_WINDOW, SPILL_KINDS };

// What a command may do. All zero: SPILL_MEMORY_BYTES and no disk.
struct spill_options {
  const struct spill_disk *disk;
  int64_t memory[SPILL_KINDS]; // bytes
};

// What one stage may do, and has done.
struct spill {
  const char *who;               // "$group"
  const struct spill_disk *disk; // NULL: not allowed
  size_t memory;
  struct budget *budget;
  int64_t spills, bytes; // how often its memory ran over, and how much was written
};

struct spill spill_of(const struct spill_options *o, enum spill_kind kind, const char *who, struct budget *b);
// The memory has run over. err QueryExceededMemoryLimitNoDiskUseAllowed: there is no disk.
bool spill_begin(struct spill *s, struct error *err);
// How much is read or written at a time.
size_t spill_block_bytes(const struct spill *s);

#endif
