// Applies the description of an update in MongoDB's oplog, whose format outline.h explains.
#ifndef SHARDLET_QUERY_DIFF_H
#define SHARDLET_QUERY_DIFF_H

#include "common/base/error.h"

// Returns `before` with the changes of `diff`, allocated from `a`, or NULL with *err set. `before` may be a later version
// than the diff was made for: a nested diff makes a value of another type null, which a later entry then overwrites.
// Does not yield.
[[nodiscard]] const bson_t *diff_apply(struct arena *a, const bson_t *before, const bson_t *diff, struct error *err);

#endif
