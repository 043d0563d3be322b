// Append-only arrays of values that may be larger than memory. The pages that do not fit are stored on disk. Reads are
// fast near the few positions that were read last. Reading and adding may yield (spill.h).
//
// A disk error or the end of the operation makes all columns of a set fail permanently. Every value is then missing,
// every document is empty, nothing can be added, and columns_ok() reports the error. A computation therefore need not
// check each step, but it must check before it returns its results.
#ifndef SHARDLET_QUERY_COLUMN_H
#define SHARDLET_QUERY_COLUMN_H

#include "common/base/arena.h"
#include "common/query/spill/spill.h"

struct columns; // a set of columns that share a memory limit and a file
struct column;

struct columns *columns_new(struct arena *a, struct spill *s); // they belong to the arena
[[nodiscard]] bool columns_ok(const struct columns *all, struct error *err);

struct column *column_new(struct columns *all);
size_t column_length(const struct column *c);
// Appends a copy of `v`, which may be missing. It must not point into the column.
[[nodiscard]] bool column_add(struct column *c, bson_value_t v);
// Appends the last value again, using almost no space.
[[nodiscard]] bool column_repeat(struct column *c);
// A result stays valid during the next two reads of this column, unless a value is added to the column.
bson_value_t column_at(struct column *c, size_t i);
const bson_t *column_doc(struct column *c, size_t i, bson_t *view);

#endif
