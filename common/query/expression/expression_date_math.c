// $dateAdd, $dateSubtract, $dateDiff, $dateTrunc.
#include <stdckdint.h>
#include <string.h>

#include "common/query/dates.h"
#include "common/query/expression/expression_dates.h"
#include "common/query/expression/expression_families.h"
#include "common/query/type_names.h"

enum unit { UNIT_YEAR, UNIT_QUARTER, UNIT_MONTH, UNIT_WEEK, UNIT_DAY, UNIT_HOUR, UNIT_MINUTE, UNIT_SECOND, UNIT_MS };

// A unit is either a number of calendar months or a fixed number of milliseconds.
static const struct unit_line {
  const char *name;
  int months;
  int64_t ms;
} UNITS[] = {
    {"year", 12, 0},
    {"quarter", 3, 0},
    {"month", 1, 0},
    {"week", 0, 7LL * MS_PER_DAY},
    {"day", 0, MS_PER_DAY},
    {"hour", 0, MS_PER_HOUR},
    {"minute", 0, MS_PER_MINUTE},
    {"second", 0, MS_PER_SECOND},
    {"millisecond", 0, 1},
};

[[nodiscard]] static bool unit_named(struct error *err, const char *op, const bson_value_t *v, enum unit *out) {
  if (!value_is_string(v)) {
    return error_set(err, 5439013, "%s requires 'unit' to be a string, but got %s", op, type_name(v->value_type));
  }
  for (size_t i = 0; i < sizeof UNITS / sizeof *UNITS; i++) {
    if (!value_equals_text(v, UNITS[i].name)) continue;
    *out = (enum unit)i;
    return true;
  }
  return error_set(err, ERR_FailedToParse, "%s parameter 'unit' value cannot be recognized as a time unit: %s", op,
                   v->value.v_utf8.str);
}

static bool unit_of(const struct expr_call *c, size_t arg, enum unit *out) {
  return unit_named(c->v->err, c->e->op->name, &c->args[arg], out);
}

static const char *const WEEKDAYS[] = {"sunday", "monday", "tuesday", "wednesday", "thursday", "friday", "saturday"};

enum { BIN_SIZE = 2, START_OF_WEEK = 4 }; // the positions of these arguments

// Parses the name of a weekday, given in full or by its first three letters.
[[nodiscard]] static bool weekday_named(struct error *err, const char *op, const bson_value_t *v, int *out) {
  if (!value_is_string(v))
    return error_set(err, 5439015, "%s requires 'startOfWeek' to be a string, but got %s", op,
                     type_name(v->value_type));
  const char *s = v->value.v_utf8.str;
  for (*out = 0; *out < 7; ++*out) {
    if (strcasecmp(s, WEEKDAYS[*out]) == 0 || (strlen(s) == 3 && strncasecmp(s, WEEKDAYS[*out], 3) == 0)) return true;
  }
  return error_set(err, 5439016, "%s parameter 'startOfWeek' value cannot be recognized as a day of a week: %s", op, s);
}

// The weekday that weeks begin on: Sunday unless given.
static bool week_start(const struct expr_call *c, enum unit unit, int *out) {
  *out = 0;
  return !c->e->args[START_OF_WEEK] || unit != UNIT_WEEK ||
         weekday_named(c->v->err, c->e->op->name, &c->args[START_OF_WEEK], out);
}

[[nodiscard]] static bool bin_size_of(struct error *err, struct arena *a, const bson_value_t *v, int64_t *out) {
  if (!value_is_number(v) || !value_is_integral(v, out)) {
    return error_set(err, 5439017,
                     "$dateTrunc requires 'binSize' to be a 64-bit integer, but got value '%s' of type %s",
                     value_text(a, v), type_name(v->value_type));
  }
  return *out > 0 || error_set(err, 5439018, "$dateTrunc requires 'binSize' to be greater than 0, but got value %lld",
                               (long long)*out);
}

static size_t unit_argument(const struct expression *e) {
  return strcmp(e->op->name, "$dateDiff") == 0 ? 2 : 1;
}

// Returns the value of argument i if it is a constant that must be checked during parsing, and otherwise NULL.
static const bson_value_t *to_check(const struct expr_parser *p, const struct expression *e, size_t i) {
  return i < e->n && expr_is_checked(p, e->args[i]) ? &e->args[i]->constant : NULL;
}

// Checks the constant options during parsing. An invalid one is an error, and a null one makes the result null,
// regardless of the dates.
static bool check_constants(struct expr_parser *p, struct expression *e) {
  if (expr_all_checked(p, e)) return true;
  const char *op = e->op->name;
  const bson_value_t *unit = to_check(p, e, unit_argument(e)), *start = to_check(p, e, START_OF_WEEK);
  const bson_value_t *size = strcmp(op, "$dateTrunc") == 0 ? to_check(p, e, BIN_SIZE) : NULL;
  enum unit u;
  int weekday;
  int64_t n;
  bool null = unit && value_is_nullish(unit);
  if (!null && unit && !unit_named(p->err, op, unit, &u)) return false;
  null |= start && value_is_nullish(start);
  if (!null && start && !weekday_named(p->err, op, start, &weekday)) return false;
  if (!null && !expr_check_zone(p, e)) return false;
  null |= size && value_is_nullish(size);
  if (null) *e = *expr_constant(p->arena, value_null());
  return null || !size || bin_size_of(p->err, p->arena, size, &n);
}

// Reads an argument that must be a date. `what` is the format of the error, which takes the operator's name and the
// actual type.
static bool date_of(const struct expr_call *c, size_t arg, int32_t code, const char *what, int64_t *ms) {
  const bson_value_t *v = &c->args[arg];
  struct evaluation quiet = {0};
  return expr_date_of(&quiet, v, ms) || error_set(c->v->err, code, what, c->e->op->name, type_name(v->value_type));
}

// Returns true, with a null result, if an argument is given but nullish. startOfWeek counts only if the unit is "week".
static bool any_null(const struct expr_call *c, bson_value_t *out) {
  *out = value_null();
  for (size_t i = 0; i < c->n; i++) {
    if (c->e->args[i] && value_is_nullish(&c->args[i]))
      return i != START_OF_WEEK || value_equals_text(&c->args[unit_argument(c->e)], "week");
  }
  return false;
}

// --- $dateAdd, $dateSubtract: startDate, unit, amount, timezone ---

static bool add_months(int64_t ms, int64_t months, int64_t *out) {
  struct date_parts p;
  int64_t total;
  date_split(ms, &p);
  if (ckd_add(&total, p.year * 12 + p.month - 1, months)) return false;
  p.year = date_floor_div(total, 12);
  if (p.year > 200000000 || p.year < -200000000) return false;
  p.month = (int)(total - p.year * 12 + 1);
  int last = date_month_length(p.year, p.month);
  if (p.day > last) p.day = last; // January 31 plus one month is the last day of February
  *out = date_join(&p);
  return true;
}

// Returns true if this many units do not exceed the span from the earliest to the latest date.
static bool is_amount(int64_t amount, enum unit unit) {
  if (unit == UNIT_MS) return true;
  int64_t years = (int64_t)(UINT64_MAX / MS_PER_DAY / 365);
  int64_t most =
      UNITS[unit].months ? years * 12 / UNITS[unit].months : (int64_t)(UINT64_MAX / (uint64_t)UNITS[unit].ms);
  return amount >= -most && amount <= most;
}

static bool date_add(const struct expr_call *c, int sign, bson_value_t *out) {
  enum unit unit;
  int64_t ms, amount, result = 0;
  struct date_zone zone;
  if (any_null(c, out)) return value_is_nullish(&c->args[1]) || unit_of(c, 1, &unit);
  if (!unit_of(c, 1, &unit)) return false;
  if (!date_of(c, 0, 5166403, "%s requires startDate to be convertible to a date", &ms)) return false;
  if (!value_is_number(&c->args[2]) || !value_is_integral(&c->args[2], &amount)) {
    return error_set(c->v->err, 5166405, "%s expects integer amount of time units", c->e->op->name);
  }
  if (!expr_zone_of(c->v, &c->args[3], &zone)) return false;
  if (!is_amount(amount, unit)) {
    return error_set(c->v->err, 5976500, "invalid dateAdd 'amount' parameter value: %lld %s", (long long)amount,
                     UNITS[unit].name);
  }
  // Adding days or longer units preserves the local time of day. Shorter units are fixed durations.
  bool by_calendar = unit <= UNIT_DAY;
  int64_t from = by_calendar ? date_to_local(&zone, ms) : ms;
  bool ok = !ckd_mul(&amount, amount, (int64_t)sign);
  if (UNITS[unit].months) {
    ok = ok && !ckd_mul(&amount, amount, (int64_t)UNITS[unit].months) && add_months(from, amount, &result);
  } else {
    ok = ok && !ckd_mul(&amount, amount, UNITS[unit].ms) && !ckd_add(&result, from, amount);
  }
  if (ok && by_calendar) result = date_from_local_near(&zone, result, date_zone_offset_at(&zone, ms));
  if (!ok) return error_set(c->v->err, 5166406, "%s overflowed", c->e->op->name);
  *out = value_date(result);
  return true;
}

static bool call_date_add(const struct expr_call *c, bson_value_t *out) {
  return date_add(c, 1, out);
}

static bool call_date_subtract(const struct expr_call *c, bson_value_t *out) {
  return date_add(c, -1, out);
}

// --- $dateDiff: startDate, endDate, unit, timezone, startOfWeek; counts the boundaries of the unit in between ---

// Returns the ordinal number of the unit that contains a local time. The origin is arbitrary, because only differences
// are used.
static int64_t unit_number(int64_t ms, enum unit unit, int first_weekday) {
  if (UNITS[unit].months) {
    struct date_parts p;
    date_split(ms, &p);
    return date_floor_div(p.year * 12 + p.month - 1, UNITS[unit].months);
  }
  if (unit == UNIT_WEEK) {
    // 1970-01-01 was a Thursday (4). Shift the days so that each week begins on `first_weekday`.
    int64_t days = date_floor_div(ms, MS_PER_DAY) + (4 - first_weekday + 7) % 7;
    return date_floor_div(days, 7);
  }
  return date_floor_div(ms, UNITS[unit].ms);
}

static bool call_date_diff(const struct expr_call *c, bson_value_t *out) {
  enum unit unit;
  int64_t from, to;
  struct date_zone zone;
  int first_weekday;
  if (any_null(c, out)) return true;
  if (!unit_of(c, 2, &unit) || !date_of(c, 0, 5166307, "%s requires 'startDate' to be a date, but got %s", &from) ||
      !date_of(c, 1, 5166307, "%s requires 'endDate' to be a date, but got %s", &to) ||
      !expr_zone_of(c->v, &c->args[3], &zone) || !week_start(c, unit, &first_weekday)) {
    return false;
  }
  int64_t last = unit_number(date_to_local(&zone, to), unit, first_weekday), difference;
  int64_t first = unit_number(date_to_local(&zone, from), unit, first_weekday);
  if (ckd_sub(&difference, last, first)) return error_set(c->v->err, 5166308, "$dateDiff overflowed");
  // Hours and shorter units measure elapsed time, so undo any change of the zone's offset between the two dates.
  if (unit > UNIT_DAY) {
    difference += (date_zone_offset_at(&zone, from) - date_zone_offset_at(&zone, to)) / UNITS[unit].ms;
  }
  *out = value_int64(difference);
  return true;
}

// --- $dateTrunc: date, unit, binSize, timezone, startOfWeek; bins are counted from 2000-01-01 ---

static bool trunc_months(int64_t ms, int64_t bin_months, int64_t *out) {
  struct date_parts p;
  date_split(ms, &p);
  int64_t since = (p.year - 2000) * 12 + p.month - 1, start = date_floor_div(since, bin_months) * bin_months;
  int64_t year = date_floor_div(start, 12);
  if (year < -200000000 || year > 200000000) return false;
  *out = date_days(2000 + year, (int)(start - year * 12 + 1), 1) * MS_PER_DAY;
  return true;
}

static bool call_date_trunc(const struct expr_call *c, bson_value_t *out) {
  enum unit unit;
  int64_t ms, size = 1, result = 0, bin;
  struct date_zone zone;
  int first_weekday;
  if (any_null(c, out)) return true;
  if ((c->e->args[BIN_SIZE] && !bin_size_of(c->v->err, c->v->scratch, &c->args[BIN_SIZE], &size)) ||
      !unit_of(c, 1, &unit) || !week_start(c, unit, &first_weekday) || !expr_zone_of(c->v, &c->args[3], &zone) ||
      !date_of(c, 0, 5439012, "%s requires 'date' to be a date, but got %s", &ms))
    return false;
  const int64_t largest_calendar_bin = 100000000000;
  if (unit <= UNIT_DAY && size > largest_calendar_bin)
    return error_set(c->v->err, 5439006, "dateTrunc unsupported binSize value");
  int64_t unit_size = UNITS[unit].months ? UNITS[unit].months : UNITS[unit].ms;
  bool ok = !ckd_mul(&bin, size, unit_size);
  // Days and longer units form bins in local time. Shorter units measure the elapsed time since the reference date.
  bool by_calendar = unit <= UNIT_DAY;
  int64_t time = by_calendar ? date_to_local(&zone, ms) : ms;
  if (ok && UNITS[unit].months) {
    ok = trunc_months(time, bin, &result);
  } else if (ok) {
    int64_t reference = date_days(2000, 1, 1);
    if (unit == UNIT_WEEK) reference += (first_weekday - 6 + 7) % 7; // 2000-01-01 was a Saturday
    reference *= MS_PER_DAY;
    if (!by_calendar) reference = date_from_local(&zone, reference);
    int64_t since = date_shift(time, -reference), into = since % bin;
    // Round down to the start of the bin.
    result = date_shift(date_shift(since, into < 0 ? -bin - into : -into), reference);
  }
  if (!ok && !by_calendar) return error_set(c->v->err, 5439002, "$dateTrunc overflowed");
  // MongoDB computes the start of the bin with $dateAdd, so an overflow has the error codes of $dateAdd.
  if (!ok) return error_set(c->v->err, is_amount(size, unit) ? 5166406 : 5976500, "$dateTrunc overflowed");
  *out = value_date(by_calendar ? date_from_local(&zone, result) : result);
  return true;
}

const struct expr_operator EXPR_DATE_MATH[] = {
    {"$dateAdd", "startDate*5166402 unit*5166402 amount*5166402 timezone", 0, 0, .call = call_date_add,
     .check = check_constants, .no_object = 5166400, .no_such_field = 5166401, .null_decides = EXPR_VARIADIC},
    {"$dateSubtract", "startDate*5166402 unit*5166402 amount*5166402 timezone", 0, 0, .call = call_date_subtract,
     .check = check_constants, .no_object = 5166400, .no_such_field = 5166401, .null_decides = EXPR_VARIADIC},
    {"$dateDiff", "startDate*5166303 endDate*5166304 unit*5166305 timezone startOfWeek", 0, 0, .call = call_date_diff,
     .check = check_constants, .no_object = 5166301, .no_such_field = 5166302, .null_decides = EXPR_VARIADIC},
    {"$dateTrunc", "date*5439009 unit*5439010 binSize timezone startOfWeek", 0, 0, .call = call_date_trunc,
     .check = check_constants, .no_object = 5439007, .no_such_field = 5439008, .null_decides = EXPR_VARIADIC},
    {NULL},
};
