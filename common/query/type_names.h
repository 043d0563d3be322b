// Names of BSON types as $type, $convert and error messages use them.
#ifndef SHARDLET_QUERY_TYPE_NAMES_H
#define SHARDLET_QUERY_TYPE_NAMES_H

#include <bson/bson.h>
#include <stdint.h>

const char *type_name(bson_type_t type); // "double", "object"...; "missing" for BSON_TYPE_EOD

// These functions find the type for an alias or a number of $type, such as "string", 2, or -1 for MinKey. They return
// false for "number", which is not a single type.
bool type_from_name(const char *name, bson_type_t *out);
bool type_from_number(int64_t number, bson_type_t *out);

// Returns the bit that stands for a type in a set of types.
uint32_t type_bit(bson_type_t type);
uint32_t type_bits_number(void); // int, long, double, decimal

#endif
