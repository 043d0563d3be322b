#include "common/store/session_minutes.h"

#include <endian.h>
#include <string.h>

enum { MINUTE_S = 60, MINUTE_MS = MINUTE_S * 1000 };

// The names of two values in the catalog. The list consists of pairs of little-endian 64-bit integers.
static const char LIST[] = "session_minutes", NEWEST[] = "sessions_expired";

void session_minutes_load(struct session_minutes *m, struct db *catalog) {
  uint64_t stored[SESSION_MINUTES][2] = {0};
  struct key blob = db_meta_blob(catalog, LIST);
  if (blob.len == sizeof stored) memcpy(stored, blob.data, sizeof stored);
  int64_t newest = db_meta_i64(catalog, NEWEST, 0);
  // Releases before 0.9 update only the newest minute, and they keep the sessions of the minutes before it.
  bool current = blob.len == sizeof stored && (int64_t)le64toh(stored[0][0]) == newest;
  for (int i = 0; i < SESSION_MINUTES; i++) {
    m->list[i].number = current ? (int64_t)le64toh(stored[i][0]) : newest - i;
    m->list[i].first_ts = current ? le64toh(stored[i][1]) : (uint64_t)BSON_MAX(newest - i, 0) * MINUTE_S << 32;
  }
}

static void save(const struct session_minutes *m, struct db *catalog) {
  uint64_t stored[SESSION_MINUTES][2];
  for (int i = 0; i < SESSION_MINUTES; i++) {
    stored[i][0] = htole64((uint64_t)m->list[i].number);
    stored[i][1] = htole64(m->list[i].first_ts);
  }
  db_meta_set_blob(catalog, LIST, stored, sizeof stored);
  db_meta_set_i64(catalog, NEWEST, m->list[0].number);
}

// Returns SESSION_MINUTES if the minute is not listed.
static size_t position_of(const struct session_minutes *m, int64_t wall_ms) {
  size_t i = 0;
  while (i < SESSION_MINUTES && m->list[i].number != wall_ms / MINUTE_MS) i++;
  return i;
}

bool session_minutes_note(struct session_minutes *m, struct db *catalog, int64_t wall_ms, uint64_t ts) {
  size_t at = position_of(m, wall_ms);
  if (at == 0) return false;
  bool is_new = at == SESSION_MINUTES;
  struct session_minute minute = is_new ? (struct session_minute){wall_ms / MINUTE_MS, ts} : m->list[at];
  memmove(m->list + 1, m->list, (is_new ? at - 1 : at) * sizeof *m->list);
  m->list[0] = minute;
  save(m, catalog);
  return is_new;
}

int64_t session_minutes_newest_ms(const struct session_minutes *m) {
  return m->list[0].number * MINUTE_MS;
}

bool session_minutes_contain(const struct session_minutes *m, int64_t wall_ms) {
  return position_of(m, wall_ms) < SESSION_MINUTES;
}

bool session_minutes_reach(const struct session_minutes *m, uint64_t ts) {
  for (int i = SESSION_MINUTES - 1; i >= 0; i--)
    if (ts >= m->list[i].first_ts) return true;
  return false;
}
