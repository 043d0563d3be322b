// Describes a stage for explain without parsing it. pipeline.h has the functions that describe a parsed pipeline.
#ifndef SHARDLET_QUERY_PIPELINE_EXPLAIN_H
#define SHARDLET_QUERY_PIPELINE_EXPLAIN_H

#include <bson/bson.h>

// Appends the field `name` of a valid stage. If the argument can be written with several types, the field has the type
// that MongoDB shows. Does not yield.
void stage_describe_spec(const char *name, const bson_value_t *spec, bson_t *out);

#endif
