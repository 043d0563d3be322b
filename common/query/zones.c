// Resolves the names of time zones, and caches the zones that have been loaded.
#include "common/query/zones.h"

#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "common/base/map.h"
#include "common/query/dates.h"

static bool two_digits(const char *s, int *out) {
  if (s[0] < '0' || s[0] > '9' || s[1] < '0' || s[1] > '9') return false;
  *out = (s[0] - '0') * 10 + (s[1] - '0');
  return true;
}

bool date_zone_numeric(const char *s, int64_t *offset_ms) {
  int hours, minutes = 0;
  if ((s[0] != '+' && s[0] != '-') || !two_digits(s + 1, &hours)) return false;
  const char *rest = s + 3;
  if (*rest) {
    if (*rest == ':') rest++;
    if (!two_digits(rest, &minutes) || rest[2]) return false;
  }
  *offset_ms = (s[0] == '-' ? -1 : 1) * ((int64_t)hours * MS_PER_HOUR + (int64_t)minutes * MS_PER_MINUTE);
  return true;
}

// Returns the database's folder. --timeZoneInfo sets TZDIR, which the C library also uses.
static const char *database(void) {
  const char *folder = getenv("TZDIR");
  return folder && *folder ? folder : "/usr/share/zoneinfo";
}

static const struct builtin_zone *builtin_zones;

void date_zones_set_builtin(const struct builtin_zone *zones) {
  builtin_zones = zones;
}

static bool uses_builtin_zones(void) {
  const char *folder = getenv("TZDIR");
  return builtin_zones && !(folder && *folder);
}

static struct zone_rules *read_zone(struct arena *a, const char *name) {
  if (!uses_builtin_zones()) {
    __attribute__((cleanup(arena_cleanup))) struct arena *scratch = arena_new();
    return zone_rules_read(a, arena_printf(scratch, "%s/%s", database(), name));
  }
  for (const struct builtin_zone *z = builtin_zones; z->name; z++) {
    if (!strcmp(z->name, name)) return zone_rules_parse(a, z->bytes, z->len);
  }
  return NULL;
}

// The names of zones begin with a capital letter. The database's other files, and the folders with its variants, do
// not.
static bool may_be_place(const char *name) {
  static const char letters[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_+-/";
  size_t len = strspn(name, letters);
  return *name >= 'A' && *name <= 'Z' && !name[len] && len < 64;
}

static const struct zone_rules *rules_of_place(const char *name) {
  // Each loaded zone keeps a few kilobytes until the thread ends. That is bounded, because there are only about 600
  // zones.
  static thread_local struct zones {
    struct arena *arena;
    struct map *by_name;
  } known;
  if (!may_be_place(name)) return NULL;
  if (!known.arena) {
    known.arena = arena_new();
    known.by_name = map_new();
  }
  struct zone_rules *rules = map_gets(known.by_name, name);
  if (rules) return rules;
  rules = read_zone(known.arena, name);
  if (rules) (void)map_puts(known.by_name, name, rules);
  return rules;
}

bool date_zone_named(const char *name, struct date_zone *out, struct error *err) {
  *out = (struct date_zone){0};
  if (strcmp(name, "UTC") == 0 || date_zone_numeric(name, &out->offset)) return true;
  out->rules = rules_of_place(name);
  if (out->rules) return true;
  struct stat folder;
  if (may_be_place(name) && !uses_builtin_zones() && stat(database(), &folder) != 0) {
    return error_set(err, ERR_NonExistentPath,
                     "the time zone \"%s\" needs the system's zone database, which is not in %s: install the package "
                     "tzdata, or name its folder with --timeZoneInfo",
                     name, database());
  }
  return error_set(err, 40485, "unrecognized time zone identifier: \"%s\"", name);
}

int64_t date_zone_offset_at(const struct date_zone *z, int64_t utc_ms) {
  return z->rules ? zone_rules_offset(z->rules, utc_ms) * MS_PER_SECOND : z->offset;
}

int64_t date_to_local(const struct date_zone *z, int64_t utc_ms) {
  return date_shift(utc_ms, date_zone_offset_at(z, utc_ms));
}

static bool is_offset_of(const struct date_zone *z, int64_t local_ms, int64_t offset) {
  return date_zone_offset_at(z, date_shift(local_ms, -offset)) == offset;
}

int64_t date_from_local_near(const struct date_zone *z, int64_t local_ms, int64_t offset) {
  if (!z->rules) return date_shift(local_ms, -z->offset);
  // Get the offsets a day before and a day after. Clocks are never changed twice within two days.
  int64_t before = date_zone_offset_at(z, date_shift(local_ms, -MS_PER_DAY)),
          after = date_zone_offset_at(z, date_shift(local_ms, MS_PER_DAY));
  if (!is_offset_of(z, local_ms, offset)) offset = is_offset_of(z, local_ms, after) ? after : before;
  return date_shift(local_ms, -offset);
}

int64_t date_from_local(const struct date_zone *z, int64_t local_ms) {
  return date_from_local_near(z, local_ms, INT64_MAX); // no zone has this offset
}
