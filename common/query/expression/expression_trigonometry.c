// $sin, $cos, $tan, their inverse and hyperbolic functions, $atan2, $degreesToRadians and $radiansToDegrees.
#include <math.h>
#include <string.h>

#include "common/query/expression/expression_families.h"
#include "common/query/numbers/decimal.h"
#include "common/query/numbers/decimal_trigonometry.h"
#include "common/query/type_names.h"

static bool is_decimal(const bson_value_t *v) {
  return v->value_type == BSON_TYPE_DECIMAL128;
}

// The functions of one argument, with their domains.
static const struct function {
  const char *name;
  double (*of_double)(double);
  mpfr_function *of_decimal;
  double least, greatest;
  bool without_ends;
} FUNCTIONS[] = {
    {"$sin", sin, mpfr_sin, -INFINITY, INFINITY, true},
    {"$cos", cos, mpfr_cos, -INFINITY, INFINITY, true},
    {"$tan", tan, mpfr_tan, -INFINITY, INFINITY, true},
    {"$asin", asin, mpfr_asin, -1, 1, false},
    {"$acos", acos, mpfr_acos, -1, 1, false},
    {"$atan", atan, mpfr_atan, -INFINITY, INFINITY, false},
    {"$sinh", sinh, mpfr_sinh, -INFINITY, INFINITY, false},
    {"$cosh", cosh, mpfr_cosh, -INFINITY, INFINITY, false},
    {"$tanh", tanh, mpfr_tanh, -INFINITY, INFINITY, false},
    {"$asinh", asinh, mpfr_asinh, -INFINITY, INFINITY, false},
    {"$acosh", acosh, mpfr_acosh, 1, INFINITY, false},
    {"$atanh", atanh, mpfr_atanh, -1, 1, false},
};

static bool call_function(const struct expr_call *c, bson_value_t *out) {
  const struct function *f = FUNCTIONS;
  const bson_value_t *v = &c->args[0];
  while (strcmp(f->name, c->e->op->name) != 0) f++;
  *out = value_null();
  if (value_is_nullish(v)) return true;
  if (!value_is_number(v)) {
    return error_set(c->v->err, 28765, "%s only supports numeric types, not %s", f->name, type_name(v->value_type));
  }
  double x = value_double(v);
  if (x < f->least || x > f->greatest || (f->without_ends && isinf(x))) {
    return error_set(c->v->err, 50989, "cannot apply %s to %s, value must be in %c%g,%g%c", f->name,
                     value_text(c->v->scratch, v), f->without_ends ? '(' : '[', f->least, f->greatest,
                     f->without_ends ? ')' : ']');
  }
  *out =
      is_decimal(v) ? value_decimal(decimal_apply(f->of_decimal, v->value.v_decimal128)) : value_real(f->of_double(x));
  return true;
}

static bool call_atan2(const struct expr_call *c, bson_value_t *out) {
  const bson_value_t *y = &c->args[0], *x = &c->args[1];
  *out = value_null();
  if (value_is_nullish(y) || value_is_nullish(x)) return true;
  for (size_t i = 0; i < c->n; i++) {
    if (value_is_number(&c->args[i])) continue;
    return error_set(c->v->err, i ? 51045 : 51044, "$atan2 only supports numeric types, not %s",
                     type_name(c->args[i].value_type));
  }
  if (is_decimal(y) || is_decimal(x))
    *out = value_decimal(decimal_atan2(decimal_of(y), decimal_of(x)));
  else
    *out = value_real(atan2(value_double(y), value_double(x)));
  return true;
}

static bool convert(const struct expr_call *c, const char *decimal_factor, double factor, bson_value_t *out) {
  const bson_value_t *v = &c->args[0];
  *out = value_null();
  if (value_is_nullish(v)) return true;
  if (!value_is_number(v)) {
    return error_set(c->v->err, 28765, "%s only supports numeric types, not %s", c->e->op->name,
                     type_name(v->value_type));
  }
  bson_decimal128_t by;
  if (is_decimal(v) && decimal_from_text(decimal_factor, &by))
    *out = value_decimal(decimal_multiply(v->value.v_decimal128, by));
  else
    *out = value_real(value_double(v) * factor);
  return true;
}

static bool call_to_radians(const struct expr_call *c, bson_value_t *out) {
  return convert(c, "0.01745329251994329576923690768488613", M_PI / 180, out);
}

static bool call_to_degrees(const struct expr_call *c, bson_value_t *out) {
  return convert(c, "57.29577951308232087679815481410517", 180 / M_PI, out);
}

const struct expr_operator EXPR_TRIGONOMETRY[] = {
    {"$sin", NULL, 1, 1, .call = call_function},
    {"$cos", NULL, 1, 1, .call = call_function},
    {"$tan", NULL, 1, 1, .call = call_function},
    {"$asin", NULL, 1, 1, .call = call_function},
    {"$acos", NULL, 1, 1, .call = call_function},
    {"$atan", NULL, 1, 1, .call = call_function},
    {"$sinh", NULL, 1, 1, .call = call_function},
    {"$cosh", NULL, 1, 1, .call = call_function},
    {"$tanh", NULL, 1, 1, .call = call_function},
    {"$asinh", NULL, 1, 1, .call = call_function},
    {"$acosh", NULL, 1, 1, .call = call_function},
    {"$atanh", NULL, 1, 1, .call = call_function},
    {"$atan2", NULL, 2, 2, .call = call_atan2},
    {"$degreesToRadians", NULL, 1, 1, .call = call_to_radians},
    {"$radiansToDegrees", NULL, 1, 1, .call = call_to_degrees},
    {NULL},
};
