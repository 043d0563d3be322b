// Freezes a store's files, so that they can be copied or compacted. The store can be read meanwhile. The caller must
// ensure that no entry with an effect is applied (repl/pause.h).
#ifndef SHARDLET_STORE_FREEZE_H
#define SHARDLET_STORE_FREEZE_H

#include "common/net/loop/operation.h"
#include "common/store/store.h"

// Commits and syncs all applied entries. No checkpoint, snapshot or removal runs until store_thaw().
[[nodiscard]] bool store_freeze(struct operation *op, struct store *s, struct error *err);
void store_thaw(struct store *s);

enum { IDS_FILE = 0 }; // used instead of a range file's id to select the collection's ids.sqlite

int64_t store_unused_bytes(const struct collection *c, uint32_t file); // Returns the size of the file's free pages.
// Rewrites a file of a frozen store without its free pages, in the thread pool, and adds the reclaimed bytes to *freed.
// A crash leaves either the old or the new file. Does nothing if the file no longer exists. Fails with OutOfDiskSpace
// or OperationFailed.
[[nodiscard]] bool store_compact(struct operation *op, const struct collection *c, uint32_t file, int64_t *freed,
                                 struct error *err);

#endif
