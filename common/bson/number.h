// Exact comparison and normal form of BSON numbers: int32, int64, double and Decimal128 form one order.
#ifndef SHARDLET_BSON_NUMBER_H
#define SHARDLET_BSON_NUMBER_H

#include <bson/bson.h>
#include <stdint.h>

enum number_class { NUMBER_NAN, NUMBER_NEGATIVE, NUMBER_ZERO, NUMBER_POSITIVE };

enum { NUMBER_MAX_DIGITS = 34 };

// The normal form of a number. It has the magnitude, truncated towards zero to a double. If that is inexact, it also
// has the exact decimal digits.
struct number {
  enum number_class cls;
  double magnitude; // >= 0, infinity included
  bool exact;       // `magnitude` is exact
  int16_t exponent; // otherwise: value = 0.d1d2d3... * 10^exponent, d1 != 0, no trailing zeros
  uint8_t digits[NUMBER_MAX_DIGITS];
  uint8_t n_digits;
};

void number_of(const bson_value_t *v, struct number *out); // v is a number

// Computes the integer part of a Decimal128 exactly. It is clamped to an int64, and it is 0 for NaN. Returns true if
// the result equals the decimal.
bool number_whole_of_decimal(const bson_decimal128_t *value, int64_t *out);

// Returns a negative number, 0 or a positive number. NaN is less than every other number and equal to itself.
int number_compare(const bson_value_t *a, const bson_value_t *b);

#endif
