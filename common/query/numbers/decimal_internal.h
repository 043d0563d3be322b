// An unpacked Decimal128, whose value is (-1)^negative * coefficient * 10^exponent.
#ifndef SHARDLET_QUERY_DECIMAL_INTERNAL_H
#define SHARDLET_QUERY_DECIMAL_INTERNAL_H

#include <gmp.h>

#include "common/query/numbers/decimal.h"

enum { DECIMAL_DIGITS = 34, DECIMAL_MIN_EXPONENT = -6176, DECIMAL_MAX_EXPONENT = 6111 };

struct decimal {
  mpz_t coefficient; // >= 0
  int64_t exponent;
  bool negative;
  enum { DECIMAL_FINITE, DECIMAL_INFINITE, DECIMAL_NAN } kind;
};

// Initialize every struct decimal with decimal_init() or decimal_unpack(). decimal_clear() is meant for
// `__attribute__((cleanup(decimal_clear)))`.
void decimal_init(struct decimal *d); // Sets it to zero.
void decimal_clear(struct decimal *d);
void decimal_unpack(struct decimal *d, bson_decimal128_t packed);
// Packs a decimal, rounding half to even. `sticky` means that the exact value is slightly larger in magnitude than the
// coefficient.
bson_decimal128_t decimal_pack(const struct decimal *d, bool sticky);

bson_decimal128_t decimal_nan(void);
bson_decimal128_t decimal_infinity(bool negative);

// Removes trailing zeros from the coefficient while the exponent is below `ideal`.
void decimal_strip_zeros(struct decimal *d, int64_t ideal);
// Multiplies the coefficient so that the exponent becomes `exponent`, which is not larger.
void decimal_lower_exponent(struct decimal *d, int64_t exponent);

size_t decimal_length(const mpz_t n);                 // Returns the number of digits, which is 1 for zero.
void decimal_power_of_ten(mpz_t out, uint64_t power); // 10^power
// Divides n by 10^power and rounds the result. `sticky` has the same meaning as in decimal_pack().
void decimal_shift_right(mpz_t n, uint64_t power, enum decimal_rounding how, bool negative, bool sticky);

#endif
