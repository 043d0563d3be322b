// Reads the files of the system's time zone database (TZif, RFC 9636). A file lists the instants at which a zone's
// offset changed. For later times, it has a rule in the syntax of the POSIX TZ variable, such as
// "CET-1CEST,M3.5.0,M10.5.0/3".
#include <ctype.h>
#include <stdio.h>
#include <string.h>

#include "common/query/dates.h"
#include "common/query/zones.h"

enum {
  HEADER = 44,
  MAX_FILE = 64 * 1024,
  MAX_CHANGES = 10000,
  MAX_TYPES = 256,
  SECONDS_PER_DAY = 86400,
  SECONDS_PER_HOUR = 3600,
};

// The day of a year on which clocks are changed, and the second of that day, in the local time before the change.
struct change_day {
  enum { BY_WEEKDAY, BY_DAY, BY_DAY_WITHOUT_LEAP } kind;
  // BY_WEEKDAY selects the weekday `day` in week `week` of the month, where week 5 is the last. Otherwise `day` is the
  // day of the year, counted from 0 or from 1.
  int month, week, day;
  int64_t second;
};

struct rule {
  int64_t standard, summer; // offsets in seconds
  bool has_summer;
  struct change_day begin, end; // the start and end of daylight saving time
};

struct zone_rules {
  size_t n;
  int64_t first;   // the offset before all changes
  int64_t *at;     // ascending instants in seconds
  int32_t *offset; // offset[i] applies from at[i] on
  bool has_rule;
  struct rule rule; // applies after the last change
};

static int64_t big_endian(const uint8_t *p, size_t size) {
  uint64_t v = 0;
  for (size_t i = 0; i < size; i++) v = v << 8 | p[i];
  return size == 4 ? (int32_t)(uint32_t)v : (int64_t)v;
}

// --- the rule for later times ---

static bool number(const char **at, int64_t *out) {
  if (!isdigit((unsigned char)**at)) return false;
  for (*out = 0; isdigit((unsigned char)**at) && *out < 100000; (*at)++) *out = *out * 10 + (**at - '0');
  return true;
}

// Parses [+-]hh[:mm[:ss]].
static bool clock_time(const char **at, int64_t *seconds) {
  int64_t sign = 1, part;
  if (**at == '-' || **at == '+') sign = *(*at)++ == '-' ? -1 : 1;
  if (!number(at, seconds)) return false;
  *seconds *= SECONDS_PER_HOUR;
  for (int64_t unit = 60; **at == ':' && unit; unit /= 60) {
    (*at)++;
    if (!number(at, &part)) return false;
    *seconds += part * unit;
  }
  *seconds *= sign;
  return true;
}

static bool zone_name(const char **at) {
  const char *start = *at;
  if (**at == '<') {
    *at += strcspn(*at, ">");
    return *(*at)++ == '>';
  }
  while (isalpha((unsigned char)**at)) (*at)++;
  return *at > start;
}

static bool change_day(const char **at, struct change_day *d) {
  int64_t day, week, month;
  if (*(*at)++ != ',') return false;
  d->second = 2LL * SECONDS_PER_HOUR;
  d->kind = **at == 'M' ? BY_WEEKDAY : **at == 'J' ? BY_DAY_WITHOUT_LEAP : BY_DAY;
  if (d->kind != BY_DAY) (*at)++;
  if (d->kind == BY_WEEKDAY) {
    if (!number(at, &month) || *(*at)++ != '.' || !number(at, &week) || *(*at)++ != '.') return false;
    if (month < 1 || month > 12 || week < 1 || week > 5) return false;
    d->month = (int)month;
    d->week = (int)week;
  }
  if (!number(at, &day) || day > (d->kind == BY_WEEKDAY ? 6 : 366)) return false;
  d->day = (int)day;
  if (**at != '/') return true;
  (*at)++;
  return clock_time(at, &d->second);
}

static bool parse_rule(const char *text, struct rule *r) {
  const char *at = text;
  if (!zone_name(&at) || !clock_time(&at, &r->standard)) return false;
  r->standard = -r->standard; // POSIX offsets are positive west of Greenwich
  r->has_summer = *at != 0;
  if (!r->has_summer) return true;
  r->summer = r->standard + SECONDS_PER_HOUR;
  if (!zone_name(&at)) return false;
  if (*at != ',') {
    if (!clock_time(&at, &r->summer)) return false;
    r->summer = -r->summer;
  }
  return change_day(&at, &r->begin) && change_day(&at, &r->end) && !*at;
}

// Returns the time of the change in that year, in seconds of local time.
static int64_t change_in(const struct change_day *d, int64_t year) {
  int64_t days = date_days(year, 1, 1) + d->day;
  if (d->kind == BY_DAY_WITHOUT_LEAP) {
    days -= d->day < 60 || date_month_length(year, 2) == 28; // J60 is March 1 in every year
  } else if (d->kind == BY_WEEKDAY) {
    int64_t first = date_days(year, d->month, 1), weekday = ((first + 4) % 7 + 7) % 7; // 1970-01-01 was a Thursday
    int64_t of_month = (d->day - weekday + 7) % 7 + 7LL * (d->week - 1);
    if (of_month >= date_month_length(year, d->month)) of_month -= 7;
    days = first + of_month;
  }
  return days * SECONDS_PER_DAY + d->second;
}

static int64_t rule_offset(const struct rule *r, int64_t utc_ms) {
  if (!r->has_summer) return r->standard;
  struct date_parts p;
  date_split(date_shift(utc_ms, r->standard * MS_PER_SECOND), &p);
  int64_t utc = date_floor_div(utc_ms, MS_PER_SECOND);
  int64_t begin = change_in(&r->begin, p.year) - r->standard, end = change_in(&r->end, p.year) - r->summer;
  // In the southern hemisphere, daylight saving time spans the end of the year.
  bool summer = begin < end ? utc >= begin && utc < end : utc >= begin || utc < end;
  return summer ? r->summer : r->standard;
}

// --- files ---

struct counts {
  size_t utc, standard, leaps, changes, types, letters;
};

static bool read_header(const uint8_t *p, size_t len, struct counts *c) {
  if (len < HEADER || memcmp(p, "TZif", 4) != 0) return false;
  size_t *const fields[] = {&c->utc, &c->standard, &c->leaps, &c->changes, &c->types, &c->letters};
  for (size_t i = 0; i < sizeof fields / sizeof *fields; i++) {
    *fields[i] = (size_t)(uint32_t)big_endian(p + 20 + i * 4, 4);
    if (*fields[i] > MAX_CHANGES) return false;
  }
  return c->types > 0 && c->types <= MAX_TYPES;
}

// Returns the size of the data after a header. `size` is the number of bytes in an instant.
static size_t body_size(const struct counts *c, size_t size) {
  return c->changes * (size + 1) + c->types * 6 + c->letters + c->leaps * (size + 4) + c->standard + c->utc;
}

struct zone_rules *zone_rules_parse(struct arena *a, const uint8_t *p, size_t len) {
  struct counts c;
  // Skip the first part, which has 4-byte instants for old programs. Every file since 2005 has the second part.
  if (!read_header(p, len, &c) || p[4] < '2') return NULL;
  size_t skip = HEADER + body_size(&c, 4);
  if (skip > len || !read_header(p + skip, len - skip, &c)) return NULL;
  p += skip + HEADER;
  len -= skip + HEADER;
  if (body_size(&c, 8) > len) return NULL;
  const uint8_t *kinds = p + c.changes * 8, *types = kinds + c.changes;
  struct zone_rules *r = arena_zalloc(a, sizeof *r);
  r->n = c.changes;
  r->at = arena_alloc(a, c.changes * sizeof *r->at);
  r->offset = arena_alloc(a, c.changes * sizeof *r->offset);
  r->first = big_endian(types, 4);
  for (size_t i = 0; i < c.changes; i++) {
    r->at[i] = big_endian(p + i * 8, 8);
    r->offset[i] = (int32_t)big_endian(types + (kinds[i] < c.types ? kinds[i] : 0) * 6, 4);
  }
  char rule[128] = "";
  const uint8_t *footer = p + body_size(&c, 8), *end = p + len;
  if (footer < end && *footer == '\n') {
    const uint8_t *stop = memchr(footer + 1, '\n', (size_t)(end - footer - 1));
    if (stop && (size_t)(stop - footer) <= sizeof rule) memcpy(rule, footer + 1, (size_t)(stop - footer - 1));
  }
  r->has_rule = *rule && parse_rule(rule, &r->rule);
  return r;
}

struct zone_rules *zone_rules_read(struct arena *a, const char *path) {
  __attribute__((cleanup(arena_cleanup))) struct arena *scratch = arena_new();
  FILE *f = fopen(path, "re");
  if (!f) return NULL;
  uint8_t *bytes = arena_alloc(scratch, MAX_FILE);
  size_t len = fread(bytes, 1, MAX_FILE, f);
  (void)fclose(f);
  return zone_rules_parse(a, bytes, len);
}

int64_t zone_rules_offset(const struct zone_rules *r, int64_t utc_ms) {
  int64_t utc = date_floor_div(utc_ms, MS_PER_SECOND);
  if (r->has_rule && (!r->n || utc >= r->at[r->n - 1])) return rule_offset(&r->rule, utc_ms);
  size_t low = 0, high = r->n; // binary search for the number of changes up to `utc`
  while (low < high) {
    size_t middle = (low + high) / 2;
    if (r->at[middle] <= utc) {
      low = middle + 1;
    } else {
      high = middle;
    }
  }
  return low ? r->offset[low - 1] : r->first;
}
