// Preferred numbers: Renard's series (ISO 3), those of IEC 60063, 1-2-5, and powers of two.
#include "common/query/pipeline/stages/granularity.h"

#include <math.h>
#include <string.h>

#include "common/query/numbers/decimal.h"
#include "common/query/values.h"

enum { MAX_SERIES = 192 };

// The numbers of one decade of each series. From E48 on, they are computed by dividing the decade into equal ratios and
// rounding to three digits.
static const struct granularity {
  const char *name;
  size_t n;
  const short *numbers; // NULL if they are computed; if n is 0, the series is the powers of two
} SERIES[] = {
    {"R5", 5, (const short[]){10, 16, 25, 40, 63}},
    {"R10", 10, (const short[]){100, 125, 160, 200, 250, 315, 400, 500, 630, 800}},
    {"R20", 20, (const short[]){100, 112, 125, 140, 160, 180, 200, 224, 250, 280,
                                315, 355, 400, 450, 500, 560, 630, 710, 800, 900}},
    {"R40", 40, (const short[]){100, 106, 112, 118, 125, 132, 140, 150, 160, 170, 180, 190, 200, 212,
                                224, 236, 250, 265, 280, 300, 315, 335, 355, 375, 400, 425, 450, 475,
                                500, 530, 560, 600, 630, 670, 710, 750, 800, 850, 900, 950}},
    {"R80", 80, (const short[]){100, 103, 106, 109, 112, 115, 118, 122, 125, 128, 132, 136, 140, 145, 150, 155,
                                160, 165, 170, 175, 180, 185, 190, 195, 200, 206, 212, 218, 224, 230, 236, 243,
                                250, 258, 265, 272, 280, 290, 300, 307, 315, 325, 335, 345, 355, 365, 375, 387,
                                400, 412, 425, 437, 450, 462, 475, 487, 500, 515, 530, 545, 560, 580, 600, 615,
                                630, 650, 670, 690, 710, 730, 750, 775, 800, 825, 850, 875, 900, 925, 950, 975}},
    {"1-2-5", 3, (const short[]){10, 20, 50}},
    {"E6", 6, (const short[]){10, 15, 22, 33, 47, 68}},
    {"E12", 12, (const short[]){10, 12, 15, 18, 22, 27, 33, 39, 47, 56, 68, 82}},
    {"E24", 24,
     (const short[]){10, 11, 12, 13, 15, 16, 18, 20, 22, 24, 27, 30, 33, 36, 39, 43, 47, 51, 56, 62, 68, 75, 82, 91}},
    {"E48", 48, NULL},
    {"E96", 96, NULL},
    {"E192", 192, NULL},
    {"POWERSOF2", 0, NULL},
};

const struct granularity *granularity_find(const char *name) {
  for (size_t i = 0; i < sizeof SERIES / sizeof *SERIES; i++) {
    if (strcmp(SERIES[i].name, name) == 0) return &SERIES[i];
  }
  return NULL;
}

static int number_at(const struct granularity *g, size_t i) {
  if (g->numbers) return g->numbers[i];
  int n = (int)lround(100 * pow(10, (double)i / (double)g->n));
  return n == 919 ? 920 : n; // the only number in the standard that differs from the formula
}

static bson_value_t power_of_two(const bson_value_t *v, bool up) {
  double log = log2(value_double(v)), exponent = up ? floor(log) + 1 : ceil(log) - 1;
  if (v->value_type == BSON_TYPE_DECIMAL128) {
    return value_decimal(decimal_pow(decimal_from_i64(2), decimal_from_i64((int64_t)exponent)));
  }
  return exponent >= 0 && exponent < 63 ? value_number((int64_t)1 << (int)exponent) : value_real(exp2(exponent));
}

bson_value_t granularity_round(const struct granularity *g, const bson_value_t *v, bool up) {
  double x = value_double(v), scale = 1;
  int number;
  if (x == 0 || !isfinite(x)) return *v;
  if (!g->n) return power_of_two(v, up);
  int least = number_at(g, 0), greatest = number_at(g, g->n - 1);
  for (; x < least; scale /= 10) x *= 10;
  for (; x >= 10 * least; scale *= 10) x /= 10;
  size_t i = 0;
  if (up) {
    while (i < g->n && number_at(g, i) <= x) i++;
    number = i < g->n ? number_at(g, i) : 10 * least;
  } else {
    while (i < g->n && number_at(g, i) < x) i++;
    number = i ? number_at(g, i - 1) : greatest;
    if (!i) scale /= 10;
  }
  if (v->value_type == BSON_TYPE_DECIMAL128) return value_decimal(decimal_from_double(number * scale));
  return value_real(number * scale);
}
