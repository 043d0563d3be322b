// Time zones: "UTC", offsets such as "+02:00", and the names of the system's zone database, such as "Europe/Berlin".
#ifndef SHARDLET_QUERY_ZONES_H
#define SHARDLET_QUERY_ZONES_H

#include <stdint.h>

#include "common/base/arena.h"
#include "common/base/error.h"

struct zone_rules; // a named zone's offsets over time

struct date_zone {
  int64_t offset;                 // the offset in milliseconds, if it is fixed
  const struct zone_rules *rules; // set if the offset varies; lives as long as the thread
};

// Finds a zone by its name. The first request for a named zone reads its file from the database, without yielding.
// Fails with the code 40485 if there is no such zone, and with NonExistentPath if there is no database.
[[nodiscard]] bool date_zone_named(const char *name, struct date_zone *out, struct error *err);

// A zone file that is embedded in the program.
struct builtin_zone {
  const char *name;
  const uint8_t *bytes;
  size_t len;
};
// Makes these zones the database, unless TZDIR or --timeZoneInfo names a folder. The table ends with a NULL name and must
// outlive all threads. Call it before any thread starts.
void date_zones_set_builtin(const struct builtin_zone *zones);

// Parses exactly "+hh", "+hhmm" or "+hh:mm".
bool date_zone_numeric(const char *text, int64_t *offset_ms);

// Returns the milliseconds by which local time is ahead of UTC at that instant.
int64_t date_zone_offset_at(const struct date_zone *z, int64_t utc_ms);
int64_t date_to_local(const struct date_zone *z, int64_t utc_ms);
// These functions convert a local time to an instant. A time that a clock change skips is read with the offset before
// the change. For a time that occurs twice, date_from_local() returns the later instant, and date_from_local_near()
// prefers the instant with the given offset.
int64_t date_from_local(const struct date_zone *z, int64_t local_ms);
int64_t date_from_local_near(const struct date_zone *z, int64_t local_ms, int64_t offset);

// --- a file of the database (zone_file.c), RFC 9636 ---

// Reads a zone file. Returns NULL if it does not exist or is invalid.
struct zone_rules *zone_rules_read(struct arena *a, const char *path);
// Parses the contents of a zone file into `a`. Returns NULL if they are invalid.
struct zone_rules *zone_rules_parse(struct arena *a, const uint8_t *bytes, size_t len);
int64_t zone_rules_offset(const struct zone_rules *r, int64_t utc_ms); // in seconds

#endif
