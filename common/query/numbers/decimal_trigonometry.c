// Trigonometry of Decimal128, by MPFR.
#include "common/query/numbers/decimal_trigonometry.h"

#include <stdio.h>

#include "common/query/numbers/decimal_internal.h"

enum {
  BITS = 240,           // the precision of results: 34 digits, and as many again for cancellation
  BITS_TEN_DIGITS = 34, // slightly more bits than ten decimal digits need
};

// Converts a decimal with enough precision to keep its integer part exact, because the sine of a large number depends
// on its last digit. Only insignificant digits of the fraction are lost.
static void init_from(mpfr_t out, bson_decimal128_t x) {
  char text[BSON_DECIMAL128_STRING];
  struct decimal d __attribute__((cleanup(decimal_clear)));
  decimal_unpack(&d, x);
  mpfr_init2(out, BITS + (d.exponent > 0 ? d.exponent / 10 * BITS_TEN_DIGITS : 0));
  bson_decimal128_to_string(&x, text);
  mpfr_set_str(out, text, 10, MPFR_RNDN);
}

static bson_decimal128_t pack_real(const mpfr_t x) {
  char digits[DECIMAL_DIGITS + 4], text[DECIMAL_DIGITS + 40];
  bson_decimal128_t out;
  mpfr_exp_t exponent;
  if (mpfr_nan_p(x)) return decimal_nan();
  if (mpfr_inf_p(x)) return decimal_infinity(mpfr_signbit(x));
  if (mpfr_zero_p(x)) return decimal_from_i64(0);
  mpfr_get_str(digits, &exponent, 10, DECIMAL_DIGITS, x, MPFR_RNDN);
  if (exponent > 2 * DECIMAL_MAX_EXPONENT) return decimal_infinity(mpfr_signbit(x));
  if (exponent < 2 * DECIMAL_MIN_EXPONENT) return decimal_from_i64(0);
  (void)snprintf(text, sizeof text, "%sE%ld", digits, (long)exponent - DECIMAL_DIGITS);
  return decimal_from_text(text, &out) ? out : decimal_infinity(mpfr_signbit(x));
}

bson_decimal128_t decimal_apply(mpfr_function *f, bson_decimal128_t x) {
  mpfr_t from, to;
  init_from(from, x);
  mpfr_init2(to, BITS);
  f(to, from, MPFR_RNDN);
  bson_decimal128_t out = pack_real(to);
  mpfr_clears(from, to, (mpfr_ptr)NULL);
  return out;
}

bson_decimal128_t decimal_atan2(bson_decimal128_t y, bson_decimal128_t x) {
  mpfr_t from_y, from_x, to;
  init_from(from_y, y);
  init_from(from_x, x);
  mpfr_init2(to, BITS);
  mpfr_atan2(to, from_y, from_x, MPFR_RNDN);
  bson_decimal128_t out = pack_real(to);
  mpfr_clears(from_y, from_x, to, (mpfr_ptr)NULL);
  return out;
}
