// Decimal128 to and from the other numbers.
#include <float.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>

#include "common/query/numbers/decimal_internal.h"

bool decimal_from_text(const char *text, bson_decimal128_t *out) {
  if (bson_decimal128_from_string(text, out)) return true;
  // libbson rejects a text that does not fit exactly, so this code parses and rounds it.
  struct decimal d __attribute__((cleanup(decimal_clear)));
  decimal_init(&d);
  const char *at = text + (*text == '-' || *text == '+');
  bool point = false, digits = false;
  for (; (*at >= '0' && *at <= '9') || (*at == '.' && !point); at++) {
    if (*at == '.') {
      point = true;
      continue;
    }
    digits = true;
    mpz_mul_ui(d.coefficient, d.coefficient, 10);
    mpz_add_ui(d.coefficient, d.coefficient, (unsigned long)(*at - '0'));
    d.exponent -= point;
  }
  if (digits && (*at == 'e' || *at == 'E')) {
    char *end;
    long exponent = strtol(at + 1, &end, 10);
    digits = end > at + 1 && exponent > -100000 && exponent < 100000;
    d.exponent += exponent;
    at = end;
  }
  d.negative = *text == '-';
  *out = decimal_pack(&d, false);
  return digits && !*at && !decimal_is_infinite(*out);
}

static bson_decimal128_t from_double(double v, int digits) {
  if (isnan(v)) return decimal_nan();
  if (isinf(v)) return decimal_infinity(v < 0);
  // The C library prints doubles exactly rounded, and libbson reads decimal strings exactly.
  char text[64];
  bson_decimal128_t out;
  (void)snprintf(text, sizeof text, "%.*e", digits - 1, v);
  return bson_decimal128_from_string(text, &out) ? out : decimal_nan();
}

bson_decimal128_t decimal_from_double(double v) {
  // The conversion goes through a string, and an expression often converts the same constant for each document.
  static thread_local struct {
    double from;
    bson_decimal128_t to;
  } last;
  if (v == 0) return from_double(v, 1);
  if (v != last.from) last.to = from_double(v, DBL_DIG);
  last.from = v;
  return last.to;
}

// Whether a finite double has no more digits than a decimal holds.
static bool fits_decimal(double v) {
  enum { MOST_DIGITS = 767 }; // the most significant digits that a double can have
  char text[MOST_DIGITS + 16];
  (void)snprintf(text, sizeof text, "%.*e", MOST_DIGITS - 1, fabs(v));
  return strspn(text + 1 + DECIMAL_DIGITS, "0") == MOST_DIGITS - DECIMAL_DIGITS;
}

bson_decimal128_t decimal_from_double_exact(double v) {
  bson_decimal128_t all = from_double(v, DECIMAL_DIGITS);
  if (!isfinite(v)) return all;
  struct decimal d __attribute__((cleanup(decimal_clear)));
  decimal_unpack(&d, all);
  if (!mpz_divisible_ui_p(d.coefficient, 10) || !fits_decimal(v)) return all;
  decimal_strip_zeros(&d, 0);
  return decimal_pack(&d, false);
}

bson_decimal128_t decimal_of(const bson_value_t *v) {
  switch (v->value_type) {
  case BSON_TYPE_INT32: return decimal_from_i64(v->value.v_int32);
  case BSON_TYPE_INT64: return decimal_from_i64(v->value.v_int64);
  case BSON_TYPE_DOUBLE: return decimal_from_double(v->value.v_double);
  case BSON_TYPE_DECIMAL128: return v->value.v_decimal128;
  default: return decimal_nan();
  }
}

double decimal_to_double(bson_decimal128_t d) {
  if (decimal_is_nan(d)) return NAN;
  if (decimal_is_infinite(d)) return decimal_is_negative(d) ? -INFINITY : INFINITY;
  char text[BSON_DECIMAL128_STRING];
  bson_decimal128_to_string(&d, text);
  return strtod(text, NULL);
}

bool decimal_to_i64(bson_decimal128_t packed, int64_t *out) {
  packed = decimal_round(packed, 0, DECIMAL_TRUNCATE);
  struct decimal d __attribute__((cleanup(decimal_clear)));
  decimal_unpack(&d, packed);
  *out = 0;
  if (d.kind != DECIMAL_FINITE) return false;
  if (mpz_sgn(d.coefficient) == 0) return true;
  if (d.exponent > 19) return false;
  if (d.exponent > 0) {
    mpz_t power;
    mpz_init(power);
    decimal_power_of_ten(power, (uint64_t)d.exponent);
    mpz_mul(d.coefficient, d.coefficient, power);
    mpz_clear(power);
  }
  if (d.negative) mpz_neg(d.coefficient, d.coefficient);
  if (!mpz_fits_slong_p(d.coefficient)) return false;
  *out = mpz_get_si(d.coefficient);
  return true;
}
