// $add, $subtract, $multiply, $divide, $mod, $abs, the bit operators.
#include <math.h>
#include <stdckdint.h>

#include "common/query/expression/expression_families.h"
#include "common/query/numbers/decimal.h"
#include "common/query/numbers/number_sum.h"
#include "common/query/type_names.h"

static bool any_nullish(const struct expr_call *c) {
  for (size_t i = 0; i < c->n; i++) {
    if (value_is_nullish(&c->args[i])) return true;
  }
  return false;
}

static bool is_date(const bson_value_t *v) {
  return v->value_type == BSON_TYPE_DATE_TIME;
}

static const char *name_of(const bson_value_t *v) {
  return type_name(v->value_type);
}

// Converts a number to the milliseconds that are added to a date. Doubles and decimals are rounded.
static bool as_milliseconds(const bson_value_t *v, int64_t *out) {
  if (v->value_type == BSON_TYPE_DECIMAL128) {
    return decimal_to_i64(decimal_round(v->value.v_decimal128, 0, DECIMAL_HALF_EVEN), out);
  }
  double d = v->value_type == BSON_TYPE_DOUBLE ? round(v->value.v_double) : 0;
  if (isnan(d) || d >= 9223372036854775808.0 || d < -9223372036854775808.0) return false;
  *out = v->value_type == BSON_TYPE_DOUBLE ? (int64_t)d : value_i64(v);
  return true;
}

static bool date_overflow(const struct expr_call *c) {
  return error_set(c->v->err, ERR_Overflow, "date overflow in %s", c->e->op->name);
}

// The intermediate result of $add or $multiply. Both work from left to right, as MongoDB does. An integer that
// overflows becomes a double, and a double becomes a decimal of 15 digits when a decimal operand follows.
struct running {
  bson_value_t total; // int64, double, Decimal128, or for $add a date
  bool wide;          // an operand was an int64
  double product;     // the product of all operands as doubles, with which $multiply continues after an overflow
};

static struct running running_from(int64_t n) {
  return (struct running){value_int64(n), false, 1};
}

static void step(struct running *r, const bson_value_t *v, bool product) {
  const bson_value_t *t = &r->total;
  int wt = number_width(t->value_type), wv = number_width(v->value_type), width = wt > wv ? wt : wv;
  int64_t n = 0;
  r->wide |= v->value_type == BSON_TYPE_INT64;
  if (product && width < 3) r->product *= value_double(v);
  if (width == 3) {
    bson_decimal128_t a = decimal_of(t), b = decimal_of(v);
    r->total = value_decimal(product ? decimal_multiply(a, b) : decimal_add(a, b));
  } else if (width < 2 &&
             !(product ? ckd_mul(&n, value_i64(t), value_i64(v)) : ckd_add(&n, value_i64(t), value_i64(v)))) {
    r->total = value_int64(n);
  } else {
    r->total = value_real(product ? r->product : value_double(t) + value_double(v));
  }
}

static bson_value_t running_result(const struct running *r) {
  return r->total.value_type == BSON_TYPE_INT64 && !r->wide ? value_number(r->total.value.v_int64) : r->total;
}

static bool add_to_date(const struct expr_call *c, const bson_value_t *date, const bson_value_t *v, bson_value_t *out) {
  int64_t by, result;
  if (!as_milliseconds(v, &by) || ckd_add(&result, date->value.v_datetime, by)) return date_overflow(c);
  *out = value_date(result);
  return true;
}

static inline bool is_plain_number(const bson_value_t *v) {
  return v->value_type == BSON_TYPE_INT32 || v->value_type == BSON_TYPE_INT64 || v->value_type == BSON_TYPE_DOUBLE;
}

static inline int64_t plain_integer(const bson_value_t *v) {
  return v->value_type == BSON_TYPE_INT32 ? v->value.v_int32 : v->value.v_int64;
}

static inline double plain_double(const bson_value_t *v) {
  return v->value_type == BSON_TYPE_DOUBLE ? v->value.v_double : (double)plain_integer(v);
}

// Handles the most frequent call, which has two integers or doubles. Returns false for any other arguments, and if an
// integer overflows.
static inline bool combine_pair(const struct expr_call *c, bool product, bson_value_t *out) {
  if (c->n != 2 || !is_plain_number(&c->args[0]) || !is_plain_number(&c->args[1])) return false;
  const bson_value_t *a = &c->args[0], *b = &c->args[1];
  if (a->value_type == BSON_TYPE_DOUBLE || b->value_type == BSON_TYPE_DOUBLE) {
    double x = plain_double(a), y = plain_double(b); // a sum starts at 0, so it is never -0
    *out = (bson_value_t){BSON_TYPE_DOUBLE, .value.v_double = product ? x * y : 0.0 + x + y};
    return true;
  }
  int64_t x = plain_integer(a), y = plain_integer(b), n;
  if (product ? ckd_mul(&n, x, y) : ckd_add(&n, x, y)) return false;
  if (a->value_type == BSON_TYPE_INT32 && b->value_type == BSON_TYPE_INT32 && n == (int32_t)n)
    *out = (bson_value_t){BSON_TYPE_INT32, .value.v_int32 = (int32_t)n};
  else
    *out = (bson_value_t){BSON_TYPE_INT64, .value.v_int64 = n};
  return true;
}

static bool call_add(const struct expr_call *c, bson_value_t *out) {
  if (combine_pair(c, false, out)) return true;
  struct running sum = running_from(0);
  *out = value_null();
  for (size_t i = 0; i < c->n; i++) {
    const bson_value_t *v = &c->args[i];
    if (!expr_spend(c->v, 0)) return false;
    if (value_is_nullish(v)) return true;
    if (!is_date(v) && !value_is_number(v)) {
      return error_set(c->v->err, ERR_TypeMismatch, "$add only supports numeric or date types, not %s", name_of(v));
    }
    if (is_date(v) && is_date(&sum.total)) {
      return error_set(c->v->err, 16612, "only one date allowed in an $add expression");
    }
    if (is_date(v) || is_date(&sum.total)) {
      bson_value_t before = sum.total;
      if (!add_to_date(c, is_date(v) ? v : &before, is_date(v) ? &before : v, &sum.total)) return false;
    } else {
      step(&sum, v, false);
    }
  }
  *out = running_result(&sum);
  return true;
}

static bool subtract_numbers(const bson_value_t *a, const bson_value_t *b, bson_value_t *out) {
  int wa = number_width(a->value_type), wb = number_width(b->value_type), width = wa > wb ? wa : wb;
  int64_t n = 0;
  if (width == 3) {
    *out = value_decimal(decimal_subtract(decimal_of(a), decimal_of(b)));
  } else if (width == 2 || ckd_sub(&n, value_i64(a), value_i64(b))) {
    *out = value_real(value_double(a) - value_double(b));
  } else {
    *out = width == 1 ? value_int64(n) : value_number(n);
  }
  return true;
}

static bool call_subtract(const struct expr_call *c, bson_value_t *out) {
  const bson_value_t *a = &c->args[0], *b = &c->args[1];
  *out = value_null();
  if (any_nullish(c)) return true;
  if (value_is_number(a) && value_is_number(b)) return subtract_numbers(a, b, out);
  int64_t by, result;
  if (is_date(a) && is_date(b)) {
    if (ckd_sub(&result, a->value.v_datetime, b->value.v_datetime)) return date_overflow(c);
    *out = value_int64(result);
    return true;
  }
  if (is_date(a) && value_is_number(b)) {
    if (!as_milliseconds(b, &by) || ckd_sub(&result, a->value.v_datetime, by)) return date_overflow(c);
    *out = value_date(result);
    return true;
  }
  return error_set(c->v->err, ERR_TypeMismatch, "can't $subtract %s from %s", name_of(b), name_of(a));
}

static bool call_multiply(const struct expr_call *c, bson_value_t *out) {
  if (combine_pair(c, true, out)) return true;
  struct running product = running_from(1);
  *out = value_null();
  for (size_t i = 0; i < c->n; i++) {
    const bson_value_t *v = &c->args[i];
    if (value_is_nullish(v)) return true;
    if (!value_is_number(v)) {
      return error_set(c->v->err, ERR_TypeMismatch, "$multiply only supports numeric types, not %s", name_of(v));
    }
    if (!expr_spend(c->v, 0)) return false;
    step(&product, v, true);
  }
  *out = running_result(&product);
  return true;
}

static bool call_divide(const struct expr_call *c, bson_value_t *out) {
  const bson_value_t *a = &c->args[0], *b = &c->args[1];
  *out = value_null();
  if (value_is_number(a) && value_is_number(b)) {
    if (a->value_type == BSON_TYPE_DECIMAL128 || b->value_type == BSON_TYPE_DECIMAL128) {
      bson_decimal128_t divisor = decimal_of(b);
      if (decimal_is_zero(divisor)) return error_set(c->v->err, ERR_BadValue, "can't $divide by zero");
      *out = value_decimal(decimal_divide(decimal_of(a), divisor));
      return true;
    }
    if (value_double(b) == 0) return error_set(c->v->err, ERR_BadValue, "can't $divide by zero");
    *out = value_real(value_double(a) / value_double(b));
    return true;
  }
  if (any_nullish(c)) return true;
  return error_set(c->v->err, ERR_TypeMismatch, "$divide only supports numeric types, not %s and %s", name_of(a),
                   name_of(b));
}

static bool call_mod(const struct expr_call *c, bson_value_t *out) {
  const bson_value_t *a = &c->args[0], *b = &c->args[1];
  *out = value_null();
  if (!value_is_number(a) || !value_is_number(b)) {
    if (any_nullish(c)) return true;
    return error_set(c->v->err, 16611, "$mod only supports numeric types, not %s and %s", name_of(a), name_of(b));
  }
  int wa = number_width(a->value_type), wb = number_width(b->value_type), width = wa > wb ? wa : wb;
  bool zero = wb == 3 ? decimal_is_zero(b->value.v_decimal128) : value_double(b) == 0;
  if (zero) return error_set(c->v->err, width == 3 ? 5733415 : 16610, "can't $mod by zero");
  if (width == 3) {
    *out = value_decimal(decimal_modulo(decimal_of(a), decimal_of(b)));
  } else if (width == 2) {
    *out = value_real(fmod(value_double(a), value_double(b)));
  } else {
    int64_t divisor = value_i64(b), rest = divisor == -1 ? 0 : value_i64(a) % divisor; // INT64_MIN % -1 traps
    *out = width == 1 ? value_int64(rest) : value_int32((int32_t)rest);
  }
  return true;
}

static bool call_abs(const struct expr_call *c, bson_value_t *out) {
  const bson_value_t *v = &c->args[0];
  *out = value_null();
  if (value_is_nullish(v)) return true;
  switch (v->value_type) {
  case BSON_TYPE_INT32:
    *out = value_number(v->value.v_int32 < 0 ? -(int64_t)v->value.v_int32 : v->value.v_int32);
    break;
  case BSON_TYPE_INT64:
    if (v->value.v_int64 == INT64_MIN) return error_set(c->v->err, 28680, "can't take $abs of long long min");
    *out = value_int64(v->value.v_int64 < 0 ? -v->value.v_int64 : v->value.v_int64);
    break;
  case BSON_TYPE_DOUBLE: *out = value_real(fabs(v->value.v_double)); break;
  case BSON_TYPE_DECIMAL128: *out = value_decimal(decimal_abs(v->value.v_decimal128)); break;
  default: return error_set(c->v->err, 28765, "$abs only supports numeric types, not %s", name_of(v));
  }
  return true;
}

// --- bits ---

static bool bits(const struct expr_call *c, int64_t start, int64_t (*join)(int64_t, int64_t), bson_value_t *out) {
  bool wide = false;
  *out = value_null();
  for (size_t i = 0; i < c->n; i++) {
    const bson_value_t *v = &c->args[i];
    if (value_is_nullish(v)) return true;
    if (v->value_type != BSON_TYPE_INT32 && v->value_type != BSON_TYPE_INT64) {
      return error_set(c->v->err, ERR_TypeMismatch, "%s only supports int and long operands.", c->e->op->name);
    }
    wide |= v->value_type == BSON_TYPE_INT64;
    start = join(start, value_i64(v));
  }
  *out = wide ? value_int64(start) : value_int32((int32_t)start);
  return true;
}

static int64_t bit_and(int64_t a, int64_t b) {
  return a & b;
}

static int64_t bit_or(int64_t a, int64_t b) {
  return a | b;
}

static int64_t bit_xor(int64_t a, int64_t b) {
  return a ^ b;
}

static bool call_bit_and(const struct expr_call *c, bson_value_t *out) {
  return bits(c, -1, bit_and, out);
}

static bool call_bit_or(const struct expr_call *c, bson_value_t *out) {
  return bits(c, 0, bit_or, out);
}

static bool call_bit_xor(const struct expr_call *c, bson_value_t *out) {
  return bits(c, 0, bit_xor, out);
}

static bool call_bit_not(const struct expr_call *c, bson_value_t *out) {
  const bson_value_t *v = &c->args[0];
  if (!value_is_nullish(v) && !value_is_number(v)) {
    return error_set(c->v->err, 28765, "$bitNot only supports numeric types, not %s", name_of(v));
  }
  return bits(c, -1, bit_xor, out);
}

const struct expr_operator EXPR_ARITHMETIC[] = {
    {"$add", NULL, 0, EXPR_VARIADIC, .call = call_add, .check = expr_fold_leading, .null_decides = EXPR_VARIADIC},
    {"$subtract", NULL, 2, 2, .call = call_subtract},
    {"$multiply", NULL, 0, EXPR_VARIADIC, .call = call_multiply, .check = expr_fold_leading,
     .null_decides = EXPR_VARIADIC},
    {"$divide", NULL, 2, 2, .call = call_divide},
    {"$mod", NULL, 2, 2, .call = call_mod},
    {"$abs", NULL, 1, 1, .call = call_abs},
    {"$bitAnd", NULL, 0, EXPR_VARIADIC, .call = call_bit_and, .null_decides = EXPR_VARIADIC, .commutative = true},
    {"$bitOr", NULL, 0, EXPR_VARIADIC, .call = call_bit_or, .null_decides = EXPR_VARIADIC, .commutative = true},
    {"$bitXor", NULL, 0, EXPR_VARIADIC, .call = call_bit_xor, .null_decides = EXPR_VARIADIC, .commutative = true},
    {"$bitNot", NULL, 1, 1, .call = call_bit_not},
    {NULL},
};
