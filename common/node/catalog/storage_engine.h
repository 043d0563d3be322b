// The option `storageEngine` of collections and indexes. It is validated, stored and reported, but it has no effect.
#ifndef SHARDLET_NODE_STORAGE_ENGINE_H
#define SHARDLET_NODE_STORAGE_ENGINE_H

#include "common/base/error.h"

// Checks the option in a create command or an index specification. The text of `configString` is not checked.
[[nodiscard]] bool storage_engine_check(const bson_t *holder, struct error *err);
// Copies the option from `holder` to `to`, unless it is missing or empty.
void storage_engine_append(const bson_t *holder, bson_t *to);

#endif
