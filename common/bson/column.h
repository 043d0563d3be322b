// Decoding of MongoDB's compressed columns (BinData subtype 7), in which its time series buckets store each field.
#ifndef SHARDLET_BSON_COLUMN_H
#define SHARDLET_BSON_COLUMN_H

#include "common/base/arena.h"
#include "common/base/error.h"

struct column_limits {
  size_t rows, bytes; // of one column
  size_t steps;       // decremented for each row and each field in it, so that several columns can share the limit
};

// Appends each value of the column to `out`, under its row number ("0", "1" and so on). A row without a value is left
// out. The input need not be trusted. Fails with BadValue if it is malformed or exceeds a limit. Does not yield.
[[nodiscard]] bool column_decode(const uint8_t *data, size_t len, struct column_limits *limits, bson_t *out,
                                 struct error *err);

#endif
