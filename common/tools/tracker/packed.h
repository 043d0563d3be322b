// Large arrays of fixed-size entries in the records that daemons exchange. No function here yields.
#ifndef SHARDLET_WORKLOAD_TESTING_PACKED_H
#define SHARDLET_WORKLOAD_TESTING_PACKED_H

#include "common/bson/doc.h"

// Appends an array of structs without padding as binary data. Only daemons with the same byte order can read it.
void packed_append(bson_t *out, const char *field, const void *elements, size_t bytes);
// Returns a copy of such an array, and sets *n to its length. Returns NULL if the array is empty or missing.
void *packed_read(struct arena *a, const bson_t *doc, const char *field, size_t element_bytes, size_t *n);

#endif
