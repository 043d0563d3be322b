// Arrays of values that grow at their end and may be larger than memory: what does not fit lies on disk, in pages.
// Reading is quick near the few places that were read last. Reading and adding may yield (spill.h).
//
// A failure (of the disk, or the end of the operation) sticks to all columns of a set: from then on every value is
// missing and every document empty, nothing can be added, and columns_ok() tells why. So computations need not ask at
// each step; but they do before anybody sees their results.
#ifndef SHARDLET_QUERY_COLUMN_H
#define SHARDLET_QUERY_COLUMN_H

#include "common/base/arena.h"
#include "common/query/spill/spill.h"

struct columns; // those that share a limit of memory and a file
struct column;

struct columns *columns_new(struct arena *a, struct spill *s); // they belong to the arena
bool columns_ok(const struct columns *all, struct error *err);

struct column *column_new(struct columns *all);
size_t column_length(const struct column *c);
bool column_add(struct column *c, bson_value_t v); // copies v, which may be missing and does not point into c
bool column_repeat(struct column *c);              // the last value once more, for next to no room
// What they give is valid while two more are read of this column, and until something is added to it.
bson_value_t column_at(struct column *c, size_t i);
const bson_t *column_doc(struct column *c, size_t i, bson_t *view);

#endif
