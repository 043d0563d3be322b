// Parts of dates ($year...) and their text ($dateToString).
#include <string.h>

#include "common/query/dates.h"
#include "common/query/expression/expression_families.h"
#include "common/query/expression/expression_dates.h"
#include "common/query/type_names.h"

bool expr_date_of(struct evaluation *v, const bson_value_t *from, int64_t *ms) {
  switch (from->value_type) {
  case BSON_TYPE_DATE_TIME: *ms = from->value.v_datetime; return true;
  case BSON_TYPE_TIMESTAMP: *ms = (int64_t)from->value.v_timestamp.timestamp * MS_PER_SECOND; return true;
  case BSON_TYPE_OID: *ms = (int64_t)bson_oid_get_time_t(&from->value.v_oid) * MS_PER_SECOND; return true;
  default: return error_set(v->err, 16006, "can't convert from BSON type %s to Date", type_name(from->value_type));
  }
}

bool expr_zone_of(struct evaluation *v, const bson_value_t *name, struct date_zone *out) {
  *out = (struct date_zone){0};
  if (value_is_missing(name)) return true;
  if (!value_is_string(name)) {
    return error_set(v->err, 40517, "timezone must evaluate to a string, found %s", type_name(name->value_type));
  }
  return date_zone_named(name->value.v_utf8.str, out, v->err);
}

bool expr_check_zone(struct expr_parser *p, struct expression *e) {
  size_t i = 0;
  for (const char *c = e->op->fields; strncmp(c, "timezone", 8) != 0; c++) i += *c == ' ';
  const struct expression *name = e->args[i];
  struct date_zone zone;
  // If all arguments are constants, folding evaluates the operator and checks the zone only if it is needed.
  if (expr_all_checked(p, e) || !expr_is_checked(p, name) || value_is_nullish(&name->constant)) return true;
  if (value_is_string(&name->constant)) return date_zone_named(name->constant.value.v_utf8.str, &zone, p->err);
  bool of_part = e->n == 2;
  return error_set(p->err, of_part ? 40533 : 40517,
                   "%s requires a string for the timezone argument, but was given a %s", e->op->name,
                   type_name(name->constant.value_type));
}

bool expr_check_format(const struct expression *e, struct evaluation *v, const bson_value_t *format,
                       const char *letters, int32_t no_string) {
  if (value_is_nullish(format)) return true;
  if (!value_is_string(format)) {
    return error_set(v->err, no_string, "%s requires that 'format' be a string, found: %s with value %s", e->op->name,
                     type_name(format->value_type), value_text(v->scratch, format));
  }
  for (const char *f = strchr(format->value.v_utf8.str, '%'); f; f = strchr(f + 2, '%')) {
    if (!f[1]) return error_set(v->err, 18535, "Unmatched '%%' at end of format string");
    if (!strchr(letters, f[1]))
      return error_set(v->err, 18536, "Invalid format character '%%%c' in format string", f[1]);
  }
  return true;
}

// --- parts: {$year: date} or {$year: {date: .., timezone: ..}} ---

static bool parse_part(struct expr_parser *p, struct expression *e, const bson_value_t *spec) {
  bson_iter_t it;
  bool named = value_is_doc(spec) && value_iter(spec, &it) && (!bson_iter_next(&it) || bson_iter_key(&it)[0] != '$');
  if (named) return expr_parse_arguments(p, e, spec);
  const bson_value_t *arg = spec;
  bson_value_t element;
  if (value_is_array(spec)) {
    size_t n = 0;
    for (value_iter(spec, &it); bson_iter_next(&it); n++) element = *bson_iter_value(&it);
    if (n != 1) {
      return error_set(p->err, 40536, "%s accepts exactly one argument if given an array, but was given %zu",
                       e->op->name, n);
    }
    arg = &element;
  }
  e->n = 2;
  e->args = arena_zalloc(p->arena, e->n * sizeof(struct expression *));
  e->args[0] = expr_parse(p, arg);
  return e->args[0] != NULL;
}

// Splits the date into its parts. If the date or the zone is nullish, sets *none, and the result is null.
static bool parts_of(const struct expr_call *c, struct date_parts *out, bool *none, bson_value_t *result) {
  int64_t ms;
  struct date_zone place;
  *result = value_null();
  *none = value_is_nullish(&c->args[0]) || (c->e->args[1] && value_is_nullish(&c->args[1]));
  if (*none) return true;
  const bson_value_t *zone = &c->args[1];
  if (!value_is_missing(zone) && !value_is_string(zone)) {
    return error_set(c->v->err, 40533, "%s requires a string for the timezone argument, but was given a %s (%s)",
                     c->e->op->name, type_name(zone->value_type), value_text(c->v->scratch, zone));
  }
  if (!expr_date_of(c->v, &c->args[0], &ms) || !expr_zone_of(c->v, &c->args[1], &place)) return false;
  date_split(date_to_local(&place, ms), out);
  return true;
}

enum part {
  YEAR,
  MONTH,
  DAY,
  HOUR,
  MINUTE,
  SECOND,
  MILLISECOND,
  WEEKDAY,
  YEAR_DAY,
  WEEK,
  ISO_WEEK,
  ISO_YEAR,
  ISO_WEEKDAY
};

// The week of the year with weeks beginning on Sundays; days before the first Sunday are in week 0.
static int week_of(const struct date_parts *p) {
  return (p->year_day - 1 + 7 - p->weekday) / 7;
}

static int64_t part_value(const struct date_parts *p, enum part which) {
  int64_t iso_year;
  int iso_week;
  date_iso_week(p, &iso_year, &iso_week);
  switch (which) {
  case YEAR: return p->year;
  case MONTH: return p->month;
  case DAY: return p->day;
  case HOUR: return p->hour;
  case MINUTE: return p->minute;
  case SECOND: return p->second;
  case MILLISECOND: return p->millisecond;
  case WEEKDAY: return p->weekday + 1;
  case YEAR_DAY: return p->year_day;
  case WEEK: return week_of(p);
  case ISO_WEEK: return iso_week;
  case ISO_YEAR: return iso_year;
  default: return p->weekday ? p->weekday : 7;
  }
}

static bool part(const struct expr_call *c, enum part which, bson_value_t *out) {
  struct date_parts p;
  bool none;
  if (!parts_of(c, &p, &none, out)) return false;
  if (none) return true;
  *out = which == ISO_YEAR ? value_int64(part_value(&p, which)) : value_int32((int32_t)part_value(&p, which));
  return true;
}

static bool call_year(const struct expr_call *c, bson_value_t *out) {
  return part(c, YEAR, out);
}
static bool call_month(const struct expr_call *c, bson_value_t *out) {
  return part(c, MONTH, out);
}
static bool call_day(const struct expr_call *c, bson_value_t *out) {
  return part(c, DAY, out);
}
static bool call_hour(const struct expr_call *c, bson_value_t *out) {
  return part(c, HOUR, out);
}
static bool call_minute(const struct expr_call *c, bson_value_t *out) {
  return part(c, MINUTE, out);
}
static bool call_second(const struct expr_call *c, bson_value_t *out) {
  return part(c, SECOND, out);
}
static bool call_millisecond(const struct expr_call *c, bson_value_t *out) {
  return part(c, MILLISECOND, out);
}
static bool call_day_of_week(const struct expr_call *c, bson_value_t *out) {
  return part(c, WEEKDAY, out);
}
static bool call_day_of_year(const struct expr_call *c, bson_value_t *out) {
  return part(c, YEAR_DAY, out);
}
static bool call_week(const struct expr_call *c, bson_value_t *out) {
  return part(c, WEEK, out);
}
static bool call_iso_week(const struct expr_call *c, bson_value_t *out) {
  return part(c, ISO_WEEK, out);
}
static bool call_iso_week_year(const struct expr_call *c, bson_value_t *out) {
  return part(c, ISO_YEAR, out);
}
static bool call_iso_day_of_week(const struct expr_call *c, bson_value_t *out) {
  return part(c, ISO_WEEKDAY, out);
}

// --- $dateToString ---

static const char *const MONTHS[] = {"January", "February", "March",     "April",   "May",      "June",
                                     "July",    "August",   "September", "October", "November", "December"};

struct specifier {
  char letter;
  int width; // the least number of characters
  enum part part;
};

static const struct specifier SPECIFIERS[] = {
    {'Y', 4, YEAR},     {'m', 2, MONTH},       {'d', 2, DAY},         {'H', 2, HOUR},    {'M', 2, MINUTE},
    {'S', 2, SECOND},   {'L', 3, MILLISECOND}, {'j', 3, YEAR_DAY},    {'w', 1, WEEKDAY}, {'U', 2, WEEK},
    {'V', 2, ISO_WEEK}, {'G', 4, ISO_YEAR},    {'u', 1, ISO_WEEKDAY},
};

// Appends a number with leading zeros. It avoids printf(), which would take most of the time of $dateToString.
static void add_padded(struct buf *to, int64_t n, int width) {
  if (n < 0) { // the ISO year of the first days of the year 0
    buf_add_byte(to, '-');
    add_padded(to, -n, width - 1);
    return;
  }
  if (n >= 10 || width > 1) add_padded(to, n / 10, width - 1);
  buf_add_byte(to, (uint8_t)('0' + n % 10));
}

static void add_specifier(struct buf *to, char letter, const struct date_parts *p, int64_t offset) {
  for (size_t i = 0; i < sizeof SPECIFIERS / sizeof *SPECIFIERS; i++) {
    if (SPECIFIERS[i].letter != letter) continue;
    add_padded(to, part_value(p, SPECIFIERS[i].part), SPECIFIERS[i].width);
    return;
  }
  int64_t minutes = offset / MS_PER_MINUTE, magnitude = minutes < 0 ? -minutes : minutes;
  switch (letter) {
  case 'b': buf_add(to, MONTHS[p->month - 1], 3); return;
  case 'B': buf_printf(to, "%s", MONTHS[p->month - 1]); return;
  case 'z': buf_printf(to, "%c%02d%02d", minutes < 0 ? '-' : '+', (int)(magnitude / 60), (int)(magnitude % 60)); return;
  case 'Z': buf_printf(to, "%lld", (long long)minutes); return;
  default: buf_add_byte(to, '%');
  }
}

static bool format_date(struct evaluation *v, const char *format, int64_t ms, int64_t offset, bson_value_t *out) {
  struct date_parts p;
  __attribute__((cleanup(buf_cleanup))) struct buf text = {0};
  date_split(date_shift(ms, offset), &p);
  if (p.year < 0 || p.year > 9999) {
    return error_set(v->err, 18537,
                     "Could not convert date to string: date component was outside the supported range of "
                     "0-9999: %lld",
                     (long long)p.year);
  }
  for (const char *f = format; *f; f++) {
    if (*f != '%') {
      buf_add_byte(&text, (uint8_t)*f);
      continue;
    }
    if (!expr_spend(v, 0)) return false;
    add_specifier(&text, *++f, &p, offset);
  }
  *out = value_strn(arena_strndup(v->scratch, buf_str(&text), text.len), text.len);
  return true;
}

bool expr_date_text(struct evaluation *v, int64_t ms, bson_value_t *out) {
  return format_date(v, "%Y-%m-%dT%H:%M:%S.%LZ", ms, 0, out);
}

// The arguments are date, format, timezone and onNull. The result is null if a format or a zone is given but null.
static bool eval_date_to_string(const struct expression *e, struct evaluation *v, bson_value_t *out) {
  bson_value_t date, format, name;
  struct date_zone zone = {0};
  int64_t ms;
  if (!expr_argument(e, 0, v, &date) || !expr_argument(e, 1, v, &format) ||
      !expr_check_format(e, v, &format, "YmdHMSLjwUVGubBzZ%", 18533) || !expr_argument(e, 2, v, &name) ||
      (!value_is_nullish(&name) && !expr_zone_of(v, &name, &zone))) {
    return false;
  }
  *out = value_null();
  if (value_is_nullish(&date)) return !e->args[3] || expr_argument(e, 3, v, out);
  if ((e->args[1] && value_is_nullish(&format)) || (e->args[2] && value_is_nullish(&name))) return true;
  if (!e->args[1])
    format = value_str(!zone.rules && zone.offset == 0 ? "%Y-%m-%dT%H:%M:%S.%LZ" : "%Y-%m-%dT%H:%M:%S.%L");
  return expr_date_of(v, &date, &ms) && expr_spend(v, expr_work_on(&format, 1)) &&
         format_date(v, format.value.v_utf8.str, ms, date_zone_offset_at(&zone, ms), out) && expr_account(v, out);
}

const struct expr_operator EXPR_DATE[] = {
    {"$year", "date*40539 timezone", 0, 0, .call = call_year, .check = expr_check_zone, .parse = parse_part,
     .no_such_field = 40535},
    {"$month", "date*40539 timezone", 0, 0, .call = call_month, .check = expr_check_zone, .parse = parse_part,
     .no_such_field = 40535},
    {"$dayOfMonth", "date*40539 timezone", 0, 0, .call = call_day, .check = expr_check_zone, .parse = parse_part,
     .no_such_field = 40535},
    {"$hour", "date*40539 timezone", 0, 0, .call = call_hour, .check = expr_check_zone, .parse = parse_part,
     .no_such_field = 40535},
    {"$minute", "date*40539 timezone", 0, 0, .call = call_minute, .check = expr_check_zone, .parse = parse_part,
     .no_such_field = 40535},
    {"$second", "date*40539 timezone", 0, 0, .call = call_second, .check = expr_check_zone, .parse = parse_part,
     .no_such_field = 40535},
    {"$millisecond", "date*40539 timezone", 0, 0, .call = call_millisecond, .check = expr_check_zone,
     .parse = parse_part, .no_such_field = 40535},
    {"$dayOfWeek", "date*40539 timezone", 0, 0, .call = call_day_of_week, .check = expr_check_zone, .parse = parse_part,
     .no_such_field = 40535},
    {"$dayOfYear", "date*40539 timezone", 0, 0, .call = call_day_of_year, .check = expr_check_zone, .parse = parse_part,
     .no_such_field = 40535},
    {"$week", "date*40539 timezone", 0, 0, .call = call_week, .check = expr_check_zone, .parse = parse_part,
     .no_such_field = 40535},
    {"$isoWeek", "date*40539 timezone", 0, 0, .call = call_iso_week, .check = expr_check_zone, .parse = parse_part,
     .no_such_field = 40535},
    {"$isoWeekYear", "date*40539 timezone", 0, 0, .call = call_iso_week_year, .check = expr_check_zone,
     .parse = parse_part, .no_such_field = 40535},
    {"$isoDayOfWeek", "date*40539 timezone", 0, 0, .call = call_iso_day_of_week, .check = expr_check_zone,
     .parse = parse_part, .no_such_field = 40535},
    {"$dateToString", "date*18628 format timezone onNull", 0, 0, .eval = eval_date_to_string, .check = expr_check_zone,
     .no_object = 18629, .no_such_field = 18534},
    {NULL},
};
