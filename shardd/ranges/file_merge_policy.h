// Chooses the range files of a collection that are worth merging, as a pure function of their sizes. Each file adds
// about 6 us to every probe of a secondary index.
#ifndef SHARDLET_SHARDD_FILE_MERGE_POLICY_H
#define SHARDLET_SHARDD_FILE_MERGE_POLICY_H

#include <stddef.h>
#include <stdint.h>

// The limit for one merge. The entry that replaces the files is applied in one step, which takes a few milliseconds.
enum { MERGE_MAX_FILES = 64 };

struct mergeable { // an active file; an array of them is in shard key order
  uint32_t file;
  int64_t bytes;
  bool excluded; // it overlaps a range that is migrating or awaits deletion
};

struct merge_run {
  uint32_t files[MERGE_MAX_FILES];
  size_t n;
  int64_t bytes;
};

// Chooses a run of at least two adjacent small files with at most twice `target` bytes in total. A file is small if it
// is below `target` bytes and not excluded, and other files between small ones are ignored. The run with the most files
// wins, and then the one with the fewest bytes. Returns false if there is no run.
// No file may have more than half of its run's bytes, because each new tiny file would otherwise cause a large one to
// be rewritten. With this rule, a document is copied about log2(target / the initial size of its file) times.
bool merge_run_choose(const struct mergeable *files, size_t n, int64_t target, struct merge_run *out);

#endif
