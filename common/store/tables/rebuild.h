// Rebuilds the indexes whose keys were made by another version of a library, and handles the duplicates that this causes.
#ifndef SHARDLET_STORE_REBUILD_H
#define SHARDLET_STORE_REBUILD_H

#include "common/store/store.h"

struct store_file;

// Rebuilds the outdated indexes of a file that has just been loaded, and reports its progress (common/base/progress.h).
// One transaction stores the keys together with their version, so an interruption loses only the work on this file.
// Does not yield.
void file_renew_indexes(struct store_file *f);

// Rebuilds each ready index of an active file whose keys depend on a library and that has met a duplicate. A primary
// with another version of the library can accept such a document. Call it after a document is written, an index becomes
// ready, or a file is loaded or becomes active. Until then, a conflict must remain, because it makes the index build or
// the merge fail on the primary. Does not yield.
void file_admit_duplicates(struct store_file *f);

// Fails with DuplicateKey if a rebuild found duplicates in a unique index, and some of them are still there.
[[nodiscard]] bool index_check_rebuilt(const struct collection *c, const struct index *index, struct error *err);
// Checks every index of a collection. A collection that fails must not migrate: the recipient would take a duplicate
// for an outdated copy and drop it.
[[nodiscard]] bool collection_check_rebuilt(const struct collection *c, struct error *err);

#endif
