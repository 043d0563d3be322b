// Reports the conflicts that remain after indexes were rebuilt for another version of a library.
#ifndef SHARDLET_STORE_REBUILD_H
#define SHARDLET_STORE_REBUILD_H

#include "common/store/store.h"

// Fails with DuplicateKey if a rebuild found duplicates in a unique index, and some of them are still there.
bool index_check_rebuilt(const struct collection *c, const struct index *index, struct error *err);
// Checks every index of a collection. A collection that fails must not migrate: the recipient would take a duplicate
// for an outdated copy and drop it.
bool collection_check_rebuilt(const struct collection *c, struct error *err);

#endif
