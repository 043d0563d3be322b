// Produces a series of documents that differ only in one value and, optionally, in a counter, as $unwind does.
//
// All documents share one buffer. If the value keeps its size, no other field is copied. Otherwise only the smaller of
// the parts before and after the value moves. No function here yields.
#ifndef SHARDLET_BSON_SPLICE_H
#define SHARDLET_BSON_SPLICE_H

#include "common/base/arena.h"

struct splice;

// Prepares to replace the value at a dotted path. `counter_path` gets the int64 position in the series, unless it is
// NULL. The paths must outlive the result, which lives in `a`.
struct splice *splice_new(struct arena *a, const char *path, const char *counter_path);
// Starts a series, and returns the value at the path. The document must stay valid during the series. Returns a
// missing value unless the path leads through documents to a field, and splice_next() must then not be called.
bson_value_t splice_begin(struct splice *s, const bson_t *doc);
// Returns the document with the value of this type and these bytes. It is valid until the next call of any function.
const bson_t *splice_next(struct splice *s, bson_type_t type, const uint8_t *value, size_t len);

struct splice_origin {
  uint64_t series; // 0 = unknown
  size_t offset;
};
// Identifies the array at this address if it is an unchanged part of this thread's last result of splice_next(). Arrays
// with the same known origin are equal, so a cache need not compare them for each document of the series.
struct splice_origin splice_origin_of(const uint8_t *array);

#endif
