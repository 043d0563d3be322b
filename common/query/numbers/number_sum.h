// Sums numbers of mixed types for $sum and $avg. Integers are added exactly, doubles with compensation of their
// rounding errors, and decimals as decimals.
//
// A sum of doubles that is computed in one place agrees with MongoDB's to the last bit, which depends on the order of
// the operands. A sum that is merged from partial sums is rounded only once, so it does not depend on how the documents
// are distributed.
//
// The result has the widest type that was added. An int32 sum that overflows becomes an int64, and an int64 sum that
// overflows becomes a double.
#ifndef SHARDLET_QUERY_NUMBER_SUM_H
#define SHARDLET_QUERY_NUMBER_SUM_H

#include <bson/bson.h>

#include "common/base/arena.h"

struct number_sum {   // a zeroed struct is the empty sum, an int32 0
  bson_type_t widest; // BSON_TYPE_EOD while nothing was added
  __int128 integers;
  double high, low;     // the sum of the doubles is high + low, where low is the rounding error of high
  double plain;         // the ordinary sum, for infinities and NaN
  double running, owed; // the sum of integers and doubles in input order, and the error to add with the next operand
  bool joined;          // the sum was merged from partial sums, so it has no input order
  bool has_decimal;
  bson_decimal128_t decimals;
};

// How wide a number type is: int32 0, int64 1, double 2, Decimal128 3.
int number_width(bson_type_t type);

void number_sum_add(struct number_sum *s, const bson_value_t *v); // v is a number
bson_value_t number_sum_result(const struct number_sum *s);
double number_sum_double(const struct number_sum *s);
bson_decimal128_t number_sum_decimal(const struct number_sum *s);

// These functions transfer a partial sum from a shard to the router. number_sum_save() returns the state as a value in
// `a`, and number_sum_merge() adds such a value to a state.
bson_value_t number_sum_save(const struct number_sum *s, struct arena *a);
bool number_sum_merge(struct number_sum *s, const bson_value_t *saved); // Returns false if `saved` is malformed.

#endif
