// Parses the common textual forms of a date. A text is read from left to right:
//
//   day    2024-02-29, 2024/2/29, 2024:02:29, 2024-02, 99-01-02, 20240229, 2024-W09-4, 2024-Feb-29     year first
//          2/29/2024, 2/29/24                                                                         as in the USA
//          29-2-2024, 29.2.2024, 29.2.24, 29 Feb 2024, 29-Feb-24, 29/Feb/2024, Feb 29, 2024, Feb 2024
//          "Feb 29 10:11:12 2024", "@1700000000"
//          A weekday may precede the day, and the date then advances to that weekday.
//   time   10:11, 10:11:12.345, 10.11.12, 101112, 10 PM, after a blank, `T` or `:`
//   zone   Z, +02:00, +0200, +02, GMT+0200, and the abbreviations below
#include <ctype.h>
#include <stdckdint.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "common/query/dates.h"

struct reader {
  const char *at;
  struct date_parts parts;
  int64_t offset;
  int weekday; // -1: not named
  bool zone, time;
};

// Reads at most `most` digits, and returns how many it has read.
static int digits(struct reader *r, int most, int *out) {
  int n = 0;
  for (*out = 0; n < most && isdigit((unsigned char)*r->at); n++) *out = *out * 10 + (*r->at++ - '0');
  return n;
}

static void skip(struct reader *r, const char *what) {
  r->at += strspn(r->at, what);
}

static bool take(struct reader *r, char c) {
  if (*r->at != c) return false;
  r->at++;
  return true;
}

// Reads one of the names, in full or as its first three letters. Returns its index, or -1 if none is at this position.
static int name_of(struct reader *r, const char *const *names, int n) {
  size_t len = 0;
  while (isalpha((unsigned char)r->at[len])) len++;
  for (int i = 0; i < n; i++) {
    if ((len != 3 && len != strlen(names[i])) || strncasecmp(r->at, names[i], len) != 0) continue;
    r->at += len;
    return i;
  }
  return -1;
}

static bool month_name(struct reader *r) {
  static const char *const months[] = {"january", "february", "march",     "april",   "may",      "june",
                                       "july",    "august",   "september", "october", "november", "december"};
  int month = name_of(r, months, 12);
  if (month >= 0) r->parts.month = month + 1;
  return month >= 0;
}

// Reads a year. A two-digit year lies between 1970 and 2069.
static bool year(struct reader *r) {
  int value, n = digits(r, 4, &value);
  r->parts.year = n <= 2 ? value + (value < 70 ? 2000 : 1900) : value;
  return n == 2 || n == 4;
}

// --- days ---

// Reads the rest of "Feb 29, 2024" or "Feb 2024". In "Feb 29 10:11:12 2024", the year follows the time instead.
static bool month_first(struct reader *r) {
  int day;
  skip(r, " -.");
  const char *start = r->at;
  int n = digits(r, 4, &day);
  if (n == 4) {
    r->at = start;
    r->parts.day = 1;
    return year(r);
  }
  if (!n || n > 2) return false;
  r->parts.day = day;
  if (!strncasecmp(r->at, "st", 2) || !strncasecmp(r->at, "nd", 2) || !strncasecmp(r->at, "rd", 2) ||
      !strncasecmp(r->at, "th", 2)) {
    r->at += 2;
  }
  skip(r, " ,-");
  if (isdigit((unsigned char)r->at[0]) && isdigit((unsigned char)r->at[1]) && r->at[2] == ':') return true;
  return year(r);
}

// Reads the part of an ISO week date such as "2024-W09-4" that follows the year and its dash.
static bool iso_week(struct reader *r) {
  int week, day = 1;
  if (digits(r, 2, &week) != 2 || week > 53) return false;
  if (*r->at == '-' || isdigit((unsigned char)*r->at)) {
    take(r, '-');
    if (digits(r, 1, &day) != 1 || day > 7) return false;
  }
  int64_t fourth = date_days(r->parts.year, 1, 4), since_monday = ((fourth + 3) % 7 + 7) % 7;
  int64_t days = fourth - since_monday + (week - 1) * 7 + day - 1;
  date_split(days * MS_PER_DAY, &r->parts);
  return true;
}

// Reads the text after a year of four or two digits: "-02-29", "/2/29", ":02:29", "-02", "-Feb-29" or "-W09".
static bool year_first(struct reader *r, int value, int n) {
  r->parts.year = n == 2 ? value + (value < 70 ? 2000 : 1900) : value;
  if (take(r, 'W')) return iso_week(r);
  char separator = *r->at++;
  if (separator == '-' && take(r, 'W')) return iso_week(r);
  if (!month_name(r) && (!digits(r, 2, &r->parts.month) || isdigit((unsigned char)*r->at))) return false;
  r->parts.day = 1;
  if (!take(r, separator)) return n == 4 && separator == '-';
  return digits(r, 2, &r->parts.day) > 0 && !isdigit((unsigned char)*r->at);
}

// Reads a date that begins with one or two digits: "2/29/2024", "29-2-2024", "29.2.24", "29 Feb 2024", "29/Feb/2024" or
// "99-01-02".
static bool short_first(struct reader *r, int value, int n) {
  const char *start = r->at;
  skip(r, " -./");
  r->parts.day = value;
  if (month_name(r)) {
    skip(r, " -./,");
    return year(r);
  }
  r->at = start;
  char separator = *r->at++;
  int second;
  if (!strchr("/-.", separator) || !separator || !digits(r, 2, &second) || !take(r, separator)) return false;
  const char *third = r->at;
  size_t length = strspn(third, "0123456789");
  if (separator == '-' && n == 2 && length <= 2) {
    r->at = start;
    return year_first(r, value, n);
  }
  r->parts.month = separator == '/' ? value : second;
  r->parts.day = separator == '/' ? second : value;
  return year(r);
}

static bool day(struct reader *r) {
  int value;
  if (month_name(r)) return month_first(r);
  const char *start = r->at;
  bool negative = *r->at == '-' || *r->at == '+' ? *r->at++ == '-' : false;
  size_t n = strspn(r->at, "0123456789");
  if (n == 8 || n == 14) { // YYYYMMDD; with 14 digits, the caller reads the last six as the time
    digits(r, 4, &value);
    r->parts.year = value;
    digits(r, 2, &r->parts.month);
    digits(r, 2, &r->parts.day);
    return true;
  }
  if (n > 4 && r->at[4] != 'W') return false;
  digits(r, 4, &value);
  if (n >= 4) {
    if (!strchr("-/:W", *r->at) || !*r->at || !year_first(r, value, 4)) return false;
    if (negative) r->parts.year = -r->parts.year;
    return true;
  }
  return r->at - (ptrdiff_t)n == start && n <= 2 && short_first(r, value, (int)n);
}

// --- times and zones ---

static bool half_of_day(struct reader *r) {
  const char *start = r->at;
  skip(r, " ");
  char half = (char)tolower((unsigned char)*r->at);
  if ((half != 'a' && half != 'p') || tolower((unsigned char)r->at[1]) != 'm' || isalpha((unsigned char)r->at[2])) {
    r->at = start;
    return false;
  }
  r->at += 2;
  r->parts.hour = r->parts.hour % 12 + (half == 'p' ? 12 : 0);
  return true;
}

// Reads "10:11", "10:11:12.345", "10 PM" or "101112". After a `T`, the hour alone is also valid, as in "T10".
static bool time_of_day(struct reader *r, bool after_t) {
  int fraction;
  r->time = true;
  if (!digits(r, 2, &r->parts.hour)) return false;
  if (isdigit((unsigned char)*r->at)) {
    if (digits(r, 2, &r->parts.minute) != 2) return false;
    return !isdigit((unsigned char)*r->at) || digits(r, 2, &r->parts.second) == 2;
  }
  if (!take(r, ':') && !take(r, '.')) return half_of_day(r) || after_t;
  if (!digits(r, 2, &r->parts.minute)) return false;
  if ((take(r, ':') || take(r, '.')) && !digits(r, 2, &r->parts.second)) return false;
  if (take(r, '.')) {
    int n = digits(r, 3, &fraction);
    if (!n) return false;
    for (; n < 3; n++) fraction *= 10;
    r->parts.millisecond = fraction;
    skip(r, "0123456789");
  }
  half_of_day(r);
  return true;
}

// An ambiguous abbreviation has the meaning that MongoDB gives it.
static const struct zone {
  const char *name;
  int minutes;
} ZONES[] = {{"UTC", 0},     {"GMT", 0},     {"ACDT", 630}, {"ACST", 570}, {"ADT", -180}, {"AEDT", 660}, {"AEST", 600},
             {"AKDT", -480}, {"AKST", -540}, {"AST", -240}, {"AWST", 480}, {"BST", 60},   {"CAT", 120},  {"CDT", -300},
             {"CEST", 120},  {"CET", 60},    {"CST", -360}, {"EAT", 180},  {"EDT", -240}, {"EEST", 180}, {"EET", 120},
             {"EST", -300},  {"HDT", -570},  {"HKT", 480},  {"HST", -600}, {"IDT", 180},  {"IST", 120},  {"JST", 540},
             {"KST", 510},   {"MDT", -360},  {"MEST", 120}, {"MET", 60},   {"MSD", 240},  {"MSK", 180},  {"MST", -420},
             {"NDT", -150},  {"NST", -210},  {"NZDT", 780}, {"NZST", 720}, {"PDT", -420}, {"PKT", 300},  {"PST", -480},
             {"SAST", 120},  {"SST", -660},  {"WAT", 60},   {"WEST", 60},  {"WET", 0},    {"WIB", 420},  {"WIT", 540},
             {"WITA", 480}};

// A single letter is a military zone. A to M, without J, lie east of Greenwich, and N to Y lie west of it.
static bool zone_minutes(const char *name, size_t len, int *minutes) {
  if (len == 1) {
    int c = toupper((unsigned char)*name);
    *minutes = 60 * (c == 'Z' ? 0 : c < 'J' ? c - 'A' + 1 : c <= 'M' ? c - 'A' : 'M' - c);
    return c != 'J';
  }
  for (size_t i = 0; i < sizeof ZONES / sizeof *ZONES; i++) {
    *minutes = ZONES[i].minutes;
    if (strlen(ZONES[i].name) == len && strncasecmp(ZONES[i].name, name, len) == 0) return true;
  }
  return false;
}

static bool zone_name(struct reader *r) {
  size_t len = 0;
  int minutes;
  while (isalpha((unsigned char)r->at[len])) len++;
  if (!zone_minutes(r->at, len, &minutes)) return false;
  r->offset = (int64_t)minutes * MS_PER_MINUTE;
  r->at += len;
  return true;
}

static bool has_sign(const char *at) {
  return *at == '+' || *at == '-';
}

// Reads an offset such as "+2", "+02", "+230", "+0230", "+2:30", "+023000" or "+02:30:00".
static bool zone_offset(struct reader *r) {
  int hours, minutes = 0, seconds = 0, sign = *r->at++ == '-' ? -1 : 1;
  if (!digits(r, strspn(r->at, "0123456789") == 3 ? 1 : 2, &hours)) return false;
  if ((take(r, ':') || isdigit((unsigned char)*r->at)) && digits(r, 2, &minutes) != 2) return false;
  if ((take(r, ':') || isdigit((unsigned char)*r->at)) && digits(r, 2, &seconds) != 2) return false;
  r->offset = sign * (((int64_t)hours * 60 + minutes) * 60 + seconds) * MS_PER_SECOND;
  return true;
}

static bool zone(struct reader *r) {
  r->zone = true;
  if (!has_sign(r->at) && !zone_name(r)) return false;
  return !has_sign(r->at) || zone_offset(r);
}

bool date_read_zone(const char **at, int64_t *offset_ms) {
  struct reader r = {.at = *at};
  skip(&r, " \t(");
  if (strncmp(r.at, "GMT", 3) == 0 && has_sign(r.at + 3)) r.at += 3;
  if (!(has_sign(r.at) ? zone_offset : zone_name)(&r)) return false;
  skip(&r, ")");
  *at = r.at;
  *offset_ms = r.offset;
  return true;
}

// --- the whole text ---

static bool since_1970(struct reader *r, int64_t *ms) {
  char *end;
  *ms = strtoll(r->at, &end, 10);
  bool fits = !ckd_mul(ms, *ms, (int64_t)MS_PER_SECOND);
  return fits && end > r->at && !*end;
}

static bool read_all(struct reader *r) {
  static const char *const weekdays[] = {"sunday", "monday", "tuesday", "wednesday", "thursday", "friday", "saturday"};
  r->weekday = name_of(r, weekdays, 7);
  if (r->weekday >= 0) skip(r, " ,");
  if (!day(r)) return false;
  bool t = *r->at == 'T' || *r->at == 't';
  if (t || *r->at == ':') r->at++;
  skip(r, t ? "" : " ,");
  if (isdigit((unsigned char)*r->at) ? !time_of_day(r, t) : t) return false;
  skip(r, " ");
  if (r->parts.year == 0 && r->time && r->weekday >= 0 && isdigit((unsigned char)*r->at)) {
    if (!year(r)) return false; // in the format of ctime(), the year follows the time
    skip(r, " ");
  }
  if (*r->at && !zone(r)) return false;
  skip(r, " ");
  return !*r->at;
}

bool date_parse(const char *text, int64_t *ms, bool *zone_told) {
  struct reader r = {.at = text, .weekday = -1};
  skip(&r, " ");
  if (zone_told) *zone_told = false;
  if (take(&r, '@')) return since_1970(&r, ms);
  if (!read_all(&r)) return false;
  const struct date_parts *p = &r.parts;
  if (p->month < 1 || p->month > 12 || p->day < 1 || p->day > date_month_length(p->year, p->month) || p->hour > 23 ||
      p->minute > 59 || p->second > 59) {
    return false;
  }
  *ms = date_shift(date_join(p), -r.offset);
  if (zone_told) *zone_told = r.zone;
  if (r.weekday >= 0) {
    struct date_parts made;
    date_split(date_join(p), &made);
    *ms = date_shift(*ms, (int64_t)((r.weekday - made.weekday + 7) % 7) * MS_PER_DAY);
  }
  return true;
}
