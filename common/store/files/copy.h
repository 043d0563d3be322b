// Copying a data directory for an initial sync. The source copies a running store, and the receiver switches to the
// copy.
//
// A data directory has generations. The first is in the directory itself, and each later one is in a subdirectory
// generation-<n>. The Raft log records the current generation in a single write (store_options.read_log), so a crash
// leaves either the old or the new one. The next start removes all other generations.
//
// The source copies file by file while it applies entries. As after a crash, each file is consistent in itself, and the
// files are at different indexes, none of which is below the last snapshot. Replaying the entries after that snapshot
// brings all files to the same state, under the invariants of store.h. In addition, the catalog must be copied last. A
// file that the copied catalog lists has then either been copied, because it is older than the snapshot, or the replay
// creates it. A copied file that the catalog no longer lists is removed after the replay.
#ifndef SHARDLET_STORE_COPY_H
#define SHARDLET_STORE_COPY_H

#include "common/net/loop/operation.h"
#include "common/store/store.h"

struct copy_item {
  const char *name; // relative to the directory
  int64_t bytes;    // an estimate
};

// Lists the files to copy, with the catalog last. The result lives in `a`.
struct copy_item *store_copy_list(struct store *s, struct arena *a, size_t *n);
// Copies the committed state of a file to an unnamed temporary file, and returns a descriptor that the caller must
// close. It needs as much free space as the file's size. Returns -1 on failure, with err->code 0 if the file has been
// dropped. May yield.
[[nodiscard]] int store_copy_file(struct operation *op, struct store *s, const char *name, int64_t *bytes,
                                  struct error *err);

// --- The receiver's side. The functions that access the disk block, so call them in the thread pool. ---
char *store_generation_path(const char *dbpath, uint64_t generation); // The caller frees the result.
// Creates an empty generation, and removes the remains of an earlier attempt.
[[nodiscard]] bool store_generation_begin(const char *dbpath, uint64_t generation, struct error *err);
// Checks that a name from the source's list is a valid name of a store file, and creates its directory.
[[nodiscard]] bool store_generation_admit(const char *dbpath, uint64_t generation, const char *name, struct error *err);
// Completes a generation after all files have arrived. It records that the generation has all entries up to `snapshot`
// and belongs to `member` (store_member()), and it syncs all files.
[[nodiscard]] bool store_generation_finish(const char *dbpath, uint64_t generation, uint64_t snapshot, uint64_t member,
                                           struct error *err);
// Removes all generations except this one.
void store_generation_keep(const char *dbpath, uint64_t generation);

// Checks that a finished generation can be opened as a store of the same role. Runs in the event loop, and does not
// yield.
[[nodiscard]] bool store_generation_check(struct store *s, uint64_t generation, struct error *err);
// Switches the store to a finished generation, as if by store_open(). The collections that readers hold are marked as
// dropped, and every scan fails with QueryPlanKilled. It yields only to wait for maintenance, before it changes
// anything, and it fails if it is killed during that wait. The generation must have been checked, because a failure to
// open it ends the process.
[[nodiscard]] bool store_switch(struct operation *op, struct store *s, uint64_t generation, struct error *err);

#endif
