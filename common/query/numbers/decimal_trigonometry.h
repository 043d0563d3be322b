// The trigonometric functions of Decimal128, which use the MPFR library. They are correct to 34 digits.
#ifndef SHARDLET_QUERY_DECIMAL_TRIGONOMETRY_H
#define SHARDLET_QUERY_DECIMAL_TRIGONOMETRY_H

#include <bson/bson.h>
#include <mpfr.h>

typedef int mpfr_function(mpfr_t out, const mpfr_t x, mpfr_rnd_t rounding); // mpfr_sin...

bson_decimal128_t decimal_apply(mpfr_function *f, bson_decimal128_t x);
bson_decimal128_t decimal_atan2(bson_decimal128_t y, bson_decimal128_t x);

#endif
