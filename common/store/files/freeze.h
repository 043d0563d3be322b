// A store whose files stay as they are, to be copied or compacted. It can be read meanwhile; that no entry is applied
// which changes something is for the caller to see to (repl/pause.h).
#ifndef SHARDLET_STORE_FREEZE_H
#define SHARDLET_STORE_FREEZE_H

#include "common/net/loop/operation.h"
#include "common/store/store.h"

// All that is applied is in the files and fsynced; no checkpoint, snapshot or removal runs until store_thaw().
bool store_freeze(struct operation *op, struct store *s, struct error *err);
void store_thaw(struct store *s);

enum { IDS_FILE = 0 }; // in the place of a range file's id: the collection's ids.sqlite

int64_t store_unused_bytes(const struct collection *c, uint32_t file); // in pages that hold nothing
// Of a frozen store: writes the file anew without them, in the pool, and adds what that gave back to *freed. A crash
// leaves it as it was or as it is to be. A file that is gone needs nothing. err: OutOfDiskSpace, OperationFailed.
bool store_compact(struct operation *op, const struct collection *c, uint32_t file, int64_t *freed, struct error *err);

#endif
