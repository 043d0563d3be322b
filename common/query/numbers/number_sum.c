// Sums of numbers of mixed types.
#include "common/query/numbers/number_sum.h"

#include <math.h>

#include "common/query/numbers/decimal.h"
#include "common/query/values.h"

int number_width(bson_type_t type) {
  return type == BSON_TYPE_INT32 ? 0 : type == BSON_TYPE_INT64 ? 1 : type == BSON_TYPE_DOUBLE ? 2 : 3;
}

// Adds with Knuth's two-sum algorithm, and returns the rounding error.
static double add_to(double *to, double v) {
  double before = *to;
  *to += v;
  double part = *to - before;
  return (before - (*to - part)) + (v - part);
}

static void add_double(struct number_sum *s, double v) {
  s->low += add_to(&s->high, v);
  s->plain += v;
}

static void add_in_order(struct number_sum *s, double v) {
  double with_owed = v + s->owed;
  s->owed -= with_owed - v;
  s->owed += add_to(&s->running, with_owed);
}

// Adds an int64. A large one is split into two parts, each of which a double holds exactly.
static void add_long(struct number_sum *s, int64_t n) {
  int64_t low = n % ((int64_t)1 << 32);
  s->integers += n;
  if (s->widest == BSON_TYPE_INT64 && s->owed == 0 && fabs(s->running) < 0x1p52 && fabs((double)n) < 0x1p52) {
    s->running += (double)n; // this sum is exact, so it needs no compensation
    return;
  }
  add_in_order(s, (double)low);
  add_in_order(s, (double)(n - low));
}

static void add_decimal(struct number_sum *s, bson_decimal128_t d) {
  s->decimals = s->has_decimal ? decimal_add(s->decimals, d) : d;
  s->has_decimal = true;
}

static void widen(struct number_sum *s, bson_type_t type) {
  if (s->widest == BSON_TYPE_EOD || number_width(type) > number_width(s->widest)) s->widest = type;
}

void number_sum_add(struct number_sum *s, const bson_value_t *v) {
  widen(s, v->value_type);
  switch (v->value_type) {
  case BSON_TYPE_INT32:
    s->integers += v->value.v_int32;
    if (s->widest == BSON_TYPE_INT32 && s->owed == 0 && fabs(s->running) < 0x1p52)
      s->running += v->value.v_int32; // this sum is exact, so it needs no compensation
    else
      add_in_order(s, v->value.v_int32);
    break;
  case BSON_TYPE_INT64: add_long(s, v->value.v_int64); break;
  case BSON_TYPE_DOUBLE:
    add_double(s, v->value.v_double);
    add_in_order(s, v->value.v_double);
    break;
  default: add_decimal(s, v->value.v_decimal128); break;
  }
}

// Returns a copy in which the sum of the integers has been added to that of the doubles.
static struct number_sum as_doubles(const struct number_sum *s) {
  struct number_sum all = *s;
  double high = (double)s->integers;
  add_double(&all, high);
  add_double(&all, (double)(s->integers - (__int128)high));
  return all;
}

double number_sum_double(const struct number_sum *s) {
  struct number_sum all = as_doubles(s);
  double sum = s->joined ? all.high + all.low : s->running;
  if (!isfinite(sum)) sum = all.plain;
  return s->has_decimal ? sum + decimal_to_double(s->decimals) : sum;
}

static bson_decimal128_t integers_as_decimal(__int128 n) {
  // Decimals can be made only from int64 values, so split the number into high * 2^62 + low.
  int64_t high = (int64_t)(n >> 62), low = (int64_t)(n & (((__int128)1 << 62) - 1));
  bson_decimal128_t scaled = decimal_multiply(decimal_from_i64(high), decimal_from_i64((int64_t)1 << 62));
  return decimal_add(scaled, decimal_from_i64(low));
}

bson_decimal128_t number_sum_decimal(const struct number_sum *s) {
  bson_decimal128_t sum = integers_as_decimal(s->integers);
  if (s->plain != 0 || s->high != 0 || isnan(s->plain)) {
    struct number_sum all = as_doubles(s);
    double high = s->joined ? all.high : s->running, low = s->joined ? all.low : s->owed;
    sum = isfinite(high + low) ? decimal_add(decimal_from_double_exact(high), decimal_from_double_exact(low))
                               : decimal_from_double(all.plain);
  }
  return s->has_decimal ? decimal_add(sum, s->decimals) : sum;
}

bson_value_t number_sum_result(const struct number_sum *s) {
  switch (s->widest) {
  case BSON_TYPE_DECIMAL128: return value_decimal(number_sum_decimal(s));
  case BSON_TYPE_DOUBLE: return value_real(number_sum_double(s));
  default: break;
  }
  if (s->integers > INT64_MAX || s->integers < INT64_MIN) return value_real(number_sum_double(s));
  int64_t n = (int64_t)s->integers;
  return s->widest == BSON_TYPE_INT64 ? value_int64(n) : value_number(n);
}

// Uses the shortest of three forms that loses nothing:
//
// - an integer
// - [high and low part of the doubles, sum of the integers]
// - [type, low and high half of the integers, high, low and plain sum of the doubles, sum of the decimals if there are
//   any]
bson_value_t number_sum_save(const struct number_sum *s, struct arena *a) {
  bool fits = s->integers == (int64_t)s->integers;
  if (s->widest == BSON_TYPE_EOD || (s->widest == BSON_TYPE_INT32 && s->integers == (int32_t)s->integers))
    return value_int32((int32_t)s->integers);
  if (s->widest == BSON_TYPE_INT64 && fits) return value_int64((int64_t)s->integers);
  bson_t *array = arena_bson(a);
  if (s->widest == BSON_TYPE_DOUBLE && fits && isfinite(s->high + s->low)) {
    bson_append_double(array, "0", 1, s->high);
    bson_append_double(array, "1", 1, s->low);
    doc_append_num(array, "2", (int64_t)s->integers);
    return value_array(array);
  }
  bson_append_int32(array, "0", 1, (int32_t)s->widest);
  bson_append_int64(array, "1", 1, (int64_t)(uint64_t)s->integers);
  bson_append_int64(array, "2", 1, (int64_t)(s->integers >> 64));
  bson_append_double(array, "3", 1, s->high);
  bson_append_double(array, "4", 1, s->low);
  bson_append_double(array, "5", 1, s->plain);
  if (s->has_decimal) bson_append_decimal128(array, "6", 1, &s->decimals);
  return value_array(array);
}

bool number_sum_merge(struct number_sum *s, const bson_value_t *saved) {
  bson_value_t decimals;
  s->joined = true;
  if (value_is_number(saved)) number_sum_add(s, saved);
  if (!value_is_array(saved)) return value_is_number(saved);
  const bson_t *doc = VALUE_DOC(saved);
  if (bson_count_keys(doc) == 3) {
    for (bson_iter_t it = value_elements(saved); bson_iter_next(&it);) {
      if (!iter_is_number(&it)) return false;
      number_sum_add(s, bson_iter_value(&it));
    }
    return true;
  }
  if (bson_count_keys(doc) < 6) return false;
  bson_type_t type = (bson_type_t)doc_i64(doc, "0", 0);
  if (type == BSON_TYPE_EOD) return true;
  widen(s, type);
  s->integers += (__int128)doc_i64(doc, "2", 0) * ((__int128)1 << 64) + (uint64_t)doc_i64(doc, "1", 0);
  double plain = s->plain + doc_double(doc, "5", 0);
  add_double(s, doc_double(doc, "3", 0));
  add_double(s, doc_double(doc, "4", 0));
  s->plain = plain;
  if (doc_value(doc, "6", &decimals) && decimals.value_type == BSON_TYPE_DECIMAL128) {
    add_decimal(s, decimals.value.v_decimal128);
  }
  return true;
}
