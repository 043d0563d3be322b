// Dates taken apart and put together: $dateToParts, $dateFromParts, $dateFromString, $tsSecond, $tsIncrement.
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "common/query/dates.h"
#include "common/query/expression/expression_dates.h"
#include "common/query/expression/expression_families.h"
#include "common/query/type_names.h"

static const char *name_of(const bson_value_t *v) {
  return type_name(v->value_type);
}

// Returns the days since 1970 of an ISO week date. Week 1 is the week that contains January 4.
static int64_t iso_days(int64_t year, int64_t week, int64_t weekday) {
  int64_t fourth = date_days(year, 1, 4), since_monday = (fourth % 7 + 7 + 3) % 7; // 1970-01-01 was a Thursday
  return fourth - since_monday + (week - 1) * 7 + weekday - 1;
}

// --- $dateToParts: date, timezone, iso8601 ---

static bool call_to_parts(const struct expr_call *c, bson_value_t *out) {
  int64_t ms, iso_year;
  struct date_zone zone;
  int iso_week;
  struct date_parts p;
  *out = value_null();
  if (c->e->args[1] && value_is_nullish(&c->args[1])) return true;
  if (!expr_zone_of(c->v, &c->args[1], &zone)) return false;
  if (c->e->args[2] && value_is_nullish(&c->args[2])) return true;
  if (c->e->args[2] && c->args[2].value_type != BSON_TYPE_BOOL) {
    return error_set(c->v->err, 40521, "iso8601 must evaluate to a bool, found %s", name_of(&c->args[2]));
  }
  if (value_is_nullish(&c->args[0])) return true;
  if (!expr_date_of(c->v, &c->args[0], &ms)) return false;
  date_split(date_to_local(&zone, ms), &p);
  date_iso_week(&p, &iso_year, &iso_week);
  bool iso = c->e->args[2] && c->args[2].value.v_bool;
  bson_t *doc = arena_bson(c->v->scratch);
  BSON_APPEND_INT32(doc, iso ? "isoWeekYear" : "year", (int32_t)(iso ? iso_year : p.year));
  BSON_APPEND_INT32(doc, iso ? "isoWeek" : "month", iso ? iso_week : p.month);
  BSON_APPEND_INT32(doc, iso ? "isoDayOfWeek" : "day", iso ? (p.weekday ? p.weekday : 7) : p.day);
  BSON_APPEND_INT32(doc, "hour", p.hour);
  BSON_APPEND_INT32(doc, "minute", p.minute);
  BSON_APPEND_INT32(doc, "second", p.second);
  BSON_APPEND_INT32(doc, "millisecond", p.millisecond);
  *out = value_doc(doc);
  return true;
}

// --- $dateFromParts: a part that exceeds its range carries over into the next larger part ---

enum part {
  YEAR,
  MONTH,
  DAY,
  ISO_YEAR,
  ISO_WEEK,
  ISO_WEEKDAY,
  HOUR,
  MINUTE,
  SECOND,
  MILLISECOND,
  N_PARTS,
  ZONE = N_PARTS
};

static const char *const PART_NAMES[N_PARTS] = {"year",         "month", "day",    "isoWeekYear", "isoWeek",
                                                "isoDayOfWeek", "hour",  "minute", "second",      "millisecond"};

static bool check_parts(struct expr_parser *p, struct expression *e) {
  if (!expr_check_zone(p, e)) return false;
  bool natural = e->args[YEAR] || e->args[MONTH] || e->args[DAY];
  bool iso = e->args[ISO_YEAR] || e->args[ISO_WEEK] || e->args[ISO_WEEKDAY];
  if (natural && iso) {
    return error_set(p->err, 40489, "$dateFromParts does not allow mixing natural dates with ISO dates");
  }
  return e->args[YEAR] || e->args[ISO_YEAR] ||
         error_set(p->err, 40516, "$dateFromParts requires either 'year' or 'isoWeekYear' to be present");
}

static bool part_of(struct evaluation *in, enum part which, const bson_value_t *v, int64_t *out) {
  const char *name = PART_NAMES[which];
  if (!value_is_number(v) || !value_is_integral(v, out)) {
    return error_set(in->err, 40515, "'%s' must evaluate to an integer, found %s with value %s", name, name_of(v),
                     value_text(in->scratch, v));
  }
  if (which == YEAR || which == ISO_YEAR) return true; // the caller checks the range of a year last
  bool wide = which == SECOND || which == MILLISECOND;
  int64_t most = wide ? INT64_MAX / (2 * MS_PER_SECOND) : INT16_MAX;
  if (*out >= -most - 1 && *out <= most) return true;
  return error_set(in->err, 31034,
                   "'%s' must evaluate to a value in the range [%lld, %lld]; value %lld is not in range", name,
                   (long long)(-most - 1), (long long)most, (long long)*out);
}

// Evaluates the time, then the zone and then the day, as MongoDB does. The first null or invalid part decides the
// result.
static bool eval_from_parts(const struct expression *e, struct evaluation *in, bson_value_t *out) {
  int64_t v[N_PARTS] = {[MONTH] = 1, [DAY] = 1, [ISO_WEEK] = 1, [ISO_WEEKDAY] = 1};
  struct date_zone zone = {0};
  *out = value_null();
  for (size_t k = 0; k <= N_PARTS; k++) {
    enum part i = (enum part)((HOUR + k) % (N_PARTS + 1));
    bson_value_t given;
    if (!e->args[i]) continue;
    if (!expr_argument(e, i, in, &given)) return false;
    if (value_is_nullish(&given)) return true;
    if (!(i == ZONE ? expr_zone_of(in, &given, &zone) : part_of(in, i, &given, &v[i]))) return false;
  }
  enum part year = e->args[ISO_YEAR] ? ISO_YEAR : YEAR;
  if (v[year] < 1 || v[year] > 9999) {
    return error_set(in->err, year == YEAR ? 40523 : 31095,
                     "'%s' must evaluate to an integer in the range 1 to 9999, found %lld", PART_NAMES[year],
                     (long long)v[year]);
  }
  int64_t days = e->args[ISO_YEAR] ? iso_days(v[ISO_YEAR], v[ISO_WEEK], v[ISO_WEEKDAY])
                                   : date_days(v[YEAR], (int)v[MONTH], 1) + v[DAY] - 1;
  int64_t ms = ((days * 24 + v[HOUR]) * 60 + v[MINUTE]) * MS_PER_MINUTE;
  *out = value_date(date_from_local(&zone, date_shift(date_shift(ms, v[SECOND] * MS_PER_SECOND), v[MILLISECOND])));
  return true;
}

// --- $dateFromString: dateString, format, timezone, onNull, onError ---

// Each letter of a format reads at most this many digits, and their value must be within the range.
static const struct reader {
  char letter;
  int digits, min, max;
} READERS[] = {
    {'Y', 4, 0, 9999}, {'m', 2, 1, 12}, {'d', 2, 1, 31}, {'G', 4, 0, 9999}, {'V', 2, 1, 53},  {'u', 1, 1, 7},
    {'H', 2, 0, 23},   {'M', 2, 0, 59}, {'S', 2, 0, 59}, {'L', 3, 0, 999},  {'j', 3, 1, 366},
};
enum { YEAR_DAY = N_PARTS, N_READERS }; // the first N_PARTS readers follow the order of `enum part`

struct reading {
  int v[N_READERS]; // -1: not read
  int64_t offset;
  bool zone;
};

static bool read_number(const char **at, const struct reader *r, int *out) {
  int n = 0, value = 0;
  for (; n < r->digits && **at >= '0' && **at <= '9'; n++) value = value * 10 + (*(*at)++ - '0');
  for (int i = n; r->letter == 'L' && i < r->digits; i++) value *= 10; // a fraction of a second
  *out = value;
  return n && value >= r->min && value <= r->max;
}

static bool read_month(const char **at, bool whole, int *out) {
  static const char *const months[] = {"january", "february", "march",     "april",   "may",      "june",
                                       "july",    "august",   "september", "october", "november", "december"};
  for (int i = 0; i < 12; i++) {
    size_t len = whole ? strlen(months[i]) : 3;
    if (strncasecmp(*at, months[i], len) != 0) continue;
    *at += len;
    *out = i + 1;
    return true;
  }
  return false;
}

// Reads the offset of %Z in minutes, such as "-300".
static bool read_minutes(const char **at, int64_t *offset) {
  enum { MOST_CHARACTERS = 6 };
  size_t len = **at == 'Z' ? 1 : strspn(*at, "+-0123456789");
  if (!len || len > MOST_CHARACTERS) return false;
  *offset = strtol(*at, NULL, 10) * MS_PER_MINUTE;
  *at += len;
  return true;
}

static bool read_by_format(const char *text, const char *format, struct reading *r) {
  for (; *format; format++) {
    if (*format != '%') {
      if (*text++ != *format) return false;
      continue;
    }
    char letter = *++format;
    size_t i = 0;
    while (i < N_READERS && READERS[i].letter != letter) i++;
    bool ok;
    if (i < N_READERS) {
      ok = read_number(&text, &READERS[i], &r->v[i]);
    } else if (letter == 'b' || letter == 'B') {
      ok = read_month(&text, letter == 'B', &r->v[MONTH]);
    } else if (letter == 'z' || letter == 'Z') {
      ok = r->zone = (letter == 'Z' ? read_minutes : date_read_zone)(&text, &r->offset);
    } else {
      ok = *text++ == '%';
    }
    if (!ok) return false;
  }
  return !*text;
}

// Computes the day from the fields that were read. Returns false if a field is missing, or if there is no such day.
static bool days_read(const struct reading *r, int64_t *days) {
  const int *v = r->v;
  if (v[ISO_YEAR] >= 0) {
    *days = iso_days(v[ISO_YEAR], v[ISO_WEEK] < 0 ? 1 : v[ISO_WEEK], v[ISO_WEEKDAY] < 0 ? 1 : v[ISO_WEEKDAY]);
    return true;
  }
  if (v[YEAR] < 0) return false;
  if (v[YEAR_DAY] >= 0) {
    *days = date_days(v[YEAR], 1, 1) + v[YEAR_DAY] - 1;
    return true;
  }
  if (v[MONTH] < 0 || v[DAY] < 0 || v[DAY] > date_month_length(v[YEAR], v[MONTH])) return false;
  *days = date_days(v[YEAR], v[MONTH], v[DAY]);
  return true;
}

static int64_t or_zero(int v) {
  return v < 0 ? 0 : v;
}

[[nodiscard]] static bool read_date(const char *text, const char *format, int64_t *ms, bool *zone, struct error *err) {
  if (!format) {
    return date_parse(text, ms, zone) || error_set(err, ERR_ConversionFailure, "Error parsing date string '%s'", text);
  }
  struct reading r;
  int64_t days;
  memset(&r, -1, sizeof r);
  r.offset = 0;
  r.zone = false;
  if (!read_by_format(text, format, &r)) {
    return error_set(err, ERR_ConversionFailure, "Error parsing date string '%s' by format '%s'", text, format);
  }
  if (!days_read(&r, &days)) {
    return error_set(err, ERR_ConversionFailure,
                     "an incomplete or invalid date/time string has been found, with elements missing: \"%s\"", text);
  }
  *zone = r.zone;
  *ms = ((days * 24 + or_zero(r.v[HOUR])) * 60 + or_zero(r.v[MINUTE])) * MS_PER_MINUTE +
        or_zero(r.v[SECOND]) * MS_PER_SECOND + or_zero(r.v[MILLISECOND]) - r.offset;
  return true;
}

enum { DATE_STRING, FORMAT, TIMEZONE, ON_NULL, ON_ERROR };

// Parses a string as a date. `zone` comes from the timezone argument.
[[nodiscard]] static bool date_of_string(struct evaluation *v, const bson_value_t *text, const char *format,
                                         const struct date_zone *zone, int64_t *ms, struct error *err) {
  bool told = false;
  if (!value_is_string(text)) {
    return error_set(err, ERR_ConversionFailure,
                     "$dateFromString requires that 'dateString' be a string, found: %s with value %s", name_of(text),
                     value_text(v->scratch, text));
  }
  if (!read_date(text->value.v_utf8.str, format, ms, &told, err)) return false;
  if (told && (zone->rules || zone->offset != 0)) {
    return error_set(err, ERR_ConversionFailure,
                     "you cannot pass in a date/time string with GMT offset together with a timezone argument");
  }
  *ms = date_from_local(zone, *ms);
  return true;
}

// Evaluates onNull and onError only if they are needed.
static bool eval_from_string(const struct expression *e, struct evaluation *v, bson_value_t *out) {
  bson_value_t text, format, name;
  struct date_zone zone = {0};
  int64_t ms;
  if (!expr_argument(e, DATE_STRING, v, &text) || !expr_argument(e, FORMAT, v, &format) ||
      !expr_check_format(e, v, &format, "YmdGVuHMSLjbBzZ%", 40684) || !expr_argument(e, TIMEZONE, v, &name) ||
      (!value_is_nullish(&name) && !expr_zone_of(v, &name, &zone))) {
    return false;
  }
  *out = value_null();
  if (value_is_nullish(&text)) return !e->args[ON_NULL] || expr_argument(e, ON_NULL, v, out);
  bool null_option = (e->args[FORMAT] && value_is_nullish(&format)) || (e->args[TIMEZONE] && value_is_nullish(&name));
  if (null_option && value_is_string(&text)) return true;
  struct error err = {0};
  if (date_of_string(v, &text, value_is_string(&format) ? format.value.v_utf8.str : NULL, &zone, &ms, &err)) {
    *out = value_date(ms);
    return true;
  }
  if (err.code == ERR_ConversionFailure && e->args[ON_ERROR]) return expr_argument(e, ON_ERROR, v, out);
  return error_set(v->err, err.code, "%s", err.message);
}

// --- $tsSecond, $tsIncrement ---

static bool call_timestamp_part(const struct expr_call *c, bson_value_t *out) {
  const bson_value_t *v = &c->args[0];
  bool second = strcmp(c->e->op->name, "$tsSecond") == 0;
  *out = value_null();
  if (value_is_nullish(v)) return true;
  if (v->value_type != BSON_TYPE_TIMESTAMP) {
    return error_set(c->v->err, second ? 5687301 : 5687302, "%s requires a timestamp argument, found: %s",
                     c->e->op->name, name_of(v));
  }
  *out = value_int64(second ? v->value.v_timestamp.timestamp : v->value.v_timestamp.increment);
  return true;
}

const struct expr_operator EXPR_DATE_PARTS[] = {
    {"$dateToParts", "date*40522 timezone iso8601", .call = call_to_parts, .check = expr_check_zone, .no_object = 40524,
     .no_such_field = 40520},
    {"$dateFromParts", "year month day isoWeekYear isoWeek isoDayOfWeek hour minute second millisecond timezone",
     .eval = eval_from_parts, .check = check_parts, .no_object = 40519, .no_such_field = 40518},
    {"$dateFromString", "dateString*40542 format timezone onNull onError", .eval = eval_from_string,
     .check = expr_check_zone, .no_object = 40540, .no_such_field = 40541},
    {"$tsSecond", NULL, 1, 1, .call = call_timestamp_part},
    {"$tsIncrement", NULL, 1, 1, .call = call_timestamp_part},
    {NULL},
};
