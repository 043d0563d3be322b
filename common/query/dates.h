// Calendar arithmetic on BSON dates (milliseconds since 1970, UTC), proleptic Gregorian calendar.
#ifndef SHARDLET_QUERY_DATES_H
#define SHARDLET_QUERY_DATES_H

#include <bson/bson.h>
#include <stdint.h>

enum { MS_PER_SECOND = 1000, MS_PER_MINUTE = 60000, MS_PER_HOUR = 3600000, MS_PER_DAY = 86400000 };

struct date_parts {
  int64_t year;
  int month, day; // from 1
  int hour, minute, second, millisecond;
  int weekday;  // 0 = Sunday
  int year_day; // from 1
};

int64_t date_floor_div(int64_t a, int64_t b); // b > 0; rounds down
int64_t date_shift(int64_t ms, int64_t by);   // Returns ms + by, saturating at the limits of int64.
void date_split(int64_t ms, struct date_parts *out);
int64_t date_join(const struct date_parts *p);       // Ignores weekday and year_day.
int64_t date_days(int64_t year, int month, int day); // since 1970-01-01; the month may be out of 1..12
int date_month_length(int64_t year, int month);
void date_iso_week(const struct date_parts *p, int64_t *iso_year, int *iso_week);

// Parses a date with an optional time and zone. date_text.c lists the accepted forms. Returns false if the text is not
// a date. Unless `zone` is NULL, sets *zone to whether the text has an offset from UTC or the name of a zone.
bool date_parse(const char *text, int64_t *ms, bool *zone);
// Reads a zone such as "GMT", "CEST", "(CET)", "+01:30" or "GMT-2" after any blanks, and advances *at past it. Sets
// *offset_ms to its offset from UTC. Returns false if the text has no zone there.
bool date_read_zone(const char **at, int64_t *offset_ms);

#endif
