// $type, $isNumber, $convert and its short forms ($toInt, $toString...).
#include <errno.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/query/dates.h"
#include "common/query/expression/expression_binary.h"
#include "common/query/expression/expression_families.h"
#include "common/query/numbers/decimal.h"
#include "common/query/type_names.h"

static const char *const WITHOUT_ON_ERROR = "in $convert with no onError value";

// The target of a conversion. The subtype and the format apply to binary data.
struct target {
  bson_type_t type;
  bson_subtype_t subtype;
  enum binary_format format;
};

// --- to numbers ---

static bool would_overflow(struct evaluation *v, const bson_value_t *from) {
  return error_set(v->err, ERR_ConversionFailure, "Conversion would overflow target type %s: %s", WITHOUT_ON_ERROR,
                   value_text(v->scratch, from));
}

static bool bad_number(struct evaluation *v, const char *text, const char *why) {
  return error_set(v->err, ERR_ConversionFailure, "Failed to parse number '%s' %s: %s", text, WITHOUT_ON_ERROR, why);
}

static bool no_hexadecimal(struct evaluation *v, const char *text) {
  const char *digits = text + (*text == '-' || *text == '+');
  return digits[0] != '0' || (digits[1] != 'x' && digits[1] != 'X') ||
         error_set(v->err, ERR_ConversionFailure, "Illegal hexadecimal input %s: %s", WITHOUT_ON_ERROR, text);
}

static bool parse_integer(struct evaluation *v, const char *text, int64_t *out) {
  const char *digits = text + (*text == '-' || *text == '+');
  if (!no_hexadecimal(v, text)) return false;
  if (!*digits) return bad_number(v, text, *text ? "Did not parse any digits" : "No digits");
  for (const char *c = digits; *c; c++) {
    if (*c < '0' || *c > '9') return bad_number(v, text, "Did not consume whole string.");
  }
  char *end;
  errno = 0;
  *out = strtoll(text, &end, 10);
  return errno != ERANGE || bad_number(v, text, "Overflow");
}

// Converts a value to an integer, truncating any fraction. `min` and `max` are the limits of the target type.
static bool to_integer(struct evaluation *v, const bson_value_t *from, int64_t min, int64_t max, int64_t *out) {
  bool fits = true;
  switch (from->value_type) {
  case BSON_TYPE_BOOL: *out = from->value.v_bool; break;
  case BSON_TYPE_DOUBLE:
    // The range as doubles: [-2^63, 2^63).
    fits = from->value.v_double >= -9223372036854775808.0 && from->value.v_double < 9223372036854775808.0;
    if (isnan(from->value.v_double) || isinf(from->value.v_double)) {
      return error_set(v->err, ERR_ConversionFailure, "Attempt to convert %s value to integer type %s",
                       isnan(from->value.v_double) ? "NaN" : "infinity", WITHOUT_ON_ERROR);
    }
    *out = fits ? (int64_t)from->value.v_double : 0;
    break;
  case BSON_TYPE_DECIMAL128: fits = decimal_to_i64(from->value.v_decimal128, out); break;
  case BSON_TYPE_UTF8:
    if (!parse_integer(v, from->value.v_utf8.str, out)) return false;
    if (*out < min || *out > max) return bad_number(v, from->value.v_utf8.str, "Overflow");
    break;
  default: *out = value_i64(from);
  }
  return (fits && *out >= min && *out <= max) || would_overflow(v, from);
}

static bool to_int(struct evaluation *v, const bson_value_t *from, const struct target *to, bson_value_t *out) {
  int64_t n;
  if (!to_integer(v, from, INT32_MIN, INT32_MAX, &n)) return false;
  *out = value_int32((int32_t)n);
  return true;
}

static bool to_long(struct evaluation *v, const bson_value_t *from, const struct target *to, bson_value_t *out) {
  int64_t n = from->value_type == BSON_TYPE_DATE_TIME ? from->value.v_datetime : 0;
  if (from->value_type != BSON_TYPE_DATE_TIME && !to_integer(v, from, INT64_MIN, INT64_MAX, &n)) return false;
  *out = value_int64(n);
  return true;
}

static bool to_double(struct evaluation *v, const bson_value_t *from, const struct target *to, bson_value_t *out) {
  double d;
  char *end;
  switch (from->value_type) {
  case BSON_TYPE_BOOL: d = from->value.v_bool; break;
  case BSON_TYPE_DATE_TIME: d = (double)from->value.v_datetime; break;
  case BSON_TYPE_DECIMAL128:
    d = decimal_to_double(from->value.v_decimal128);
    if (isinf(d) && !decimal_is_infinite(from->value.v_decimal128)) return would_overflow(v, from);
    break;
  case BSON_TYPE_UTF8:
    if (!no_hexadecimal(v, from->value.v_utf8.str)) return false;
    errno = 0;
    d = strtod(from->value.v_utf8.str, &end);
    if (!from->value.v_utf8.len) return bad_number(v, "", "Empty string");
    if (errno == ERANGE && (d == 0 || isinf(d))) return bad_number(v, from->value.v_utf8.str, "Out of range");
    if (*end || end == from->value.v_utf8.str || from->value.v_utf8.str[0] == ' ') {
      return bad_number(v, from->value.v_utf8.str, "Did not consume whole string.");
    }
    break;
  default: d = value_double(from);
  }
  *out = value_real(d);
  return true;
}

static bool to_decimal(struct evaluation *v, const bson_value_t *from, const struct target *to, bson_value_t *out) {
  bson_decimal128_t d;
  switch (from->value_type) {
  case BSON_TYPE_BOOL: d = decimal_from_i64(from->value.v_bool); break;
  case BSON_TYPE_DATE_TIME: d = decimal_from_i64(from->value.v_datetime); break;
  case BSON_TYPE_UTF8:
    if (!no_hexadecimal(v, from->value.v_utf8.str)) return false;
    if (!decimal_from_text(from->value.v_utf8.str, &d)) {
      return bad_number(v, from->value.v_utf8.str, "Failed to parse string to decimal");
    }
    break;
  default: d = decimal_of(from);
  }
  *out = value_decimal(d);
  return true;
}

// --- to other types ---

static bool to_bool(struct evaluation *v, const bson_value_t *from, const struct target *to, bson_value_t *out) {
  *out = value_bool(expr_truthy(from));
  return true;
}

// Returns the shortest text that parses back to the same double. It has an exponent only below 1e-4 and from 1e16 on.
static const char *double_text(struct arena *a, double d) {
  char text[40];
  int digits = 1;
  if (isnan(d)) return "NaN";
  if (isinf(d)) return d < 0 ? "-Infinity" : "Infinity";
  for (;; digits++) {
    (void)snprintf(text, sizeof text, "%.*e", digits - 1, d);
    if (digits == 17 || strtod(text, NULL) == d) break;
  }
  int exponent = atoi(strchr(text, 'e') + 1);
  if (exponent >= -4 && exponent < 16) {
    (void)snprintf(text, sizeof text, "%.*f", digits - 1 > exponent ? digits - 1 - exponent : 0, d);
  }
  return arena_strdup(a, text);
}

static bool to_string(struct evaluation *v, const bson_value_t *from, const struct target *to, bson_value_t *out) {
  char text[BSON_DECIMAL128_STRING];
  switch (from->value_type) {
  case BSON_TYPE_UTF8: *out = *from; return true;
  case BSON_TYPE_BOOL: *out = value_str(from->value.v_bool ? "true" : "false"); return true;
  case BSON_TYPE_DOUBLE: *out = value_str(double_text(v->scratch, from->value.v_double)); return true;
  case BSON_TYPE_DECIMAL128: bson_decimal128_to_string(&from->value.v_decimal128, text); break;
  case BSON_TYPE_OID: bson_oid_to_string(&from->value.v_oid, text); break;
  case BSON_TYPE_DATE_TIME: return expr_date_text(v, from->value.v_datetime, out);
  case BSON_TYPE_BINARY: return binary_to_text(v, from, to->format, out);
  default: (void)snprintf(text, sizeof text, "%lld", (long long)value_i64(from));
  }
  *out = value_str(arena_strdup(v->scratch, text));
  return true;
}

static bool to_oid(struct evaluation *v, const bson_value_t *from, const struct target *to, bson_value_t *out) {
  const char *text = from->value.v_utf8.str;
  if (from->value_type == BSON_TYPE_OID) {
    *out = *from;
    return true;
  }
  if (from->value.v_utf8.len != 24) {
    return error_set(
        v->err, ERR_ConversionFailure,
        "Failed to parse objectId '%s' %s: Invalid string length for parsing to OID, expected 24 but found %u", text,
        WITHOUT_ON_ERROR, from->value.v_utf8.len);
  }
  if (!bson_oid_is_valid(text, 24)) {
    return error_set(v->err, ERR_ConversionFailure,
                     "Failed to parse objectId '%s' %s: Invalid character found in hex string", text, WITHOUT_ON_ERROR);
  }
  *out = (bson_value_t){.value_type = BSON_TYPE_OID};
  bson_oid_init_from_string(&out->value.v_oid, text);
  return true;
}

static bool to_date(struct evaluation *v, const bson_value_t *from, const struct target *to, bson_value_t *out) {
  int64_t ms = 0;
  switch (from->value_type) {
  case BSON_TYPE_DATE_TIME: ms = from->value.v_datetime; break;
  case BSON_TYPE_TIMESTAMP: ms = (int64_t)from->value.v_timestamp.timestamp * MS_PER_SECOND; break;
  case BSON_TYPE_OID: ms = (int64_t)bson_oid_get_time_t(&from->value.v_oid) * MS_PER_SECOND; break;
  case BSON_TYPE_UTF8:
    if (!date_parse(from->value.v_utf8.str, &ms, NULL)) {
      return error_set(v->err, ERR_ConversionFailure, "Error parsing date string '%s' %s: no date",
                       from->value.v_utf8.str, WITHOUT_ON_ERROR);
    }
    break;
  default:
    if (!to_integer(v, from, INT64_MIN, INT64_MAX, &ms)) return false;
  }
  *out = value_date(ms);
  return true;
}

static bool to_binary(struct evaluation *v, const bson_value_t *from, const struct target *to, bson_value_t *out) {
  if (value_is_string(from)) return binary_from_text(v, from, to->format, to->subtype, out);
  *out = *from;
  out->value.v_binary.subtype = to->subtype;
  return true;
}

// --- the table of conversions ---

struct conversion {
  bson_type_t to;
  bool (*convert)(struct evaluation *v, const bson_value_t *from, const struct target *to, bson_value_t *out);
  bson_type_t from[10]; // the source types, ending with BSON_TYPE_EOD; an empty list accepts every type
};

static const struct conversion CONVERSIONS[] = {
    {BSON_TYPE_INT32,
     to_int,
     {BSON_TYPE_INT32, BSON_TYPE_INT64, BSON_TYPE_DOUBLE, BSON_TYPE_DECIMAL128, BSON_TYPE_BOOL, BSON_TYPE_UTF8}},
    {BSON_TYPE_INT64,
     to_long,
     {BSON_TYPE_INT32, BSON_TYPE_INT64, BSON_TYPE_DOUBLE, BSON_TYPE_DECIMAL128, BSON_TYPE_BOOL, BSON_TYPE_UTF8,
      BSON_TYPE_DATE_TIME}},
    {BSON_TYPE_DOUBLE,
     to_double,
     {BSON_TYPE_INT32, BSON_TYPE_INT64, BSON_TYPE_DOUBLE, BSON_TYPE_DECIMAL128, BSON_TYPE_BOOL, BSON_TYPE_UTF8,
      BSON_TYPE_DATE_TIME}},
    {BSON_TYPE_DECIMAL128,
     to_decimal,
     {BSON_TYPE_INT32, BSON_TYPE_INT64, BSON_TYPE_DOUBLE, BSON_TYPE_DECIMAL128, BSON_TYPE_BOOL, BSON_TYPE_UTF8,
      BSON_TYPE_DATE_TIME}},
    {BSON_TYPE_BOOL, to_bool, {BSON_TYPE_EOD}},
    {BSON_TYPE_UTF8,
     to_string,
     {BSON_TYPE_INT32, BSON_TYPE_INT64, BSON_TYPE_DOUBLE, BSON_TYPE_DECIMAL128, BSON_TYPE_BOOL, BSON_TYPE_UTF8,
      BSON_TYPE_DATE_TIME, BSON_TYPE_OID, BSON_TYPE_BINARY}},
    {BSON_TYPE_BINARY, to_binary, {BSON_TYPE_UTF8, BSON_TYPE_BINARY}},
    {BSON_TYPE_OID, to_oid, {BSON_TYPE_OID, BSON_TYPE_UTF8}},
    {BSON_TYPE_DATE_TIME,
     to_date,
     {BSON_TYPE_INT64, BSON_TYPE_DOUBLE, BSON_TYPE_DECIMAL128, BSON_TYPE_UTF8, BSON_TYPE_DATE_TIME, BSON_TYPE_TIMESTAMP,
      BSON_TYPE_OID}},
};

static bool converts_from(const struct conversion *c, bson_type_t type) {
  if (c->from[0] == BSON_TYPE_EOD) return true;
  for (size_t i = 0; c->from[i] != BSON_TYPE_EOD; i++) {
    if (c->from[i] == type) return true;
  }
  return false;
}

static bool convert(struct evaluation *v, const bson_value_t *from, const struct target *to, bson_value_t *out) {
  for (size_t i = 0; i < sizeof CONVERSIONS / sizeof *CONVERSIONS; i++) {
    const struct conversion *c = &CONVERSIONS[i];
    if (c->to == to->type && converts_from(c, from->value_type)) return c->convert(v, from, to, out);
  }
  return error_set(v->err, ERR_ConversionFailure, "Unsupported conversion from %s to %s %s",
                   type_name(from->value_type), type_name(to->type), WITHOUT_ON_ERROR);
}

// The short forms of $convert, such as $toInt, whose name determines the target type.
static const struct short_form {
  const char *name;
  struct target to;
} SHORT_FORMS[] = {
    {"$toInt", {BSON_TYPE_INT32}},
    {"$toLong", {BSON_TYPE_INT64}},
    {"$toDouble", {BSON_TYPE_DOUBLE}},
    {"$toDecimal", {BSON_TYPE_DECIMAL128}},
    {"$toBool", {BSON_TYPE_BOOL}},
    {"$toString", {BSON_TYPE_UTF8, .format = FORMAT_AUTO}},
    {"$toObjectId", {BSON_TYPE_OID}},
    {"$toDate", {BSON_TYPE_DATE_TIME}},
    {"$toUUID", {BSON_TYPE_BINARY, BSON_SUBTYPE_UUID, FORMAT_UUID}},
};

static bool parse_short_form(struct expr_parser *p, struct expression *e, const bson_value_t *spec) {
  size_t n = 1;
  if (value_is_array(spec)) (void)array_elements(p->arena, spec, &n);
  if (n != 1) return error_set(p->err, 50723, "%s requires a single argument, got %zu", e->op->name, n);
  const struct short_form *s = SHORT_FORMS;
  while (strcmp(s->name, e->op->name) != 0) s++;
  e->extra = &s->to;
  return expr_parse_arguments(p, e, spec);
}

static bool call_short_form(const struct expr_call *c, bson_value_t *out) {
  *out = value_null();
  return value_is_nullish(&c->args[0]) || convert(c->v, &c->args[0], c->e->extra, out);
}

static bool target_type(struct evaluation *v, const bson_value_t *to, bson_type_t *out) {
  int64_t number;
  *out = BSON_TYPE_EOD; // "missing" is a type that nothing converts to
  if (value_is_string(to)) {
    return value_equals_text(to, "missing") || type_from_name(to->value.v_utf8.str, out) ||
           error_set(v->err, ERR_BadValue, "Unknown type name: %s", to->value.v_utf8.str);
  }
  if (!value_is_number(to)) {
    return error_set(v->err, ERR_FailedToParse, "$convert's 'to' argument must be a string or number, but is %s",
                     type_name(to->value_type));
  }
  if (!value_is_integral(to, &number) || number != (int32_t)number) {
    return error_set(v->err, ERR_FailedToParse, "In $convert, numeric 'to' argument is not an integer");
  }
  return number == BSON_TYPE_EOD || type_from_number(number, out) ||
         error_set(v->err, ERR_FailedToParse,
                   "In $convert, numeric value for 'to' does not correspond to a BSON type: %lld", (long long)number);
}

static bool binary_subtype(struct evaluation *v, const bson_value_t *subtype, bson_subtype_t *out) {
  int64_t number;
  if (!value_is_number(subtype)) {
    return error_set(v->err, 4341108, "For BinData, $convert's 'subtype' argument must be a number, but is %s",
                     type_name(subtype->value_type));
  }
  bool known =
      value_is_integral(subtype, &number) && ((number >= 0 && number <= 9) || (number >= 128 && number <= 255));
  *out = known ? (bson_subtype_t)number : BSON_SUBTYPE_BINARY;
  return known || error_set(v->err, 4341107,
                            "In $convert, numeric value for 'subtype' does not correspond to a BinData type: %s",
                            value_text(v->scratch, subtype));
}

// Parses the argument `to`, which is a type or {type: ..., subtype: ...}.
static bool target_of(struct evaluation *v, const bson_value_t *to, struct target *out) {
  bson_value_t type = *to, subtype = value_missing();
  if (value_is_doc(to)) {
    const bson_t *doc = VALUE_DOC(to);
    if (!doc_value(doc, "type", &type)) type = value_missing();
    if (!doc_value(doc, "subtype", &subtype)) subtype = value_missing();
  }
  if (!target_type(v, &type, &out->type)) return false;
  return out->type != BSON_TYPE_BINARY || value_is_missing(&subtype) || binary_subtype(v, &subtype, &out->subtype);
}

enum { INPUT, TO, ON_ERROR, ON_NULL, FORMAT };

// onError handles only a failed conversion, and not an error in the evaluation of an argument.
static bool eval_convert(const struct expression *e, struct evaluation *v, bson_value_t *out) {
  bson_value_t input, to, format;
  struct target target = {0};
  if (!expr_argument(e, INPUT, v, &input) || !expr_argument(e, TO, v, &to) || !expr_argument(e, FORMAT, v, &format)) {
    return false;
  }
  *out = value_null();
  if (!value_is_nullish(&to) && !target_of(v, &to, &target)) return false;
  if (value_is_nullish(&input)) return !e->args[ON_NULL] || expr_argument(e, ON_NULL, v, out);
  if (value_is_nullish(&to)) return true;
  if (!binary_format_of(v, &format, &target.format)) return false;
  struct error why = {0};
  struct evaluation trial = *v;
  trial.err = &why;
  if (convert(&trial, &input, &target, out)) return true;
  if (why.code == ERR_ConversionFailure && e->args[ON_ERROR]) return expr_argument(e, ON_ERROR, v, out);
  return error_set(v->err, why.code, "%s", why.message);
}

static bool call_type(const struct expr_call *c, bson_value_t *out) {
  *out = value_str(type_name(c->args[0].value_type));
  return true;
}

static bool call_is_number(const struct expr_call *c, bson_value_t *out) {
  *out = value_bool(value_is_number(&c->args[0]));
  return true;
}

const struct expr_operator EXPR_TYPE[] = {
    {"$type", NULL, 1, 1, .call = call_type},
    {"$isNumber", NULL, 1, 1, .call = call_is_number},
    {"$toInt", NULL, 1, 1, .call = call_short_form, .parse = parse_short_form},
    {"$toLong", NULL, 1, 1, .call = call_short_form, .parse = parse_short_form},
    {"$toDouble", NULL, 1, 1, .call = call_short_form, .parse = parse_short_form},
    {"$toDecimal", NULL, 1, 1, .call = call_short_form, .parse = parse_short_form},
    {"$toBool", NULL, 1, 1, .call = call_short_form, .parse = parse_short_form},
    {"$toString", NULL, 1, 1, .call = call_short_form, .parse = parse_short_form},
    {"$toObjectId", NULL, 1, 1, .call = call_short_form, .parse = parse_short_form},
    {"$toDate", NULL, 1, 1, .call = call_short_form, .parse = parse_short_form},
    {"$toUUID", NULL, 1, 1, .call = call_short_form, .parse = parse_short_form},
    {"$convert", "input* to* onError onNull format", 0, 0, .eval = eval_convert},
    {NULL},
};
