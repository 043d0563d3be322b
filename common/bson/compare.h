// MongoDB's order of BSON values. No function here yields.
//
// The types are ordered as follows: MinKey, undefined, null, numbers, strings and symbols, objects, arrays, BinData,
// ObjectId, booleans, dates, timestamps, regular expressions, DBPointer, code, code with scope, MaxKey. Numbers of
// different types are compared by value. Queries and sorts treat a missing field like null.
#ifndef SHARDLET_BSON_COMPARE_H
#define SHARDLET_BSON_COMPARE_H

#include <bson/bson.h>

struct collation;

int value_canonical_type(bson_type_t type); // Returns MongoDB's rank of the type, from -1 (MinKey) to 127 (MaxKey).
int value_compare(const bson_value_t *a, const bson_value_t *b); // Returns a negative number, 0 or a positive number.
bool value_equal(const bson_value_t *a, const bson_value_t *b);
// Like value_compare(), but under a collation (collation.h), which may be NULL.
int value_compare_by(const struct collation *c, const bson_value_t *a, const bson_value_t *b);
int doc_compare(const bson_t *a, const bson_t *b);        // Compares field by field, including the names.
int doc_compare_values(const bson_t *a, const bson_t *b); // Compares like index keys, ignoring the names.

#endif
