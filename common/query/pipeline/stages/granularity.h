// The series of preferred numbers to which $bucketAuto rounds its boundaries.
#ifndef SHARDLET_QUERY_GRANULARITY_H
#define SHARDLET_QUERY_GRANULARITY_H

#include <bson/bson.h>

struct granularity;

const struct granularity *granularity_find(const char *name); // "R5", "E192", "1-2-5", "POWERSOF2"...; NULL: none
// Rounds a non-negative number up or down to the next number of the series. Zero stays zero.
bson_value_t granularity_round(const struct granularity *g, const bson_value_t *v, bool up);

#endif
